import ExperimentMetrics
import History
import Primitives

let second: HistoryTime = 1_000_000_000

/// Two regions whose first one dies and returns, with a ledger that shares no code with the meters.
///
/// The first region's clients fail until they have moved, and return after the heal. Each region
/// keeps the newest version of a key, and sends its own writes in order after a fixed delay. The
/// clients are those of `atoll load`, or else the user's own, which also increment.
struct GeneratedOutage {
    private struct Write {
        var number: UInt64
        var key: UInt64
        var region: Int
        var time: HistoryTime
        var arrival: HistoryTime
        var isIncrement: Bool
        /// The write that its region held for the key.
        var replaced: UInt64?
    }

    static let regions = [
        RecordedFault.Region(name: "east", nodes: ["east-a"]),
        RecordedFault.Region(name: "west", nodes: ["west-a"]),
    ]

    let delay, fault, heal, move, end: HistoryTime
    var window: TrafficWindow
    private var generated = GeneratedAttempts()
    private var writes: [Write] = []
    private var items: [[UInt64: Write]] = [[:], [:]]
    /// The writes in flight, by their destination.
    private var links: [[Write]] = [[], []]

    init(seed: UInt64, delay: HistoryTime? = nil, isLoad: Bool = true) {
        var random = SplitMix64(seed: seed)
        self.delay = delay ?? 20_000_000 + random.next(below: 4 * second)
        self.fault = (70 + random.next(below: 20)) * second + 3
        self.heal = self.fault + (4 + random.next(below: 5)) * second
        self.move = self.fault + second + random.next(below: 2 * second)
        self.end = self.heal + self.delay + 3 * second
        self.window = TrafficWindow(start: self.fault - TrafficWindow.retention)
        let keys = 5 + random.next(below: 200)
        var number: UInt64 = 0
        for time in stride(from: 0, to: self.end + 2 * self.delay + second, by: 20_000_000) {
            self.deliver(until: time)
            number += 1
            let home = Int(number % 2)
            let region = home == 0 && (self.move..<self.heal + second).contains(time) ? 1 : home
            let key = UInt64(home) * 1_000 + 1 + random.next(below: keys)
            let isIncrement = !isLoad && key % 2 == 0
            let kind: OperationKind =
                random.next(below: 4) == 0 ? .get : isIncrement ? .update : .put
            let isDown = region == 0 && (self.fault..<self.heal).contains(time)
            if isLoad {
                let rank = RegionRank(region)
                let id = self.generated.startRequest(at: time, in: rank, isRead: kind == .get)
                self.generated.finishRequest(id, outcome: isDown ? .none : .served, at: time + 2)
            }
            // A dead region refuses the connection, so the gateway sees no request.
            guard !isDown else { continue }
            self.observe(kind, of: key, in: region, at: time, isLoad: isLoad)
            guard kind != .get else { continue }
            self.write(number, key: key, in: region, at: time, isIncrement: isIncrement)
        }
    }

    private mutating func observe(
        _ kind: OperationKind,
        of key: UInt64,
        in region: Int,
        at time: HistoryTime,
        isLoad: Bool
    ) {
        let name = self.window.names.internKey("\(key)", table: "shop")
        var request = ObservedRequest(
            .item(.init(key: name, hash: key, operation: kind)),
            in: RegionRank(region),
            from: time,
            until: time + 2,
            result: .succeeded
        )
        request.isGenerated = isLoad
        self.window.add(finished: [request], waiting: [], until: time + 2)
    }

    private mutating func write(
        _ number: UInt64,
        key: UInt64,
        in region: Int,
        at time: HistoryTime,
        isIncrement: Bool
    ) {
        var arrival = time + self.delay
        if arrival > self.fault, time < self.heal { arrival = self.heal + self.delay }
        let write = Write(
            number: number,
            key: key,
            region: region,
            time: time,
            arrival: arrival,
            isIncrement: isIncrement,
            replaced: self.items[region][key]?.number
        )
        self.writes.append(write)
        self.links[1 - region].append(write)
        self.apply(write, in: region, at: time)
    }

    private mutating func deliver(until time: HistoryTime) {
        for region in 0...1 {
            while let write = self.links[region].first, write.arrival <= time {
                self.apply(self.links[region].removeFirst(), in: region, at: write.arrival)
            }
        }
    }

    private mutating func apply(_ write: Write, in region: Int, at time: HistoryTime) {
        let wins = self.items[region][write.key].map { $0.time < write.time } ?? true
        if wins { self.items[region][write.key] = write }
        let version = ReplicaTraceRecord.Version(
            time: time,
            key: write.key,
            proposedAt: region == write.region ? time : nil,
            timestamp: HistoryTimestamp(write.time, RegionRank(write.region)),
            decision: wins ? .applied : .older
        )
        self.window.add(.version(version), of: .init(index: UInt16(region), region: UInt8(region)))
    }

    /// Replaces an item of the first region by a write that only the second region has recorded.
    mutating func addWriteWithoutOrigin() {
        let last = self.writes.last { $0.region == 0 && $0.time < self.end }!
        let time = self.end + 2 * self.delay + second
        self.observe(.put, of: last.key, in: 0, at: time, isLoad: true)
        let version = ReplicaTraceRecord.Version(
            time: time + self.delay,
            key: last.key,
            proposedAt: nil,
            timestamp: HistoryTimestamp(time, 0),
            decision: .applied
        )
        self.window.add(.version(version), of: .init(index: 1, region: 1))
    }

    /// The cluster, in which a third region has the table for as long as `includesThird`.
    static func cluster(includesThird: Bool = false) -> ClusterSetting {
        let replicas = (0..<(includesThird ? 3 : 2)).map {
            ClusterSetting.Replica(region: RegionRank($0), since: 0, origin: $0 == 0 ? nil : 0)
        }
        return ClusterSetting(
            regions: self.regions.map(\.name) + ["third"],
            nodes: self.regions.flatMap(\.nodes),
            tables: [.init(name: "shop", hash: 1, replicas: replicas)]
        )
    }

    func setting(isHealed: Bool = true) -> OutageSetting {
        var fault = RecordedFault(
            .regionDown,
            nodes: ["east-a"],
            wholeRegions: ["east"],
            in: Self.regions
        )
        fault.shape = .dead
        let until = isHealed ? self.heal : nil
        let cause = Outage(name: "f1", text: "", fault: fault, from: self.fault, until: until)
        var setting = OutageSetting(Self.cluster(), causes: [cause])
        setting.generated = self.generated.attempts
        return setting
    }

    // MARK: The ledger

    /// The times of the writes that only the dead region had.
    var stranded: [HistoryTime] {
        self.writes.filter { $0.region == 0 && $0.time < self.fault && $0.arrival > self.fault }
            .map(\.time)
    }

    /// The increments that no final item includes, and the puts that no later write saw.
    var lostCount: Int {
        let byNumber = Dictionary(uniqueKeysWithValues: self.writes.map { ($0.number, $0) })
        var kept = Set(self.writes.filter { !$0.isIncrement }.compactMap(\.replaced))
        for final in self.items.flatMap(\.values) {
            kept.formUnion(sequence(first: final.number) { byNumber[$0]?.replaced })
        }
        return self.writes.count { $0.time <= self.end && !kept.contains($0.number) }
    }
}
