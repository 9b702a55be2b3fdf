import ClusterCommands
import CommandKit
import ControlAPI
import JSON
import Telemetry
import Testing

/// What a node says that leads these partitions of the stream of "music", of two.
private func node(_ led: [Int], isOn: Bool = true, isShortened: Bool = false) -> JSONValue {
    [
        "streams": [
            [
                "table": "music", "deleted": .bool(!isOn), "stream": "2026-12-22T12:00:00.000",
                "view": "KEYS_ONLY", "on": .bool(isOn), "partitions": 2,
                "led": .array(
                    led.map { partition in
                        [
                            "partition": .integer(partition), "open": isOn ? 7 : .null,
                            "keptSinceNs": .integer(partition * 1_000_000_000),
                            "bytes": 1_000, "bytesMax": 5_000, "shortened": .bool(isShortened),
                        ]
                    }
                ),
            ]
        ]
    ]
}

private func summary(_ responses: JSONValue?...) -> ClusterStreamSummary {
    var summary = ClusterStreamSummary()
    for response in responses {
        summary.merge(response.map { $0.filled() as NodeAPI.StreamList }, of: "us")
    }
    return summary
}

@Suite("Streams, as all leaders together know them") struct StreamSummaryTests {
    private func stream(_ summary: ClusterStreamSummary) throws -> JSONValue {
        try #require(
            JSONValue(encoding: summary.makeReport(of: "music")).arrayMember("streams").first
        )
    }

    @Test("a stream summary is complete when every partition reports") func whole() throws {
        let stream = try self.stream(summary(node([1]), node([2])))
        #expect(stream["status"]?.string == "ENABLED" && stream["limit"]?.string == "time")
        #expect(stream["openShards"]?.int == 2 && stream["bytes"]?.int == 2_000)
        // Only what changed since then is there of every partition.
        #expect(stream["keptSinceNs"]?.uint64 == 2_000_000_000)
        #expect(summary(node([1, 2])).makeReport(of: "other").streams.isEmpty)
    }

    @Test("a merged stream's retention starts with the later of its parents") func merged() throws {
        func part(_ id: Int, _ from: String, _ to: String, since: Int) -> JSONValue {
            [
                "partition": .integer(id), "range": ["from": .string(from), "to": .string(to)],
                "keptSinceNs": .integer(since), "closed": .bool(id < 3),
                "followsParent": .bool(id == 3),
            ]
        }
        var stream = node([]).arrayMember("streams")[0]
        stream["led"] = [
            part(1, "0", "8", since: 10), part(2, "8", "g", since: 20),
            part(3, "0", "g", since: 90),
        ]
        #expect(try self.stream(summary(["streams": [stream]]))["keptSinceNs"]?.int == 20)
    }

    @Test("a leaderless partition makes the stream status unknown and its counts lower bounds")
    func partly() throws {
        let census = summary(node([1]), nil)
        let stream = try self.stream(census)
        #expect(stream["status"] == .null && stream["limit"] == .null)
        let text = StreamStatusView(census.makeReport(of: nil), .plain).text
        #expect(text.contains("≥ 1 ") && text.contains("≥ 1.0 kB"))
    }

    @Test("the stream status reports a region that does not respond") func silent() {
        let text = StreamStatusView(summary(nil, nil).makeReport(of: nil), .plain).text
        #expect(text.contains("no node in us responds"))
    }

    @Test("the stream status reports trimming by size and deleted tables") func ends() throws {
        let short = summary(node([1]), node([2], isShortened: true))
        #expect(try self.stream(short)["limit"]?.string == "size")
        #expect(short.shortStreams.count == 1 && summary(node([1, 2])).shortStreams.isEmpty)
        let status: JSONValue = ["shortStreams": JSONValue(encoding: short.shortStreams)]
        #expect(StatusView(status.filled(), .plain).text.contains("stream-limit"))
        let gone = summary(node([1, 2], isOn: false))
        #expect(try self.stream(gone)["status"]?.string == "DISABLED")
        #expect(StreamStatusView(gone.makeReport(of: nil), .plain).text.contains("table deleted"))
    }
}
