import ExperimentMetrics

/// Explains the longest downtime of one expectation by the traffic during it.
///
/// A cause has two parts. ``ObservedCauses`` tells why calls failed. This type tells why that
/// lasted, which matters only if moving the customers would have ended it.
struct DowntimeCauses {
    let run: RunEvidence
    let period: ReportPeriod
    let calls, requests: [ReportedTraffic]
    /// Nil if nothing failed, and in the reports of earlier releases.
    private let failures: FailureEvidence?
    private let hasRecovered: Bool

    /// A shorter wait, in seconds, is no hang.
    private static let hangMin = 2.0

    init?(_ run: RunEvidence, check: RunReport.Check) {
        guard let evidence = run.evidence(for: check), let period = evidence.period else {
            return nil
        }
        self.run = run
        self.period = period
        self.failures = evidence.failures
        self.hasRecovered = check.bounds?.isNever != true
        self.calls = run.traffic(evidence.calls, areCalls: true)
        self.requests = run.traffic(evidence.requests)
    }

    func explain() -> FailureCause? {
        if let cause = self.hiddenErrors ?? self.brokenDependency { return cause }
        guard let failures = self.failures else { return self.earlierFailures ?? self.duration }
        let noun = self.calls.isEmpty ? "failed request" : "failed call"
        let observed = ObservedCauses(evidence: failures, noun: noun)
        let duration = self.duration
        guard observed.isSpecific else {
            if let cause = self.earlierFailures { return cause }
            // These kinds do not suggest that the customers should have left their region.
            let isNeutral = [
                .hangingRequests, .standbyFailed, .noHealthyRegion, .stoppedCopy,
                .severalRegionsFailed,
            ]
            .contains(duration?.kind)
            guard let duration, failures.wouldMovingHelp || isNeutral else {
                return observed.explain()
            }
            // A sentence about the router does not tell why the calls failed.
            guard let factor = failures.factor, factor.kind == .requestErrors,
                let error = factor.error, !self.calls.isEmpty, !isNeutral
            else { return duration }
            let count = CauseText.count(failures.failedWithFactor, of: noun)
            return duration.appending("; \(count) met \(error)")
        }
        if let cause = self.staleFailback(failures) { return cause }
        var cause = observed.explain()
        // A standby that is still fenced rejects its writes by a condition.
        if let duration, duration.kind == .standbyFailed, cause.kind == .failedCondition {
            return duration.appending("; " + cause.sentence)
        }
        guard failures.wouldMovingHelp, let duration, duration.kind != .standbyFailed else {
            return cause
        }
        cause.prolongedBy = duration.kind
        return cause.appending("; " + duration.sentence)
    }

    /// The reason why the failures lasted.
    private var duration: FailureCause? {
        guard self.calls.isEmpty else {
            return self.findHang(in: self.calls) ?? self.stuckConnections ?? self.noHealthyRegion
                ?? self.misroutedCalls
        }
        return self.stoppedCopy ?? self.findHang(in: self.requests) ?? self.missingFailover
    }

    /// Finds that calls lacked versions because their customers had returned to a region too early.
    private func staleFailback(_ failures: FailureEvidence) -> FailureCause? {
        guard failures.factor?.kind == .replicationLag else { return nil }
        return self.run.observed.returns.first {
            $0.region == failures.region
                && self.isSubstantial($0.period?.intersection(self.period).length ?? 0)
        }.map {
            let calls = CauseText.count(failures.failedWithFactor, of: "call")
            return DataCauses.describeReturn($0, effect: "\(calls) failed for lack of those writes")
        }
    }

    /// Whether an observation lasted for enough of the downtime to explain it.
    func isSubstantial(_ seconds: Double) -> Bool {
        seconds > 0 && 3 * seconds >= self.period.length
    }

    var hiddenErrors: FailureCause? {
        self.run.observed.unwrittenCalls.first {
            self.isSubstantial($0.period?.intersection(self.period).length ?? 0)
                && $0.count > self.calls.map(\.failed).reduce(0, +)
        }.map(DataCauses(run: self.run).explainUnwrittenCalls)
    }

    /// Finds that the failures had begun before any fault, and never ended.
    private var earlierFailures: FailureCause? {
        guard !self.hasRecovered,
            let before = self.run.report.phases.first(where: { $0.name == .before }),
            before.failed >= 3, 5 * before.failed >= before.requests
        else { return nil }
        return FailureCause(
            kind: .failingBeforeFault,
            sentence: "\(before.failed) of \(before.requests) "
                + "\(self.calls.isEmpty ? "requests" : "calls") had already failed before the "
                + "first fault"
        )
    }

    /// Finds a client that could have served, but for a missing table or another region.
    private var brokenDependency: FailureCause? {
        let suspects = self.requests.filter {
            let home = $0.home ?? $0.region
            return !self.run.isDown(home, during: self.period)
                && (self.calls.isEmpty || self.failedCustomers(in: home))
        }
        return suspects.compactMap(\.missingTable).first
            ?? suspects.compactMap(self.explainRemoteRequests).first
    }

    private func failedCustomers(in region: String) -> Bool {
        let failing = self.calls.filter { $0.region == region }.compactMap(\.failing)
        return (failing + self.run.unhealthyParts(of: self.period, in: region)).contains {
            self.isSubstantial($0.length)
        }
    }

    private func explainRemoteRequests(_ group: ReportedTraffic) -> FailureCause? {
        guard let caller = group.caller, group.home != group.region else { return nil }
        // A client that turns to another region when its own fails does not depend on it.
        let local = self.requests.filter { $0.caller == caller && $0.region == $0.home }
        guard !local.contains(where: \.mostlyFailed) else { return nil }
        // A refused connection leaves no request in the history.
        let isRefused = self.fellSilent(group)
        guard group.mostlyFailed || isRefused else { return nil }
        let time = CauseText.duration(self.period.length)
        return FailureCause(
            kind: .crossRegionDependency,
            subject: [caller, group.target],
            sentence: "\(caller) uses the table \(group.target) in \(group.region), "
                + (group.mostlyFailed
                    ? "where \(group.failures) in \(time)"
                    : "which was down during the \(time) without service")
        )
    }

    /// Whether requests ceased while their region was down, apart from one at each end.
    private func fellSilent(_ group: ReportedTraffic) -> Bool {
        group.earlier > 0 && group.count - group.failed <= max(2, group.earlier / 10)
            && self.run.isDown(group.region, during: self.period)
    }

    /// Finds clients that waited instead of sending new requests.
    private func findHang(in groups: [ReportedTraffic]) -> FailureCause? {
        groups.filter { 2 * ($0.failing?.length ?? 0) < self.period.length }
            .compactMap(self.explainLongWait).first
    }

    /// Describes a single wait that fills most of the downtime, if there is one.
    func explainLongWait(of group: ReportedTraffic) -> FailureCause? {
        guard let wait = group.longestWait, wait.length >= Self.hangMin,
            2 * wait.intersection(self.period).length > self.period.length
        else { return nil }
        return group.describeHang(wait)
    }

    private var stoppedCopy: FailureCause? {
        guard let copy = self.requests.max(by: { $0.earlier < $1.earlier })?.caller else {
            return nil
        }
        let time = self.run.stoppedTime(of: copy, during: self.period)
        guard self.isSubstantial(time) else { return nil }
        return FailureCause(
            kind: .stoppedCopy,
            subject: [copy],
            sentence: "\(copy) was not running for \(CauseText.duration(time)) of the "
                + "\(CauseText.duration(self.period.length)) without service"
        )
    }

    /// Describes clients that have no router in front of them.
    private var missingFailover: FailureCause? {
        let time = CauseText.duration(self.period.length)
        let failing = self.requests.filter(\.mostlyFailed)
        let regions = Set(failing.map(\.region)).sorted()
        // Behind a global endpoint, the clients do not choose the region.
        guard !self.run.observed.hasGlobalEndpoint else { return self.slowEndpoint }
        guard regions.count < 2 else {
            let count = failing.map(\.failed).reduce(0, +)
            return FailureCause(
                kind: .severalRegionsFailed,
                sentence:
                    "\(count) requests failed in \(regions.joined(separator: " and ")) in \(time)"
            )
        }
        guard let group = failing.first ?? self.requests.first(where: self.fellSilent) else {
            return nil
        }
        let moved = self.requests.filter {
            $0.region != group.region && $0.caller == group.caller && $0.earlier == 0
                && $0.target == group.target && $0.kind == group.kind
        }
        guard moved.allSatisfy({ $0.count < 2 }) else { return nil }
        let isLoad = self.run.report.traffic?.by == .load
        let client = group.caller ?? (isLoad ? "the generated load" : "the program")
        let isSeen = group.mostlyFailed && self.isSubstantial(group.failing?.length ?? 0)
        guard isSeen || self.fellSilent(group) else { return nil }
        return FailureCause(
            kind: .noFailover,
            sentence: isSeen
                ? "\(client) kept using \(group.region), where \(group.failures) in \(time)"
                : "\(group.region) went down, and \(client) moved its \(group.kind.rawValue)s "
                    + "to no new region for \(time)"
        )
    }

    /// Explains downtime behind a global endpoint by the phases of its first failover.
    private var slowEndpoint: FailureCause? {
        let phases: [ExperimentMetric] = [
            .failoverDetection, .failoverDecision, .failoverRedirection,
        ]
        let times = phases.compactMap { self.run.report.metric($0)?.value }
        guard times.count == phases.count else {
            guard self.run.observed.hasDNSChanged == false,
                let group = self.requests.first(where: \.mostlyFailed)
            else { return nil }
            let time = CauseText.duration(self.period.length)
            return FailureCause(
                kind: .noFailover,
                sentence: "DNS never pointed to another region, while \(group.failures) in \(time)"
            )
        }
        let (change, redirection) = (times[0] + times[1], times[2])
        guard self.isSubstantial(max(change, redirection)) else { return nil }
        return FailureCause(
            kind: change < redirection ? .slowRedirection : .slowDetection,
            sentence: "DNS changed \(CauseText.duration(change)) after the fault, and clients "
                + "followed \(CauseText.duration(redirection)) later"
        )
    }
}
