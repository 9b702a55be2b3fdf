import DataModel
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("A leader that cannot commit") struct CommitTimeoutTests {
    @Test("a write times out while the only running follower receives a snapshot")
    func slowSnapshot() throws {
        var plan = Cluster.Plan(seed: 1)
        plan.partitionsPerTable = 1
        plan.tune = { ($0.logRetained, $0.snapshotChunkBytes) = (8, 256) }
        let cluster = Cluster.withTable("music", plan)
        let leader = try #require(cluster.leader(of: "music", partition: 0))
        let (late, other) = ((leader + 1) % 3, (leader + 2) % 3)
        let puts = (0..<100).map {
            Requests.put("music", Requests.item("k\($0)", value: 1, padding: 256))
        }
        cluster.crashNode(late)
        for put in puts { cluster.insist(put, of: leader) }
        cluster.setLatency(from: leader, to: late, .milliseconds(150))
        cluster.startNode(late)
        cluster.run(for: .seconds(1))
        cluster.crashNode(other)

        let outcome = cluster.send(puts[0], toNode: leader, timeout: .seconds(6))
        #expect(outcome.error == .internalServer)
        #expect(cluster.leader(of: "music", partition: 0) == leader)
        cluster.run(for: .seconds(15))
        #expect(cluster.send(puts[0], toNode: leader).isSuccess)
        #expect(cluster.violations == [])
    }
}
