import ControlAPI
import Foundation
import JSON
import Testing

@Suite struct WireFormatTests {
    private static let types: [String: any ControlAPIMessage.Type] = [
        "node.status": NodeAPI.Status.self, "node.lag": NodeAPI.ReplicationLagReport.self,
        "node.changes": NodeAPI.ReplicationProgress.self,
        "node.conflicts": NodeAPI.WriteConflictList.self,
        "node.transactions": NodeAPI.TransactionStats.self,
        "node.triggers": NodeAPI.TriggerList.self,
        "node.streams": NodeAPI.StreamList.self, "node.digests": NodeAPI.PartitionDigests.self,
        "node.digestKeys": NodeAPI.ItemDigestPage.self, "node.copies": NodeAPI.ReplicaHealth.self,
        "node.ring": NodeAPI.HashRingStatus.self,
        "node.partitions": NodeAPI.PartitionsResponse.self,
        "node.survey": Acknowledgment.self, "node.probe": NodeAPI.LatencyProbeResult.self,
        "node.load": NodeAPI.LinkLoadTestRun.self, "node.arrivals": NodeAPI.LinkProbeStats.self,
        "node.setClock": NodeAPI.WallClockReading.self,
        "node.setReplication": NodeAPI.PauseReplicationResponse.self,
        "node.relief": NodeAPI.LeaderDrainStatus.self,
        "node.reload": NodeAPI.MembershipReloadResult.self,
        "node.usage": NodeAPI.UsageMetrics.self, "node.resources": NodeAPI.TableAndIndexList.self,
        "node.access": NodeAPI.TableAccessInfo.self, "node.peek": NodeAPI.ItemLookupResponse.self,
        "gateway.status": GatewayAPI.Status.self, "gateway.usage": GatewayAPI.ErrorCountReport.self,
        "gateway.drain": GatewayAPI.NodeDrainStatus.self,
        "gateway.setEndpoint": GatewayAPI.RegionStatus.self,
    ]

    private func text(of path: String) throws -> String {
        var root = URL(fileURLWithPath: #filePath)
        for _ in 0..<4 { root.deleteLastPathComponent() }
        return try String(contentsOf: root.appendingPathComponent(path), encoding: .utf8)
    }

    /// The path and the value of every scalar that is not null.
    private func leaves(_ json: JSONValue, at path: String = "") -> [String] {
        if let members = json.members {
            return members.flatMap { self.leaves($0.value, at: "\(path).\($0.name)") }
        }
        if let array = json.array {
            return array.indices.flatMap { self.leaves(array[$0], at: "\(path)[\($0)]") }
        }
        let fraction = json.numberText.flatMap { $0.contains(".") ? Double($0) : nil }
        return json == .null ? [] : ["\(path) = \(fraction?.description ?? json.prettyPrinted())"]
    }

    @Test func responsesOfEarlierBinariesDecodeWithoutLoss() throws {
        var seen: Set<String> = []
        for line in try self.text(of: "Tests/Formats/control-responses.txt").split(separator: "\n")
        where !line.hasPrefix("#") {
            let name = String(line.prefix { $0 != " " })
            let json = try JSONValue(parsing: Array(line.utf8.dropFirst(name.count + 1)))
            let type = try #require(Self.types[name])
            let copy = JSONValue(encoding: try json.decoded(as: type))
            #expect(Set(self.leaves(copy)).symmetricDifference(self.leaves(json)) == [], "\(name)")
            seen.insert(name)
        }
        #expect(seen == Set(Self.types.keys))
    }

    /// Nodes write this response without its type, for speed.
    @Test func usageWriterNamesTheMembersOfItsType() throws {
        func names(_ shape: JSONTypeSchema) -> [String] {
            if case .array(let element) = shape { return names(element) }
            return shape.members.flatMap { [$0.name] + names($0.shape.nonNull) }
        }
        let source = try self.text(of: "Sources/Processes/NodeHost/UsageReportBuffer.swift")
        let written = source.components(separatedBy: "(\"").dropFirst().map {
            String($0.prefix { $0 != "\"" })
        }
        #expect(Set(written) == Set(names(JSONTypeSchema(of: NodeAPI.UsageMetrics.self))))
    }
}
