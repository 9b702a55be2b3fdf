import DataModel
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("Transactions: all of it or nothing, whoever dies") struct TransactionTests {
    // MARK: Clusters and requests

    static func cluster(_ seed: UInt64, partitions: Int = 4, regions: Int = 1) -> Cluster {
        var plan = Cluster.Plan(seed: seed)
        plan.partitionsPerTable = partitions
        plan.regions = regions
        return Cluster.withTable("music", plan)
    }

    /// Names whose items lie in different partitions of the table.
    static func names(_ cluster: Cluster, _ count: Int) throws -> [String] {
        let width = HashToken.max / UInt64(cluster.plan.partitionsPerTable) + 1
        var found: [Int: String] = [:]
        for number in 0..<1_000 {
            let key = try ItemKey(Requests.plain, from: Requests.key("n\(number)"))
            let partition = Int(key.token / width)
            if found[partition] == nil { found[partition] = "n\(number)" }
        }
        return try (0..<count).map { try #require(found[$0]) }
    }

    static func put(_ name: String, _ value: Int, ifAbsent: Bool = false) -> ItemWrite {
        ItemWrite(
            table: "music",
            action: .put(Requests.item(name, value: value)),
            condition: ifAbsent ? Array("attribute_not_exists(p)".utf8) : nil
        )
    }

    static func add(_ name: String, _ amount: Int, least: Int? = nil) -> ItemWrite {
        var action = ItemWrite(
            table: "music",
            action: .update(key: Requests.key(name), Array("ADD v :a".utf8)),
            condition: least.map { _ in Array("v >= :least".utf8) }
        )
        action.options.bindings.values = [
            .init(placeholder: Array(":a".utf8), value: .number(DecimalNumber(amount)))
        ]
        if let least {
            action.options.bindings.values?.append(
                .init(placeholder: Array(":least".utf8), value: .number(DecimalNumber(least)))
            )
        }
        return action
    }

    static func check(_ name: String, _ condition: String) -> ItemWrite {
        ItemWrite(
            table: "music",
            action: .check(key: Requests.key(name)),
            condition: Array(condition.utf8)
        )
    }

    static func write(_ actions: [ItemWrite], token: String? = nil) -> Operation {
        .transactWriteItems(
            TransactWriteItemsRequest(actions: actions, token: token.map { Array($0.utf8) })
        )
    }

    static func get(_ names: [String]) -> Operation {
        .transactGetItems(
            TransactGetItemsRequest(
                gets: names.map { TransactGet(table: "music", key: Requests.key($0)) }
            )
        )
    }

    private func values(_ names: [String], _ cluster: Cluster, of machine: Int = 0) -> [Int?] {
        names.map {
            cluster.insist(Requests.get("music", Requests.key($0)), of: machine).item?.value
        }
    }

    // MARK: What clients see

    @Test("a transaction applies all actions, or none and reports every reason", arguments: [1, 4])
    func allOrNothing(partitions: Int) throws {
        let cluster = Self.cluster(1, partitions: partitions)
        let names = partitions == 1 ? ["a", "b", "c"] : try Self.names(cluster, 3)
        let first = cluster.send(
            Self.write(names.map { Self.put($0, 10, ifAbsent: true) }),
            toNode: 0
        )
        #expect(first.isSuccess)
        #expect(self.values(names, cluster) == [10, 10, 10])
        let again = cluster.send(
            Self.write([
                Self.put(names[0], 1, ifAbsent: true), Self.add(names[1], 1),
                Self.check(names[2], "attribute_not_exists(p)"),
            ]),
            toNode: 1
        )
        let reasons = try #require(again.error?.reasons)
        #expect(
            reasons.map(\.code) == [.conditionalCheckFailed, .none, .conditionalCheckFailed]
        )
        #expect(self.values(names, cluster) == [10, 10, 10])
        let moved = cluster.send(
            Self.write([Self.add(names[0], -3, least: 3), Self.add(names[1], 3)]),
            toNode: 2
        )
        #expect(moved.isSuccess)
        #expect(self.values(names, cluster) == [7, 13, 10])
        guard case .transactGetItems(let read)? = cluster.send(Self.get(names), toNode: 1).response
        else { throw TestFailure() }
        #expect(read.items.map { $0?.value } == [7, 13, 10])
        let twice = cluster.send(
            Self.write([Self.put(names[0], 1), Self.check(names[0], "attribute_exists(p)")]),
            toNode: 0
        )
        #expect(
            twice.error?.message
                == "Transaction request cannot include multiple operations on one item"
        )
        #expect(cluster.violations == [])
    }

    @Test("a token: repeated once more, it changes nothing; with other items it is refused")
    func tokens() throws {
        let cluster = Self.cluster(2)
        let names = try Self.names(cluster, 4)
        for count in [1, 2] {
            let token = "token-\(count)"
            let adds = names.prefix(count).map { Self.add($0, 1) }
            #expect(cluster.send(Self.write(adds, token: token), toNode: 0).isSuccess)
            // Where others look for the token it is on record with the next tick.
            cluster.run(for: .milliseconds(50))
            // This holds for any receiving node and any leader.
            let leader = try #require(cluster.leader(of: "music", partition: 0))
            cluster.crashNode(leader)
            cluster.run(for: .seconds(1))
            let other = (leader + 1) % 3
            #expect(cluster.send(Self.write(adds, token: token), toNode: other).isSuccess)
            for actions in [[Self.add(names[0], 2)], [Self.add(names[3], 1)]] {
                let outcome = cluster.send(Self.write(actions, token: token), toNode: other)
                #expect(outcome.error?.kind == .idempotentParameterMismatch)
            }
            cluster.startNode(leader)
            cluster.run(for: .seconds(6))
        }
        #expect(self.values(names, cluster) == [2, 1, nil, nil])
        #expect(cluster.violations == [])
    }

    @Test("two concurrent requests with one token both succeed and apply once")
    func twins() throws {
        for seed in Seeds.first(10) {
            let cluster = Self.cluster(seed)
            let names = try Self.names(cluster, 3)
            for round in 0..<10 {
                let adds = names.map { Self.add($0, 1) }
                let request = Self.write(adds, token: "twins-\(round)")
                var outcomes: [Outcome] = []
                let first = round % 3
                cluster.send(request, toNode: first) { outcomes.append($0) }
                cluster.run(for: .microseconds(UInt64(50 * round)))
                cluster.send(request, toNode: (first + 1) % 3) { outcomes.append($0) }
                _ = cluster.run(within: .seconds(10)) { outcomes.count == 2 }
                let kinds = outcomes.map { $0.isSuccess ? "done" : "\($0.error?.kind as Any)" }
                #expect(kinds == ["done", "done"], "SEED=\(seed) round \(round)")
                #expect(self.values(names, cluster) == names.map { _ in round + 1 })
            }
            #expect(cluster.violations == [])
        }
    }

    @Test("a cancelled request does not use its token up")
    func cancelledToken() throws {
        let cluster = Self.cluster(3)
        let names = try Self.names(cluster, 2)
        let request = Self.write(
            [Self.put(names[0], 1), Self.check(names[1], "attribute_exists(p)")],
            token: "once"
        )
        #expect(cluster.send(request, toNode: 0).error?.kind == .transactionCancelled)
        cluster.insist(Requests.put("music", Requests.item(names[1], value: 1)), of: 0)
        #expect(cluster.send(request, toNode: 1).isSuccess)
        #expect(self.values(names, cluster) == [1, 1])
    }

    // MARK: Node failures

    /// What the coordinator sends for a transaction.
    private static func isWork(_ message: Message) -> Bool {
        guard case .work(_, _, .transaction(let work)) = message else { return false }
        if case .recordToken = work { return false }
        return true
    }

    @Test("a coordinator that dies between any two steps leaves all of it or nothing")
    func deadCoordinator() throws {
        var outcomes: Set<Bool> = []
        for step in 0..<9 {
            let cluster = Self.cluster(UInt64(10 + step))
            let names = try Self.names(cluster, 4)
            let leaders = Set((0..<4).compactMap { cluster.leader(of: "music", partition: $0) })
            let coordinator = try #require(leaders.first)
            var sent = 0
            cluster.filter = { message, from, _ in
                guard from == coordinator, Self.isWork(message) else { return true }
                sent += 1
                guard sent > step else { return true }
                if sent == step + 1 {
                    cluster.schedule(after: .zero) { cluster.crashNode(coordinator) }
                }
                return false
            }
            let outcome = cluster.send(
                Self.write(names.map { Self.put($0, 1) }),
                toNode: coordinator
            )
            cluster.filter = nil
            let other = (coordinator + 1) % 3
            // Marks are looked into after two seconds.
            cluster.run(for: .seconds(6))
            let values = self.values(names, cluster, of: other)
            #expect(Set(values).count == 1, "step \(step): \(values)")
            if outcome.isSuccess { #expect(values[0] == 1) }
            outcomes.insert(values[0] == 1)
            // Nothing is marked any more.
            for name in names {
                let put = Requests.put("music", Requests.item(name, value: 2))
                #expect(cluster.send(put, toNode: other).isSuccess, "step \(step)")
            }
            #expect(cluster.violations == [])
        }
        #expect(outcomes.count == 2, "some steps are before the decision, some behind it")
    }

    /// The error that rejects a write, once a node can decide it.
    private func rejection(
        of write: Operation,
        _ cluster: Cluster,
        _ machine: Int
    ) -> ServiceError.Kind? {
        for _ in 0..<20 {
            let outcome = cluster.send(write, toNode: machine)
            guard outcome.error?.kind == .internalServer else { return outcome.error?.kind }
            cluster.run(for: .milliseconds(10))
        }
        return .internalServer
    }

    @Test("write intents survive a leader crash, and a retry applies the transaction once")
    func deadLeader() throws {
        for seed in Seeds.first(5) {
            let cluster = Self.cluster(seed)
            let names = try Self.names(cluster, 2)
            let leader = try #require(cluster.leader(of: "music", partition: 1))
            let coordinator = (leader + 1) % 3
            // The decision does not get through, and then the leader of a marked item dies.
            cluster.filter = { message, _, _ in
                if case .work(_, _, .transaction(.commit)) = message { return false }
                return true
            }
            var outcome: Outcome?
            let request = Self.write(names.map { Self.put($0, 1) }, token: "t")
            cluster.send(request, toNode: coordinator) { outcome = $0 }
            cluster.run(for: .milliseconds(20))
            let put = Requests.put("music", Requests.item(names[1], value: 5))
            let isHeld = cluster.send(put, toNode: coordinator).error?.kind == .transactionConflict
            cluster.crashNode(leader)
            cluster.run(for: .milliseconds(900))
            if isHeld {
                #expect(self.rejection(of: put, cluster, coordinator) == .transactionConflict)
            }
            cluster.filter = nil
            _ = cluster.run(within: .seconds(20)) { outcome != nil }
            cluster.run(for: .seconds(6))
            let values = self.values(names, cluster, of: coordinator)
            #expect(Set(values).count == 1, "SEED=\(seed) \(values)")
            #expect(cluster.send(request, toNode: coordinator).isSuccess, "SEED=\(seed)")
            #expect(self.values(names, cluster, of: coordinator) == [1, 1])
            #expect(cluster.violations == [])
        }
    }

    @Test(
        "a coordinator cannot commit a transaction that recovery has aborted",
        arguments: [nil, .decidedTwice] as [Primitives.InjectedBug?]
    )
    func lateDecision(bug: Primitives.InjectedBug?) throws {
        var plan = Cluster.Plan(seed: 8)
        plan.partitionsPerTable = 4
        plan.tune = { $0.bug = bug }
        let cluster = Cluster.withTable("music", plan)
        let leaders = (0..<4).compactMap { cluster.leader(of: "music", partition: $0) }
        let names = try Self.names(cluster, 4)
        let other = try #require((1..<4).first { leaders[$0] != leaders[0] })
        // The coordinator hears of the marks, and is heard itself only when others have asked the
        // home partition about them.
        let coordinator = try #require((0..<3).first { $0 != leaders[0] && $0 != leaders[other] })
        var isLate = false
        cluster.filter = { message, from, _ in
            guard from == coordinator, case .work(_, _, .transaction(.commit)) = message else {
                return true
            }
            return isLate
        }
        let request = Self.write([Self.put(names[0], 1), Self.put(names[other], 1)])
        var outcome: Outcome?
        cluster.send(request, toNode: coordinator) { outcome = $0 }
        cluster.run(for: .seconds(4))
        #expect(outcome == nil)
        isLate = true
        _ = cluster.run(within: .seconds(20)) { outcome != nil }
        cluster.run(for: .seconds(6))
        #expect(self.values([names[0], names[other]], cluster) == [nil, nil])
        // With the mistake the client hears of a success that never was.
        #expect(outcome?.isSuccess == (bug != nil))
    }

    @Test("items locked by an undecided transaction are reported with the blocking partition")
    func heldItems() throws {
        let cluster = Self.cluster(7)
        let leaders = (0..<4).compactMap { cluster.leader(of: "music", partition: $0) }
        let names = try Self.names(cluster, 4)
        // Another node leads the home partition, and nothing gets through to it any more.
        let home = leaders[0]
        let other = try #require((1..<4).first { leaders[$0] != home })
        cluster.filter = { message, _, _ in
            switch message {
            case .work(_, _, .transaction(.commit)), .work(_, _, .transaction(.resolve)): false
            default: true
            }
        }
        let request = Self.write([Self.put(names[0], 1), Self.put(names[other], 1)])
        cluster.send(request, toNode: leaders[other]) { _ in }
        cluster.run(for: .seconds(1))
        #expect(self.held(cluster) == [], "who is young may still be decided about")
        cluster.run(for: .seconds(3))
        let held = try #require(self.held(cluster).first { $0.partition == "music \(other + 1)" })
        #expect(held.waitsFor == "music 1")
        #expect(held.items == 1)
        #expect(try #require(held.age) >= .seconds(3))
        cluster.filter = nil
        cluster.run(for: .seconds(6))
        #expect(self.held(cluster) == [])
        #expect(cluster.violations == [])
    }

    private func held(_ cluster: Cluster) -> [TransactionReport.StuckIntents] {
        cluster.machines.compactMap(\.process).flatMap {
            $0.loop.node.reporter.transactionReport(now: cluster.now).stuckIntents
        }
    }

    @Test("a transaction larger than one log entry commits in a single partition")
    func large() throws {
        let cluster = Self.cluster(4, partitions: 1)
        let names = (0..<14).map { "n\($0)" }
        for name in names {
            let item = Requests.item(name, value: 0, padding: 390 << 10)
            cluster.insist(Requests.put("music", item), of: 0)
        }
        #expect(cluster.send(Self.write(names.map { Self.add($0, 1) }), toNode: 0).isSuccess)
        #expect(self.values(names, cluster) == names.map { _ in 1 })
        #expect(cluster.violations == [])
    }

    @Test("a transactional read retries if an item is created and deleted between its passes")
    func passingItem() throws {
        let cluster = Self.cluster(5)
        let names = try Self.names(cluster, 2)
        cluster.insist(Requests.put("music", Requests.item(names[0], value: 1)), of: 0)
        let leader = try #require(cluster.leader(of: "music", partition: 1))
        let coordinator = (leader + 1) % 3
        var outcome: Outcome?
        var looks = 0
        cluster.filter = { message, from, _ in
            guard case .workDone(_, .transaction(.observations)) = message, from == leader else {
                return true
            }
            looks += 1
            return true
        }
        // The second look at the other partition takes its time.
        cluster.send(Self.get([names[1], names[0]]), toNode: coordinator) { outcome = $0 }
        _ = cluster.run(within: .seconds(1), every: .microseconds(20)) { looks == 1 }
        cluster.setLatency(from: coordinator, to: leader, .milliseconds(50))
        cluster.insist(Requests.put("music", Requests.item(names[1], value: 1)), of: leader)
        cluster.insist(Requests.delete("music", Requests.key(names[1])), of: leader)
        _ = cluster.run(within: .seconds(5)) { outcome != nil }
        // The second look finds that something passed, and all is looked at again.
        #expect(looks == 4)
        guard case .transactGetItems(let read)? = outcome?.response else { throw TestFailure() }
        #expect(read.items.map { $0?.value } == [nil, 1])
    }
}

struct TestFailure: Error {}
