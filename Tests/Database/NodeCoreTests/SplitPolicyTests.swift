import Catalog
import DataModel
import DynamoAPI
import NodeCore
import Placement
import Primitives
import Testing

/// A catalog with one table, and a policy that hears the same of it once a second.
private struct Region {
    private var catalog: Catalog
    private var policy = SplitPolicy()
    private var limits = PartitionSplitLimits()
    private var now = Instant.zero
    private let wall = WallTime(nanoseconds: 0)
    private let nodes = (0..<3).map { NodeID(UInt16($0)) }

    /// What each node says of each partition, by their places; node 0 leads.
    typealias Say = (_ node: Int, _ place: Int, inout PartitionLoadReport.Entry?) -> Void

    init(born: Int) {
        let members = self.nodes.map {
            RingMember(node: $0, name: "n\($0.index)", zone: "z\($0.index)")
        }
        self.catalog = Catalog(region: RegionID(0), ring: HashRing(members), replicationFactor: 3)
        self.limits.splitAfter = .seconds(4)
        self.limits.mergeAfter = .seconds(10)
        let table = TableRecord(
            id: TableID(0),
            name: "t",
            schema: Requests.plain,
            partitionCount: born,
            settings: TableSettings(
                billingMode: .payPerRequest,
                throughput: .none
            ),
            createdAt: self.wall,
            status: .active
        )
        self.apply(.createTable(table))
    }

    var partitions: [PartitionID] {
        self.catalog.partitions(of: self.catalog.tables[0].id).map(\.id)
    }

    private mutating func apply(_ command: CatalogCommand) {
        _ = self.catalog.apply(command, at: self.catalog.version + 1)
    }

    mutating func execute(_ reshaping: RepartitionPlan) {
        self.apply(.lineage(.begin(reshaping, .hand, at: self.wall)))
        let id = self.catalog.lineage.inFlight[0].id
        self.apply(.lineage(.drain(id)))
        self.apply(.lineage(.close(id)))
        self.apply(.lineage(.finish(id, at: self.wall)))
    }

    /// All that is decided in so many seconds; none of it is executed.
    mutating func run(seconds: Int, _ say: Say = { _, _, _ in }) -> [SplitPolicy.Decision] {
        var decisions: [SplitPolicy.Decision] = []
        for _ in 0..<seconds {
            self.now = self.now + .seconds(1)
            for (node, id) in self.nodes.enumerated() {
                let entries: [PartitionLoadReport.Entry] = self.partitions.enumerated().compactMap {
                    place,
                    partition in
                    var entry: PartitionLoadReport.Entry? =
                        .init(partition, LoadRate(), bytes: node == 0 ? 1_000 : nil)
                    say(node, place, &entry)
                    return entry
                }
                self.policy.recordLoadReport(PartitionLoadReport(entries), from: id, now: self.now)
            }
            decisions += self.policy.planRepartitions(self.catalog, self.limits, now: self.now)
        }
        return decisions
    }
}

@Suite("What splits and merges by itself") struct SplitPolicyTests {
    private let keys = (0..<40).compactMap {
        try? ItemKey(Requests.plain, keyAttributes: Requests.key("k\($0)"))
    }

    private func reading(_ units: UInt64, _ keys: [ItemKey]) -> Region.Say {
        { _, _, entry in
            entry?.load.reads = units * 1_000
            entry?.keys = keys
        }
    }

    @Test("a partition splits after sustained read load across its replicas") func heat() {
        var region = Region(born: 1)
        #expect(region.run(seconds: 9, self.reading(999, self.keys)).isEmpty)
        #expect(region.run(seconds: 4, self.reading(1_000, self.keys)).isEmpty)
        #expect(region.run(seconds: 1).isEmpty)
        #expect(region.run(seconds: 4, self.reading(1_000, self.keys)).isEmpty)
        #expect(region.run(seconds: 1, self.reading(1_000, self.keys)).map(\.cause) == [.heat])
        #expect(region.run(seconds: 9, self.reading(5_000, [self.keys[0]])).isEmpty)
    }

    @Test("large partitions split at their midpoint, a limited number at a time") func size() {
        var region = Region(born: 4)
        let decisions = region.run(seconds: 1) { node, place, entry in
            guard node == 0 else { return }
            entry?.bytes = (10 << 30) + UInt64(place)
            entry?.midpoint = KeyBoundary(UInt64(place) << 62 + 5)
        }
        #expect(
            decisions.map(\.plan)
                == [1, 2].map {
                    .split(region.partitions[$0], at: KeyBoundary(UInt64($0) << 62 + 5))
                }
        )
    }

    @Test("only what was split is merged, and not at once") func cold() {
        var region = Region(born: 2)
        #expect(region.run(seconds: 30).isEmpty)
        region.execute(.split(region.partitions[1], at: KeyBoundary(3 << 62)))
        #expect(region.run(seconds: 10).isEmpty)
        let merge = RepartitionPlan.merge(region.partitions[1], region.partitions[2])
        #expect(region.run(seconds: 1).map(\.plan) == [merge])
        // By hand it has come back to as many as it was born with.
        region.execute(.merge(region.partitions[0], region.partitions[1]))
        #expect(region.run(seconds: 30).isEmpty)
    }

    @Test(
        "partitions with unknown metrics, moderate load or a large size are not merged",
        arguments: 0..<4
    )
    func notCold(reason: Int) {
        var region = Region(born: 1)
        region.execute(.split(region.partitions[0], at: KeyBoundary(1 << 63)))
        let decisions = region.run(seconds: 30) { node, place, entry in
            switch reason {
            case 0: if node == 2, place == 1 { entry = nil }
            case 1: entry?.bytes = nil
            case 2: if node == 0 { entry?.load.writes = 125_000 }
            default: if node == 0 { entry?.bytes = 10 << 27 }
            }
        }
        #expect(decisions.isEmpty)
        #expect(region.run(seconds: 10).isEmpty)
        #expect(region.run(seconds: 1).map(\.cause) == [.cold])
    }
}
