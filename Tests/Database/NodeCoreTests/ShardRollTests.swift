import DynamoAPI
import NodeCore
import Primitives
import RaftGroups
import Simulation
import Testing

/// How shards give way before their time.
@Suite("An operator who rolls shards") struct ShardRollTests {
    @Test("repeated requests to roll a shard create only one child shard") func rolls() throws {
        let cluster = Cluster(Cluster.Plan(seed: 1))
        var request = CreateTableRequest(table: "music", schema: Requests.plain)
        request.stream = .keysOnly
        cluster.insist(.table(.create(request)), of: 0)
        #expect(cluster.run(within: .seconds(5)) { cluster.isActive("music", in: 0) } != nil)
        let consumer = StreamConsumer(cluster: cluster)
        let stream = try #require(consumer.list("music").first)
        let reports = cluster.machines.flatMap { machine in
            machine.process!.loop.node.reporter.streamReports(now: cluster.now).flatMap(\.parts)
        }
        let open = reports.compactMap { part in
            part.openShardStart.map { OpenShard(part.partition, start: $0) }
        }
        #expect(open.count == 4)
        for _ in 0..<3 {
            for node in 0..<3 { cluster.deliverEvent(.rollShards(open), to: node) }
            cluster.run(for: .milliseconds(5))
        }
        let shards = try consumer.describe(stream).shards
        #expect(shards.count == 8 && shards.count { $0.last == nil } == 4)
        #expect(cluster.violations == [])
    }

    @Test("streams that have ended leave their room to those that grow") func room() {
        #expect(
            StreamStorageBudget.byteLimitPerPartition(of: 1_000, growing: 0, ended: []) == 1_000
        )
        #expect(StreamStorageBudget.byteLimitPerPartition(of: 1_000, growing: 4, ended: []) == 250)
        #expect(
            StreamStorageBudget.byteLimitPerPartition(of: 1_000, growing: 1, ended: [10, 20, 0])
                == 970
        )
        #expect(
            StreamStorageBudget.byteLimitPerPartition(of: 1_000, growing: 1, ended: [10, 5_000])
                == 495
        )
    }
}
