import History
import Testing

@Suite("Recorded faults") struct RecordedFaultTests {
    private static let cluster = [
        RecordedFault.Region(name: "us-east-1", nodes: ["us-east-1-a"]),
        RecordedFault.Region(name: "eu-west-1", nodes: ["eu-west-1-a", "eu-west-1-b"]),
    ]
    private static let regions = Self.cluster.map { $0.name }

    private func history(_ kind: RecordedFault.Kind) -> History {
        let links = RecordedFault.Links(sources: ["us-east-1-a"], destinations: ["eu-west-1-b"])
        var fault = RecordedFault(kind, nodes: ["us-east-1-a"], links: [links], in: Self.cluster)
        fault.copies = ["api@us-east-1"]
        fault.cacheNodes = ["us-east-1-dax-a"]
        fault.wipes = true
        var history = History(header: HistoryHeader(host: .gateway, regions: Self.regions))
        var line = HistoryAnnotation(history.names.internString("any title"), time: 5)
        line.faultID = history.names.internString("f1")
        let heal = line
        line.injected = fault
        history.events = [.fault(line), .heal(heal)]
        return history
    }

    @Test(arguments: RecordedFault.Kind.allCases)
    func roundTrips(kind: RecordedFault.Kind) throws {
        let history = self.history(kind)
        #expect(try History(parsing: history.encoded()).events == history.events)
    }

    @Test(arguments: [
        ("region-down", "region-dwn", #"unknown fault kind "region-dwn""#),
        ("dead", "gone", #"unknown fault shape "gone""#),
        ("shape", "shade", #""shape" is missing from "injected""#),
        ("wholeRegions", "whole", #""wholeRegions" is missing from "injected""#),
        ("sources", "source", #""sources" is missing from "links""#),
        ("cacheNodes", "copies", #""copies" appears twice"#),
        (#"["api@us-east-1"]"#, "null", #"expected "copies" as a list"#),
        (#"["us-east-1"]"#, #"["mars"]"#, #"the header has no region "mars""#),
        ("monotonic", "time", #""monotonic" is missing"#),
    ])
    func damageIsAnError(original: String, damage: String, message: String) {
        let text = String(decoding: self.history(.regionDown).encoded(), as: UTF8.self)
        let error = #expect(throws: HistoryError.self) {
            try History(parsing: Array(text.replacing(original, with: damage).utf8))
        }
        #expect(error?.line == 2)
        #expect(error?.message.contains(message) == true)
    }

    /// Each case lists the ranks of the regions that are touched, whole and down.
    @Test(
        arguments: [
            ("kill us-east-1", [[0], [0], [0]]),
            ("kill us-east-1a", [[0], [0], [0]]),
            ("freeze leader us-east-1-a", [[0], [0], [0]]),
            ("restart all", [[0, 1], [0, 1], [0, 1]]),
            ("kill eu-west-1-a", [[1], [], []]),
            ("kill us-east-1-dax", [[0], [], []]),
            ("kill api@us-east-1", [[0], [], []]),
            ("region-down eu-west-1 cut, writes held", [[1], [1], [1]]),
            ("partition rest → us-east-1-a", [[0, 1], [0, 1], []]),
            ("partition eu-west-1-a ⇄ rest", [[0, 1], [], []]),
            ("pause-replication eu-west-1 ⇄ all others", [[0, 1], [0, 1], []]),
            ("request throttle for requests in eu-west-1", [[1], [1], []]),
        ] as [(String, [[Int]])]
    )
    func resolvesReleasedTitles(title: String, ranks: [[Int]]) {
        let fault = RecordedFault(releasedTitle: title, in: Self.cluster)
        let expected = ranks.map { $0.map { Self.regions[$0] } }
        #expect([fault.regions, fault.wholeRegions, fault.downRegions] == expected)
        #expect(title.hasPrefix(fault.kind.rawValue))
    }

    @Test func readsAReleasedTitleWithoutNodes() {
        let read = { RecordedFault(releasedTitle: $0, regions: Self.regions) }
        let fault = read("region-down us-east-1 --shape silent --for 2s")
        #expect(fault.shape == .silent && fault.downRegions == ["us-east-1"] && fault.nodes == [])
        #expect(read("kill us-east-1a").downRegions == [])
        #expect(read("route off us-east-1").kind == .evacuation)
    }
}
