import ControlAPI
import JSON
import Testing

@Suite struct ClusterRouteTests {
    @Test func agentMessagesKeepTheirWireForm() throws {
        let order: JSONValue = [
            "supervisor": "s", "shape": "1f", "sequence": 3, "wish": "frozen", "deed": "erase",
            "keys": ["savedAtNs": 9, "regions": []],
        ]
        let request = try AgentAPI.order.decodeRequest(
            path: "/agent",
            query: [],
            body: order.serialized()
        )
        #expect(request.keys?.savedAt == 9 && JSONValue(encoding: request) == order)
        var json: JSONValue = [
            "shape": "1f", "file": "2e", "keysAtNs": 0, "disk": "d", "process": "p", "pid": 7,
            "isFrozen": true, "isDamaged": false, "healings": 1, "clockNs": 5, "wallNs": 6,
            "isClockSet": true,
        ]
        let report = try #require(AgentReport(response: json))
        #expect(report.nodeProcess?.isFrozen == true && JSONValue(encoding: report) == json)
        json["clockNs"] = .integer(UInt64.max)
        #expect(AgentReport(response: json) == nil)
    }
}
