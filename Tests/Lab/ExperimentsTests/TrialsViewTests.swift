import CommandKit
import JSON
import LabCommands
import LabKit
import RunReports
import Testing

@Suite("Views of trials") struct TrialsViewTests {
    typealias Finding = RunReport.Finding

    private static func trial(
        _ kind: RunReport.Trial.Kind,
        _ number: Int,
        _ result: RunVerdict,
        finding: String? = nil,
        reason: String? = nil
    ) -> RunReport.Trial {
        RunReport.Trial {
            ($0.kind, $0.name, $0.title) = (kind, "\(kind)-\(number)", "order \(number)")
            ($0.result, $0.finding, $0.reason) = (result, finding, reason)
        }
    }

    private static func call(_ customer: String, _ region: String, oneCopy: String? = nil)
        -> Finding.Call
    {
        Finding.Call {
            ($0.customer, $0.region, $0.request) = (customer, region, "POST /users")
            ($0.status, $0.oneCopy) = (201, oneCopy)
            $0.requests = [
                .init { ($0.operation, $0.table, $0.region) = ("PutItem", "users", region) }
            ]
        }
    }

    private static func report(_ verdict: RunVerdict, _ trials: [RunReport.Trial]) -> RunReport {
        RunReport { ($0.verdict, $0.reason, $0.trials, $0.findings) = (verdict, "why", trials, []) }
    }

    /// A report whose two trials of rivals share a finding.
    private static func report(_ class: Finding.Class) -> RunReport {
        let result = `class` == .lasting ? RunVerdict.failed : .passed
        var report = self.report(
            result,
            (1...2).map { self.trial(.rivals, $0, result, finding: "rivals-1") }
                + [self.trial(.race, 1, .notApplicable, reason: "no second request")]
        )
        var final = self.call("A", "us-east-1", oneCopy: "\"A\"")
        (final.request, final.status, final.isFinal) = ("GET /users/7", 200, true)
        (final.difference, final.requests) = ("$.owner is \"B\"", [])
        report.findings = [
            Finding {
                ($0.trial, $0.title, $0.trials) = ("rivals-1", "order 1", ["rivals-1", "rivals-2"])
                ($0.class, $0.anomaly, $0.fix) = (`class`, "two winners", "Use one region.")
                $0.calls = [
                    self.call("A", "us-east-1"), self.call("B", "ap-south-1", oneCopy: "409"),
                    final,
                ]
                $0.observations = ["Both regions changed the item."]
                $0.command = "atoll run a.yaml --all-orders --trial rivals-1"
            }
        ]
        return report
    }

    private func render(_ report: RunReport, isVerbose: Bool = false) -> String {
        TrialsView(style: .plain, isVerbose: isVerbose).render(report)
    }

    @Test("a lasting finding shows its calls beside one copy, its fix and its command")
    func lasting() {
        let expected = """
            FAIL: why

              two winners: a lasting result that one copy never gives
                Trial rivals-1: order 1
                us-east-1   A  POST /users   201
                    PutItem users in us-east-1
                ap-south-1  B  POST /users   201  on one copy: 409
                    PutItem users in ap-south-1
                at the end:
                us-east-1   A  GET /users/7  200, $.owner is "B"  on one copy: "A"
                Both regions changed the item.
                Fix: Use one region.
                Also in rivals-2.
                $ atoll run a.yaml --all-orders --trial rivals-1

              Trials: 2 FAIL, 1 N/A

            """
        #expect(self.render(Self.report(.lasting)) == expected)
    }

    @Test("a pass lists what ran, and only --verbose has a warning in full") func warning() {
        let report = Self.report(.transient)
        let (short, full) = (self.render(report), self.render(report, isVerbose: true))
        for part in ["! two winners: a response differs", "on one copy: 409", "--trial rivals-1"] {
            #expect(short.contains(part) && full.contains(part))
        }
        for part in ["PutItem", "Fix: ", "rivals-2", "no second request"] {
            #expect(!short.contains(part) && full.contains(part))
        }
        #expect(short.contains("2  rivals  two customers"))
        #expect(short.contains("0  race") && short.contains("(1 not applicable)"))
    }

    @Test("an inconclusive trial is always listed with its reason") func inconclusive() {
        var report = Self.report(.lasting)
        report.trials?.append(Self.trial(.move, 1, .inconclusive, reason: "it did not repeat"))
        #expect(self.render(report).contains("INCONCLUSIVE  move-1  order 1: it did not repeat"))
        #expect(self.render(Self.report(.inconclusive, [])) == "INCONCLUSIVE: why\n")
    }

    @Test("of many requests, the failed ones and the writes are shown") func manyRequests() {
        var report = Self.report(.lasting)
        report.findings?[0].calls[0].requests = (1...9).map { number in
            .init {
                ($0.operation, $0.isWrite) = ("R\(number)", number == 8)
                $0.error = number == 9 ? "Throttled" : nil
            }
        }
        let shown = { (text: String) in (1...9).filter { text.contains("R\($0) in") } }
        #expect(shown(self.render(report)) == [1, 8, 9])
        #expect(self.render(report).contains("and 6 more requests"))
        #expect(shown(self.render(report, isVerbose: true)) == Array(1...9))
    }

    @Test("a service's text is escaped, and fits 100 columns", arguments: [false, true])
    func untrustedText(isVerbose: Bool) {
        let text = "\u{1B}[31m\n::error::\u{202E}" + String(repeating: "x", count: 300)
        var report = Self.report(.lasting)
        var call = Self.call("A", "us-east-1", oneCopy: text)
        (call.request, call.body, call.difference, call.requests[0].key) = (text, text, text, text)
        report.findings?[0].calls.append(call)
        report.findings?[0].observations = [text]
        report.trials?.append(Self.trial(.move, 1, .inconclusive, reason: text))
        let output = self.render(report, isVerbose: isVerbose)
        #expect(!output.unicodeScalars.contains { $0 == "\u{1B}" || $0 == "\u{202E}" })
        #expect(output.split(separator: "\n").allSatisfy { $0.count <= 100 && !$0.hasPrefix(":") })
    }

    @Test("JUnit output has one case per trial, with the finding as the failure") func junit() {
        let suite = JUnitSuite(Self.report(.lasting))
        #expect(suite.cases.map(\.outcome) == [.failure, .failure, .skipped])
        #expect(suite.cases[0].name == "rivals-1: order 1")
        #expect(
            suite.cases[0].lines.contains("B in ap-south-1: POST /users: 201; on one copy: 409")
        )
        #expect(suite.xml.contains("<failure message=\"two winners: ") && suite.seconds == nil)
        let passed = JUnitSuite(Self.report(.transient))
        #expect(passed.cases.map(\.outcome) == [.passed, .passed, .skipped])
        #expect(passed.warnings.count == 1 && passed.warnings[0].contains("on one copy: 409"))
    }

    @Test("each finding is one GitHub annotation", arguments: [Finding.Class.lasting, .rejection])
    func annotations(kind: Finding.Class) {
        let lines = JUnitSuite(Self.report(kind)).workflowCommands.split(separator: "\n")
        #expect(lines.count == 1 && lines[0].contains("--trial rivals-1"))
        #expect(lines[0].hasPrefix(kind == .lasting ? "::error " : "::warning "))
    }

    @Test("JUnit output of a run that did not pass is never green", arguments: 0...1)
    func neverGreen(passedCount: Int) {
        let trials = (0..<passedCount).map { Self.trial(.plain, $0, .passed) }
        for (verdict, outcome) in [(RunVerdict.inconclusive, "error"), (.failed, "failure")] {
            let xml = JUnitSuite(Self.report(verdict, trials)).xml
            #expect(xml.contains("<\(outcome) message=\"why\">"))
        }
    }

    @Test("a saved report opens, unless it passes with a failed trial") func reading() throws {
        var report = Self.report(.lasting)
        #expect(try RunReport(json: report.json) == report)
        report.verdict = .passed
        #expect(throws: ReportError.self) { try RunReport(json: report.json) }
    }
}
