public import History

/// Runs the checks of a plan over a history.
public enum HistoryChecker {
    /// Checks a history, by default with every check that it has data for.
    public static func check(_ history: History, _ plan: CheckPlan = CheckPlan()) -> CheckReport {
        do throws(EvidenceError) {
            return self.check(try Evidence(history), history.names, plan)
        } catch {
            let check = plan.checks?.first ?? .linearizability
            var result = CheckResult(check)
            result.verdict = .unknown(error.message)
            return CheckReport(results: [result])
        }
    }

    public static func check(
        _ evidence: Evidence,
        _ names: HistoryNames,
        _ plan: CheckPlan = CheckPlan()
    ) -> CheckReport {
        let file = HistoryIndex(evidence, names)
        let wanted = plan.checks ?? Check.allCases
        let has = { (group: Check.Group) in wanted.contains { $0.group == group } }
        var results: [CheckResult] = []
        for kind in [Check.linearizability, .acrossRegions] where wanted.contains(kind) {
            var check = LinearizabilityCheck(kind, file, plan)
            results.append(check.run())
        }
        if wanted.contains(.sameOrder) { results.append(SameOrderCheck(file, plan).run()) }
        if has(.transactions) {
            var check = TransactionCheck(file, plan)
            results.append(check.run())
        }
        let lost = has(.lww) ? file.losses().writes : []
        if has(.lww) { results += self.checkLastWriterWins(file) + [self.lostWritesResult(lost)] }
        if has(.sessions) {
            var check = SessionCheck(file, plan)
            results += check.run()
        }
        if has(.pages) {
            var check = PaginationCheck(file)
            results.append(check.run())
        }
        if has(.staleness) {
            var check = StalenessCheck(file, plan)
            results.append(check.run())
        }
        var report = self.makeReport(from: results, wanted: wanted, evidence: evidence, isExplicit: plan.checks != nil)
        if has(.lww), !evidence.applied.isEmpty {
            report.lostToConflicts = lost.count { $0.winner != nil }
        }
        return report
    }

    /// Checks that each key is linearizable across all regions, regardless of its table's mode.
    public static func checkAcrossRegions(_ evidence: Evidence, _ names: HistoryNames) -> CheckResult {
        var plan = CheckPlan(checks: [.acrossRegions])
        plan.treatsAllAsStrong = true
        return self.check(evidence, names, plan).results[0]
    }

    private static func checkLastWriterWins(_ file: HistoryIndex) -> [CheckResult] {
        var convergence = ConvergenceCheck(file)
        convergence.run()
        var replicas = ReplicaCheck(file)
        replicas.run()
        var timestamps = TimestampCheck(file)
        var conflicts = ConflictCheck(file)
        return convergence.results + replicas.results + [
            timestamps.run(), conflicts.run(),
        ]
    }

    /// Reports the number of lost writes, which can exceed the number of conflict losers.
    private static func lostWritesResult(_ lost: [LostWrite]) -> CheckResult {
        var result = CheckResult(.conflicts)
        result.metrics = [CheckMetric("acknowledged writes overwritten", lost.count)]
        return result
    }

    /// Builds the report in the order of `Check.allCases`, merging partial results of one check.
    private static func makeReport(
        from parts: [CheckResult],
        wanted: [Check],
        evidence: Evidence,
        isExplicit: Bool
    ) -> CheckReport {
        let lacksFinals =
            evidence.finals.isEmpty && evidence.operations.contains(where: \.mayHaveWritten)
        var results: [CheckResult] = []
        var leftOut: [Check] = []
        for check in Check.allCases where wanted.contains(check) {
            var result = CheckResult(check)
            for part in parts where part.check == check {
                result.verdict = result.verdict.combined(with: part.verdict)
                // Partial results cover the same subjects.
                result.judged = max(result.judged, part.judged)
                result.violations += part.violations
                result.metrics += part.metrics
                result.notices += part.notices
                result.isTruncated = result.isTruncated || part.isTruncated
            }
            if check.needsFinals, lacksFinals, let why = evidence.missingFinalsReason {
                result.verdict = .unknown("the history ends \(why)")
            } else if result.judged == 0, result.verdict.isValid {
                // A requested group must have checked at least one subject.
                let hasOthers = parts.contains {
                    wanted.contains($0.check) && $0.check.group == check.group && $0.judged > 0
                }
                // Requesting the entire group does not imply that there is an MRSC table.
                let isIncidental = check.isStrongTableOnly && wanted.contains(.linearizability)
                guard isExplicit, !hasOthers, !isIncidental else {
                    if check.needsFinals, lacksFinals { leftOut.append(check) }
                    continue
                }
                result.verdict = .unknown("the history contains no data for this check")
            }
            results.append(result)
        }
        return CheckReport(results: results, skipped: leftOut)
    }
}
