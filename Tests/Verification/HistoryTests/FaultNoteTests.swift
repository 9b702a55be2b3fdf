import History
import Testing

@Suite("Fault notes") struct FaultNoteTests {
    private static let texts = ["f2 error a:b: x", "f1: kill us-east-1-a", "kill us-east-1-a"]

    private func parseHitFlags(_ bytes: [UInt8]) throws -> [Bool] {
        try History(parsing: bytes).events.compactMap { event -> Bool? in
            guard case .fault(let fault) = event else { return nil }
            return fault.isHit
        }
    }

    @Test(arguments: [HistoryRecorderKind.gateway, .simulation], [true, false])
    func hitFlagIsIndependentOfText(host: HistoryRecorderKind, isHit: Bool) throws {
        var history = History(header: HistoryHeader(host: host, regions: ["us-east-1"]))
        for text in Self.texts {
            let fault = HistoryAnnotation(history.names.internString(text), isHit: isHit)
            history.append(.fault(fault))
        }
        #expect(try self.parseHitFlags(history.encoded()) == [isHit, isHit, isHit])
    }

    @Test(arguments: ["gateway", "simulation"])
    func infersMissingFlagOnlyForGateways(host: String) throws {
        let header = #"{"type":"history","format":1,"host":"\#(host)","regions":["us-east-1"]}"#
        let lines = [header] + Self.texts.map { #"{"type":"fault","text":"\#($0)"}"# }
        let flags = try self.parseHitFlags(Array(lines.joined(separator: "\n").utf8))
        #expect(flags == [host == "gateway", false, false])
    }

    @Test func splitsInjectionIntoNameAndDetail() {
        var names = HistoryStringTable(regions: [])
        let label = HistoryAnnotation(names.internString("f1: kill us-east-1-a")).faultLabel(
            in: names
        )
        #expect([label.id, label.title] == ["f1", "kill us-east-1-a"])
    }
}
