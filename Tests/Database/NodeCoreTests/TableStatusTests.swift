import DataModel
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("Table operations that depend on other nodes") struct TableStatusTests {
    private static let get = Requests.get("music", Requests.key("a"), isConsistent: false)
    private static let put = Requests.put("music", Requests.item("a", value: 1))

    private func makeCluster(regions: Int = 1, nodes: Int, replicas: Int, partitions: Int)
        -> Cluster
    {
        var plan = Cluster.Plan(seed: 1)
        (plan.regions, plan.nodesPerRegion) = (regions, nodes)
        (plan.replicationFactor, plan.partitionsPerTable) = (replicas, partitions)
        return Cluster.withTable("music", plan)
    }

    private var conversion: DynamoAPI.Operation {
        var request = UpdateTableRequest(table: "music")
        request.replicas = [.create(region: "region-1"), .create(region: "region-2")]
        request.consistency = .strong
        return .table(.update(request))
    }

    @Test("a count is complete, last known or absent") func counts() throws {
        let cluster = self.makeCluster(nodes: 3, replicas: 1, partitions: 16)
        for key in 0..<40 {
            cluster.insist(Requests.put("music", Requests.item("k\(key)", value: 1)), of: 0)
        }
        let catalog = try #require(cluster.catalogLeader(knownTo: 0))
        let other = (catalog + 1) % 3
        try #require(cluster.held(of: "music", at: other) > 0)
        #expect(cluster.insist(.table(.describe("music")), of: catalog).table?.itemCount == 40)
        cluster.crashNode(other)
        #expect(cluster.insist(.table(.describe("music")), of: catalog).table?.itemCount == 40)
        cluster.crashNode(catalog)
        cluster.startNode(catalog)
        #expect(cluster.insist(.table(.describe("music")), of: catalog).table?.isSizeKnown == false)
    }

    @Test("a conversion fails if a write arrives after the count") func conversionRace() {
        let cluster = self.makeCluster(regions: 3, nodes: 3, replicas: 1, partitions: 8)
        let catalog = cluster.catalogLeader(knownTo: 0) ?? 0
        let names = (try? TransactionTests.names(cluster, 8)) ?? []
        let remote = names.indices.first { cluster.leader(of: "music", partition: $0) != catalog }
        var outcome: Outcome?
        cluster.send(self.conversion, toNode: catalog) { outcome = $0 }
        // The other regions take 120 ms to check the name.
        cluster.run(for: .milliseconds(20))
        let item = Requests.item(remote.map { names[$0] } ?? "", value: 1)
        #expect(cluster.send(Requests.put("music", item), toNode: catalog).isSuccess)
        _ = cluster.run(within: .seconds(5)) { outcome != nil }
        #expect(outcome?.error?.kind == .validation)
    }

    @Test("a replica whose deletion is decided rejects deletion protection") func protection() {
        let cluster = self.makeCluster(regions: 3, nodes: 1, replicas: 1, partitions: 1)
        cluster.insist(self.conversion, of: 0)
        cluster.run(for: .seconds(5))
        cluster.filter = { message, _, _ in
            if case .globalTable = message { false } else { true }
        }
        var request = UpdateTableRequest(table: "music")
        request.replicas = [.delete(region: "region-1"), .delete(region: "region-2")]
        cluster.insist(.table(.update(request)), of: 0)
        cluster.run(for: .seconds(1))
        request.replicas = []
        request.isDeletionProtected = true
        let error = cluster.send(.table(.update(request)), toNode: 1).error
        #expect(error?.message.hasPrefix("This replica of table music cannot be") == true)
    }

    @Test("an isolated node does not serve a deleted table", arguments: [1, 3])
    func reusedName(replicas: Int) throws {
        let cluster = self.makeCluster(nodes: 3, replicas: replicas, partitions: 1)
        cluster.insist(Self.put, of: 0)
        let stale = try #require(cluster.leader(of: "music", partition: 0))
        cluster.isolate(stale)
        cluster.insist(.table(.delete("music")), of: (stale + 1) % 3)
        cluster.insist(Requests.create("music", Requests.plain), of: (stale + 1) % 3)
        #expect(cluster.send(Self.get, toNode: stale).error == .internalServer)
        cluster.crashNode(stale)
        cluster.startNode(stale)
        #expect(cluster.send(Self.get, toNode: stale).error == .internalServer)
        cluster.healAll()
        #expect(cluster.insist(Self.get, of: stale).item == nil)
    }

    @Test("the last running node serves eventually consistent reads") func deadMajority() {
        let cluster = self.makeCluster(nodes: 3, replicas: 3, partitions: 1)
        cluster.insist(Self.put, of: 0)
        cluster.run(for: .seconds(1))
        for node in 1...2 { cluster.crashNode(node) }
        cluster.run(for: .seconds(5))
        #expect(cluster.send(Self.get, toNode: 0).item?.value == 1)
    }
}
