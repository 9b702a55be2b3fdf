import ClusterCommands
import ClusterReports
import CommandKit
import FaultModel
import JSON
import Testing

/// A region's part of `GET /v1/status`; the table "notes" has the partitions 1 to 4.
private struct Region {
    /// By node, the partitions in which it calls itself leader, with their terms; nil for one that
    /// does not answer.
    var leads: [[Int: Int]?]
    var unled: [Int] = []
    var outage: JSONValue = .null
    var wiped: Set<Int> = []

    private func partition(_ id: Int, _ term: Int?, _ node: Int) -> JSONValue {
        [
            "id": .integer(id), "role": term == nil ? "follower" : "leader",
            "leader": .string("r-\(node)"), "term": .integer(term ?? 9), "commit": 8, "applied": 8,
            // A follower may count something else.
            "items": .integer(term == nil ? 7_777 : 10 * id), "bytes": 5,
        ]
    }

    var json: JSONValue {
        let nodes = self.leads.enumerated().map { node, leads -> JSONValue in
            let tables: JSONValue? = leads.map { leads in
                [
                    [
                        "name": "notes", "status": "ACTIVE", "waitsFor": [],
                        "partitions": .array((1...4).map { self.partition($0, leads[$0], node) }),
                    ]
                ]
            }
            return [
                "name": .string("r-\(node)"), "port": 8100, "pid": tables == nil ? .null : 5,
                "state": tables == nil ? "dead" : "ready", "lastExit": "killed by signal 9",
                "wiped": .bool(self.wiped.contains(node)),
                "report": tables.map { ["tables": $0, "disk": "ok"] } ?? .null,
            ]
        }
        return [
            "name": "r", "nodes": .array(nodes), "outage": self.outage, "tables": ["notes"],
            "unled": .array(self.unled.map { .integer($0) }),
        ]
    }

    /// The lines of `atoll status`, without runs of blanks.
    var lines: [String] {
        let status: JSONValue = [
            "cluster": "c", "phase": "degraded", "uptimeMs": 5, "regions": [self.json],
            "gateway": ["state": "ready", "port": 8000],
        ]
        return StatusView(status, .plain).text.split(separator: "\n").map {
            $0.split(separator: " ").joined(separator: " ")
        }
    }
}

@Suite("Status says what is known, and of the rest that it is not") struct StatusTests {
    private let all = [[1: 3, 2: 3], [3: 3], [4: 3]]

    @Test("a table is what the leaders of its partitions count")
    func whole() {
        let lines = Region(leads: self.all).lines
        #expect(lines.contains("notes r ACTIVE 4 100 20 B r-0 r-1 r-2"), "\(lines)")
    }

    @Test("what partitions without a leader hold is unknown, also when one believes to lead")
    func partly() {
        let lines = Region(leads: [nil, [3: 3], [1: 4, 4: 3]], unled: [2, 4]).lines
        #expect(lines.contains("notes r ACTIVE 2 of 4 ≥ 40 ≥ 10 B r-1 r-2"), "\(lines)")
        let none = Region(leads: [nil, nil, [4: 3]], unled: [1, 2, 3, 4]).lines
        #expect(none.contains("notes r no leaders 0 of 4 – –"), "\(none)")
        let silent = Region(leads: [nil, nil, nil]).lines
        #expect(silent.contains("notes r unknown – – –"), "\(silent)")
    }

    @Test("of two that lead a partition the later one counts")
    func twice() throws {
        let region = Region(leads: [[1: 3, 2: 3, 3: 3, 4: 3], [1: 5], [:]]).json
        let report = try #require(TableReport.all(in: region).first)
        #expect(report.items == .exact(100) && report.led == 4)
        #expect(report.partitions.first?.lead?["leader"] == "r-1")
    }

    @Test("of tables and their partitions the latest catalog tells")
    func oldCatalog() throws {
        func node(version: Int, _ tables: [(name: String, partition: Int)]) -> JSONValue {
            let tables = tables.map { name, id -> JSONValue in
                let partition: JSONValue = [
                    "id": .integer(id), "role": "leader", "items": .integer(id),
                ]
                return ["name": .string(name), "status": "ACTIVE", "partitions": [partition]]
            }
            return [
                "report": ["catalog": ["version": .integer(version)], "tables": .array(tables)]
            ]
        }
        let old = node(version: 5, [("again", 1), ("gone", 2)])
        let reports = TableReport.all(in: ["nodes": [old, node(version: 8, [("again", 3)])]])
        #expect(reports.map(\.name) == ["again"] && reports.map(\.items) == [.exact(3)])
    }

    @Test("a disk is called well by its own node only")
    func disks() {
        let lines = Region(leads: [nil, nil, [:]], wiped: [1]).lines
        let disks = lines.filter { $0.contains("r-") }.map { $0.split(separator: " ").suffix(2) }
        #expect(disks.map(\.first) == ["–", "erased", "ok"], "\(lines)")
    }

    @Test("a region whose clients are not served is down, however well its nodes are")
    func outages() {
        let lines = Region(leads: self.all, outage: "never answers").lines
        #expect(lines[1] == "down for clients: r, whose endpoint is silent", "\(lines)")
        #expect(EndpointEffect(refuses: true).outage == "refuses connections")
        #expect(EndpointEffect(isSilent: true).outage == "never answers")
        #expect(EndpointEffect(error: "Foo").outage == "answers Foo")
        #expect(EndpointEffect(latency: 5).outage == nil)
    }
}
