import CommandKit
import ControlAPI
import JSON
import Primitives
import Telemetry
import Testing

@Suite("Lag of a region is merged from its nodes' counts") struct LagReportTests {
    private func respond(_ histogram: JSONValue, count: Int, max: Int)
        -> NodeAPI.ReplicationLagReport
    {
        let json: JSONValue = [
            "inbound": [
                [
                    "table": "t", "source": "a", "destination": "b", "window": 60,
                    "count": .integer(count), "maxUs": .integer(max), "histogram": histogram,
                ]
            ],
            "outbound": [
                [
                    "table": "t", "source": "b", "destination": "a", "backlogChanges": 3,
                    "backlogBytes": 100, "watermarkAgeUs": .integer(max),
                ]
            ],
        ]
        return json.filled()
    }

    private let route = LagReport.TableRegionPair(table: "t", source: "a", destination: "b")
    private let back = LagReport.TableRegionPair(table: "t", source: "b", destination: "a")

    @Test("counts and backlogs add up, maxima and ages take the greater")
    func merge() {
        var report = LagReport()
        for response in [
            self.respond([[10, 1], [20, 1]], count: 2, max: 7),
            self.respond([[20, 5], [3, 2]], count: 7, max: 5),
        ] {
            report.addInboundLag(response.inbound)
            report.addBacklogs(response.outbound)
        }
        #expect(report.routes == [self.route, self.back])
        #expect(report.windows[self.route]?.map(\.count) == [9])
        #expect(report.windows[self.route]?.map(\.max) == [7])
        #expect(report.backlogs[self.back]?.changes == .exact(6))
        #expect(report.backlogs[self.back]?.age == .exact(7))
    }

    @Test("the delay before sending is reported separately")
    func untilSent() {
        var response = self.respond([[100, 3]], count: 3, max: 700)
        response.inbound[0].untilSent = [[UInt64(LogLinearBuckets.bucket(of: 90_000)), 3]]
        var report = LagReport()
        report.addInboundLag(response.inbound)
        let median = report.makeEntries(now: 0).first?.untilSentP50Us ?? 0
        #expect((89...91).contains(median), "\(median)")
    }

    @Test("unknown metrics are null, and counts without events are zero")
    func unknown() {
        var report = LagReport(
            backlogs: [self.route: .none, self.back: .unknownBacklog(lastResponseAt: nil)],
            silent: ["b"]
        )
        report.addInboundLag([])
        let entries = report.makeEntries(now: 0).map { JSONValue(encoding: $0) }
        #expect(entries.map { $0["source"]?.string } == ["a", "b"])
        #expect(entries.map { $0["count"] } == [.null, 0])
        #expect(entries.map { $0["p50Us"] } == [.null, .null])
        #expect(entries.map { $0["backlogChanges"] } == [0, .null])
    }

    @Test("a count is incomplete while its window includes a node's exit")
    func blindness() {
        var report = LagReport()
        report.addInboundLag(self.respond([[10, 1]], count: 1, max: 7).inbound)
        report.incompleteUntil = ["b": .seconds(100)]
        #expect(report.makeEntries(now: .seconds(159)).first?.isWhole == false)
        #expect(report.makeEntries(now: .seconds(161)).first?.isWhole == true)
    }

    @Test("merging is independent of the order and of how counts are spread over nodes")
    func histogramMerge() {
        let pieces: [LagHistogram] = [[[5, 1], [900, 2]], [[900, 1], [6, 4]], [[1, 1]]].map {
            LagHistogram($0)
        }
        var forward = LagHistogram()
        var backward = LagHistogram()
        for piece in pieces { forward.merge(piece) }
        for piece in pieces.reversed() { backward.merge(piece) }
        #expect(forward == backward)
        #expect(forward == LagHistogram([[1, 1], [5, 1], [6, 4], [900, 3]]))
        #expect(forward.total == 9)
    }

    @Test("quantiles take the bucket in which the rank falls")
    func quantiles() {
        let histogram = LagHistogram([[10, 50], [20, 40], [100, 10]])
        #expect(histogram.quantile(perMille: 500) == 10)
        #expect(histogram.quantile(perMille: 501) == 20)
        #expect(histogram.quantile(perMille: 900) == 20)
        #expect(histogram.quantile(perMille: 990) == 100)
        #expect(LagHistogram().quantile(perMille: 500) == nil)
    }

    @Test(
        "a bucket's middle lies within 1 % of every value that falls into it",
        arguments: [
            127, 128, 1_000, 70_000_000, 3_600_000_000_000,
        ]
    )
    func buckets(value: UInt64) throws {
        let bucket = LogLinearBuckets.bucket(of: value)
        let histogram = LagHistogram([[UInt64(bucket), 1]])
        let middle = try #require(histogram.quantile(perMille: 500))
        #expect(abs(Double(middle) - Double(value)) <= Double(value) * 0.01)
    }

    @Test("malformed pairs are left out")
    func nonsense() {
        #expect(LagHistogram([[1], [1, 2, 3], [2, 3]]).total == 3)
    }
}
