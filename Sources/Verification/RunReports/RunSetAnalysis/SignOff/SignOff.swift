/// The result of `atoll test` as its reader needs it: by objective and by cause, instead of by run.
public struct SignOff: ReportPart {
    /// The facts of a test that none of its runs has.
    public struct Scope: ReportPart {
        /// Sentences on the application, its customers and Atoll's version.
        public var facts: [String] = []
        /// The expectations that Atoll has added to the file's.
        public var assumedObjectives: [String] = []
        public var gaps: [Gap] = []

        public init() {}
    }

    /// One expectation, with its worst result in any run.
    public struct Objective: ReportPart {
        public var text = ""
        public var result = RunVerdict.inconclusive
        public var worst = ""
        /// The row with the worst result; nil if all rows have the same.
        public var row: String?
        public var isAssumed = false

        public init() {}
    }

    /// One cause, with all the rows that it failed.
    public struct Finding: ReportPart {
        /// The anomaly, or the kind of cause.
        public var name = ""
        /// The observations, as sentences and calls in which users' text is not escaped.
        public var details: [String] = []
        /// Nil if the failure has no explanation beyond itself.
        public var fix: String?
        /// The command line that repeats it.
        public var command = ""
        public var rows: [String] = []
        /// Equal for one finding in the reports of a test that is still running.
        public var identity: [String] = []

        public init() {}
    }

    /// Something that the verdict does not cover.
    public struct Gap: ReportPart {
        public var text = ""
        /// The lines for the file, or the command, that would test it.
        public var advice: String?

        public init() {}

        public init(_ text: String, advice: String?) { (self.text, self.advice) = (text, advice) }
    }

    public var objectives: [Objective] = []
    public var findings: [Finding] = []
    public var tested: [String] = []
    public var notTested: [Gap] = []

    public init() {}
}

extension RunSetReport {
    /// Nil unless this is the report of `atoll test`.
    public var signOff: SignOff? {
        guard self.kind == .test else { return nil }
        let scope = self.scope ?? SignOff.Scope()
        return SignOff {
            $0.objectives = self.listObjectives(assuming: scope.assumedObjectives)
            $0.findings = FindingGroups(self.rowsByCause.filter { $0[0].verdict == .failed }).all
            $0.tested = scope.facts + self.assumptions
            $0.notTested = self.gapsOfRows + scope.gaps
        }
    }

    private func listObjectives(assuming assumed: [String]) -> [SignOff.Objective] {
        let results = self.rows.flatMap { row in
            row.runs.flatMap(\.checks).map { (row: row, check: $0) }
        }
        // Each anomaly of the trials is a finding, under one objective.
        let listed = results.filter { !$0.row.hasTrials || !$0.check.isListedOnlyOnFailure }
        let severity = { (check: RunCheck) in
            let rank = check.result == .failed ? 2 : check.result == .passed ? 0 : 1
            return (rank, check.value?.isNever == true ? .infinity : check.value?.reportedCost ?? 0)
        }
        var objectives = listed.groupedInOrder { $0.check.key }.map { group in
            let worst = group.reduce(group[0]) { severity($1.check) > severity($0.check) ? $1 : $0 }
            let isUniform =
                group.count > 1 && group.allSatisfy { severity($0.check) == severity(worst.check) }
            return SignOff.Objective {
                ($0.text, $0.result) = (worst.check.text, worst.check.result)
                let reason = worst.row.hasTrials ? worst.row.runs[0].reason : nil
                $0.worst =
                    reason ?? worst.check.value?.text
                    ?? (worst.check.metric == nil ? "–" : "unknown")
                $0.row = isUniform ? nil : worst.row.name
                $0.isAssumed = assumed.contains(worst.check.text)
            }
        }
        if let headroom = self.headroom {
            objectives.append(
                SignOff.Objective {
                    $0.text = "production's load, \(LoadText.rate(Double(headroom.production)))"
                    ($0.result, $0.worst) = (headroom.verdict, headroom.sentence)
                }
            )
        }
        return objectives
    }

    /// The rows without a PASS or a FAIL, and the failed ones that did not run to their end.
    private var gapsOfRows: [SignOff.Gap] {
        let open = self.rowsByCause.filter { ![.failed, .notApplicable].contains($0[0].verdict) }
        let unfinished = self.rows.filter { $0.verdict == .failed && !$0.isComplete }
        return open.map { rows in
            let names = rows.map(\.name).joined(separator: ", ")
            return SignOff.Gap(
                "\(rows[0].verdict.label) \(names): \(RunSetRow.explain(rows)).",
                advice: rows[0].verdict == .notRun ? nil : rows[0].command
            )
        }
            + unfinished.map {
                SignOff.Gap("The rest of \($0.name): \($0.notRunReason ?? "").", advice: nil)
            }
    }
}
