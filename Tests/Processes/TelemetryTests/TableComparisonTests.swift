import ClusterReports
import Primitives
import Telemetry
import Testing

/// Three regions where the last writer wins, which tell each other of every write some time later.
private struct Regions {
    static let names = ["a", "b", "c"]

    var now: UInt64 = 1_000
    private var random: SplitMix64
    private var versions: [[String: ItemVersionDigest]] = [[:], [:], [:]]
    private var inFlight: [(at: UInt64, region: Int, version: ItemVersionDigest)] = []
    /// Versions that never arrive anywhere else.
    var loses: (String) -> Bool = { _ in false }

    init(seed: UInt64) {
        self.random = SplitMix64(seed: seed)
        self.isUneven = seed % 2 == 0
    }

    mutating func write(_ key: String, in region: Int, isDeletion: Bool = false) {
        let version = ItemVersionDigest(
            key: key,
            timestamp: .init(time: self.now, rank: region, region: Self.names[region]),
            hash: "\(self.now)",
            isDeleted: isDeletion
        )
        self.apply(version, in: region)
        guard !self.loses(key) else { return }
        for other in Self.names.indices where other != region {
            self.inFlight.append((self.now + 20 + self.random.next(below: 80), other, version))
        }
    }

    private mutating func apply(_ version: ItemVersionDigest, in region: Int) {
        if let known = self.versions[region][version.key], known.timestamp >= version.timestamp {
            return
        }
        self.versions[region][version.key] = version
    }

    /// A millisecond in which some of the keys are written, and some deleted, in any region.
    mutating func advance(writing keys: [String], perMille: UInt64) {
        self.now += 1
        let arrived = self.inFlight.filter { $0.at <= self.now }
        self.inFlight.removeAll { $0.at <= self.now }
        for (_, region, version) in arrived { self.apply(version, in: region) }
        for key in keys where self.random.randomBool(perMille, outOf: 1_000) {
            let region = Int(self.random.next(below: 3))
            self.write(key, in: region, isDeletion: self.random.randomBool(1, outOf: 5))
        }
    }

    /// Where each region has cut the table; each partition has four buckets.
    var cuts: [[UInt64]] = [[128], [128], [128]]
    let isUneven: Bool

    private static func place(of key: String) -> String {
        self.place(XXHash64.hash(Array(key.utf8)) % 256)
    }

    static func place(_ step: UInt64) -> String {
        String(String(256 + step, radix: 16).dropFirst()) + "00000000000000"
    }

    func digest(_ region: Int) -> [PartitionDigest] {
        let bounds = [0] + self.cuts[region] + [256]
        let spans = HexKeyRange.all.split(at: self.cuts[region].map(Self.place))
        return spans.enumerated().map { position, span in
            let (first, width) = (bounds[position], bounds[position + 1] - bounds[position])
            let cuts = (1..<4).map { Self.place(first + width * $0 / 4) }
            let sums = span.split(at: cuts).map { bucket in
                self.keys(region, bucket).filter { !$0.isDeleted }.reduce(UInt64(0)) {
                    $0
                        &+ XXHash64.hash(
                            Array("\($1.key) \($1.timestamp.time) \($1.timestamp.rank)".utf8)
                        )
                }
            }
            return PartitionDigest(span, cuts: cuts, sums: sums, items: 0, bytes: 0)
        }
    }

    func keys(_ region: Int, _ span: HexKeyRange) -> [ItemVersionDigest] {
        self.versions[region].values.filter {
            (span.from..<span.to).contains(Self.place(of: $0.key))
        }
    }
}

private func digest(_ sum: UInt64, of span: HexKeyRange = .all) -> PartitionDigest {
    PartitionDigest(span, cuts: [], sums: [sum], items: 1, bytes: 1)
}

@Suite("Regions are compared while clients write on") struct TableComparisonTests {
    private let keys = (0..<60).map { "k\($0)" }

    /// Rounds of 50 ms in which each region is read at a moment of its own, until all is settled;
    /// nil when it is not within 60.
    private func compare(
        _ regions: inout Regions,
        _ comparison: inout TableComparison,
        perMille: UInt64
    ) -> Int? {
        for round in 1...60 {
            // Every other seed has regions that split and merge meanwhile, each in its own way.
            if regions.isUneven {
                regions.cuts = [[128], [64, 128, 200], round % 3 == 0 ? [30] : [30, 128]]
            }
            var digests: [[PartitionDigest]] = []
            for region in 0..<3 {
                regions.advance(writing: self.keys, perMille: perMille)
                digests.append(regions.digest(region))
            }
            comparison.recordDigests(digests)
            for slice in comparison.rangesToCompareByKey(max: 4) {
                var keys: [[ItemVersionDigest]] = []
                for region in 0..<3 {
                    regions.advance(writing: self.keys, perMille: perMille)
                    keys.append(regions.keys(region, slice))
                }
                comparison.recordItemDigests(keys, of: slice, now: regions.now)
            }
            if comparison.isEqual { return round }
            for _ in 0..<40 { regions.advance(writing: self.keys, perMille: perMille) }
        }
        return nil
    }

    @Test(
        "a comparison confirms earlier writes while keys are still being written",
        arguments: [0, 2, 20, 200] as [UInt64],
        1...10 as ClosedRange<UInt64>
    )
    func settles(perMille: UInt64, seed: UInt64) {
        var regions = Regions(seed: seed)
        for _ in 0..<300 { regions.advance(writing: self.keys, perMille: max(perMille, 20)) }
        var comparison = TableComparison(regions: Regions.names)
        #expect(self.compare(&regions, &comparison, perMille: perMille) != nil, "seed \(seed)")
    }

    @Test(
        "a change that was lost is found among all that only are on their way",
        arguments: 1...10 as ClosedRange<UInt64>
    )
    func findsLosses(seed: UInt64) {
        var regions = Regions(seed: seed)
        regions.write("lost", in: 1)
        regions.write("old", in: 0)
        for _ in 0..<300 { regions.advance(writing: self.keys, perMille: 20) }
        regions.loses = { $0 == "lost" || $0 == "old" }
        regions.write("lost", in: 1, isDeletion: true)
        regions.write("old", in: 2)
        var comparison = TableComparison(regions: Regions.names)
        #expect(self.compare(&regions, &comparison, perMille: 20) == nil, "seed \(seed)")
        #expect(comparison.haveAllDifferencesPersisted(timeout: 200))
        let found = comparison.persistentDifferences(timeout: 200)
        #expect(Set(found.map(\.key)) == ["lost", "old"], "seed \(seed)")
    }

    @Test("a partition without a leader's answer is neither equal nor different")
    func unanswered() {
        let spans = HexKeyRange.all.split(at: [Regions.place(128)])
        let (low, high) = (digest(1, of: spans[0]), digest(2, of: spans[1]))
        var comparison = TableComparison(regions: ["a", "b"])
        comparison.recordDigests([[low, high], [low]])
        #expect(!comparison.isEqual && comparison.unseen == [spans[1]])
        #expect(comparison.persistentDifferences(timeout: 0).isEmpty)
        comparison.recordDigests([[high], [low, high]])
        #expect(comparison.isEqual)
    }

    @Test("partitions that are cut otherwise are compared by their sums, if all have answered")
    func uneven() {
        let spans = HexKeyRange.all.split(at: [Regions.place(100) + "0001"])
        var comparison = TableComparison(regions: ["a", "b"])
        comparison.recordDigests([[digest(3)], [digest(3, of: spans[0])]])
        #expect(comparison.unseen == [.all])
        comparison.recordDigests([[digest(3)], [digest(3, of: spans[0]), digest(1, of: spans[1])]])
        #expect(!comparison.isEqual && comparison.rangesToCompareByKey(max: 9) == [.all])
        comparison.recordDigests([
            [digest(3)], [digest(.max, of: spans[0]), digest(4, of: spans[1])],
        ])
        #expect(comparison.isEqual)
    }

    @Test("a difference is reported once it outlasts the timeout")
    func timeout() {
        let version = ItemVersionDigest(
            key: "k",
            timestamp: .init(time: 5, rank: 0, region: "a"),
            hash: "h"
        )
        var comparison = TableComparison(regions: ["a", "b"])
        for now in [100, 150, 250] as [UInt64] {
            #expect(!comparison.haveAllDifferencesPersisted(timeout: 100) || now == 100)
            comparison.recordDigests([[digest(1)], [digest(0)]])
            for slice in comparison.rangesToCompareByKey(max: 1) {
                comparison.recordItemDigests([[version], []], of: slice, now: now)
            }
        }
        #expect(comparison.haveAllDifferencesPersisted(timeout: 100))
        let difference = comparison.persistentDifferences(timeout: 100).first
        #expect(difference?.states.map(\.state) == [version, nil])
        #expect(!comparison.isEqual)
    }

    @Test("one stamp with two contents is a difference, however often it is read")
    func damaged() {
        let version = ItemVersionDigest(
            key: "k",
            timestamp: .init(time: 5, rank: 0, region: "a"),
            hash: "h"
        )
        var damaged = version
        damaged.hash = "g"
        var comparison = TableComparison(regions: ["a", "b"])
        for now in [100, 150, 250] as [UInt64] {
            comparison.recordDigests([[digest(1)], [digest(0)]])
            for slice in comparison.rangesToCompareByKey(max: 1) {
                comparison.recordItemDigests([[version], [damaged]], of: slice, now: now)
            }
        }
        #expect(!comparison.isEqual && comparison.haveAllDifferencesPersisted(timeout: 100))
        #expect(comparison.persistentDifferences(timeout: 100).map(\.key) == ["k"])
    }

    @Test("a tombstone compares equal to an absent item")
    func deletions() {
        let deleted = ItemVersionDigest(
            key: "k",
            timestamp: .init(time: 5, rank: 0, region: "a"),
            hash: "",
            isDeleted: true
        )
        var item = deleted
        item.isDeleted = false
        #expect(DivergentKey.findDifferences(among: [("a", [deleted]), ("b", [])]).isEmpty)
        #expect(
            DivergentKey.findDifferences(among: [("a", [item]), ("b", [deleted])]).map(\.key) == [
                "k"
            ]
        )
        #expect(DivergentKey.findDifferences(among: [("a", [item]), ("b", [item])]).isEmpty)
    }
}
