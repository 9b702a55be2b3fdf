import DataModel
import NodeCore
import Primitives
import Testing
import Throttling

private func key(_ name: String, _ sort: Int = 0) throws -> ItemKey {
    try ItemKey(Requests.sorted, keyAttributes: Requests.key(name, sort))
}

@Suite("Heat is metered") struct HeatMeterTests {
    @Test(
        "a sketch's counts enclose the true ones, within a sixteenth",
        arguments: 1...5 as ClosedRange<UInt64>
    )
    func errorBound(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let keys = try (0..<300).map { try key("k\($0)") }
        var sketch = HotKeySketch()
        var truth: [HashToken: UInt64] = [:]
        for _ in 0..<5_000 {
            // Few keys take much, and most take little.
            let key = keys[
                Int(random.next(below: 1 + random.next(below: 1 + random.next(below: 300)) / seed))
            ]
            let weight = 1 + random.next(below: 8)
            sketch.add(key, weight: weight)
            truth[key.token, default: 0] += weight
        }
        let bound = truth.values.reduce(0, +) / UInt64(HotKeySketch.countersMax)
        #expect(sketch.hottest.count == HotKeySketch.countersMax)
        #expect(sketch.othersMax > 0 && sketch.othersMax <= bound)
        for (_, counter) in sketch.hottest {
            let count = truth.removeValue(forKey: counter.token) ?? 0
            #expect((counter.count - counter.error...counter.count).contains(count))
            #expect(counter.error <= bound)
        }
        #expect(truth.values.allSatisfy { $0 <= sketch.othersMax })
    }

    @Test("a hot key is found among a flood of others") func hotKey() throws {
        var sketch = HotKeySketch()
        for number in 0..<2_000 {
            sketch.add(try key(number % 5 == 4 ? "hot" : "k\(number)", number), weight: 1)
        }
        let hot = try key("hot")
        #expect(sketch.hottest.first?.key.token == hot.token)
    }

    @Test("a sample is bounded, and fair to clients that go round two keys") func sample() throws {
        let keys = [try key("a"), try key("b")]
        var sample = AccessedKeySampler(seed: 1)
        for number in 0..<50_000 { sample.add(keys[number % 2], weight: 2) }
        #expect(
            (AccessedKeySampler.keysMax / 2..<AccessedKeySampler.keysMax).contains(
                sample.keys.count
            )
        )
        let share = 100 * sample.keys.count { $0 == keys[0] } / sample.keys.count
        #expect((30...70).contains(share))
    }

    @Test("rates are those of the last period, and idle replicas have no meter") func periods() {
        let (one, other) = (PartitionID(7), PartitionID(8))
        var meters = ReplicaLoadMeters(now: .zero)
        for _ in 0..<30 { meters.recordRequest(.read, halfUnits: 1, at: nil, of: one, slot: 900) }
        meters.recordRequest(.write, halfUnits: 8, at: nil, of: one, slot: 900)
        let isEarly = !meters.endPeriod(after: .seconds(1), now: .zero + .milliseconds(999))
        #expect(isEarly && meters.lastPeriod == nil)
        _ = meters.endPeriod(after: .seconds(1), now: .zero + .seconds(2))
        #expect(meters.lastPeriod?.loadRate(of: one) == LoadRate(reads: 7_500, writes: 2_000))
        #expect(meters.lastPeriod?.meters.count == 1)
        // The slot goes to another replica.
        meters.recordRequest(.read, halfUnits: 2, at: nil, of: one, slot: 900)
        meters.recordRequest(.write, halfUnits: 2, at: nil, of: other, slot: 900)
        _ = meters.endPeriod(after: .seconds(1), now: .zero + .seconds(3))
        #expect(meters.lastPeriod?.loadRate(of: other) == LoadRate(writes: 1_000))
    }
}

@Suite("Where a partition is cut") struct SplitPointTests {
    private func point(_ keys: [ItemKey], local: Bool = false, inTime: Bool = true) -> SplitPoint {
        SplitPoint([.init(keys, weight: 1_000)], keepsCollections: local, isChronological: inTime)
    }

    /// How many of the keys lie below the cut, and whether it is inside a collection.
    private func below(_ point: SplitPoint, _ keys: [ItemKey]) -> (Int, isInside: Bool) {
        guard case .at(let boundary) = point else { return (-1, false) }
        return (keys.count { KeyBoundary(key: $0.bytes) < boundary }, !boundary.rest.isEmpty)
    }

    private func shuffled(_ keys: [ItemKey]) -> [ItemKey] {
        var random = SplitMix64(seed: 3)
        return keys.shuffled(using: &random)
    }

    @Test("a split falls between partition keys if the halves are balanced enough") func between()
        throws
    {
        let spread = try (0..<100).map { try key("k\($0)") }
        #expect(self.below(self.point(spread), spread) == (50, false))
        let two = self.shuffled(try (0..<100).map { try key($0 < 30 ? "a" : "b", $0) })
        #expect(!self.below(self.point(two), two).isInside)
        #expect([30, 70].contains(self.below(self.point(two), two).0))
    }

    @Test("a dominant item collection is split unless the table has a local index")
    func inside() throws {
        let keys = self.shuffled(try (0..<100).map { try key($0 < 4 ? "k\($0)" : "big", $0) })
        #expect(self.below(self.point(keys), keys) == (50, true))
        #expect(self.point(keys, local: true) == .blocked(.localIndex))
    }

    @Test("a single hot item or an empty sample blocks a split") func oneItem() throws {
        let keys = try (0..<100).map { try key($0 < 8 ? "k\($0)" : "hot") }
        #expect(self.point(keys) == .blocked(.oneItem))
        #expect(self.point([]) == .blocked(.noKeys))
    }

    @Test("sequential sort keys block a split for load, but not for size")
    func growing() throws {
        // Neighbours overtake each other.
        let keys = try (0..<100).map { try key("log", $0 ^ 1) }
        #expect(self.point(keys) == .blocked(.sequential))
        #expect(self.point(keys.reversed()) == .blocked(.sequential))
        #expect(self.below(self.point(keys, inTime: false), keys) == (50, true))
    }

    @Test("each replica's key sample is weighted by its load") func weights() throws {
        let keys = try (0..<100).map { try key("k\($0)") }.sorted()
        let samples: [SplitPoint.WeightedKeySample] = [
            .init(Array(keys[..<50]), weight: 50_000), .init(Array(keys[50...]), weight: 0),
        ]
        let point = SplitPoint(samples, keepsCollections: false, isChronological: true)
        #expect(self.below(point, keys) == (25, false))
    }
}
