import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("A replica that is being made") struct ReplicaCreationTests {
    private static let count = 40

    /// Two regions far apart; the table is in the first, with items that take several exchanges.
    private func cluster(_ seed: UInt64) -> Cluster {
        var plan = Cluster.Plan(seed: seed)
        plan.regions = 2
        plan.partitionsPerTable = 2
        plan.far = .milliseconds(80)
        let cluster = Cluster.withTable("music", plan)
        for number in 0..<Self.count {
            let item = Requests.item("item-\(number)", value: number, padding: 60_000)
            cluster.insist(Requests.put("music", item), of: 0)
        }
        return cluster
    }

    @Test("a new replica rejects reads until its backfill completes, then returns every item")
    func servesOnceWhole() {
        for seed in Seeds.first(3) {
            let cluster = self.cluster(seed)
            cluster.insist(Requests.addReplica("music", 1), of: 0)
            #expect(cluster.send(.table(.describe("music")), toNode: 0).table?.status == .updating)
            var rejections = 0
            let took = cluster.run(within: .seconds(20)) {
                guard !cluster.isActive("music", in: 1) else { return true }
                let table = cluster.send(.table(.describe("music")), toNode: 3)
                guard let status = table.table?.status else { return false }
                let read = cluster.send(Requests.get("music", Requests.key("item-1")), toNode: 4)
                let write = cluster.send(
                    Requests.put("music", Requests.item("new", value: rejections)),
                    toNode: 5
                )
                guard status == .creating, !cluster.isActive("music", in: 1) else { return false }
                #expect(read.error == .requestedResourceNotFound || read.item?.value == 1)
                if read.error == .requestedResourceNotFound { rejections += 1 }
                #expect(write.error == .requestedResourceNotFound || read.item?.value == 1)
                return false
            }
            #expect(took != nil, "SEED=\(seed)")
            #expect(rejections > 0, "SEED=\(seed)")
            for number in 0..<Self.count {
                let get = Requests.get("music", Requests.key("item-\(number)"))
                let found = cluster.send(get, toNode: 3 + number % 3)
                #expect(found.item?.value == number, "SEED=\(seed)")
            }
            #expect(cluster.violations == [])
        }
    }

    @Test(
        "a delayed creation message does not recreate a deleted replica",
        arguments: [nil, .replicaUnasked] as [Primitives.InjectedBug?]
    )
    func lateWord(bug: Primitives.InjectedBug?) throws {
        var plan = Cluster.Plan(seed: 1)
        plan.regions = 2
        plan.partitionsPerTable = 1
        plan.tune = { $0.bug = bug }
        let cluster = Cluster.withTable("music", plan)
        var first: NodeEvent?
        cluster.filter = { message, from, _ in
            if first == nil, case .globalTable(.state) = message {
                first = .message(message, from: NodeID(UInt16(from)))
            }
            return true
        }
        cluster.spread("music", to: 1..<2)
        cluster.insist(Requests.removeReplica("music", 1), of: 0)
        let leader = try #require(cluster.catalogLeader(knownTo: 3))
        let isThere = {
            cluster.machines[leader].process?.loop.node.reporter.tableVersion("music") != 0
        }
        #expect(cluster.run(within: .seconds(10)) { !isThere() } != nil)
        cluster.deliverEvent(try #require(first), to: leader)
        #expect((cluster.run(within: .seconds(1), until: isThere) != nil) == (bug != nil))
    }
}
