import ControlAPI
import Foundation
import JSON
import Testing

@Suite struct WireFormatTests {
    private func text(of path: String) throws -> String {
        var root = URL(fileURLWithPath: #filePath)
        for _ in 0..<4 { root.deleteLastPathComponent() }
        return try String(contentsOf: root.appendingPathComponent(path), encoding: .utf8)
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
