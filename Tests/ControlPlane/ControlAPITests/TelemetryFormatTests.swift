import ControlAPI
import Foundation
import JSON
import Testing

@Suite struct TelemetryFormatTests {
    private typealias API = SupervisorAPI

    private static let types: [String: any ControlAPIMessage.Type] = [
        "lag": API.ReplicationLagReport.self, "indexLag": API.IndexLag.self,
        "conflicts": API.WriteConflictList.self,
        "conflict": API.WriteConflictInfo.self, "transactions": API.TransactionStats.self,
        "diff": API.RegionDiffReport.self, "verify": API.RegionDiffReport.self,
        "streams": API.StreamList.self,
        "rollShards": API.ShardRolloverResult.self, "triggers": API.TriggerList.self,
        "partitions": API.PartitionsResponse.self, "splitPartition": API.SplitOrMergeResponse.self,
        "capacity": API.CapacityUsageReport.self, "daxUse": API.DaxUsage.self,
        "flushDax": API.DaxFlushResult.self,
        "filmSize": API.TimelineSizeInBytes.self, "createSample": API.DemoItemState.self,
        "node.usage": NodeAPI.UsageMetrics.self,
    ]

    /// The path and the value of every scalar, null and empty array.
    private func leaves(_ json: JSONValue, at path: String = "") -> Set<String> {
        if let members = json.members {
            return Set(members.flatMap { self.leaves($0.value, at: "\(path).\($0.name)") })
        }
        guard let array = json.array, !array.isEmpty else {
            return ["\(path) = \(json.prettyPrinted())"]
        }
        return Set(array.indices.flatMap { self.leaves(array[$0], at: "\(path)[\($0)]") })
    }

    @Test func recordedResponsesDecodeAndEncodeUnchanged() throws {
        var file = URL(fileURLWithPath: #filePath)
        for _ in 0..<3 { file.deleteLastPathComponent() }
        file.appendPathComponent("Formats/telemetry-responses.txt")
        var seen: Set<String> = []
        for line in try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
        where !line.hasPrefix("#") {
            let name = String(line.prefix { $0 != " " })
            let json = try JSONValue(parsing: Array(line.utf8.dropFirst(name.count + 1)))
            let type = try #require(Self.types[name])
            let copy = JSONValue(encoding: try json.decoded(as: type))
            let changed = self.leaves(copy).symmetricDifference(self.leaves(json))
            #expect(changed.isEmpty, "\(name)")
            seen.insert(name)
        }
        #expect(seen == Set(Self.types.keys))
    }
}
