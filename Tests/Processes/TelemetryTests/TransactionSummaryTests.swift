import ClusterCommands
import CommandKit
import ControlAPI
import JSON
import Telemetry
import Testing

private let second: UInt64 = 1_000_000_000

/// A part of the transaction "t", which began at 10 s in "us" and wrote two items, as a node of
/// "eu" saw it come in.
private func part(at seconds: UInt64, reads: [UInt64] = []) -> JSONValue {
    [
        "id": "t", "source": "us", "beganNs": .integer(10 * second), "writes": 2, "count": 1,
        "firstNs": .integer(seconds * second), "lastNs": .integer(seconds * second),
        "readsNs": .array(reads.map { .integer($0 * second) }),
    ]
}

/// What a node answers that was started at 1 s.
private func node(
    _ arrivals: [JSONValue] = [],
    committed: Int = 0,
    completeSince: UInt64 = 1,
    held: [JSONValue] = []
) -> JSONValue {
    [
        "startedAtNs": .integer(second), "completeSinceNs": .integer(completeSince * second),
        "tables": [
            [
                "table": "bank", "committed": .integer(committed), "cancelled": 1, "conflicts": 0,
                "recovered": 0,
            ]
        ],
        "arrivals": .array(arrivals), "held": .array(held), "forgotten": false,
    ]
}

private func summarize(_ eu: [JSONValue?], _ backlog: ReplicationBacklog? = nil) -> JSONValue {
    let route = LagReport.TableRegionPair(table: "bank", source: "us", destination: "eu")
    var summary = ClusterTransactionSummary(
        backlog.map { [route: $0] } ?? [:],
        countedAt: 20 * second
    )
    summary.merge(node(committed: 2).filled() as NodeAPI.TransactionStats, of: "us")
    for response in eu {
        summary.merge(response.map { $0.filled() as NodeAPI.TransactionStats }, of: "eu")
    }
    return JSONValue(encoding: summary.report)
}

@Suite("What a region saw of another's transactions") struct TransactionSummaryTests {
    @Test("transaction parts from different nodes form one partial-visibility interval")
    func together() throws {
        let json = summarize([
            node([part(at: 12, reads: [11, 12, 14])], committed: 3), node([part(at: 15)]),
        ])
        let way = try #require(json.arrayMember("ways").first)
        #expect(way["count"]?.int == 1)
        #expect(way["maxUs"]?.uint64 == 3_000_000)
        #expect(way["reads"]?.int == 2, "before the first part nobody saw one")
        #expect(way["apart"]?.int == 0)
        let table = try #require(json.arrayMember("tables").first)
        #expect(table["committed"]?.int == 5)
        #expect(table["cancelled"]?.int == 3)
    }

    @Test("a transaction counts as partly replicated only if no other part can have been missed")
    func apart() throws {
        let whole = try #require(
            summarize([node([part(at: 12)]), node()]).arrayMember("ways").first
        )
        #expect(whole["apart"]?.int == 1)
        #expect(whole["untold"]?.int == 0)
        // One node was started later, or does not answer: the rest may have come there.
        for other in [node(completeSince: 11), nil] {
            let json = summarize([node([part(at: 12)]), other])
            let way = try #require(json.arrayMember("ways").first)
            #expect(way["apart"]?.int == 0)
            #expect(way["untold"]?.int == 1)
            #expect(way["maxUs"] == .null)
            #expect(json.stringArrayMember("silent") == (other == nil ? ["eu"] : []))
            let text = TransactionView(json.filled(), TextStyle(isColored: false)).text
            #expect(text.contains("1 unknown"))
        }
        // Nothing from then is still to arrive: it came where it is forgotten.
        let late = ReplicationBacklog(changes: .exact(1), bytes: .exact(9), age: .exact(3_000_000))
        for (backlog, untold) in [
            (ReplicationBacklog.none, 0), (late, 0), (.unknownBacklog(lastResponseAt: nil), 1),
        ] {
            let json = summarize([node([part(at: 12)]), node(completeSince: 11)], backlog)
            #expect(try #require(json.arrayMember("ways").first)["untold"]?.int == untold)
        }
    }

    @Test("locked items are displayed with their partition and age")
    func held() {
        let held: JSONValue = [
            "partition": "bank 2", "waitsFor": "bank 4", "items": 3, "ageNs": .integer(14 * second),
        ]
        let text = TransactionView(
            summarize([node(held: [held])]).filled(),
            TextStyle(isColored: false)
        ).text
        #expect(text.contains("locked: 3 items in partition bank 2 of eu, for 14.0 s: partition"))
    }
}
