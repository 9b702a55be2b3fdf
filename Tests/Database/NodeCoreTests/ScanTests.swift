import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("Scans") struct ScanTests {
    @Test("a scan continues past pages that hold only tombstones")
    func deletedItems() throws {
        var plan = Cluster.Plan(seed: 1)
        plan.regions = 2
        plan.partitionsPerTable = 1
        plan.tune = { $0.pageRecords = 4 }
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<2)
        for number in 0..<20 {
            cluster.insist(Requests.put("music", Requests.item("n\(number)", value: 1)), of: 0)
        }
        // Other regions may still have to hear of deletions, so that they leave something behind.
        for number in 0..<20 where number != 7 {
            cluster.insist(Requests.delete("music", Requests.key("n\(number)")), of: 0)
        }
        var request = ScanRequest(table: "music")
        request.consistentRead = true
        var found: [String?] = []
        repeat {
            let page = try #require(cluster.send(.scan(request), toNode: 0).page)
            found += (page.items ?? []).map(\.name)
            request.exclusiveStartKey = page.lastEvaluatedKey
        } while request.exclusiveStartKey != nil
        #expect(found == ["n7"])
        #expect(cluster.violations == [])
    }
}
