import DynamoAPI
import NodeCore
import Primitives
import Raft
import RaftGroups
import Simulation
import Testing

/// Disks that are lost one after the other, some of them while others are still rebuilt.
@Suite("Lost disks") struct LostDiskTests {
    private func cluster(_ seed: UInt64, nodes: Int = 3, copies: Int = 3) -> Cluster {
        var plan = Cluster.Plan(seed: seed)
        plan.nodesPerRegion = nodes
        plan.replicationFactor = copies
        plan.partitionsPerTable = 2
        return Cluster.withTable("music", plan)
    }

    /// A node's disk is lost, and its process starts again without it.
    private func wipe(_ cluster: Cluster, _ machine: Int) {
        cluster.loseDisk(machine)
        cluster.startNode(machine)
    }

    @Test("a node rejoins despite a delayed welcome from a former leader")
    func lateWelcome() throws {
        for seed in Seeds.first(4) {
            let cluster = self.cluster(seed, nodes: 5)
            // No voter of the catalog, so that it can do without its leader as well.
            let lost = 3 + Int(seed % 2)
            var welcomes = 0
            cluster.filter = { message, from, to in
                guard case .joinResponse = message else { return true }
                welcomes += 1
                // The first leader falls silent with its word on the way; the word of the next one
                // is later still.
                if welcomes == 1 { cluster.schedule(after: .zero) { cluster.pauseNode(from) } }
                cluster.setLatency(from: from, to: to, .seconds(welcomes == 1 ? 3 : 6))
                return true
            }
            self.wipe(cluster, lost)
            cluster.run(for: .seconds(4))
            for machine in 0..<5 { cluster.resumeNode(machine) }
            let whole = cluster.run(within: .seconds(30)) { cluster.isFullyReplicated(0) }
            #expect(whole != nil && welcomes > 1, "SEED=\(seed), \(welcomes) welcomes")
            #expect(cluster.violations == [])
        }
    }

    @Test("a region recovers when its leader loses its disk just after a follower restarts")
    func lostLeader() throws {
        for seed in Seeds.first(4) {
            let cluster = self.cluster(seed)
            cluster.run(for: .seconds(2))
            let leader = try #require(cluster.catalogLeader(knownTo: 0))
            let follower = (leader + 1) % 3
            cluster.crashNode(follower)
            cluster.run(for: .seconds(1))
            // The follower is told who leads before that one greets.
            cluster.filter = { message, from, to in
                guard case .heartbeat = message else { return true }
                return from != leader || to != follower
            }
            cluster.startNode(follower)
            cluster.run(for: .milliseconds(100))
            cluster.loseDisk(leader)
            cluster.run(for: .milliseconds(200))
            cluster.filter = nil
            cluster.startNode(leader)
            let whole = cluster.run(within: .seconds(30)) { cluster.isFullyReplicated(0) }
            #expect(whole != nil, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("the catalog stays available with enough intact replicas while one is rebuilt")
    func standIns() throws {
        for seed in Seeds.first(4) {
            let cluster = self.cluster(seed, nodes: 5)
            // The first comes back, and is cut off from every node that could rebuild it.
            cluster.filter = { message, _, to in
                switch message {
                case .raft, .snapshotChunk: to != 0
                default: true
                }
            }
            self.wipe(cluster, 0)
            cluster.run(for: .seconds(3))
            cluster.loseDisk(1)
            cluster.run(for: .seconds(2))
            #expect(cluster.send(Requests.create("films"), toNode: 3).isSuccess, "SEED=\(seed)")
            cluster.filter = nil
            cluster.startNode(1)
            let whole = cluster.run(within: .seconds(30)) { cluster.isFullyReplicated(0) }
            #expect(whole != nil, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a replica that has just lost its disk is not promoted to voter")
    func lostLearner() throws {
        for seed in Seeds.first(8) {
            let cluster = self.cluster(seed, nodes: 4)
            // The second comes back twice. Meanwhile the fourth votes.
            self.wipe(cluster, 1)
            _ = cluster.run(within: .seconds(5)) { cluster.machines[1].incarnation == 2 }
            cluster.loseDisk(1)
            let hasStandIn = cluster.run(within: .seconds(10)) {
                cluster.catalogMembers(knownTo: 0)?.voters.contains { $0.node == NodeID(3) } == true
            }
            cluster.startNode(1)
            let isBack = cluster.run(within: .seconds(5)) {
                cluster.catalogMembers(knownTo: 1)?.learners.contains {
                    $0 == ReplicaID(node: NodeID(1), incarnation: 3)
                } == true
            }
            #expect(hasStandIn != nil && isBack != nil, "SEED=\(seed)")
            // Lost so shortly before it is to vote again that it still counts as alive then. Two of
            // the three that vote are left.
            cluster.run(for: .milliseconds(200))
            cluster.loseDisk(1)
            cluster.loseDisk(3)
            cluster.run(for: .seconds(1))
            cluster.startNode(1)
            cluster.startNode(3)
            cluster.run(for: .seconds(3))
            #expect(cluster.send(Requests.create("films"), toNode: 0).isSuccess, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a surviving node reports that its groups are leaderless, and for how long")
    func accounts() throws {
        let cluster = self.cluster(1)
        cluster.run(for: .seconds(2))
        cluster.loseDisk(0)
        cluster.loseDisk(1)
        cluster.startNode(0)
        cluster.startNode(1)
        cluster.run(for: .seconds(7))
        let now = cluster.now
        let process = try #require(cluster.machines[2].process)
        let groups = process.loop.node.reporter.groupIDs
        #expect(process.loop.node.reporter.groupRedundancy(now: now).isEmpty && groups.count == 3)
        for id in groups {
            let found = process.loop.node.reporter.leadershipStatus(of: id, now: now)
            let account = try #require(found)
            #expect(account.isHosted && account.leader == nil && account.voters.count == 3)
            let silence = account.leaderlessFor ?? .zero
            #expect(silence > .seconds(5) && silence <= .seconds(7), "\(id): \(silence)")
        }
    }

    @Test("a leader that lost its quorum reports since when, and stops reporting leadership")
    func lastLeader() throws {
        var hasLed = false
        for seed in Seeds.first(4) {
            let cluster = self.cluster(seed)
            cluster.run(for: .seconds(20))
            let began = cluster.now
            cluster.crashNode(0)
            cluster.run(for: .milliseconds(100))
            cluster.crashNode(1)
            for _ in 0..<30 {
                cluster.run(for: .milliseconds(100))
                let process = try #require(cluster.machines[2].process)
                for id in process.loop.node.reporter.groupIDs {
                    let silence =
                        process.loop.node.reporter.leadershipStatus(of: id, now: cluster.now)?
                        .leaderlessFor ?? .zero
                    #expect(silence <= cluster.now.since(began), "SEED=\(seed), \(id)")
                }
                hasLed = hasLed || !process.loop.node.reporter.groupsLed.isEmpty
            }
            let process = try #require(cluster.machines[2].process)
            let digests =
                process.loop.node.reporter.partitionDigests(of: "music", now: cluster.now) ?? []
            #expect(digests.map { $0.isLeader } == [false, false], "SEED=\(seed)")
            #expect(
                process.loop.node.reporter.status(now: cluster.now).leading == 0,
                "SEED=\(seed)"
            )
        }
        #expect(hasLed)
    }

    @Test("a node is let in again while tables are changed without a pause")
    func busyCatalog() throws {
        var plan = Cluster.Plan(seed: 1)
        plan.partitionsPerTable = 1
        plan.near = .milliseconds(20)
        let cluster = Cluster.withTable("music", plan)
        let leader = try #require(cluster.catalogLeader(knownTo: 0))
        var isRunning = true
        func tag(_ table: String, _ value: Int) {
            let resource = DynamoResourceARN(
                arn: table,
                partition: "aws",
                region: "region-0",
                account: "000000000000",
                table: table
            )
            let tags = [Tag(key: "round", value: "\(value)")]
            cluster.send(.table(.option(.tag(resource, tags))), toNode: leader) { outcome in
                #expect(outcome.isSuccess, "\(outcome)")
                if isRunning { tag(table, value + 1) }
            }
        }
        for number in 0..<8 {
            cluster.insist(Requests.create("t\(number)"), of: 0)
            _ = cluster.run(within: .seconds(5)) { cluster.isActive("t\(number)", in: 0) }
            tag("t\(number)", 1)
        }
        let lost = (leader + 1) % 3
        self.wipe(cluster, lost)
        let whole = cluster.run(within: .seconds(10)) { cluster.isFullyReplicated(0) }
        #expect(whole != nil)
        isRunning = false
        cluster.run(for: .seconds(1))
        #expect(cluster.violations == [])
    }

    @Test("no permitted sequence of disk losses loses an acknowledged write")
    func oneAfterTheOther() throws {
        for seed in Seeds.first(6) {
            Seeds.tell("oneAfterTheOther", seed)
            let isWide = seed % 2 == 0
            let cluster = self.cluster(seed, nodes: isWide ? 5 : 3, copies: isWide ? 5 : 3)
            let machines = Array(cluster.machines.indices)
            let clients = CounterClients(cluster, "music", "counter", targets: machines)
            clients.start(writers: 3, readers: 2)
            var losses = 0
            var rejections = 0
            for _ in 0..<400 {
                cluster.run(for: .milliseconds(10 + cluster.random.next(below: 60)))
                let machine = Int(cluster.random.next(below: UInt64(machines.count)))
                // An empty disk can be lost again at any time.
                let isEmpty = cluster.machines[machine].incarnation == 0
                if isEmpty || cluster.canSafelyWipe(node: machine) {
                    losses += 1
                    self.wipe(cluster, machine)
                } else {
                    rejections += 1
                }
            }
            clients.stop()
            cluster.run(for: .seconds(12))
            clients.verify()
            #expect(losses > 10 && rejections > 10, "SEED=\(seed): \(losses) and \(rejections)")
            let whole = cluster.run(within: .seconds(30)) { cluster.isFullyReplicated(0) }
            #expect(whole != nil, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }
}

extension Cluster {
    /// The members of a region's catalog by a copy that has applied all that it holds.
    fileprivate func catalogMembers(knownTo machine: Int) -> Configuration? {
        guard let process = self.machines[machine].process,
            let view = process.loop.node.reporter.groupViews.first(where: { $0.id == .catalog }),
            view.last.index.value > 0, view.applied == view.last.index
        else { return nil }
        return process.loop.node.inspector.configuration(slot: view.slot)
    }
}
