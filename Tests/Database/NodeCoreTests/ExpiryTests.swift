import DataModel
import DynamoAPI
import Journaling
import NodeCore
import PartitionStore
import Primitives
import Simulation
import Testing

@Suite("Sweeps of expired items") struct ExpiryTests {
    /// The sizes of item collections, which a deletion reads and the search for expired items does
    /// not.
    private static func garble(_ storage: NodeStorage) throws {
        var keys: [[UInt8]] = []
        let end = [UInt8](repeating: 0xFF, count: 8)
        try storage.items.scan(.index, from: [], to: end, reverse: false) { key, _ in
            if key[8] == 0 { keys.append(Array(key)) }
            return true
        }
        #expect(!keys.isEmpty)
        for key in keys { storage.put(.index, key, [1]) }
    }

    @Test("a store that cannot be read ends the node, and is not taken for one without expiry")
    func unreadableStore() throws {
        var plan = Cluster.Plan(seed: 1)
        plan.partitionsPerTable = 1
        let cluster = Cluster(plan)
        cluster.run(for: .seconds(2))
        var request = CreateTableRequest(table: "music", schema: Requests.sorted)
        let value = KeyAttribute(name: Array("v".utf8), type: .number)
        request.locals = [
            IndexDefinition(
                name: "by-value",
                keys: IndexKeys(partition: [Requests.sorted.partitionKey], sort: [value]),
                projection: .all
            )
        ]
        cluster.insist(.table(.create(request)), of: 0)
        cluster.run(for: .seconds(1))
        let expiry = TableOptionOperation.updateTimeToLive(
            table: "music",
            attribute: Array("e".utf8),
            isEnabled: true
        )
        cluster.insist(.table(.option(expiry)), of: 0)
        let item = Requests.item("a", 1, value: 1)
            .settingAttribute(Array("e".utf8), to: .number(DecimalNumber(1_699_000_000)))
        cluster.insist(Requests.put("music", item), of: 0)
        let isThere = cluster.run(within: .seconds(1)) {
            (0..<3).allSatisfy { cluster.held(of: "music", at: $0) == 1 }
        }
        #expect(isThere != nil)
        for machine in cluster.machines { try Self.garble(try #require(machine.process).storage) }
        cluster.run(for: .seconds(150))
        #expect(cluster.broken.contains { $0.contains("cannot read its store") })
    }
}
