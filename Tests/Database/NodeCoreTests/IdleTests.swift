import DynamoAPI
import NodeCore
import Primitives
import RaftGroups
import Simulation
import Testing

@Suite("Idle nodes") struct IdleTests {
    private func idleCluster(_ seed: UInt64, regions: Int = 1, delay: Nanoseconds = 0) -> Cluster {
        var plan = Cluster.Plan(seed: seed)
        plan.replicationDelay = ReplicationDelay(delay: delay)
        plan.tune = { $0.hasKinesis = true }
        plan.partitionsPerTable = 1
        plan.regions = regions
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<regions)
        cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 0)
        cluster.run(for: .seconds(5))
        return cluster
    }

    /// The ticks that machine 0 takes in the next second.
    private func ticks(_ cluster: Cluster) -> UInt64 {
        let before = cluster.machines[0].tickCount
        cluster.run(for: .seconds(1))
        return cluster.machines[0].tickCount - before
    }

    @Test("an idle node takes 6 ticks a second, and one with pending work takes 50") func rates() {
        let cluster = self.idleCluster(1, regions: 2)
        for _ in 0..<3 { #expect(self.ticks(cluster) == 6) }
        cluster.deliverEvent(.drain(NodeID(0), until: cluster.now + .seconds(2)), to: 0)
        #expect((49...51).contains(self.ticks(cluster)))
        #expect(cluster.violations == [])
    }

    @Test("a node sleeps while the replication delay holds a change, and releases it on time")
    func replicationDelay() throws {
        let delay: Nanoseconds = .milliseconds(2_270)
        let cluster = self.idleCluster(1, regions: 2, delay: delay)
        cluster.run(for: .seconds(3))
        #expect(self.ticks(cluster) == 6)
        var sentAt: Instant?
        cluster.filter = { [unowned cluster] message, _, _ in
            if case .replicate = message { sentAt = sentAt ?? cluster.now }
            return true
        }
        for value in 2...6 {
            sentAt = nil
            let start = cluster.now
            cluster.insist(Requests.put("music", Requests.item("a", value: value)), of: 0)
            let latency = cluster.now.since(start)
            #expect(self.ticks(cluster) < 30)
            cluster.run(for: delay + .milliseconds(7))
            let held = try #require(sentAt).since(start)
            #expect(held >= delay && held <= delay + latency + FailoverTiming.tick + 1_000_000)
        }
        #expect(cluster.violations == [])
    }

    @Test("a stream reader that has caught up sleeps, and reads a new change within a tick")
    func streamReaders() throws {
        let cluster = self.idleCluster(1)
        var calledAt: Instant?
        cluster.interceptFunctionCalls { [unowned cluster] call, node in
            calledAt = cluster.now
            let result = TriggerInvocationResult.done(failures: [], state: nil)
            cluster.deliverEvent(.functionReturned(call.id, result), to: node)
        }
        let export = KinesisDestinationChange.enable(nil)
        cluster.insist(.table(.option(.changeKinesis(export, table: "music", stream: "s"))), of: 0)
        let leader = try #require(cluster.leader(of: "music", partition: 0))
        for value in 2...6 {
            cluster.run(for: .milliseconds(4_013))
            let before = cluster.machines[leader].tickCount
            cluster.run(for: .seconds(1))
            // Six heartbeats and ten reconcile rounds, of which two coincide.
            #expect(cluster.machines[leader].tickCount - before == 14)
            calledAt = nil
            cluster.insist(Requests.put("music", Requests.item("a", value: value)), of: leader)
            cluster.run(for: FailoverTiming.tick + .milliseconds(1))
            #expect(calledAt != nil)
        }
        #expect(cluster.violations == [])
    }

    @Test("active nodes send their heartbeats at the same instants") func alignment() {
        let cluster = self.idleCluster(1)
        cluster.insist(Requests.put("music", Requests.item("a", value: 2)), of: 0)
        cluster.run(for: .milliseconds(300))
        var sent: [UInt64] = []
        cluster.filter = { message, _, _ in
            if case .heartbeat(let sentAt, _) = message { sent.append(sentAt.nanoseconds) }
            return true
        }
        cluster.run(for: .milliseconds(600))
        #expect(sent.count == 10 * 3 * 2)
        #expect(sent.allSatisfy { $0 % FailoverTiming.heartbeat < .milliseconds(1) })
    }

    @Test(
        "an idle leader never loses its lease, even over slow links",
        arguments: [1, 140] as [UInt64]
    )
    func leases(milliseconds: UInt64) throws {
        let cluster = self.idleCluster(2)
        let leader = try #require(cluster.leader(of: "music", partition: 0))
        for other in 0..<3 where other != leader {
            cluster.setLatency(from: leader, to: other, .milliseconds(milliseconds))
            cluster.setLatency(from: other, to: leader, .milliseconds(milliseconds))
        }
        let get = Requests.get("music", Requests.key("a"))
        // The reads are far enough apart for the leader to become idle before each.
        for _ in 0..<4 {
            cluster.run(for: .milliseconds(2_540))
            #expect(cluster.send(get, toNode: leader, timeout: .milliseconds(1)).item?.value == 1)
        }
    }

    @Test(
        "idle and active followers replace a crashed or silent leader in time",
        arguments: [true, false],
        [true, false]
    )
    func failover(crashes: Bool, isActive: Bool) throws {
        for seed in 1...(isActive ? 10 : 2) as ClosedRange<UInt64> {
            let cluster = self.idleCluster(seed)
            if isActive {
                cluster.insist(Requests.put("music", Requests.item("a", value: 2)), of: 0)
                // The seeds cover each phase of the heartbeats within the reconcile rounds.
                cluster.run(for: seed * FailoverTiming.heartbeat)
            }
            var sentAt = cluster.now
            let leader = try #require(cluster.leader(of: "music", partition: 0))
            cluster.filter = { [unowned cluster] message, from, _ in
                if case .heartbeat = message, from == leader { sentAt = cluster.now }
                return true
            }
            // The worst case: the leader fails just after a heartbeat has renewed its lease.
            let start = sentAt
            _ = cluster.run(within: .seconds(1)) { sentAt > start }
            cluster.run(for: .milliseconds(1))
            if crashes { cluster.crashNode(leader) } else { cluster.pauseNode(leader) }
            // The others must lead both groups: the partition and the catalog.
            let others = cluster.machines.filter { $0.index != leader }
            let took = cluster.run(within: .seconds(2)) {
                others.reduce(0) { $0 + ($1.process?.loop.node.transferableCount ?? 0) } == 2
            }
            let timeout = crashes ? FailoverTiming.lease : FailoverTiming.failureTimeout
            #expect(took ?? .max < timeout + .milliseconds(50), "SEED=\(seed)")
        }
    }
}
