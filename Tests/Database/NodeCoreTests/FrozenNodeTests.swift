import DataModel
import DynamoAPI
import GlobalReplication
import NodeCore
import Primitives
import RaftGroups
import Simulation
import Testing

/// A node that thaws acts on what it knew and had received before it froze.
@Suite("Replication through frozen nodes") struct FrozenNodeTests {
    private static let song = Requests.key("song")

    /// Two regions, of which the first has an item; a tombstone is old after 100 ms.
    private func cluster() -> Cluster {
        var plan = Cluster.Plan(seed: 1)
        (plan.regions, plan.partitionsPerTable) = (2, 1)
        plan.tune = { $0.timeScale = TimeScale(factor: 1_000_000) ?? .real }
        let cluster = Cluster.withTable("music", plan)
        cluster.insist(Requests.put("music", Requests.item("song", value: 1)), of: 0)
        return cluster
    }

    /// Adds the replica, and returns the first backfill part, which does not arrive.
    private func loseFirstPart(_ cluster: Cluster) throws -> ReplicationBatch {
        var part: ReplicationBatch?
        cluster.filter = { message, from, _ in
            guard case .replicate(let batch) = message, from < 3 else { return true }
            part = part ?? batch
            return false
        }
        cluster.insist(Requests.addReplica("music", 1), of: 0)
        _ = cluster.run(within: .seconds(5)) { part != nil }
        cluster.filter = nil
        return try #require(part)
    }

    /// Finishes the backfill, deletes the item and waits until its tombstones are gone.
    private func deleteSong(at node: Int, _ cluster: Cluster) {
        #expect(cluster.run(within: .seconds(20)) { cluster.isActive("music", at: 3) } != nil)
        cluster.insist(Requests.delete("music", Self.song), of: node)
        let collected = cluster.run(within: .seconds(10)) {
            cluster.held(of: "music", at: 3) == 0 && cluster.tombstoneCount(of: "music", on: 3) == 0
        }
        #expect(collected != nil)
    }

    @Test("a leader that froze during a backfill does not resurrect a deleted item")
    func frozenSender() throws {
        let cluster = self.cluster()
        let frozen = Int(try self.loseFirstPart(cluster).sourceNode.index)
        cluster.pauseNode(frozen)
        // Heartbeats wait for it, but not yet the news of its successor.
        cluster.run(for: .milliseconds(200))
        cluster.cut([frozen], from: 0..<3)
        self.deleteSong(at: (frozen + 1) % 3, cluster)
        cluster.resumeNode(frozen)
        cluster.run(for: .seconds(2))
        cluster.healAll()
        cluster.run(for: .seconds(2))
        #expect(cluster.insist(Requests.get("music", Self.song), of: 3).item == nil)
        #expect(cluster.violations == [])
    }

    enum Receiver: CaseIterable { case collectingLeader, laterLeader, childPartition }

    @Test(
        "a backfill part that waited at a frozen node resurrects no deleted item",
        arguments: Receiver.allCases
    )
    func frozenRelay(receiver: Receiver) throws {
        let cluster = self.cluster()
        let part = try self.loseFirstPart(cluster)
        self.deleteSong(at: 0, cluster)
        let leader = try #require(cluster.leader(of: "music", partition: 0, region: 1))
        let relay = leader == 3 ? 4 : 3
        switch receiver {
        case .collectingLeader: break
        case .laterLeader: cluster.crashNode(leader)
        case .childPartition: cluster.split(0, at: KeyBoundary(1 << 63), at: relay)
        }
        cluster.run(for: .seconds(5))
        #expect(cluster.partitions(at: relay).count == (receiver == .childPartition ? 2 : 1))
        cluster.deliverEvent(.message(.replicate(part), from: part.sourceNode), to: relay)
        cluster.run(for: .seconds(1))
        #expect(cluster.insist(Requests.get("music", Self.song), of: relay).item == nil)
        #expect(cluster.violations == [])
    }

    @Test("a backfill completes on links that are too slow for a lease") func slowLinks() {
        let cluster = self.cluster()
        for node in 0..<3 { cluster.deliverEvent(.pauseReplication(to: [RegionID(1)]), to: node) }
        cluster.insist(Requests.addReplica("music", 1), of: 0)
        cluster.run(for: .seconds(2))
        // The round trip outlasts a lease, but the change of latency causes no election.
        for from in 0..<3 {
            for to in 0..<3 where to != from {
                cluster.setLatency(from: from, to: to, .milliseconds(210))
            }
        }
        cluster.run(for: .seconds(6))
        #expect(cluster.held(of: "music", at: 3) == 0)
        for node in 0..<3 { cluster.deliverEvent(.pauseReplication(to: []), to: node) }
        #expect(cluster.run(within: .seconds(5)) { cluster.held(of: "music", at: 3) == 1 } != nil)
    }

    @Test("a replaced leader's gap causes no backfill") func outdatedGap() throws {
        let cluster = self.cluster()
        cluster.spread("music", to: 1..<2)
        let frozen = try #require(cluster.leader(of: "music", partition: 0, region: 1))
        let sender = try #require(cluster.leader(of: "music", partition: 0))
        cluster.pauseNode(frozen)
        cluster.run(for: .milliseconds(200))
        cluster.cut([frozen], from: 0..<6)
        cluster.insist(Requests.put("music", Requests.item("second", value: 1)), of: sender)
        cluster.run(for: .seconds(8))
        let live = (3..<6).filter { $0 != frozen }
        #expect(cluster.held(of: "music", at: live[0]) == 2)
        var batches: [ReplicationBatch] = []
        cluster.filter = { message, from, _ in
            if case .replicate(let batch) = message, from == sender { batches.append(batch) }
            return true
        }
        // The next batch also reaches the old leader, whose response comes first.
        cluster.healLink(from: frozen, to: sender)
        cluster.healLink(from: sender, to: frozen)
        for node in live { cluster.setLatency(from: sender, to: node, .seconds(2)) }
        cluster.insist(Requests.put("music", Requests.item("third", value: 1)), of: sender)
        cluster.run(for: .milliseconds(10))
        let batch = try #require(batches.last)
        cluster.deliverEvent(.message(.replicate(batch), from: batch.sourceNode), to: frozen)
        cluster.resumeNode(frozen)
        cluster.run(for: .seconds(6))
        #expect(batches.allSatisfy { $0.chunk == 0 })
        #expect(cluster.held(of: "music", at: live[0]) == 3)
        #expect(cluster.violations == [])
    }
}
