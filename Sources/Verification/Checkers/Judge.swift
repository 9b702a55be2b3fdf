public import History

/// Runs the checks of a plan over a history.
public enum Judge {
    /// Judges a whole history; without a plan, by all that its contents allow.
    public static func judge(_ history: History, _ plan: CheckPlan = CheckPlan()) -> CheckReport {
        do throws(EvidenceError) {
            return self.judge(try Evidence(history), history.names, plan)
        } catch {
            let check = plan.checks?.first ?? .linearizability
            var result = CheckResult(check)
            result.verdict = .unknown(error.message)
            return CheckReport(results: [result])
        }
    }

    public static func judge(
        _ evidence: Evidence,
        _ names: HistoryNames,
        _ plan: CheckPlan = CheckPlan()
    ) -> CheckReport {
        let file = CaseFile(evidence, names)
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
        if has(.lww) { results += self.lastWriterWins(file) + [self.losses(lost)] }
        if has(.sessions) {
            var check = SessionCheck(file, plan)
            results += check.run()
        }
        if has(.pages) {
            var check = PageCheck(file)
            results.append(check.run())
        }
        if has(.staleness) {
            var check = StalenessCheck(file, plan)
            results.append(check.run())
        }
        var report = self.report(results, wanted, evidence, isExplicit: plan.checks != nil)
        if has(.lww), !evidence.applied.isEmpty {
            report.lostToConflicts = lost.count { $0.winner != nil }
        }
        return report
    }

    /// Whether each key is one register over all regions, whatever kind its table is.
    public static func acrossRegions(_ evidence: Evidence, _ names: HistoryNames) -> CheckResult {
        var plan = CheckPlan(checks: [.acrossRegions])
        plan.takesAllForStrong = true
        return self.judge(evidence, names, plan).results[0]
    }

    private static func lastWriterWins(_ file: CaseFile) -> [CheckResult] {
        var convergence = ConvergenceCheck(file)
        convergence.run()
        var replicas = ReplicaCheck(file)
        replicas.run()
        var stamps = StampCheck(file)
        var conflicts = ConflictCheck(file)
        return convergence.results + replicas.results + [
            stamps.run(), conflicts.run(),
        ]
    }

    /// What conflicts cost is more than their losers.
    private static func losses(_ lost: [LostWrite]) -> CheckResult {
        var result = CheckResult(.conflicts)
        result.figures = [Figure("acknowledged writes overwritten", lost.count)]
        return result
    }

    /// Results in the order of the registry; two parts of one check become one.
    private static func report(
        _ parts: [CheckResult],
        _ wanted: [Check],
        _ evidence: Evidence,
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
                // Two parts look at the same subjects.
                result.judged = max(result.judged, part.judged)
                result.violations += part.violations
                result.figures += part.figures
                result.listed += part.listed
                result.isCut = result.isCut || part.isCut
            }
            if check.needsFinals, lacksFinals, let why = evidence.whyWithoutFinals {
                result.verdict = .unknown("the history ends \(why)")
            } else if result.judged == 0, result.verdict.isValid {
                // Of a group that was asked for, something must have been judged.
                let hasOthers = parts.contains {
                    wanted.contains($0.check) && $0.check.group == check.group && $0.judged > 0
                }
                // Who asks for all of the group has not said that there is a strong table.
                let isIncidental = check.isOfStrongTables && wanted.contains(.linearizability)
                guard isExplicit, !hasOthers, !isIncidental else {
                    if check.needsFinals, lacksFinals { leftOut.append(check) }
                    continue
                }
                result.verdict = .unknown("the history contains no data for this check")
            }
            results.append(result)
        }
        return CheckReport(results: results, leftOut: leftOut)
    }
}
