import JSON
import RunReports
import Testing

struct SignOffTests {
    private func trials(_ anomalies: [String]) -> RunSetRow {
        let report = RunReport { report in
            report.verdict = anomalies.isEmpty ? .passed : .failed
            report.findings = anomalies.map { anomaly in
                .init {
                    ($0.anomaly, $0.fix) = (anomaly, "Fix " + anomaly)
                    $0.calls = [.init { $0.requests = [.init { $0.table = "orders" }] }]
                }
            }
        }
        return RunSetRow(key: "all-orders", runs: [RunSummary(report: report, directory: "")])
    }

    private func scenario(_ name: String, rto: Double, cause: (kind: String, table: String)? = nil)
        throws -> RunSetRow
    {
        var report = RunReport { $0.verdict = cause == nil ? .passed : .failed }
        report.expectations = [
            .init {
                ($0.text, $0.figure, $0.result) = ("rto < 60s", "rto", .passed)
                $0.bounds = MetricBounds(unit: .seconds, low: rto, high: rto)
            }
        ]
        if let cause {
            let json: JSONValue = [
                "kind": .string(cause.kind), "subject": [.string(cause.table)],
                "sentence": "it failed",
                "remedy": "Change it.", "prolongedBy": .null, "includesAudit": false,
            ]
            report.cause = try json.decoded(as: FailureCause.self)
        }
        return RunSetRow(
            key: name,
            scenario: name,
            runs: [RunSummary(report: report, directory: "")]
        )
    }

    private func test(_ rows: [RunSetRow]) -> RunSetReport {
        RunSetReport(title: "shop", kind: .test, rows: rows)
    }

    @Test func anObjectiveHasItsWorstResultAndScenario() throws {
        let rows = try [("a", 3.0), ("b", 41), ("c", 7)].map { try self.scenario($0, rto: $1) }
        let report = self.test([self.trials([])] + rows)
        let objective = try #require(report.signOff?.objectives.last)
        #expect(
            objective.text == "rto < 60s" && objective.row == "b" && objective.worst.hasPrefix("41")
        )
        #expect(report.verdict == .passed && report.signOff?.findings == [])
    }

    @Test func oneCauseIsOneFindingAcrossTrialsAndScenarios() throws {
        let report = try self.test([
            self.trials(["lost update"]),
            self.scenario("a", rto: 1, cause: ("concurrent-updates", "orders")),
            self.scenario("b", rto: 1, cause: ("concurrent-updates", "users")),
            self.scenario("c", rto: 1, cause: ("checks-passed", "orders")),
            self.scenario("d", rto: 1, cause: ("checks-passed", "orders")),
        ])
        let findings = try #require(report.signOff?.findings)
        #expect(findings.map(\.rows) == [["all-orders", "a"], ["b"], ["c", "d"]])
        #expect(findings.map(\.fix) == ["Fix lost update", "Change it.", "Change it."])
        #expect(try RunSetReport(json: report.json).signOff == report.signOff)
    }

    @Test func aRowWithoutAResultExcludesAPassAndIsListed() throws {
        let report = try self.test([RunSetRow(key: "all-orders"), self.scenario("a", rto: 1)])
        #expect(report.verdict == .inconclusive)
        #expect(report.signOff?.notTested.first?.text.hasPrefix("NOT RUN all-orders") == true)
    }

    @Test func aFailureOfTheHeadroomOrOfARowFailsTheTest() throws {
        var report = try self.test([self.scenario("a", rto: 1)])
        report.headroom = Headroom { $0.verdict = .failed }
        #expect(report.verdict == .failed)
        report.headroom?.verdict = .passed
        report.rows.append(self.trials(["two winners"]))
        #expect(report.verdict == .failed)
    }

    @Test(arguments: [
        (["lost update"], RunVerdict.passed), (["lost update", "two winners"], .failed),
        ([], .passed),
    ])
    func aBaselineAcceptsOnlyItsOwnAnomalies(anomalies: [String], verdict: RunVerdict) throws {
        let text = self.test([self.trials(["lost update"])]).baselineText
        let before = try StoredReport(json: JSONValue(parsing: Array(text.utf8)))
        let after = StoredReport.set(self.test([self.trials(anomalies)]))
        let comparison = try ReportComparison(
            before: ComparedReport(before),
            after: ComparedReport(after)
        )
        #expect(comparison.verdict == verdict)
    }

    /// Compares a scenario that passed with one that has wrong answers; both have the trials.
    private func compare(
        known: String = "lost update",
        cause: (kind: String, table: String) = ("concurrent-updates", "orders"),
        wrong: Double = 2,
        other: RunVerdict = .passed
    ) throws -> RunVerdict {
        let makeRow = { (wrong: Double, other: RunVerdict) in
            var report = RunReport { $0.verdict = wrong > 0 ? .failed : .passed }
            report.expectations = [
                .init {
                    ($0.text, $0.result) = ("wrong answers = 0", report.verdict)
                    $0.bounds = MetricBounds(unit: .count, low: wrong, high: wrong)
                },
                .init {
                    ($0.text, $0.result) = ("repeated = 0", other)
                    let count: Double = other == .failed ? 1 : 0
                    $0.bounds = MetricBounds(unit: .count, low: count, high: count)
                },
            ]
            report.cause =
                wrong > 0 ? try self.scenario("a", rto: 1, cause: cause).runs[0].cause : nil
            return RunSetRow(key: "a", runs: [RunSummary(report: report, directory: "")])
        }
        let text = try self.test([self.trials([known]), makeRow(0, .passed)]).baselineText
        let before = try StoredReport(json: JSONValue(parsing: Array(text.utf8)))
        let after = try self.test([self.trials(["lost update"]), makeRow(wrong, other)])
        return try ReportComparison(
            before: ComparedReport(before),
            after: ComparedReport(.set(after))
        ).rows[1].verdict
    }

    @Test func aKnownRaceThatAScenarioMeetsByChanceIsNoRegression() throws {
        #expect(try self.compare() == .passed)
    }

    @Test func aKnownRaceExcusesNoOtherFailure() throws {
        #expect(try self.compare(known: "two winners") == .failed)
        #expect(try self.compare(cause: ("concurrent-updates", "users")) == .failed)
        #expect(try self.compare(cause: ("checks-passed", "orders")) == .failed)
        #expect(try self.compare(wrong: 3) == .failed)
        #expect(try self.compare(other: .failed) == .failed)
    }
}
