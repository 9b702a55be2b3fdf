import GlobalReplication
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("A delay of replication") struct ReplicationDelayTests {
    private static let delay: Nanoseconds = .milliseconds(400)
    private static let way: Nanoseconds = .milliseconds(30)

    /// Two regions of one node each; nothing is in flight.
    private func cluster(_ seed: UInt64) -> Cluster {
        var plan = Cluster.Plan(seed: seed)
        plan.regions = 2
        plan.nodesPerRegion = 1
        plan.far = Self.way
        plan.replicationFactor = 1
        plan.partitionsPerTable = 2
        plan.replicationDelay = ReplicationDelay(delay: Self.delay)
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<2)
        return cluster
    }

    private func count(_ cluster: Cluster, at machine: Int) -> Int {
        cluster.status(of: "music", at: machine)?.partitions.reduce(0) { $0 + $1.items } ?? 0
    }

    @Test("changes arrive later by the delay, and side by side: throughput stays")
    func pipeline() throws {
        for seed in Seeds.first(3) {
            Seeds.tell("pipeline", seed)
            let cluster = self.cluster(seed)
            let start = cluster.now
            for number in 0..<300 {
                cluster.schedule(after: .milliseconds(UInt64(number))) {
                    cluster.send(
                        Requests.put("music", Requests.item("k\(number)", value: 1)),
                        toNode: 0
                    ) { _ in }
                }
            }
            let first = try #require(
                cluster.run(within: .seconds(2)) { self.count(cluster, at: 1) > 0 }
            )
            // The way and two ticks on top.
            #expect(first >= Self.delay + Self.way, "SEED=\(seed)")
            #expect(first <= Self.delay + 2 * Self.way + .milliseconds(40), "SEED=\(seed)")
            _ = cluster.run(within: .seconds(2)) { self.count(cluster, at: 1) == 300 }
            let all = cluster.now.since(start)
            #expect(all <= .milliseconds(300) + Self.delay + .milliseconds(100), "SEED=\(seed)")
            let lag = try #require(
                cluster.machines[1].process?.loop.node.reporter.inboundLag(
                    lastSeconds: 60,
                    now: cluster.now
                )
                .first
            )
            #expect(lag.histogram.count == 300 && lag.untilSent.count == 300)
            #expect(lag.untilSent.min >= Self.delay)
            let way = lag.histogram.mean - lag.untilSent.mean
            #expect(way >= Self.way && way <= 2 * Self.way, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("the death of a region costs what it had not sent")
    func death() throws {
        let cluster = self.cluster(1)
        cluster.insist(Requests.put("music", Requests.item("sent", value: 1)), of: 0)
        cluster.run(for: Self.delay + .milliseconds(100))
        cluster.insist(Requests.put("music", Requests.item("unsent", value: 1)), of: 0)
        cluster.run(for: .milliseconds(100))
        cluster.crashNode(0)
        cluster.run(for: .seconds(2))
        #expect(self.count(cluster, at: 1) == 1)
        cluster.startNode(0)
        // What waited long enough goes at once.
        let late = cluster.run(within: .seconds(5)) { self.count(cluster, at: 1) == 2 }
        #expect(late != nil)
        #expect(cluster.violations == [])
    }
}
