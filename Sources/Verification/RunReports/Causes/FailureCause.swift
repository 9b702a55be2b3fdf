import ExperimentMetrics

/// The reason why a run failed or was inconclusive, as far as its report shows.
public struct FailureCause: Codable, Equatable, Sendable {
    public enum Kind: String, ReportEnum {
        /// These kinds have no evidence beyond the verdict's own reason.
        case expectation, audit, crash, inconclusive
        /// The run met its expectations, but no customer met one of its faults.
        case unmetFault = "unmet-fault"

        case checksPassed = "checks-passed"
        case clockSkew = "clock-skew"
        case concurrentUpdates = "concurrent-updates"
        case conditionRace = "condition-race"
        case crossRegionDependency = "cross-region-dependency"
        case discardedRecords = "discarded-records"
        case failingBeforeFault = "failing-before-fault"
        case hangingRequests = "hanging-requests"
        case hiddenErrors = "hidden-errors"
        case missingJourneys = "missing-journeys"
        case missingTable = "missing-table"
        case noFailover = "no-failover"
        case noHealthyRegion = "no-healthy-region"
        case repeatedWrite = "repeated-write"
        case replicationBacklog = "replication-backlog"
        case runbookFailed = "runbook-failed"
        case separateTables = "separate-tables"
        case severalRegionsFailed = "several-regions-failed"
        case slowDetection = "slow-detection"
        case slowOperator = "slow-operator"
        case slowRedirection = "slow-redirection"
        case staleFailback = "stale-failback"
        case standbyFailed = "standby-failed"
        case stoppedCopy = "stopped-copy"
        case stuckConnections = "stuck-connections"
        case unreplicatedWrites = "unreplicated-writes"

        case anomaly
        case crossRegionCall = "cross-region-call"
        case expiredItem = "expired-item"
        case failedCondition = "failed-condition"
        case failedMessages = "failed-messages"
        case indexLag = "index-lag"
        case lateScaling = "late-scaling"
        case noRequest = "no-request"
        case pausedIndex = "paused-index"
        case repeatedCall = "repeated-call"
        case replicatedWriteConflict = "replicated-write-conflict"
        case replicationLag = "replication-lag"
        case requestErrors = "request-errors"
        case retryStorm = "retry-storm"
        case staleRead = "stale-read"
        case strandedMessages = "stranded-messages"
        case streamFunction = "stream-function"
        case throttling
        case transactionConflict = "transaction-conflict"
        case twoWinners = "two-winners"
        case undersized
        case undetermined
    }

    public var kind: Kind
    /// The tables, keys, copies or expectation that distinguish two causes of one kind.
    ///
    /// It is nil if only the sentence distinguishes them.
    public var subject: [String]? = []
    /// The observations, without a final period.
    ///
    /// Users' text in it is not escaped.
    public var sentence: String
    /// One sentence on what to change; nil if the cause is no explanation.
    public var remedy: String?
    /// The reason why the failures lasted, if ``kind`` tells why they began and moving the
    /// customers would have ended them.
    public var prolongedBy: Kind?
    /// Whether the sentence reports the failure of `verify`; nil in reports of earlier releases.
    public var includesAudit: Bool? = false

    /// Whether the sentence tells more than the reason of the verdict.
    public var isExplanation: Bool {
        ![.expectation, .audit, .crash, .inconclusive, .unmetFault].contains(self.kind)
    }

    /// The cause and its remedy, as text for people.
    public var lines: [String] {
        ["Cause: \(self.sentence)."] + (self.remedy.map { ["Fix: " + $0] } ?? [])
    }

    /// The key that is equal for runs that failed in the same way.
    public var identity: [String] { [self.kind.rawValue] + (self.subject ?? [self.sentence]) }

    /// Returns the cause that a run's report shows, or nil if the run passed.
    ///
    /// The cause belongs to the first failed expectation that the evidence explains. Without
    /// evidence, the sentence only repeats what failed.
    public static func explain(_ report: RunReport) -> FailureCause? {
        guard report.verdict != .passed else { return nil }
        var cause = self.findCause(in: report)
        cause.remedy = cause.remedy ?? cause.kind.remedy
        return cause
    }

    private static func findCause(in report: RunReport) -> FailureCause {
        let run = RunEvidence(report)
        guard report.verdict == .failed else {
            let check = report.expectations.first { $0.text == report.inconclusiveExpectation }
            return check.flatMap { DowntimeCauses(run, check: $0)?.hiddenErrors }
                ?? FailureCause(kind: .inconclusive, subject: nil, sentence: report.reason)
        }
        let failed = report.failuresByWeight
        let crash = failed.first { $0.kind == .service }
        if crash == nil, let failure = failed.first(where: { $0.kind == .operator })?.failure {
            return FailureCause(kind: .runbookFailed, sentence: failure)
        }
        for check in failed where crash == nil {
            if let cause = self.explain(check, in: run) { return cause }
        }
        let check = crash ?? failed.first
        return FailureCause(
            kind: crash != nil ? .crash : check?.kind == .verify ? .audit : .expectation,
            // An audit or a program can fail for any reason, which only its output shows.
            subject: check.flatMap { $0.kind == .metric ? [$0.text] : nil },
            sentence: check?.failure ?? report.reason,
            includesAudit: check?.kind == .verify
        )
    }

    private static func explain(_ check: RunReport.Check, in run: RunEvidence) -> FailureCause? {
        let data = DataCauses(run: run)
        if check.kind == .verify {
            // A report of several runs has the evidence of only one.
            guard run.report.verify?.result == .failed else { return nil }
            // Atoll cannot know what an audit checks, so the sentence keeps both observations.
            var cause = data.explainAudit()?.appending("; \(check.failure ?? "")")
            cause?.includesAudit = true
            return cause
        }
        if let metric = check.metric, ExperimentMetric.messageMetrics.contains(metric) {
            return self.explainMessages(metric, in: run.report)
        }
        guard let evidence = run.evidence(for: check) else { return nil }
        if let cause = OverloadCauses(run, check: check, evidence: evidence)?.explain() {
            return cause
        }
        // The causes of losses cover all items, so they cannot explain the count of only some.
        if let metric = check.metric, metric.countsLosses,
            run.report.metric(metric)?.value ?? 0 > check.value ?? .infinity
        {
            return nil
        }
        let background = BackgroundCauses(observed: run.observed)
        return switch check.metric {
        case .repeated:
            RepeatedCallCauses(report: run.report).explain(service: check.scope?.service)
        case .wrongAnswers, .staleReads:
            evidence.failures.map {
                let noun = check.metric == .staleReads ? "stale read" : "wrong answer"
                let cause = ObservedCauses(evidence: $0, noun: noun).explain()
                return cause.kind == .undetermined ? background.repeatedEffects ?? cause : cause
            }
        case .deliveredTwice: background.repeatedEffects ?? background.repeatedChanges
        case .missing: data.explainMissingJourneys()
        case .dropped, .discardedRecords: evidence.harm.map(DataCauses.describeHarm)
        case .lost, .discarded: LossCauses(run: run).explain(includingVanished: true)
        case .overwritten, .conflicts: LossCauses(run: run).explain(includingVanished: false)
        case .lag, .exposure: data.explainBacklog(evidence)
        default: DowntimeCauses(run, check: check)?.explain()
        }
    }

    func appending(_ text: String) -> FailureCause {
        var cause = self
        cause.sentence += text
        return cause
    }
}

extension FailureCause {
    public init(unmetFault sentence: String) {
        self.init(kind: .unmetFault, subject: nil, sentence: sentence)
    }

    public init(_ finding: RunReport.Finding) {
        self.init(
            kind: .anomaly,
            subject: [finding.anomaly],
            sentence: "\(finding.anomaly) in the trial \(finding.trial) (\(finding.title))",
            remedy: finding.fix
        )
    }
}

extension RunReport {
    /// The failed checks in their order, except that wrong answers precede the others.
    public var failuresByWeight: [Check] {
        let failed = self.expectations.filter { $0.result == .failed }
        return failed.filter { $0.metric == .wrongAnswers }
            + failed.filter { $0.metric != .wrongAnswers }
    }
}
