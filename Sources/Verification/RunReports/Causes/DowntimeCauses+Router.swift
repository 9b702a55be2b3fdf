import DNSFailover

/// The reasons why a router kept sending customers to a region that failed them.
extension DowntimeCauses {
    var stuckConnections: FailureCause? {
        guard let group = self.calls.first(where: { self.isSubstantial($0.stuck?.length ?? 0) })
        else { return nil }
        return FailureCause(
            kind: .stuckConnections,
            sentence: "open connections kept calling \(group.region) for "
                + "\(CauseText.duration(group.stuck?.length ?? 0)) after DNS had moved their "
                + "customers"
        )
    }

    var noHealthyRegion: FailureCause? {
        let regions = self.run.routedRegions
        let time = regions.reduce([self.period]) { parts, region in
            parts.flatMap { self.run.unhealthyParts(of: $0, in: region) }
        }.map(\.length).reduce(0, +)
        guard !regions.isEmpty, self.isSubstantial(time) else { return nil }
        var cause = FailureCause(
            kind: .noHealthyRegion,
            sentence: "health checks failed in \(regions.joined(separator: " and ")), which left "
                + "no healthy region for \(CauseText.duration(time))"
        )
        if regions.count == 1 { cause.remedy = "Run the service in a second region." }
        return cause
    }

    /// Explains the calls to the region that failed for the longest time.
    var misroutedCalls: FailureCause? {
        guard let group = self.calls.max(by: { $0.failing?.length ?? 0 < $1.failing?.length ?? 0 }),
            let failing = group.failing, self.isSubstantial(failing.length)
        else { return nil }
        let unhealthy = self.run.unhealthyParts(of: failing, in: group.region)
        if let first = unhealthy.first, let last = unhealthy.last {
            // Customers may have left and returned, so later failures say nothing about the switch.
            let later = failing.until - last.until
            guard self.isSubstantial(later) else {
                let before = ReportPeriod(from: failing.from, until: last.until)
                return self.explainSwitch(from: group.region, failing: before, unhealthy: first)
            }
            return FailureCause(
                kind: .checksPassed,
                sentence: "calls to \(group.region) still failed \(CauseText.duration(later)) "
                    + "after its health checks passed again"
            )
        }
        let requests = self.requests.first {
            $0.home == group.region && $0.mostlyFailed && 2 * $0.failed >= group.failed
        }
        return self.explainOperator(of: group, failing: failing)
            ?? self.explainHealth(
                of: group,
                failing: failing,
                failures: (requests ?? group).failures
            )
    }

    /// Explains failures that no health check ended, by what the operator did.
    private func explainOperator(of group: ReportedTraffic, failing: ReportPeriod) -> FailureCause?
    {
        let actions = (self.run.report.router?.operatorActions ?? []).filter {
            $0.region == group.region && !$0.isFailback
        }
        let switches = self.run.eventTimes(.switchedOff, in: group.region)
        let isDuring = { (time: Seconds) in failing.from <= time && time <= failing.until + 1 }
        if let time = actions.map(\.at).first(where: isDuring) {
            let (before, after) = (time - failing.from, max(0, failing.until - time))
            let hasSwitched = switches.contains { $0 >= time }
            return FailureCause(
                kind: before >= after
                    ? .slowOperator : hasSwitched ? .slowRedirection : .noFailover,
                sentence: "calls failed in \(group.region) for \(CauseText.duration(before)) "
                    + "before the operator acted, and for \(CauseText.duration(after)) after"
                    + (hasSwitched ? "" : "; the runbook did not switch its routing control off")
            )
        }
        guard let routing = self.run.observed.routing, routing.hasChecks == false else {
            return nil
        }
        let isUnattended = routing.hasOperator != true && switches.isEmpty
        return FailureCause(
            kind: switches.contains(where: isDuring) ? .slowRedirection : .noFailover,
            sentence: "customers stayed in \(group.region), where \(group.failures) for "
                + CauseText.duration(failing.length)
                + (isUnattended ? "; the router has no health check and no operator" : "")
        )
    }

    /// Explains failures in a region that the router considered healthy throughout.
    private func explainHealth(of group: ReportedTraffic, failing: ReportPeriod, failures: String)
        -> FailureCause?
    {
        guard let routing = self.run.observed.routing else { return nil }
        let (interval, timeout) = (routing.interval, routing.timeout)
        let (region, time) = (group.region, CauseText.duration(failing.length))
        let hasFailedCheck = self.run.eventTimes(.checkFailed, in: region).contains {
            failing.from - interval <= $0 && $0 <= failing.until
        }
        // Passed checks leave no event, so one must have been due and have had time to fail.
        guard !hasFailedCheck, failing.length > interval + timeout else {
            return FailureCause(
                kind: .slowDetection,
                sentence: "health checks every \(CauseText.duration(interval)) did not mark "
                    + "\(region) unhealthy while \(failures) for \(time)"
            )
        }
        for requests in self.requests where requests.home == region {
            guard let hang = self.explainLongWait(of: requests) else { continue }
            return hang.appending(", while its health checks passed")
        }
        let isStandby =
            group.earlier == 0 && self.calls.contains { $0.region != region && $0.earlier > 0 }
        return FailureCause(
            kind: isStandby ? .standbyFailed : .checksPassed,
            sentence: (isStandby
                ? "customers moved to \(region), whose health checks"
                : "health checks in \(region)")
                + " passed while \(failures) for \(time)"
        )
    }

    /// Splits the failures at the moment when the router marked the region unhealthy.
    private func explainSwitch(from region: String, failing: ReportPeriod, unhealthy: ReportPeriod)
        -> FailureCause
    {
        let (detection, rest) = (unhealthy.from - failing.from, failing.until - unhealthy.from)
        guard detection < rest else {
            return FailureCause(
                kind: .slowDetection,
                sentence: "calls failed for \(CauseText.duration(detection)) before health checks "
                    + "marked \(region) unhealthy, and for \(CauseText.duration(rest)) after"
            )
        }
        // A TTL that is much shorter than the delay does not explain it.
        let ttl = self.run.observed.routing.flatMap { 2 * $0.ttl >= rest ? $0.ttl : nil }
        return FailureCause(
            kind: .slowRedirection,
            sentence: "calls still went to \(region) for \(CauseText.duration(rest)) after health "
                + "checks marked it unhealthy"
                + (ttl.map { " (TTL \(CauseText.duration($0)))" } ?? "")
        )
    }
}
