import ExperimentMetrics
import JSON
import Primitives
import RunReports
import Testing

/// A failed run in the regions `$A` and `$B`, with the table `$T` and the service `$S`.
struct CauseExample: Sendable, CustomTestStringConvertible {
    let kind, metric, sentence: String
    /// Members of the expectation's evidence, of the run's evidence, and of the report.
    ///
    /// The decisive observation is between `<` and `>`.
    var traffic = "", evidence = "", report = ""

    var testDescription: String { self.sentence }

    static func rename(_ text: String, to names: [String]) -> String {
        zip(["$A", "$B", "$T", "$S"], names).reduce(text) { $0.replacing($1.0, with: $1.1) }
    }

    func makeReport(names: [String] = [], failing metric: String? = nil, isObserved: Bool = true)
        throws -> RunReport
    {
        let metric = metric ?? self.metric
        let text = metric.isEmpty ? "verify succeeds" : "\(metric) = 0"
        let more = { (members: String) in members.isEmpty ? "" : "," + members }
        let template = """
            {"verdict":"broken","reason":"R","healedAt":13,"verify":{"result":"broken"},
            "expectations":[{"text":"\(text)","figure":"\(metric)","result":"broken",
            "failure":"F","kind":"\(metric.isEmpty ? "verify" : "metric")"}],
            "services":[{"name":"$S@$A","service":"$S","region":"$A"},
            {"name":"$S@$B","service":"$S","region":"$B"}],
            "evidence":{"routing":{"interval":1,"timeout":1,"ttl":7},"expectations":[
            {"text":"\(text)","period":{"from":3,"until":12}\(more(self.traffic))}]
            \(more(self.evidence))}\(more(self.report))}
            """
        let parts = template.split { "<>".contains($0) }.enumerated()
        let kept = parts.filter { isObserved || $0.offset % 2 == 0 }.map(\.element).joined()
        let json = try JSONValue(parsing: Array(Self.rename(kept, to: names).utf8))
        return try RunReport(
            json: Self.complete(json, like: Self.defaults).addingMembers(RunReport().json)
        )
    }

    /// A report with one default value in each part that the examples abbreviate.
    private static let defaults = RunReport {
        $0.expectations = [.init()]
        $0.figures = [.init()]
        $0.services = [.init()]
        $0.causes = [.init()]
        $0.verify = .init()
        $0.writes = .init()
        $0.router = .init()
        $0.evidence = .init {
            $0.expectations = [.init { ($0.calls, $0.requests) = ([.init()], [.init()]) }]
            ($0.unwrittenCalls, $0.returns) = ([.init()], [.init()])
            ($0.losses, $0.repeatedWrites) = ([.init()], [.init()])
        }
    }.json

    private static func complete(_ json: JSONValue, like model: JSONValue) -> JSONValue {
        if let rows = json.array, let row = model.array?.first {
            return .array(rows.map { self.complete($0, like: row) })
        }
        var json = json
        for member in model.members ?? [] {
            let hasMembers = member.value.members?.isEmpty == false
            let empty = member.value.array != nil ? [] : hasMembers ? .null : member.value
            json[member.name] =
                json[member.name].map { self.complete($0, like: member.value) } ?? empty
        }
        return json
    }
}

extension CauseExample {
    private static func failures(in region: String, by home: String = "", with extra: String = "")
        -> String
    {
        """
        {\(extra)"region":"\(region)","caller":\(home.isEmpty ? "null" : "\"$S@\(home)\""),
        "target":"$T","count":90,"failed":90,"failing":{"from":3,"until":12}}
        """
    }

    private static func unhealthy(_ region: String, at time: Int) -> String {
        #"{"kind":"unhealthy","region":"\#(region)","at":\#(time)}"#
    }

    private static func router(_ events: String) -> String {
        #""router":{"service":"$S","events":[\#(events)]}"#
    }

    private static func losses(_ kind: String, to winner: String = "") -> String {
        """
        "losses":[<{"kind":"\(kind)","table":"$T","keyPattern":"k","region":"$A",
        "winningRegion":\(winner.isEmpty ? "null" : "\"\(winner)\""),"count":4,"time":1.5}>]
        """
    }

    private static let calls = #""calls":[\#(failures(in: "$A"))]"#
    private static let writes = failures(in: "$A", by: "$A")
    private static let repeatedChanges =
        #""repeatedChanges":{"table":"$T","regions":["$A","$B"],"count":5}"#
    private static let hang = #""longestWait":{"from":3,"until":12},"#
    private static let notFound = #"<"error":"ResourceNotFoundException",>"#

    static let downtime: [Self] = [
        Self(
            kind: "slow-detection",
            metric: "failover",
            sentence: "DNS changed 7 s after the fault, and clients followed 2 s later",
            evidence: #""hasGlobalEndpoint":true"#,
            report: """
                "figures":[{"name":"failover detection","value":1},
                <{"name":"failover decision","value":6},>{"name":"failover redirection","value":2}]
                """
        ),
        Self(
            kind: "checks-passed",
            metric: "rto",
            sentence: "health checks in $A passed while all 90 write attempts failed for 9 s",
            traffic: #""calls":[<\#(failures(in: "$A"))>],"requests":[\#(writes)]"#
        ),
        Self(
            kind: "slow-detection",
            metric: "rto",
            sentence: "health checks every 1 s did not mark $A unhealthy while all 90 calls "
                + "failed for 9 s",
            traffic: calls,
            report: router(#"<{"kind":"check-failed","region":"$A","at":4}>"#)
        ),
        Self(
            kind: "slow-detection",
            metric: "rto",
            sentence: "calls failed for 8 s before health checks marked $A unhealthy, and for "
                + "1 s after",
            traffic: calls,
            report: router("<\(unhealthy("$A", at: 11))>")
        ),
        Self(
            kind: "slow-redirection",
            metric: "availability",
            sentence: "calls still went to $A for 7 s after health checks marked it unhealthy "
                + "(TTL 7 s)",
            traffic: calls,
            report: router("<\(unhealthy("$A", at: 5))>")
        ),
        Self(
            kind: "checks-passed",
            metric: "rto",
            sentence: "calls to $A still failed 5 s after its health checks passed again",
            traffic: calls,
            report: router(unhealthy("$A", at: 4) + #"<,{"kind":"healthy","region":"$A","at":7}>"#)
        ),
        Self(
            kind: "no-healthy-region",
            metric: "rto",
            sentence: "health checks failed in $A and $B, which left no healthy region for 6 s",
            traffic: calls,
            report: router("\(unhealthy("$A", at: 5))<,\(unhealthy("$B", at: 6))>")
        ),
        Self(
            kind: "hanging-requests",
            metric: "rto",
            sentence: "$S@$A waited 9 s for a response to one write in $A, while its health "
                + "checks passed",
            traffic: calls + #","requests":[\#(failures(in: "$A", by: "$A", with: "<\(hang)>"))]"#
        ),
        Self(
            kind: "cross-region-dependency",
            metric: "rto",
            sentence: "$S@$B uses the table $T in $A, where all 90 write attempts failed in 9 s",
            traffic: calls + #","requests":[\#(failures(in: "$A", by: "$B"))]"#,
            report: router("<\(unhealthy("$B", at: 5))>")
        ),
        Self(
            kind: "cross-region-dependency",
            metric: "rto",
            sentence: "$S@$A uses the table $T in $B, where all 90 write attempts failed in 9 s",
            traffic: calls + #","requests":[<\#(failures(in: "$B", by: "$A"))>]"#
        ),
        Self(
            kind: "missing-table",
            metric: "rto",
            sentence: "$S@$A did not find the table $T in $A, where 90 requests failed",
            traffic: calls + #","requests":[\#(failures(in: "$A", by: "$A", with: notFound))]"#
        ),
        Self(
            kind: "no-failover",
            metric: "rto",
            sentence: "the program kept using $A, where all 90 write attempts failed in 9 s",
            traffic: #""requests":[<\#(failures(in: "$A"))>]"#
        ),
        Self(
            kind: "hidden-errors",
            metric: "rto",
            sentence: "9 calls to PUT / succeeded in $A while writes to the table $T failed",
            evidence: """
                "unwrittenCalls":[<{"route":"PUT /","region":"$A","table":"$T","count":9,
                "withFailedWrite":9,"period":{"from":3,"until":12}}>]
                """
        ),
    ]

    static let data: [Self] = [
        Self(
            kind: "concurrent-updates",
            metric: "lost",
            sentence: "two regions wrote k in the table $T concurrently, and the last writer "
                + "overwrote 5 increments",
            report: #""causes":[<{"kind":"increment","table":"$T","keyPattern":"k","count":5}>]"#
        ),
        Self(
            kind: "condition-race",
            metric: "lost",
            sentence: "conditional writes to k succeeded in both $A and $B, which lost 4 writes "
                + "to the table $T",
            evidence: losses("conditional", to: "$B")
        ),
        Self(
            kind: "clock-skew",
            metric: "lost",
            sentence: "4 writes to the table $T in $A lost to writes in $B that were up to "
                + "1.5 s older but had later timestamps",
            evidence: losses("inverted", to: "$B")
        ),
        Self(
            kind: "unreplicated-writes",
            metric: "lost",
            sentence: "$A was lost before it replicated 4 writes to the table $T",
            evidence: losses("unreplicated")
        ),
        Self(
            kind: "stale-failback",
            metric: "lost",
            sentence: "traffic returned to $A while it was 50 writes and 8 s behind, and writing "
                + "the same items there lost 3 writes",
            evidence: #""returns":[{"region":"$A","missingWrites":50,"age":8<,"lost":3>}]"#
        ),
        Self(
            kind: "separate-tables",
            metric: "",
            sentence: "the regions use different tables: $A uses $T, and $B uses $T-2; F",
            evidence: """
                "unwrittenCalls":[{"route":"PUT /","region":"$B","table":"$T","count":9}],
                "tablesByRegion":{<"$A":["$T","both"],"$B":["$T-2","both"]>}
                """
        ),
        Self(
            kind: "repeated-write",
            metric: "",
            sentence: "1 update of k in the table $T took effect without a response, and the "
                + "same request then took effect again; F",
            evidence: #""repeatedWrites":[<{"table":"$T","keyPattern":"k","count":1}>]"#
        ),
        Self(
            kind: "expired-item",
            metric: "",
            sentence: "TTL deleted 5 items of the table $T; F",
            evidence: #""expiredItems":{<"$T":5>}"#
        ),
        Self(
            kind: "expired-item",
            metric: "lost",
            sentence: "TTL deleted k in $B before another region's write had arrived, which lost "
                + "4 writes to the table $T",
            evidence: losses("expired", to: "$B")
        ),
        Self(
            kind: "stream-function",
            metric: "lost",
            sentence: "a stream function wrote k in $B before another region's write had arrived, "
                + "which lost 4 writes to the table $T",
            evidence: losses("overwritten-by-function", to: "$B")
        ),
        Self(
            kind: "stream-function",
            metric: "delivered twice",
            sentence: "stream functions in $A and $B processed the same 5 changes of the table $T",
            evidence: #""returns":[]<,\#(repeatedChanges)>"#
        ),
        Self(
            kind: "stream-function",
            metric: "",
            sentence: "stream functions in $A and $B processed the same 5 changes of the table $T, "
                + "and Count wrote k in the table $T from $A and $B; F",
            evidence: """
                \(repeatedChanges)<,"repeatedEffects":{"function":"Count","table":"$T",
                "keyPattern":"k","regions":["$A","$B"]}>
                """
        ),
    ]

    static let all = downtime + data
}

@Suite("Causes of failed runs") struct FailureCauseTests {
    @Test(arguments: CauseExample.all) func survivesRenaming(_ example: CauseExample) throws {
        for names in [
            ["us-east-1", "eu-west-1", "shop", "api"],
            ["eu-west-1", "us-east-1", "lock", "health"],
            ["standby", "primary", "ResourceNotFound", "verify"], ["a", "aa", "a", "a"],
        ] {
            let cause = FailureCause.explain(try example.makeReport(names: names))
            #expect(cause?.kind.rawValue == example.kind)
            #expect(cause?.sentence == CauseExample.rename(example.sentence, to: names))
        }
    }

    @Test(arguments: CauseExample.all, [true, false])
    func reportsWhetherItIncludesTheAudit(_ example: CauseExample, isObserved: Bool) throws {
        var report = try example.makeReport(isObserved: isObserved)
        let isAudit = report.expectations[0].kind == .verify
        // A second expectation fails, so that the cause has to choose between two.
        report.expectations += try example.makeReport(failing: isAudit ? "rto" : "").expectations
        let index = try #require(report.expectations.firstIndex { $0.kind == .verify })
        report.expectations[index].failure = "the audit's output"
        let cause = try #require(FailureCause.explain(report))
        #expect(cause.includesAudit == cause.sentence.contains("the audit's output"))
    }

    @Test func aServiceInOneRegionIsAdvisedToGetAnother() throws {
        let example = try #require(CauseExample.all.first { $0.kind == "no-healthy-region" })
        var report = try example.makeReport()
        #expect(FailureCause.explain(report)?.remedy?.contains("health check") == true)
        report.services.removeLast()
        #expect(FailureCause.explain(report)?.remedy == "Run the service in a second region.")
    }

    @Test(arguments: CauseExample.all) func needsItsEvidence(_ example: CauseExample) throws {
        let cause = try #require(FailureCause.explain(example.makeReport(isObserved: false)))
        #expect(cause.kind.rawValue != example.kind)
        var report = try example.makeReport()
        report.evidence = nil
        #expect(FailureCause.explain(report)?.sentence == "F")
    }

    @Test(arguments: CauseExample.all) func explainsOnlyWhatFailed(_ example: CauseExample) throws {
        var report = try example.makeReport(failing: example.metric == "lost" ? "rto" : "lost")
        #expect(FailureCause.explain(report)?.kind == .expectation)
        report = try example.makeReport()
        report.verdict = .inconclusive
        #expect(FailureCause.explain(report)?.identity == ["inconclusive", "R"])
        report.verdict = .passed
        #expect(FailureCause.explain(report) == nil)
    }

    @Test(arguments: CauseExample.all) func rejectsHugeNumbers(_ example: CauseExample) throws {
        let text = String(decoding: try example.makeReport().json.serialized(), as: UTF8.self)
        for number in ["1e999", "-1e30", "9223372036854775807", "null"] {
            let json = try JSONValue(
                parsing: Array(text.replacing(":3,", with: ":\(number),").utf8)
            )
            #expect(throws: ReportError.self) { try RunReport(json: json) }
        }
    }

    @Test(
        "the numbers in a cause add up to the lost writes",
        arguments: 1...200 as ClosedRange<UInt64>
    )
    func accountsForEveryLoss(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var report = try CauseExample.data[0].makeReport()
        report.causes = []
        var writes = RunReport.AffectedWrites()
        for _ in 0..<Int.random(in: 1...5, using: &random) {
            var cause = RunReport.LossCause()
            cause.kind = [.increment, .put, .condition, .vanished].randomElement(using: &random)!
            cause.table = Bool.random(using: &random) ? "orders" : "stock"
            cause.keyPattern = Bool.random(using: &random) ? "a" : "b"
            cause.count = Int.random(in: 2...50, using: &random)
            report.causes.append(cause)
            let isVanished = cause.kind == .vanished
            if isVanished {
                writes.vanished += cause.count
            } else {
                writes.overwritten += cause.count
            }
            guard isVanished || Bool.random(using: &random) else { continue }
            let regions = ["east", "west"].shuffled(using: &random)
            report.evidence?.losses.append(
                .init {
                    ($0.kind, $0.winningRegion) =
                        isVanished ? (.unreplicated, nil) : (.conditional, regions[1])
                    ($0.table, $0.region, $0.count) = (cause.table, regions[0], cause.count)
                }
            )
        }
        report.writes = writes
        let sentence = try #require(FailureCause.explain(report)).sentence
        let numbers = sentence.split { !$0.isNumber }.compactMap { Int($0) }
        #expect(numbers.reduce(0, +) == writes.overwritten + writes.vanished, "\(sentence)")
    }
}
