import ExperimentMetrics
import History
import Primitives
import Testing

/// Three regions that replicate items by last writer wins, and record a history.
///
/// Each item carries the names of the writes that it was built on. The oracles read those names,
/// which the history does not contain.
private struct ReplicatedItems {
    struct Item {
        var timestamp: HistoryTimestamp
        var writes: [String]
        var isDeleted: Bool
    }

    private var history = History(header: HistoryHeader(host: .gateway, regions: ["a", "b", "c"]))
    private var now: UInt64 = 0
    private(set) var items: [[String: Item]] = [[:], [:], [:]]
    private(set) var acknowledged: Set<String> = []
    /// The writes that a put or delete was built on.
    private(set) var replaced: Set<String> = []
    private var outboxes: [[(key: String, item: Item, to: Int)]] = [[], [], []]

    private mutating func makeInvocation(_ kind: OperationKind, _ key: String, in region: Int)
        -> OperationInvocation
    {
        self.now += 10
        return OperationInvocation(
            id: self.now,
            client: UInt32(self.now),
            region: RegionRank(region),
            operation: kind,
            key: self.history.names.internKey(key, table: "t"),
            write: kind == .get ? nil : self.history.names.internWrite("w\(self.now)"),
            time: self.now
        )
    }

    mutating func read(_ key: String, in region: Int) {
        let invocation = self.makeInvocation(.get, key, in: region)
        self.history.append(.invoke(invocation))
        self.history.append(.ok(SuccessfulOperation(id: invocation.id, time: self.now + 1)))
    }

    mutating func write(
        _ kind: OperationKind,
        _ key: String,
        in region: Int,
        value: UInt64? = nil,
        condition: String? = nil,
        isAcknowledged: Bool = true
    ) {
        var invocation = self.makeInvocation(kind, key, in: region)
        var request = WriteRequest(api: self.history.names.internString("\(kind)"))
        request.condition = condition.map { self.history.names.internString($0) }
        request.digest = kind == .delete ? nil : value
        invocation.request = request
        self.history.append(.invoke(invocation))
        let (name, base) = ("w\(self.now)", self.items[region][key]?.writes ?? [])
        let timestamp = HistoryTimestamp(self.now, RegionRank(region))
        let item = Item(timestamp: timestamp, writes: base + [name], isDeleted: kind == .delete)
        self.apply(item, to: key, in: region)
        self.outboxes[region] += (0..<3).filter { $0 != region }.map { (key, item, $0) }
        guard isAcknowledged else { return }
        self.history.append(
            .ok(SuccessfulOperation(id: invocation.id, timestamp: timestamp, time: self.now + 1))
        )
        self.acknowledged.insert(name)
        if kind != .update { self.replaced.formUnion(base) }
    }

    private mutating func apply(_ item: Item, to key: String, in region: Int) {
        self.now += 10
        if self.items[region][key].map({ $0.timestamp < item.timestamp }) ?? true {
            self.items[region][key] = item
        }
        let name = self.history.names.internWrite(item.writes[item.writes.count - 1])
        let event = ReplicaApplyEvent(
            node: self.history.names.internNode("n\(region)"),
            region: RegionRank(region),
            partition: UInt64(region),
            sequence: self.now,
            key: self.history.names.internKey(key, table: "t"),
            write: item.isDeleted ? .nothing : .write(name),
            timestamp: item.timestamp,
            decision: .applied,
            time: self.now
        )
        self.history.append(.apply(event))
    }

    /// Delivers a link's backlog; with `coalescing`, only the latest version of each key.
    mutating func replicate(from source: Int, to region: Int, coalescing: Bool) {
        let changes = self.outboxes[source].filter { $0.to == region }
        self.outboxes[source].removeAll { $0.to == region }
        for (index, change) in changes.enumerated() {
            if coalescing, changes[(index + 1)...].contains(where: { $0.key == change.key }) {
                continue
            }
            self.apply(change.item, to: change.key, in: region)
        }
    }

    mutating func heal(regions: Int = 3, coalescing: Bool) {
        for link in 0..<regions * regions {
            self.replicate(from: link / regions, to: link % regions, coalescing: coalescing)
        }
    }

    func measure(lostRegions: [String] = []) throws -> RunMeasurements {
        var log = ExperimentRunLog(host: .gateway)
        for event in self.history.events { try log.addEvent(event, names: self.history.names) }
        var metadata = ExperimentRunMetadata()
        metadata.lostRegions = lostRegions
        return RunMeasurements(log, self.history.names, observation: metadata)
    }
}

@Suite struct GeneratedConflictTests {
    @Test func aCounterThatReadsAndPutsLosesEveryVersion() throws {
        var model = ReplicatedItems()
        for region in Array(repeating: 0, count: 43) + [1] {
            model.read("counter", in: region)
            model.write(.put, "counter", in: region)
        }
        #expect(try model.measure().measureMetric(MetricSelector(.discarded)) != .known(0))
        model.heal(coalescing: true)
        #expect(try model.measure().measureMetric(MetricSelector(.lost)) == .known(1))
        #expect(try model.measure().measureMetric(MetricSelector(.discarded)) == .known(43))
    }

    @Test func discardedVersionsAreThoseThatTheFinalItemsLack() throws {
        for seed: UInt64 in 1...300 {
            var random = SplitMix64(seed: seed)
            let draw = { (count: Int) in Int.random(in: 0..<count, using: &random) }
            var model = ReplicatedItems()
            let (keys, pace, survivors) = (1 + draw(3), 1 + draw(8), 2 + draw(2))
            model.write(.put, "k0", in: 0)
            for _ in 0..<draw(60) {
                let kind: OperationKind = [.put, .put, .update, .delete][draw(4)]
                model.write(kind, "k\(draw(keys))", in: draw(3), isAcknowledged: draw(10) > 0)
                if draw(pace) == 0 {
                    model.replicate(from: draw(3), to: draw(3), coalescing: draw(2) == 0)
                }
            }
            model.heal(regions: survivors, coalescing: draw(2) == 0)
            let final = model.items[0].merging(model.items[1]) {
                $0.timestamp > $1.timestamp ? $0 : $1
            }
            let missing = model.acknowledged.subtracting(final.values.flatMap(\.writes))
            let measures = try model.measure(lostRegions: survivors == 2 ? ["c"] : [])
            let discarded = measures.measureMetric(MetricSelector(.discarded))
            #expect(discarded.value == UInt64(missing.count), "seed \(seed)")
            #expect(discarded.caveat == nil || survivors == 2, "seed \(seed)")
            #expect(
                measures.lost.count == missing.subtracting(model.replaced).count,
                "seed \(seed)"
            )
        }
    }

    @Test func aLockThatTwoRegionsHeldIsNeverHarmless() throws {
        for seed: UInt64 in 1...300 {
            var random = SplitMix64(seed: seed)
            let draw = { (count: Int) in Int.random(in: 0..<count, using: &random) }
            var model = ReplicatedItems()
            let kinds: [OperationKind] = [.put, .update, .delete]
            let (acquire, release) = (kinds[draw(3)], kinds[draw(3)])
            let (releases, namesOwner) = (draw(3), draw(2) == 0)
            for region in (0..<2 + draw(2)).shuffled(using: &random) {
                for _ in 0...draw(2) {
                    let condition = [
                        nil, "attribute_not_exists(pk)", "attribute_exists(free)", "t < :t",
                    ][draw(4)]
                    if condition == nil { model.read("lock", in: region) }
                    model.write(
                        acquire,
                        "lock",
                        in: region,
                        value: namesOwner ? UInt64(region) : 7,
                        condition: condition,
                        isAcknowledged: releases == 0 || draw(8) > 0
                    )
                    for _ in 0..<releases { model.write(release, "lock", in: region, value: 9) }
                }
            }
            model.heal(coalescing: draw(2) == 0)
            let severities = try model.measure().lossCauses().map(\.reason.kind.severity)
            #expect(!severities.isEmpty && !severities.contains("harmless"), "seed \(seed)")
        }
    }

    @Test(arguments: [OperationKind.put, .update, .delete])
    func equalBlindWritesAreHarmlessOnceEarlierOnesHaveReplicated(kind: OperationKind) throws {
        var model = ReplicatedItems()
        model.write(.put, "k", in: 0, value: 1, condition: "attribute_not_exists(pk)")
        model.heal(coalescing: false)
        for region in [0, 1, 0, 2] { model.write(kind, "k", in: region, value: 2) }
        model.heal(coalescing: true)
        model.write(.put, "k", in: 1, value: 3, condition: "v = :v")
        model.heal(coalescing: false)
        #expect(try model.measure().lossCauses().map(\.reason.kind.severity) == ["harmless"])
    }
}
