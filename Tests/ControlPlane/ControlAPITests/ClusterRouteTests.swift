import ControlAPI
import Foundation
import JSON
import Testing

@Suite struct ClusterRouteTests {
    private static let types: [String: any ControlAPIMessage.Type] = [
        "status": ClusterStatus.self, "copies": ReplicaHealthStatus.self,
        "dax": DaxClusterList.self,
        "routing": GatewayAPI.RoutingStatus.self, "change": TopologyChangeStatus.self,
        "plan": TopologyChangePreview.self,
        "saveSnapshot": SavedSnapshot.self,
    ]

    /// The path and the value of every scalar and empty array.
    private func leaves(_ json: JSONValue, at path: String = "") -> [String] {
        if let members = json.members {
            return members.flatMap { self.leaves($0.value, at: "\(path).\($0.name)") }
        }
        if let array = json.array, !array.isEmpty {
            return array.indices.flatMap { self.leaves(array[$0], at: "\(path)[\($0)]") }
        }
        let share = path.hasSuffix(".share") ? json.numberText.flatMap(Double.init) : nil
        return ["\(path) = \(share?.description ?? json.prettyPrinted())"]
    }

    @Test func responsesDecodeWithoutLoss() throws {
        var file = URL(fileURLWithPath: #filePath)
        for _ in 0..<3 { file.deleteLastPathComponent() }
        file.appendPathComponent("Formats/supervisor-responses.txt")
        var seen: Set<String> = []
        for line in try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
        where !line.hasPrefix("#") {
            let label = line.prefix { $0 != " " }
            let name = String(label.prefix { $0 != "@" })
            let json = try JSONValue(parsing: Array(line.utf8.dropFirst(label.count + 1)))
            let type = try #require(Self.types[name])
            let copy = JSONValue(encoding: try json.decoded(as: type))
            // What an earlier binary does not send is written as null.
            let differences = Set(self.leaves(copy)).symmetricDifference(self.leaves(json))
                .filter { label == name || !$0.hasSuffix(" = null") }
            #expect(differences == [], "\(label)")
            seen.insert(name)
        }
        #expect(seen == Set(Self.types.keys))
    }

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
