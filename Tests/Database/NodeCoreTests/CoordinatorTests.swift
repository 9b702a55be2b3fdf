import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("Operations that span partitions") struct CoordinatorTests {
    /// A region without a quorum refuses its own parts at once; a plain table reads them at once.
    @Test(
        "a batch part that completes at once causes no other part to be sent twice",
        arguments: [false, true]
    )
    func once(isRefused: Bool) throws {
        var plan = Cluster.Plan(seed: 1)
        plan.regions = isRefused ? 3 : 1
        let cluster = Cluster.withTable("music", plan)
        if isRefused {
            var request = UpdateTableRequest(table: "music")
            request.replicas = [.create(region: "region-1"), .create(region: "region-2")]
            request.consistency = .strong
            cluster.insist(.table(.update(request)), of: 0)
            try #require(
                cluster.run(within: .seconds(10)) { cluster.isActive("music", in: 2) } != nil
            )
            cluster.cut(0..<3, from: 3..<9)
            cluster.run(for: .seconds(5))
        }
        var share = BatchGetTableKeys(table: "music", keys: (0..<40).map { Requests.key("k\($0)") })
        share.consistentRead = true
        let leaders = cluster.leaders(of: "music", in: 0).values
        try #require(Set(leaders).count > 1)
        for node in 0..<3 {
            var sent = 0
            cluster.filter = { message, _, _ in
                if case .work(_, _, .read) = message { sent += 1 }
                return true
            }
            let outcome = cluster.send(
                .batchGetItem(BatchGetItemRequest(tables: [share])),
                toNode: node
            )
            #expect(outcome.isSuccess != isRefused)
            #expect(sent == leaders.count { $0 != node })
        }
    }
}
