import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("Failures inside a region") struct FailoverTests {
    /// One partition, so that one node leads all that is looked at.
    private func cluster(_ seed: UInt64, nodes: Int = 3) -> Cluster {
        var plan = Cluster.Plan(seed: seed)
        plan.partitionsPerTable = 1
        plan.nodesPerRegion = nodes
        return Cluster.withTable("music", plan)
    }

    private func counters(_ cluster: Cluster) -> CounterClients {
        let clients = CounterClients(
            cluster,
            "music",
            "counter",
            targets: Array(cluster.machines.indices)
        )
        clients.start(writers: 3, readers: 3)
        cluster.run(for: .milliseconds(300))
        return clients
    }

    /// How long no write was acknowledged after now.
    private func gap(_ cluster: Cluster, _ clients: CounterClients) -> Nanoseconds? {
        let count = clients.acknowledged
        // Anything in flight may still arrive; three more must be new.
        return cluster.run(within: .seconds(8)) { clients.acknowledged > count + 3 }
    }

    @Test("a forwarded read is retried at once when its response is lost with the connection")
    func respondLost() throws {
        let cluster = self.cluster(1)
        cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 0)
        let leader = try #require(cluster.leader(of: "music", partition: 0))
        var lost = 0
        cluster.filter = { message, _, _ in
            guard case .operationResponse = message, lost == 0 else { return true }
            lost += 1
            return false
        }
        let get = Requests.get("music", Requests.key("a"))
        let read = cluster.send(get, toNode: (leader + 1) % 3, timeout: .milliseconds(500))
        #expect(lost == 1)
        #expect(read.item?.value == 1, "\(read)")
    }

    @Test("the leader crashes: writes go on within 1.2 s, and none is lost")
    func leaderCrash() throws {
        for seed in Seeds.first(5) {
            Seeds.tell("leaderCrash", seed)
            let cluster = self.cluster(seed)
            let clients = self.counters(cluster)
            let leader = try #require(cluster.leader(of: "music", partition: 0))
            cluster.crashNode(leader)
            let gap = self.gap(cluster, clients)
            #expect(gap ?? .max < .milliseconds(1_200), "SEED=\(seed)")
            cluster.run(for: .seconds(1))
            cluster.startNode(leader)
            cluster.run(for: .seconds(7))
            clients.stop()
            cluster.run(for: .seconds(1))
            clients.verify()
            #expect(clients.acknowledged > 100 && clients.reads > 100)
            #expect(cluster.hasConverged(on: "music", in: 0..<1), "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test(
        "a change that meets an election in another region is there right after it",
        arguments: [3, 6]
    )
    func electionElsewhere(nodes: Int) throws {
        for seed in 1...8 as ClosedRange<UInt64> {
            var plan = Cluster.Plan(seed: seed)
            plan.regions = 2
            plan.nodesPerRegion = nodes
            plan.partitionsPerTable = 1
            let cluster = Cluster.withTable("music", plan)
            cluster.spread("music", to: 1..<2)
            cluster.insist(Requests.put("music", Requests.item("song", value: 0)), of: 0)
            cluster.run(for: .seconds(1))
            let leader = try #require(cluster.leader(of: "music", partition: 0, region: 1))
            cluster.schedule(after: .milliseconds(100)) { cluster.crashNode(leader) }
            // The first is on its way to the leader when that dies, the last comes to another one.
            cluster.run(for: .milliseconds(80 + 60 * (seed - 1)))
            cluster.insist(Requests.put("music", Requests.item("song", value: 1)), of: 0)
            let took = cluster.run(within: .seconds(20)) {
                cluster.hasConverged(on: "music", in: 0..<2)
            }
            #expect(took ?? .max < .milliseconds(700), "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a node that starts again takes no answer that was meant for its former process")
    func responsesToTheDead() throws {
        for seed in Seeds.first(3) {
            let cluster = self.cluster(seed)
            let leader = try #require(cluster.leader(of: "music", partition: 0))
            let (asked, other) = ((leader + 1) % 3, (leader + 2) % 3)
            for number in 0..<20 {
                let item = Requests.item("there-\(number)", value: number)
                cluster.insist(Requests.put("music", item), of: leader)
            }
            // What the dead process asked for commits when the new one has asked already.
            cluster.setLatency(from: leader, to: asked, .milliseconds(50))
            cluster.setLatency(from: other, to: leader, .milliseconds(200))
            for number in 0..<20 {
                let item = Requests.item("late-\(number)", value: 1)
                cluster.send(Requests.put("music", item), toNode: asked) { _ in }
            }
            cluster.run(for: .milliseconds(3))
            cluster.crashNode(asked)
            cluster.setLatency(from: leader, to: asked, nil)
            cluster.setLatency(from: asked, to: leader, .milliseconds(60))
            cluster.startNode(asked)
            var values: [Int?] = []
            for number in 0..<20 {
                let get = Requests.get("music", Requests.key("there-\(number)"))
                cluster.send(get, toNode: asked) { outcome in
                    values.append(outcome.item?.value)
                    #expect(outcome.item?.value == number, "SEED=\(seed): \(outcome)")
                }
            }
            _ = cluster.run(within: .seconds(10)) { values.count == 20 }
            #expect(values.count == 20, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a new leader knows how old the backlog is, though it may not send")
    func backlogAge() throws {
        var plan = Cluster.Plan(seed: 1)
        plan.partitionsPerTable = 1
        plan.regions = 2
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<2)
        cluster.run(for: .seconds(2))
        for machine in cluster.machines {
            cluster.deliverEvent(.pauseReplication(to: [RegionID(1)]), to: machine.index)
        }
        cluster.insist(Requests.put("music", Requests.item("held", value: 1)), of: 0)
        let written = cluster.now
        cluster.run(for: .seconds(3))
        cluster.crashNode(try #require(cluster.leader(of: "music", partition: 0)))
        let leader = cluster.run(within: .seconds(5)) {
            cluster.leader(of: "music", partition: 0) != nil
        }
        #expect(leader != nil)
        cluster.run(for: .milliseconds(100))
        let successor = try #require(cluster.leader(of: "music", partition: 0))
        let lag = cluster.machines[successor].process?.loop.node.reporter.outboundLag(
            now: cluster.now
        ).first
        #expect(lag?.backlogChanges == 1)
        #expect(lag?.watermarkAge ?? 0 >= cluster.now.since(written))
    }

    @Test("a paused leader serves no stale read after it resumes")
    func leaderPause() throws {
        for seed in Seeds.first(5) {
            Seeds.tell("leaderPause", seed)
            let cluster = self.cluster(seed)
            let clients = self.counters(cluster)
            let leader = try #require(cluster.leader(of: "music", partition: 0))
            cluster.pauseNode(leader)
            let span = 300 + cluster.random.next(below: 3_000)
            cluster.run(for: .milliseconds(span))
            cluster.resumeNode(leader)
            #expect(self.gap(cluster, clients) != nil, "SEED=\(seed)")
            cluster.run(for: .seconds(2))
            clients.stop()
            cluster.run(for: .seconds(1))
            clients.verify()
            #expect(cluster.hasConverged(on: "music", in: 0..<1), "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("an isolated leader is replaced and serves no stale read")
    func leaderPartition() throws {
        for seed in Seeds.first(5) {
            Seeds.tell("leaderPartition", seed)
            let cluster = self.cluster(seed)
            let clients = self.counters(cluster)
            let leader = try #require(cluster.leader(of: "music", partition: 0))
            cluster.isolate(leader)
            let others = CounterClients(
                cluster,
                "music",
                "other",
                targets: cluster.machines.indices.filter { $0 != leader }
            )
            others.start(writers: 2, readers: 1)
            #expect(self.gap(cluster, others) ?? .max < .milliseconds(1_500), "SEED=\(seed)")
            cluster.run(for: .seconds(3))
            cluster.healAll()
            #expect(self.gap(cluster, clients) != nil, "SEED=\(seed)")
            cluster.run(for: .seconds(1))
            clients.stop()
            others.stop()
            cluster.run(for: .seconds(9))
            clients.verify()
            others.verify()
            #expect(cluster.waitingCount == 0, "SEED=\(seed)")
            #expect(cluster.hasConverged(on: "music", in: 0..<1), "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a paused follower catches up after it resumes, without new writes")
    func followerPause() throws {
        for seed in Seeds.first(5) {
            Seeds.tell("followerPause", seed)
            let cluster = self.cluster(seed)
            let leader = try #require(cluster.leader(of: "music", partition: 0))
            let follower = (leader + 1) % 3
            cluster.pauseNode(follower)
            cluster.run(for: .milliseconds(100 + cluster.random.next(below: 2_000)))
            for number in 0..<5 {
                let item = Requests.item("item-\(number)", value: number)
                cluster.insist(Requests.put("music", item), of: leader)
            }
            cluster.run(for: .milliseconds(cluster.random.next(below: 1_000)))
            cluster.resumeNode(follower)
            cluster.run(for: .seconds(2))
            #expect(cluster.hasConverged(on: "music", in: 0..<1), "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("all nodes die at once: what was acknowledged is there after the restart")
    func wholeRestart() {
        for seed in Seeds.first(5) {
            Seeds.tell("wholeRestart", seed)
            let cluster = self.cluster(seed, nodes: 5)
            let clients = self.counters(cluster)
            let deleting = DeletingClients(cluster, "music", targets: Array(0..<5))
            deleting.start(2)
            for _ in 0..<3 {
                cluster.run(for: .milliseconds(200 + cluster.random.next(below: 400)))
                for machine in 0..<5 { cluster.crashNode(machine) }
                cluster.run(for: .milliseconds(cluster.random.next(below: 500)))
                for machine in 0..<5 { cluster.startNode(machine) }
                #expect(self.gap(cluster, clients) ?? .max < .seconds(4), "SEED=\(seed)")
            }
            clients.stop()
            deleting.stop()
            cluster.run(for: .seconds(2))
            clients.verify()
            deleting.verify()
            #expect(cluster.hasConverged(on: "music", in: 0..<1), "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test(
        "nodes that start together elect a leader without waiting for a lease to expire",
        arguments: [true, false]
    )
    func startedTogether(isKnown: Bool) {
        let cluster = self.cluster(1)
        cluster.run(for: .seconds(1))
        for machine in 0..<3 { cluster.crashNode(machine) }
        cluster.run(for: .milliseconds(100))
        for machine in 0..<3 {
            cluster.startNode(machine)
            if isKnown { cluster.deliverEvent(.startedTogether, to: machine) }
        }
        cluster.run(for: .milliseconds(400))
        #expect(cluster.leaders(of: "music", in: 0).count == (isKnown ? 1 : 0))
        #expect(cluster.violations == [])
    }

    @Test("leader leases never overlap with unequal link delays and a paused leader")
    func unequalLinks() throws {
        for seed in Seeds.first(5) {
            Seeds.tell("unequalLinks", seed)
            let cluster = self.cluster(seed)
            for from in 0..<3 {
                for to in 0..<3 where from != to {
                    cluster.setLatency(
                        from: from,
                        to: to,
                        cluster.random.next(below: .milliseconds(180))
                    )
                }
            }
            let clients = self.counters(cluster)
            for _ in 0..<4 {
                cluster.run(for: .milliseconds(500 + cluster.random.next(below: 500)))
                guard let leader = cluster.leader(of: "music", partition: 0) else { continue }
                cluster.pauseNode(leader)
                cluster.run(for: .milliseconds(650 + cluster.random.next(below: 700)))
                cluster.resumeNode(leader)
                cluster.run(for: .seconds(1))
            }
            clients.stop()
            cluster.run(for: .seconds(9))
            clients.verify()
            #expect(clients.reads > 10)
            #expect(cluster.violations == [])
        }
    }

    @Test("leader leases never overlap when a leader returns during an election")
    func leaderReturns() throws {
        for seed in Seeds.first(4, and: [5, 8]) {
            Seeds.tell("leaderReturns", seed)
            let cluster = self.cluster(seed)
            let clients = self.counters(cluster)
            for _ in 0..<6 {
                guard let leader = cluster.leader(of: "music", partition: 0) else {
                    cluster.run(for: .milliseconds(500))
                    continue
                }
                // Word to the leader is slow; the others take their time among themselves.
                let others = (0..<3).filter { $0 != leader }
                for other in others {
                    cluster.setLatency(from: other, to: leader, .milliseconds(170))
                }
                let near = .milliseconds(5) + cluster.random.next(below: .milliseconds(30))
                cluster.setLatency(from: others[0], to: others[1], near)
                cluster.setLatency(from: others[1], to: others[0], near)
                cluster.run(for: .milliseconds(500))
                cluster.pauseNode(leader)
                cluster.run(for: .milliseconds(700) + cluster.random.next(below: .milliseconds(70)))
                cluster.resumeNode(leader)
                cluster.run(for: .milliseconds(700))
                for from in 0..<3 {
                    for to in 0..<3 { cluster.setLatency(from: from, to: to, nil) }
                }
                cluster.run(for: .milliseconds(300))
            }
            clients.stop()
            cluster.run(for: .seconds(9))
            clients.verify()
            #expect(clients.reads > 10)
            #expect(cluster.violations == [])
        }
    }

    @Test("an isolated node returns an error for an unknown table instead of hanging")
    func unknownTableWithoutCatalog() {
        let cluster = self.cluster(1)
        cluster.isolate(2)
        cluster.run(for: .seconds(2))
        var outcome: Outcome?
        cluster.send(Requests.get("nothing", Requests.key("a")), toNode: 2) { outcome = $0 }
        cluster.run(for: .seconds(10))
        #expect(outcome?.error != nil)
        #expect(cluster.violations == [])
    }

    @Test("without a majority every operation is answered, and reads that may be old succeed")
    func withoutMajority() throws {
        for seed in Seeds.first(3) {
            var plan = Cluster.Plan(seed: seed)
            plan.partitionsPerTable = 1
            plan.nodesPerRegion = 5
            let cluster = Cluster.withTable("music", plan)
            cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 0)
            cluster.run(for: .milliseconds(200))
            let members = (0..<5).filter {
                cluster.machines[$0].process?.loop.node.reporter.partitionDigests(of: "music")?
                    .isEmpty == false
            }
            for machine in members.dropFirst() { cluster.crashNode(machine) }
            cluster.run(for: .milliseconds(cluster.random.next(below: 1_500)))
            var share = BatchGetTableKeys(table: "music", keys: [Requests.key("a")])
            let weak = BatchGetItemRequest(tables: [share])
            share.consistentRead = true
            let write = BatchWrite.put(Requests.item("b", value: 2))
            let batch = BatchWriteItemRequest(
                tables: [BatchWriteTableWrites(table: "music", writes: [write])]
            )
            var scan = ScanRequest(table: "music")
            scan.consistentRead = true
            var responses = 0
            var successes = 0
            for machine in 0..<5 where cluster.machines[machine].isAlive {
                for operation in [
                    Requests.put("music", Requests.item("a", value: 2)),
                    Requests.get("music", Requests.key("a")),
                    .batchGetItem(BatchGetItemRequest(tables: [share])),
                    .batchWriteItem(batch), .scan(scan),
                ] {
                    cluster.send(operation, toNode: machine) { _ in responses += 1 }
                }
                let get = Requests.get("music", Requests.key("a"), isConsistent: false)
                for operation in [get, .batchGetItem(weak)] {
                    cluster.send(operation, toNode: machine) { outcome in
                        responses += 1
                        if outcome.isSuccess { successes += 1 }
                    }
                }
            }
            cluster.run(for: .seconds(9))
            #expect(responses == 21 && successes == 6, "SEED=\(seed)")
            #expect(cluster.waitingCount == 0)
            #expect(cluster.violations == [])
        }
    }

    @Test("a read forwarded to a node that stops responding succeeds within three seconds")
    func silentLeader() throws {
        for seed in Seeds.first(4) {
            let cluster = self.cluster(seed)
            let leader = try #require(cluster.leader(of: "music", partition: 0))
            cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 0)
            cluster.pauseNode(leader)
            var outcome: Outcome?
            let asked = (leader + 1) % 3
            cluster.send(Requests.get("music", Requests.key("a")), toNode: asked) { outcome = $0 }
            let took = cluster.run(within: .seconds(3)) { outcome != nil }
            #expect(took != nil, "SEED=\(seed)")
            #expect(outcome?.item?.value == 1, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }
}
