import DataModel
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("Eventually consistent reads") struct EventualReadTests {
    /// The ways to read one item without asking for consistency.
    enum Way: CaseIterable {
        case get, batchGet, query, scan, localIndex

        var operation: DynamoAPI.Operation {
            let key = Requests.key("song", 1)
            switch self {
            case .get:
                return Requests.get("music", key, isConsistent: false)
            case .batchGet:
                let table = BatchGetTableKeys(table: "music", keys: [key])
                return .batchGetItem(BatchGetItemRequest(tables: [table]))
            case .scan:
                return .scan(ScanRequest(table: "music"))
            case .query, .localIndex:
                guard case .query(var request) = Requests.query("music", "song") else {
                    preconditionFailure("a query is one")
                }
                request.consistentRead = false
                request.index = self == .localIndex ? "by-value" : nil
                return .query(request)
            }
        }
    }

    private static let byValue = IndexDefinition(
        name: "by-value",
        keys: IndexKeys(
            partition: [Requests.sorted.partitionKey],
            sort: [KeyAttribute(name: Array("v".utf8), type: .number)]
        ),
        projection: .all
    )

    /// How many of some reads showed less than what was acknowledged before they began.
    private func staleReads(_ way: Way, leadersResponse: Bool) -> Int {
        var plan = Cluster.Plan(seed: 7)
        plan.tune = { $0.readsFromLeader = leadersResponse }
        let cluster = Cluster(plan)
        var create = CreateTableRequest(table: "music", schema: Requests.sorted)
        create.locals = [Self.byValue]
        cluster.insist(.table(.create(create)), of: 0)
        #expect(cluster.run(within: .seconds(5)) { cluster.isActive("music", in: 0) } != nil)
        var stale = 0
        for value in 1...60 {
            let put = Requests.put("music", Requests.item("song", 1, value: value))
            cluster.insist(put, of: value % 3)
            let read = cluster.send(way.operation, toNode: (value + 1 + value / 3 % 2) % 3)
            #expect(read.isSuccess, "\(read)")
            if read.values != [value] { stale += 1 }
        }
        #expect(cluster.violations == [])
        return stale
    }

    @Test(
        "eventually consistent reads can be stale when followers serve them",
        arguments: Way.allCases
    )
    func anyReplica(way: Way) {
        #expect(self.staleReads(way, leadersResponse: false) > 0)
    }

    @Test("a replica that is being rebuilt serves no partial state")
    func rebuild() throws {
        var plan = Cluster.Plan(seed: 7)
        plan.partitionsPerTable = 1
        plan.near = .milliseconds(2)
        let cluster = Cluster.withTable("music", plan)
        for value in 1...60 {
            let item = Requests.item("song", value: value, padding: 100_000)
            cluster.insist(Requests.put("music", item), of: 0)
        }
        let node = (try #require(cluster.leader(of: "music", partition: 0)) + 1) % 3
        cluster.loseDisk(node)
        cluster.startNode(node)
        var seen: Set<Int?> = []
        let took = cluster.run(within: .seconds(10)) {
            let get = Requests.get("music", Requests.key("song"), isConsistent: false)
            cluster.send(get, toNode: node) { if $0.isSuccess { seen.insert($0.item?.value) } }
            return cluster.isFullyReplicated(0)
        }
        #expect(took != nil && seen == [60])
        #expect(cluster.violations == [])
    }

    @Test(
        "eventually consistent reads are never stale when leaders serve them",
        arguments: Way.allCases
    )
    func leaders(way: Way) {
        #expect(self.staleReads(way, leadersResponse: true) == 0)
    }
}

extension Outcome {
    /// The attribute `v` of every item that a read gave.
    fileprivate var values: [Int?] {
        switch self.response {
        case .getItem(let response): [response.item?.value]
        case .batchGetItem(let response): response.results.flatMap(\.items).map(\.value)
        case .page(let page): (page.items ?? []).map(\.value)
        default: []
        }
    }
}
