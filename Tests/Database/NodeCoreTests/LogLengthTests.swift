import NodeCore
import PartitionStore
import Primitives
import Raft
import RaftGroups
import Simulation
import Testing

/// What an idle partition's log still takes.
@Suite("A log that was kept for another region") struct LogLengthTests {
    private static let retained: UInt64 = 80

    /// The longest log of the table's partitions on any machine.
    private func longest(_ cluster: Cluster) -> UInt64 {
        cluster.machines.flatMap { $0.process?.loop.node.reporter.groupViews ?? [] }
            .filter { $0.id != .catalog }
            .map { $0.last.index.value - $0.base.index.value }
            .max() ?? 0
    }

    @Test("an idle log is truncated once the remote region catches up")
    func cutWhileIdle() {
        var plan = Cluster.Plan(seed: 11)
        plan.regions = 2
        plan.partitionsPerTable = 1
        plan.tune = {
            $0.logRetained = Self.retained
            // Streams keep the log as well, for a while.
            $0.shardLimits.ageMax = .seconds(5)
            $0.shardLimits.keptFor = .seconds(5)
        }
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<2)
        // The region is gone for a while, and the log is kept for it.
        cluster.cut(0..<3, from: 3..<6)
        for number in 0..<400 {
            cluster.insist(Requests.put("music", Requests.item("song", value: number)), of: 0)
        }
        cluster.run(for: .seconds(2))
        #expect(self.longest(cluster) >= 400)
        cluster.healAll()
        let isShort = cluster.run(within: .seconds(60)) {
            self.longest(cluster) <= Self.retained + Self.retained / 4
        }
        #expect(isShort != nil, "\(self.longest(cluster)) entries are still there")
        #expect(cluster.violations == [])
    }
}
