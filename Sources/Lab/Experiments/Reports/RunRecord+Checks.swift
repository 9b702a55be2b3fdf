import CommandKit
import ExperimentMetrics
import Primitives
import RunReports
import Services
import UserText

/// Evaluates the expectations of a run, and the checks that every run has.
extension RunRecord {
    /// Returns the checks, starting with the plan's expectations in their order.
    func evaluateChecks() -> [RunReport.Check] {
        var checks = self.plan.expectations.map(self.evaluate)
        if let end = self.events.programEnd, end != .stopped, end != .status(0) {
            var check = self.makeFailure(
                .program,
                measured: end.text,
                at: self.events.programEndedAt
            )
            check.text = "the program succeeds"
            check.limit = "exit 0"
            check.failure = "the program failed (\(end.text))"
            checks.append(check)
        }
        for step in self.events.steps {
            guard let finding = step.finding else { continue }
            var check = self.makeFailure(.template, measured: finding, at: step.endedAt)
            check.text = "the template completes"
            check.limit = "completed"
            check.failure = "the template failed (\(finding))"
            checks.append(check)
        }
        for copy in self.events.services where !copy.mayExit {
            guard let exit = copy.exits.first else { continue }
            var check = self.makeFailure(.service, measured: exit.text, at: exit.at)
            check.text = "\(copy.name) keeps running"
            check.limit = "no exit"
            check.failure =
                "\(copy.name) exited by itself (\(exit.text))"
                + Self.quoteLastLine(of: exit.lastOutput)
            checks.append(check)
        }
        if let action = self.events.operatorActions.first(where: { $0.problem != nil }) {
            var check = self.makeFailure(.operator, measured: "failed", at: action.startedAt)
            check.text = "the operator succeeds"
            check.limit = "exit 0"
            check.failure = action.problem
            checks.append(check)
        }
        if let audit = self.events.verify { checks.append(Self.evaluate(audit)) }
        checks += self.evaluateImpliedLimits()
        return checks + [self.judgeReturnToNormal(among: checks)].compactMap { $0 }
    }

    private func makeFailure(_ kind: CheckKind, measured: String, at time: Nanoseconds?)
        -> RunReport.Check
    {
        RunReport.Check {
            $0.kind = kind
            $0.result = .failed
            $0.measured = measured
            $0.breachedAt = time.map(self.reportTime)
        }
    }

    func evaluate(_ expectation: Expectation) -> RunReport.Check {
        let subject = expectation.subject
        let isUnneeded = expectation.relation.isUpperBound && self.measures.isUnneeded(subject)
        let reading = isUnneeded ? .known(0) : self.measures.measureMetric(subject)
        var result =
            self.overhead?.inconclusiveReason(for: expectation).map(ExpectationResult.inconclusive)
            ?? expectation.evaluate(reading)
        if result == .passed, let reason = self.untestedLimitReason(expectation) {
            result = .inconclusive(reason)
        }
        if self.plan.skipsWaiting, let reason = Self.clockDependence(of: expectation, on: reading) {
            result = .inconclusive(reason)
        }
        var check = RunReport.Check()
        check.text = expectation.text
        check.figure = subject.metric.rawValue
        check.scope = RunReport.CheckScope {
            $0.percentile = subject.metric.hasPercentile ? subject.percentile : nil
            $0.service = subject.service
            $0.isFromCalls =
                self.measures.isFromRouter(subject) || self.measures.isFromProbe(subject)
        }
        check.result = RunVerdict(result)
        check.measured = RunMetricFormat.format(reading, unit: subject.unit)
        check.bounds = MetricBounds(reading, unit: subject.unit)
        check.value = check.bounds?.value
        check.relation = expectation.relation
        check.limit = RunMetricFormat.format(expectation.limit, unit: subject.unit)
        check.limitValue = RunMetricFormat.number(expectation.limit, unit: subject.unit)
        check.reason =
            isUnneeded
            ? "the clients were never down"
            : self.explain(result, of: expectation, reading: reading)
        guard result == .failed else { return check }
        check.breachedAt = self.measures.firstViolationTime(of: expectation).map(self.reportTime)
        check.failure = ExpectationFailureText.describeFailure(
            of: check.text,
            relation: expectation.relation,
            measured: check.measured,
            limit: check.limit
        )
        guard case .never(_, let why) = reading else { return check }
        check.failure? += ": \(why)"
        // The trend of a queue can prove this long before the limit.
        if subject.metric == .recovered {
            (check.measured, check.breachedAt) = ("never", nil)
            check.failure = "the service did not recover: \(why)"
        }
        return check
    }

    /// Returns a reason if a skipping clock cannot tell a latency or a lag from its limit.
    ///
    /// That clock ends a wait up to 1/64 late, and leaves out the time spent on disks.
    private static func clockDependence(of expectation: Expectation, on reading: MetricReading)
        -> String?
    {
        guard expectation.subject.metric.hasPercentile, let value = reading.value else {
            return nil
        }
        let resolution = Nanoseconds.milliseconds(10) + value / 64
        guard max(value, expectation.limit) - min(value, expectation.limit) <= resolution else {
            return nil
        }
        return "the limit is within the skipping clock's resolution of "
            + "\(RunMetricFormat.format(resolution, unit: .time)); use --clock real"
    }

    private func explain(
        _ result: ExpectationResult,
        of expectation: Expectation,
        reading: MetricReading
    ) -> String? {
        if expectation.subject.metric == .tookEffect, self.plan.time != .real,
            case .known(let span) = reading
        {
            let time = DisplayFormat.duration(span / self.plan.time.factor)
            return "\(time) at \(self.plan.time.text)"
        }
        let advice =
            result != .passed && self.wouldPassWithFailover(expectation)
            ? "other regions kept serving; if the program fails over, use rto or "
                + "unavailable overall" : nil
        switch (result, reading) {
        // The verdict's reason has the problem, and a metric's own advice would mislead.
        case (.inconclusive, .unknown) where self.events.probeProblem != nil:
            return "no fault was injected"
        case (.inconclusive(let why), _): return why + (advice.map { "; " + $0 } ?? "")
        case (.failed, _): return advice ?? reading.caveat
        case (.passed, .between) where expectation.subject.unit != .count:
            return "even if every pause was an outage"
        case (.passed, _): return nil
        }
    }

    /// Whether a regional downtime limit would pass for a program that fails over.
    private func wouldPassWithFailover(_ expectation: Expectation) -> Bool {
        guard expectation.subject == MetricSelector(.unavailable),
            [.below, .atMost].contains(expectation.relation)
        else { return false }
        let reading = self.measures.measureMetric(MetricSelector(.unavailable, isOverall: true))
        return expectation.evaluate(reading) == .passed
    }

    private static func evaluate(_ audit: VerifyOutcome) -> RunReport.Check {
        var check = RunReport.Check()
        check.text = "verify succeeds"
        check.kind = .verify
        check.result = RunVerdict(audit.result)
        check.measured = audit.text
        check.limit = "exit 0"
        switch audit.result {
        case .passed: break
        case .failed:
            check.failure =
                "verify failed (\(audit.text))" + self.quoteLastLine(of: audit.lastOutput)
        case .inconclusive(let reason):
            check.measured = "unknown"
            check.reason = reason
        }
        return check
    }

    private static func quoteLastLine(of output: String) -> String {
        output.split(separator: "\n").last.map {
            ": " + TextEscaper.escapeForTerminal($0, max: 200)
        }
            ?? ""
    }
}
