import DataModel
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

/// What clients may rely on as soon as a table or an index is called active.
@Suite("Active means ready") struct ActiveTests {
    private static let group = KeyAttribute(name: Array("g".utf8), type: .string)

    private static let index = IndexRecord(
        definition: IndexDefinition(
            name: "by-group",
            keys: IndexKeys(partition: [Self.group], sort: []),
            projection: .all
        )
    )

    private static func item(_ number: Int) -> Item {
        Requests.item("item-\(number)", value: number)
            .settingAttribute(self.group.name, to: .string(Array("g".utf8)))
    }

    private static var query: DynamoAPI.Operation {
        var request = QueryRequest(table: "music", keyCondition: Array("g = :g".utf8))
        request.index = "by-group"
        request.bindings = ExpressionBindings(
            values: [ValueBinding(placeholder: Array(":g".utf8), value: .string(Array("g".utf8)))]
        )
        return .query(request)
    }

    /// One node hears late of what another one leads, and has the catalog from a third.
    @Test(
        "a replica that reports an index as active returns all backfilled items",
        arguments: 0..<2
    )
    func indexes(slow: Int) {
        for seed in Seeds.first(4) {
            var plan = Cluster.Plan(seed: seed)
            plan.partitionsPerTable = 4
            let cluster = Cluster.withTable("music", plan)
            for number in 0..<20 {
                cluster.insist(Requests.put("music", Self.item(number)), of: 0)
            }
            cluster.setLatency(from: slow, to: 2, .milliseconds(200))
            var update = UpdateTableRequest(table: "music")
            update.indexUpdates = [.create(Self.index)]
            cluster.insist(.table(.update(update)), of: 1 - slow)
            let took = cluster.run(within: .seconds(5)) {
                let records = cluster.machines[2].process?.loop.node.reporter.indexRecords(
                    of: "music"
                )
                return records?.first?.status == .active
            }
            #expect(took != nil, "SEED=\(seed)")
            let found = cluster.send(Self.query, toNode: 2).page
            #expect(found?.count == 20, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    /// The last node to hear of a table hears its leaders' first words before.
    @Test("whichever node is asked knows who leads a new table") func leaders() throws {
        for seed in Seeds.first(3) {
            let cluster = Cluster(Cluster.Plan(seed: seed))
            cluster.run(for: .seconds(2))
            let known = cluster.machines[0].process?.loop.node.catalogLeader
            let leader = try #require(known)
            let last = (Int(leader.index) + 1) % 3
            cluster.setLatency(from: Int(leader.index), to: last, .milliseconds(5))
            let names = (0..<40).map { "t\($0)" }
            for (number, name) in names.enumerated() {
                cluster.send(Requests.create(name), toNode: number % 3) { _ in }
            }
            for name in names {
                let isMade = cluster.run(within: .seconds(5)) { cluster.isActive(name, in: 0) }
                #expect(isMade != nil, "SEED=\(seed)")
                for machine in 0..<3 {
                    for key in 0..<6 {
                        let asked = cluster.now
                        let item = Requests.item("item-\(key)", value: 1)
                        #expect(cluster.send(Requests.put(name, item), toNode: machine).isSuccess)
                        let took = cluster.now.since(asked)
                        #expect(took < .milliseconds(60), "SEED=\(seed), \(name)")
                    }
                }
            }
            #expect(cluster.violations == [])
        }
    }

    /// The node that was asked has no replica itself, and the first of them does not lead.
    @Test("batches find a leader that has moved") func movedLeaders() throws {
        var plan = Cluster.Plan(seed: 5)
        plan.nodesPerRegion = 5
        plan.partitionsPerTable = 1
        let cluster = Cluster.withTable("music", plan)
        let first = try #require(cluster.leader(of: "music", partition: 0))
        cluster.crashNode(first)
        let moved = cluster.run(within: .seconds(5)) {
            cluster.leader(of: "music", partition: 0) != nil
        }
        #expect(moved != nil)
        cluster.startNode(first)
        cluster.run(for: .seconds(1))
        #expect(cluster.leader(of: "music", partition: 0) != first)
        for machine in 0..<5 {
            let writes = [BatchWrite.put(Requests.item("a", value: machine))]
            let request = BatchWriteItemRequest(
                tables: [BatchWriteTableWrites(table: "music", writes: writes)]
            )
            guard
                case .batchWriteItem(let response)? =
                    cluster.send(.batchWriteItem(request), toNode: machine).response
            else {
                Issue.record("node \(machine) finds no leader")
                continue
            }
            #expect(response.unprocessed.isEmpty, "node \(machine) finds no leader")
        }
        #expect(cluster.violations == [])
    }
}
