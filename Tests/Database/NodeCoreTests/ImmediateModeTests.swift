import DataModel
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("Immediate mode") struct ImmediateModeTests {
    private static func index(_ name: String) -> IndexRecord {
        let key = KeyAttribute(name: Array("v".utf8), type: .number)
        let keys = IndexKeys(partition: [key], sort: [])
        return IndexRecord(definition: IndexDefinition(name: name, keys: keys, projection: .all))
    }

    private static var create: DynamoAPI.Operation {
        var request = CreateTableRequest(table: "music", schema: Requests.plain)
        request.billingMode = .payPerRequest
        request.globals = [self.index("first")]
        return .table(.create(request))
    }

    private func cluster(seed: UInt64 = 1, nodes: Int = 3, regions: Int = 1) -> Cluster {
        var plan = Cluster.Plan(seed: seed)
        (plan.regions, plan.nodesPerRegion, plan.replicationFactor) = (regions, nodes, nodes)
        plan.tune = { $0.isImmediate = true }
        let cluster = Cluster(plan)
        cluster.run(for: .seconds(2))
        return cluster
    }

    private func status(_ outcome: Outcome) -> TableStatus? {
        switch outcome.response {
        case .tableChanged(let table), .table(let table): table.status
        default: nil
        }
    }

    /// The values in an index, or nil if the scan failed.
    private func scan(_ index: String, _ cluster: Cluster, at node: Int) -> [Int]? {
        var request = ScanRequest(table: "music")
        request.index = index
        guard case .page(let page) = cluster.send(.scan(request), toNode: node).response else {
            return nil
        }
        return page.items?.compactMap(\.value)
    }

    /// Writes new items by PutItem, batch and transaction, and scans the index after each write.
    private func readBack(_ cluster: Cluster, rounds: Int) -> (checked: Int, stale: Int) {
        var (checked, stale) = (0, 0)
        for round in 0..<rounds {
            let values = round % 3 == 0 ? [2 * round] : [2 * round, 2 * round + 1]
            let items = values.map { Requests.item("item-\($0)", value: $0) }
            let write =
                switch round % 3 {
                case 0: Requests.put("music", items[0])
                case 1: Requests.write("music", items.map { .put($0) })
                default:
                    TransactionTests.write(
                        values.map { TransactionTests.put("item-\($0)", $0) },
                        token: "token-\(round)"
                    )
                }
            cluster.run(for: .milliseconds(30))
            // A retry finds the first attempt applied, and must wait for the index all the same.
            var outcome = cluster.send(write, toNode: round / 3 % 3)
            if !outcome.isSuccess { outcome = cluster.send(write, toNode: (round / 3 + 1) % 3) }
            if case .batchWriteItem(let batch) = outcome.response, !batch.unprocessed.isEmpty {
                continue
            }
            guard outcome.isSuccess, let found = self.scan("first", cluster, at: round / 9 % 3)
            else { continue }
            checked += 1
            if !values.allSatisfy(found.contains) { stale += 1 }
        }
        return (checked, stale)
    }

    @Test("a table is usable when CreateTable responds", arguments: [1, 3])
    func lifecycle(nodes: Int) {
        let cluster = self.cluster(nodes: nodes)
        for round in 0..<6 {
            let (node, other) = (round % nodes, (round + 1) % nodes)
            let start = cluster.now
            #expect(self.status(cluster.send(Self.create, toNode: node)) == .active)
            #expect(cluster.now.since(start) < .milliseconds(50), "it waited for reconciliation")
            let put = Requests.put("music", Requests.item("song", value: round))
            #expect(cluster.send(put, toNode: other).isSuccess)
            var update = UpdateTableRequest(table: "music")
            update.indexUpdates = [.create(Self.index("second"))]
            #expect(self.status(cluster.send(.table(.update(update)), toNode: node)) == .active)
            #expect(self.scan("second", cluster, at: other) == [round])
            #expect(self.status(cluster.send(.table(.delete("music")), toNode: node)) == .deleting)
            #expect(!cluster.send(.table(.describe("music")), toNode: other).isSuccess)
        }
        #expect(cluster.violations == [])
    }

    @Test("an index shows every acknowledged write, also under faults") func indexReads() {
        for seed in Seeds.first(6) {
            Seeds.tell("immediate index reads", seed)
            let cluster = self.cluster(seed: seed)
            cluster.insist(Self.create, of: 0)
            let nemesis = Nemesis(cluster, 0..<3)
            nemesis.start()
            let (checked, stale) = self.readBack(cluster, rounds: 180)
            nemesis.stop()
            #expect(checked > 30 && nemesis.faults > 0 && stale == 0, "SEED=\(seed)")
            #expect(cluster.violations == [], "SEED=\(seed)")
        }
    }

    @Test("without immediate mode the same reads can be stale, even at leaders") func control() {
        var plan = Cluster.Plan(seed: 1)
        plan.tune = { $0.readsFromLeader = true }
        let cluster = Cluster(plan)
        cluster.insist(Self.create, of: 0)
        #expect(cluster.run(within: .seconds(5)) { cluster.isActive("music", in: 0) } != nil)
        #expect(self.readBack(cluster, rounds: 90).stale > 0)
    }

    @Test("the first TTL sweep comes one period after TTL is enabled") func firstSweep() {
        let cluster = self.cluster(nodes: 1)
        cluster.insist(Self.create, of: 0)
        guard case .table(let table) = cluster.send(.table(.describe("music")), toNode: 0).response
        else { preconditionFailure("the table exists") }
        let expired = Int(table.createdAt.epochSecond) - 10
        cluster.insist(Requests.put("music", Requests.item("song", value: expired)), of: 0)
        let enable = TableOptionOperation.updateTimeToLive(
            table: "music",
            attribute: Array("v".utf8),
            isEnabled: true
        )
        cluster.insist(.table(.option(enable)), of: 0)
        cluster.run(for: .seconds(55))
        #expect(self.scan("first", cluster, at: 0) == [expired])
        cluster.run(for: .seconds(10))
        #expect(self.scan("first", cluster, at: 0) == [])
    }

    @Test("a TTL sweep keeps an expired item that was just written") func recentWrite() {
        let cluster = self.cluster(nodes: 1)
        cluster.insist(Self.create, of: 0)
        guard case .table(let table) = cluster.send(.table(.describe("music")), toNode: 0).response
        else { preconditionFailure("the table exists") }
        let expired = Int(table.createdAt.epochSecond) - 10
        let enable = TableOptionOperation.updateTimeToLive(
            table: "music",
            attribute: Array("v".utf8),
            isEnabled: true
        )
        cluster.insist(.table(.option(enable)), of: 0)
        cluster.run(for: .seconds(55))
        cluster.insist(Requests.put("music", Requests.item("song", value: expired)), of: 0)
        cluster.run(for: .seconds(10))
        #expect(self.scan("first", cluster, at: 0) == [expired])
        cluster.run(for: .seconds(60))
        #expect(self.scan("first", cluster, at: 0) == [])
    }

    @Test("replicas need no waiter, and replication still takes time") func replicas() {
        let cluster = self.cluster(regions: 2)
        for round in 0..<3 {
            let (home, away) = (round, 3 + round)
            #expect(cluster.send(Self.create, toNode: home).isSuccess)
            #expect(
                self.status(cluster.send(Requests.addReplica("music", 1), toNode: home)) == .active
            )
            #expect(self.status(cluster.send(.table(.describe("music")), toNode: away)) == .active)
            let put = Requests.put("music", Requests.item("song", value: round))
            #expect(cluster.send(put, toNode: away).isSuccess)
            #expect(self.scan("first", cluster, at: home) == [])
            cluster.run(for: .seconds(1))
            #expect(self.scan("first", cluster, at: home) == [round])
            for node in [away, home] {
                #expect(cluster.send(.table(.delete("music")), toNode: node).isSuccess)
                #expect(!cluster.send(.table(.describe("music")), toNode: node).isSuccess)
            }
        }
        #expect(cluster.violations == [])
    }

    @Test("a change that a partition blocks responds with its status", arguments: 0..<3)
    func blocked(node: Int) {
        let cluster = self.cluster(regions: 2)
        cluster.insist(Self.create, of: 0)
        cluster.insist(Requests.addReplica("music", 1), of: 0)
        cluster.cut(0..<3, from: 3..<6)
        #expect(
            self.status(cluster.send(Requests.removeReplica("music", 1), toNode: node)) == .updating
        )
        cluster.healAll()
        cluster.run(for: .seconds(10))
        #expect(self.status(cluster.send(.table(.describe("music")), toNode: node)) == .active)
        #expect(cluster.violations == [])
    }
}
