import DataModel
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

/// Whatever is answered without a log entry of its own tells of the state that it was judged by.
@Suite("Nobody hears of a write that is lost") struct UncommittedTests {
    /// What is asked just behind a write that never commits, and would succeed without that.
    enum Witness: CaseIterable {
        case condition, wrongType, collection, collectionInBatch
    }

    private static let number = KeyAttribute(name: Array("n".utf8), type: .number)

    private static func cluster() -> Cluster {
        var plan = Cluster.Plan(seed: 1)
        plan.partitionsPerTable = 1
        plan.tune = { $0.collectionBytesMax = 1_000 }
        let cluster = Cluster(plan)
        var request = CreateTableRequest(table: "music", schema: Requests.sorted)
        request.locals = [
            IndexDefinition(
                name: "by-n",
                keys: IndexKeys(partition: [Requests.sorted.partitionKey], sort: [Self.number]),
                projection: .keysOnly
            )
        ]
        cluster.insist(.table(.create(request)), of: 0)
        _ = cluster.run(within: .seconds(5)) { cluster.isActive("music", in: 0) }
        cluster.insist(Requests.put("music", Requests.item("a", 1, value: 5)), of: 0)
        return cluster
    }

    @Test(
        "a rejection that depends on an uncommitted write waits for its commit",
        arguments: Witness.allCases
    )
    func rejection(_ witness: Witness) throws {
        let cluster = Self.cluster()
        let key = Requests.key("a", 1)
        let large = Requests.item("a", 1, value: 5, padding: 600)
        let neighbour = Requests.item("a", 2, value: 5, padding: 600)
        let (lost, asked): (Item, Operation) =
            switch witness {
            case .condition:
                (Requests.item("a", 1, value: 0), Requests.add("music", key, least: 5))
            case .wrongType:
                (
                    key.settingAttribute(Array("v".utf8), to: .string([0x61])),
                    Requests.add("music", key)
                )
            case .collection: (large, Requests.put("music", neighbour))
            case .collectionInBatch: (large, Requests.write("music", [.put(neighbour)]))
            }
        let leader = try #require(cluster.leader(of: "music", partition: 0))
        cluster.run(for: .seconds(1))
        // Its lease lasts a little longer.
        cluster.isolate(leader)
        cluster.send(Requests.put("music", lost), toNode: leader) { _ in }
        cluster.run(for: .milliseconds(1))
        let outcome = cluster.send(asked, toNode: leader)
        #expect(outcome.error?.kind == .internalServer, "\(outcome)")
        cluster.healAll()
        cluster.insist(asked, of: leader)
        // Where the write does commit, the refusal comes.
        cluster.insist(Requests.delete("music", Requests.key("a", 2)), of: leader)
        cluster.run(for: .seconds(1))
        let next = try #require(cluster.leader(of: "music", partition: 0))
        cluster.send(Requests.put("music", lost), toNode: next) { _ in }
        let rejection = try #require(cluster.send(asked, toNode: next).error)
        #expect(rejection.kind != .internalServer)
        #expect(cluster.violations == [])
    }
}
