import DynamoAPI
import NodeCore
import PartitionStore
import Primitives
import Simulation
import Testing

/// What is left of a table that is deleted: its streams, for as long as they are kept.
@Suite("Streams of a deleted table") struct SealedStreamTests {
    private static func plan(_ seed: UInt64) -> Cluster.Plan {
        var plan = Cluster.Plan(seed: seed)
        plan.partitionsPerTable = 2
        return plan
    }

    /// A region with a table that has a stream and these values.
    private func cluster(_ plan: Cluster.Plan, _ values: ClosedRange<Int>) -> Cluster {
        let cluster = Cluster(plan)
        self.make(cluster, values)
        return cluster
    }

    private func make(_ cluster: Cluster, _ values: ClosedRange<Int>) {
        var request = CreateTableRequest(table: "music", schema: Requests.plain)
        request.stream = .newAndOldImages
        cluster.insist(.table(.create(request)), of: 0)
        let isActive = cluster.run(within: .seconds(5)) { cluster.isActive("music", in: 0) }
        if isActive == nil { cluster.complain("the table is not active") }
        for value in values {
            cluster.insist(Requests.put("music", Requests.item("\(value)", value: value)), of: 0)
        }
    }

    private func groups(_ cluster: Cluster) -> Int {
        cluster.machines.map { $0.process?.loop.node.reporter.groupViews.count ?? 0 }.max() ?? 0
    }

    @Test("a deleted table's stream stays readable after the name is reused") func namesakes()
        throws
    {
        for seed in Seeds.first(4) {
            let cluster = self.cluster(Self.plan(seed), 1...20)
            let consumer = StreamConsumer(cluster: cluster)
            let former = try #require(consumer.list("music").first)
            let shards = try consumer.describe(former).shards
            let iterators = try shards.map { try consumer.iterator(former, $0.name) }
            cluster.insist(.table(.delete("music")), of: 1)
            #expect(cluster.send(.table(.describe("music")), toNode: 2).error != nil)
            self.make(cluster, 21...30)

            let streams = consumer.list("music")
            #expect(streams.count == 2 && streams.first == former, "SEED=\(seed)")
            let closed = cluster.run(within: .seconds(2)) {
                (try? consumer.describe(former))?.status == .disabled
            }
            #expect(closed != nil, "SEED=\(seed)")
            #expect(try consumer.describe(former).shards.allSatisfy { $0.last != nil })
            #expect(try consumer.values(former) == Array(1...20), "SEED=\(seed)")
            let changes = try iterators.flatMap { try consumer.changes(from: $0) }
            #expect(changes.count == 20, "SEED=\(seed)")
            #expect(try consumer.describe(streams[1]).status == .enabled)
            #expect(cluster.held(of: "music", at: 0) == 10)
            #expect(cluster.violations == [])
        }
    }

    @Test("a deleted table's stream survives successive crashes and disk losses") func faults()
        throws
    {
        for seed in Seeds.first(4) {
            var plan = Self.plan(seed)
            // Disks are rebuilt by snapshots.
            plan.tune = { $0.logRetained = 8 }
            let cluster = self.cluster(plan, 1...40)
            let consumer = StreamConsumer(cluster: cluster)
            let stream = try #require(consumer.list("music").first)
            // One node hears of the deletion when it comes back.
            let absent = Int(seed % 3)
            cluster.crashNode(absent)
            cluster.insist(.table(.delete("music")), of: (absent + 1) % 3)
            cluster.startNode(absent)
            for node in 0..<3 {
                #expect(cluster.run(within: .seconds(30)) { cluster.isFullyReplicated(0) } != nil)
                if node == absent { cluster.crashNode(node) } else { cluster.loseDisk(node) }
                cluster.startNode(node)
            }
            #expect(cluster.run(within: .seconds(30)) { cluster.isFullyReplicated(0) } != nil)
            #expect(try consumer.values(stream) == Array(1...40), "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a deleted table's stream and partitions are removed after the retention period")
    func retention() throws {
        var plan = Self.plan(1)
        plan.tune = { $0.shardLimits.keptFor = .seconds(10) }
        let cluster = self.cluster(plan, 1...5)
        let consumer = StreamConsumer(cluster: cluster)
        let stream = try #require(consumer.list("music").first)
        let shard = try #require(try consumer.describe(stream).shards.first)
        let iterator = try consumer.iterator(stream, shard.name)
        cluster.insist(.table(.delete("music")), of: 0)
        cluster.run(for: .seconds(5))
        #expect(self.groups(cluster) == 3 && consumer.list("music") == [stream])
        let gone = cluster.run(within: .seconds(10)) { self.groups(cluster) == 1 }
        #expect(gone != nil && consumer.list("music").isEmpty)
        let late = cluster.send(.stream(.records(iterator, limit: 1)), toNode: 0)
        #expect(late.error?.kind == .resourceNotFound)
        #expect(cluster.violations == [])
    }

    @Test("a table without a stream leaves nothing") func unstreamed() {
        let cluster = Cluster.withTable("music", Self.plan(1))
        cluster.insist(.table(.delete("music")), of: 0)
        #expect(cluster.run(within: .seconds(1)) { self.groups(cluster) == 1 } != nil)
    }

    @Test("a region that leaves a table keeps its stream and starts a new one on rejoining")
    func replica() throws {
        for seed in Seeds.first(3) {
            var plan = Self.plan(seed)
            plan.regions = 2
            let cluster = self.cluster(plan, 1...10)
            cluster.spread("music", to: 1..<2)
            cluster.insist(Requests.put("music", Requests.item("11", value: 11)), of: 0)
            let consumer = StreamConsumer(cluster: cluster, region: 1)
            let former = try #require(consumer.list("music").first)
            cluster.insist(Requests.removeReplica("music", 1), of: 0)
            let gone = cluster.run(within: .seconds(20)) {
                !cluster.isActive("music", at: 3) && cluster.isActive("music", in: 0)
                    && cluster.status(of: "music", at: 3) == nil
            }
            #expect(gone != nil, "SEED=\(seed)")
            cluster.spread("music", to: 1..<2)
            let streams = consumer.list("music")
            #expect(streams.count == 2 && streams.first == former, "SEED=\(seed)")
            // What it was given when it joined are changes there.
            #expect(try consumer.values(former) == Array(1...11), "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }
}
