import ExperimentMetrics
import Journeys
import Overload
import RunReports
import UserText

/// The limits that a run has although no expectation states them.
///
/// Each harm has a limit of zero, except where an expectation limits it. Proven harm fails that
/// limit, and possible harm leaves it inconclusive.
extension RunRecord {
    /// Returns the implied limits that the run did not meet, and those that its file asks for.
    func evaluateImpliedLimits() -> [RunReport.Check] {
        let limits = ExperimentMetric.implied.flatMap {
            self.plan.impliedLimits(on: $0, tables: self.measures.recordedTables)
        }
        return limits.compactMap { limit in
            let metric = limit.subject.metric
            // The experiment asks for these checks, so they appear even if they pass.
            let isRequested =
                metric == .repeated || metric == .missing && self.plan.journey?.hasRecheck == true
            guard var check = self.judge(limit) ?? (isRequested ? self.evaluate(limit) : nil)
            else { return nil }
            check.kind = isRequested ? .metric : .harm
            return check
        }
    }

    /// Returns nil if the run shows no such harm.
    private func judge(_ limit: Expectation) -> RunReport.Check? {
        let subject = limit.subject
        let reading = self.measures.measureMetric(subject)
        guard reading.value != nil, reading != .known(0) else { return nil }
        if subject.metric == .lost { return self.judgeLosses(limit, reading: reading) }
        if subject.metric == .rto { return self.judgeRecovery(limit, reading: reading) }
        var check = self.evaluate(limit)
        if case .possibleDamage(let doubt) = subject.metric.harm, check.result == .failed {
            check.leaveOpen(because: doubt)
        }
        check.reason = check.reason ?? self.describeSource(of: subject)
        check.adviseAccepting(with: Self.acceptingLine(for: subject, reading: reading))
        return check
    }

    private func judgeLosses(_ limit: Expectation, reading: MetricReading) -> RunReport.Check? {
        let evidence = self.measures.weighLosses(limit.subject)
        let isCounted = evidence.proven + evidence.possible > 0
        // Tables that never replicate have their own rule.
        let isOpen =
            evidence.isIncomplete
            && self.measures.unrelatedTablesReason(named: limit.subject.table) == nil
        guard isCounted || isOpen else { return nil }
        var check = self.evaluate(limit)
        if evidence.proven > 0 {
            check.failure? += ": \(evidence.text)"
        } else {
            check.leaveOpen(because: isCounted ? evidence.text : reading.caveat)
        }
        let exclusion = self.findExclusion(for: limit)?.limit
        check.adviseAccepting(
            with: exclusion ?? Self.acceptingLine(for: limit.subject, reading: reading)
        )
        return check
    }

    /// Every outage causes downtime, so only downtime that never ends breaks the implied limit.
    private func judgeRecovery(_ limit: Expectation, reading: MetricReading) -> RunReport.Check? {
        // Generated load does not fail over, so it cannot recover from the loss of a region.
        guard case .never(_, let why) = reading, !self.plan.hasLoad else { return nil }
        var check = self.evaluate(limit)
        check.text = "the service recovers"
        check.failure = "the service did not recover: \(why)"
        check.breachedAt = nil
        check.adviseAccepting(with: Self.acceptingLine(for: limit.subject, reading: reading))
        return check
    }

    /// Fails a run whose goodput never recovers, unless another check has reported that.
    ///
    /// No limit on downtime accepts it, because some customers may be served all the time.
    func judgeReturnToNormal(among checks: [RunReport.Check]) -> RunReport.Check? {
        guard self.measures.observation.load?.schedule != nil,
            !self.plan.expectations.contains(where: { $0.subject.metric == .recovered }),
            !checks.contains(where: { $0.result == .failed && $0.bounds?.isNever == true })
        else { return nil }
        let limit = Expectation("the service recovers", MetricSelector(.recovered), .equal, 0)
        let reading = self.measures.measureMetric(limit.subject)
        switch reading {
        case .never: break
        case .atLeast where self.plan.modelsLoad: break
        case .atLeast, .known, .between, .unknown: return nil
        }
        var check = self.evaluate(limit)
        check.kind = .harm
        if case .atLeast = reading { check.leaveOpen(because: reading.caveat) }
        return check
    }

    /// Returns an expectation that the reading meets; an open count meets no upper bound.
    private static func acceptingLine(for subject: MetricSelector, reading: MetricReading) -> String
    {
        switch reading {
        case .known(let count), .between(_, let count, _): "\(subject.countName) <= \(count)"
        case .atLeast, .never, .unknown: "\(subject.countName) >= 0"
        }
    }
}

extension RunReport.Check {
    fileprivate mutating func leaveOpen(because reason: String?) {
        (self.result, self.reason) = (.inconclusive, reason)
        (self.failure, self.breachedAt) = (nil, nil)
    }

    fileprivate mutating func adviseAccepting(with line: String) {
        let advice = "; to accept that, expect \(TextEscaper.escapeForTerminal(line, max: 300))"
        if self.result == .failed { self.failure? += advice } else { self.reason? += advice }
    }
}

extension LossEvidence {
    /// Such as `4 proven, 2 only possible`.
    var text: String {
        "\(self.proven) proven, \(self.possible) only possible"
            + (self.harmless > 0 ? ", \(self.harmless) harmless" : "")
    }
}
