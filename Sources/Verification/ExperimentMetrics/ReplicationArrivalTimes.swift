import Checkers
public import History

/// A replication direction, from the region of a write to another region of its table.
public struct ReplicationRoute: Hashable, Sendable {
    public var from: RegionRank
    public var to: RegionRank

    public init(from: RegionRank, to: RegionRank) {
        self.from = from
        self.to = to
    }
}

/// The replication of one acknowledged write to one other region.
struct WriteReplicationTiming {
    /// Its row among the history's operations.
    var row: UInt32
    var acknowledged: HistoryTime
    /// When the destination applied this or a newer version from the source, or `.max` if it has
    /// not.
    var arrived: HistoryTime
    /// When every replica that served reads there had done so; replication lag ends then.
    var visible: HistoryTime

    var hasArrived: Bool { self.arrived != .max }
}

/// When acknowledged writes reached the other regions of their tables.
struct ReplicationArrivalTimes: Sendable {
    /// By route, in the order of acknowledgement.
    private(set) var traces: [ReplicationRoute: [WriteReplicationTiming]] = [:]
    /// The routes that carried any write, in rank order.
    private(set) var routes: [ReplicationRoute] = []
    /// The acknowledgement times of writes whose versions are unknown.
    private(set) var unmatchedWrites: [HistoryTime] = []

    /// Routes with earlier writes that never arrived and have no trace.
    private(set) var stranded: Set<ReplicationRoute> = []

    /// Traces the writes acknowledged from `since` on, and earlier ones that arrived after it.
    ///
    /// An earlier write that never arrives may belong to a table deleted long before.
    /// `visibility` is nil if only leaders serve reads.
    init(
        _ history: HistoryIndex,
        since: HistoryTime,
        visibility: VersionVisibilityTimes?,
        bug: MeterBug?
    ) {
        let regionCount = history.names.regions.count
        let replicas = ReplicaLifetimes(history)
        for key in 0..<history.keyCount {
            let writes = AcknowledgedWrites(key, history)
            self.unmatchedWrites += writes.unmatched.map { history.operationAtRow($0).returnedAt }
            let keyArrivals = VersionArrivalTimes(key, history, regionCount)
            let keyVisibility = VersionArrivalTimes(
                key,
                history,
                regionCount,
                visibility: visibility
            )
            let groups = history.replicationGroups(of: key)
            for (row, timestamp) in writes.known where !history.operationAtRow(row).isUnacknowledged
            {
                if bug == .coalescedVersionsDropped,
                    history.applied[key].count(where: {
                        history.replicaApplyRecord(at: $0).timestamp == timestamp
                    }) == 1
                {
                    continue
                }
                let operation = history.operationAtRow(row)
                let from = operation.region
                for to in 0..<regionCount where to != Int(from) {
                    let route = ReplicationRoute(from: from, to: RegionRank(to))
                    let start = operation.returnedAt
                    guard
                        let end = replicas.end(
                            ofReplicaWith: operation.key,
                            in: route.to,
                            at: start
                        )
                    else { continue }
                    // A replica may apply the write before the client gets its response, and the
                    // wait for a replica ends when that replica is deleted.
                    let endOfWait = { (times: VersionArrivalTimes) in
                        max(start, min(end, times.arrivalTime(of: timestamp, route: route)))
                    }
                    let trace = WriteReplicationTiming(
                        row: row,
                        acknowledged: start,
                        arrived: endOfWait(keyArrivals),
                        visible: endOfWait(keyVisibility)
                    )
                    // A disassociation ends replication, so some writes are not meant to arrive.
                    let isOwed =
                        groups?.mustReplicate(to: route.to, from: from, at: trace.acknowledged)
                        ?? true
                    guard isOwed || trace.hasArrived else { continue }
                    guard trace.hasArrived ? trace.arrived >= since : trace.acknowledged >= since
                    else {
                        if !trace.hasArrived { self.stranded.insert(route) }
                        continue
                    }
                    self.traces[route, default: []].append(trace)
                }
            }
        }
        self.routes = self.traces.keys.sorted { ($0.from, $0.to) < ($1.from, $1.to) }
        for route in self.routes { self.traces[route]?.sort { $0.acknowledged < $1.acknowledged } }
    }

    subscript(route: ReplicationRoute) -> [WriteReplicationTiming] { self.traces[route] ?? [] }

    /// Replaces both end times of each write; `arrival` receives the time to replace.
    mutating func replaceArrivalTimes(
        _ arrival: (ReplicationRoute, WriteReplicationTiming, HistoryTime) -> HistoryTime
    ) {
        for route in self.routes {
            self.traces[route] = self[route].map {
                WriteReplicationTiming(
                    row: $0.row,
                    acknowledged: $0.acknowledged,
                    arrived: arrival(route, $0, $0.arrived),
                    visible: arrival(route, $0, $0.visible)
                )
            }
        }
    }

    /// Counts the acknowledged writes that were still being replicated at the end.
    ///
    /// A wiped region can no longer send its writes, and holds nothing to conflict with others.
    func inFlightCount(after wipes: [RegionWipe], acknowledgedBefore end: HistoryTime = .max) -> Int
    {
        var rows: Set<UInt32> = []
        for route in self.routes where !wipes.contains(where: { $0.region == route.to }) {
            let wipedAt = wipes.filter { $0.region == route.from }.map(\.time).max()
            for trace in self[route] where !trace.hasArrived && trace.acknowledged < end {
                if wipedAt.map({ trace.acknowledged > $0 }) ?? true { rows.insert(trace.row) }
            }
        }
        return rows.count
    }
}

/// The times at which one key's versions reached each region.
private struct VersionArrivalTimes {
    private typealias Arrival = (timestamp: HistoryTimestamp, time: HistoryTime)

    private let regionCount: Int
    /// For each destination and origin, the arrivals that were newer than all earlier ones.
    private var arrivals: [[Arrival]]
    /// For each region, the versions of other regions that replaced the stored one, oldest first.
    private var replacements: [[Arrival]]

    /// With `visibility`, a version arrives when readers can see it, not at its first replica.
    init(
        _ key: Int,
        _ history: HistoryIndex,
        _ regionCount: Int,
        visibility: VersionVisibilityTimes? = nil
    ) {
        self.regionCount = regionCount
        self.arrivals = [[Arrival]](repeating: [], count: regionCount * regionCount)
        self.replacements = [[Arrival]](repeating: [], count: regionCount)
        for row in history.applied[key] {
            let record = history.replicaApplyRecord(at: row)
            guard let time = record.time else { continue }
            let arrival = (record.timestamp, max(time, visibility?[row] ?? 0))
            let index = Int(record.region) * regionCount + Int(record.timestamp.region)
            Self.append(arrival, ifNewerThan: &self.arrivals[index])
            if record.decision == .applied, record.region != record.timestamp.region {
                Self.append(arrival, ifNewerThan: &self.replacements[Int(record.region)])
            }
        }
    }

    private static func append(_ arrival: Arrival, ifNewerThan known: inout [Arrival]) {
        if let last = known.last, last.timestamp >= arrival.timestamp { return }
        known.append(arrival)
    }

    /// When a region had a version from another one, or a newer one from there.
    ///
    /// A version that was replaced at home by another region's is never sent if it had not left by
    /// then: it counts as arrived once both regions hold something newer. A newer write of the
    /// destination's own says nothing of what arrived there. Nor does a version that lost at home,
    /// because the winner there builds on this one and has yet to be sent.
    func arrivalTime(of timestamp: HistoryTimestamp, route: ReplicationRoute) -> HistoryTime {
        let received = { (origin: Int) in self.arrivals[Int(route.to) * self.regionCount + origin] }
        let direct = Self.firstTime(in: received(Int(route.from)), after: timestamp, orSame: true)
        let replaced = Self.firstTime(in: self.replacements[Int(route.from)], after: timestamp)
        guard replaced < direct else { return direct }
        let newer = (0..<self.regionCount).lazy.filter { $0 != Int(route.from) }
            .map { Self.firstTime(in: received($0), after: timestamp) }.min()
        return min(direct, max(replaced, newer ?? .max))
    }

    private static func firstTime(
        in known: [Arrival],
        after timestamp: HistoryTimestamp,
        orSame: Bool = false
    ) -> HistoryTime {
        let index = known.partitionPoint {
            orSame ? $0.timestamp < timestamp : $0.timestamp <= timestamp
        }
        return index < known.count ? known[index].time : .max
    }
}
