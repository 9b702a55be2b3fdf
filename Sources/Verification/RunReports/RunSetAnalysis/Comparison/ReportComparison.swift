/// The differences between two runs or two sets; only a regression fails.
public struct ReportComparison: Sendable {
    public let rows: [RowComparison]
    public let notes: [String]
    /// The reason why the comparison cannot pass even if its rows do.
    public let inconclusiveReason: String?
    private let isSingleRun: Bool

    public init(before: ComparedReport, after: ComparedReport) throws(ReportError) {
        guard before.isSingleRun == after.isSingleRun else {
            throw ReportError(
                message:
                    "a single run cannot be compared with a set or with both consistency modes",
                hint: "Give two runs or two sets. Each run of a set has a folder of its own."
            )
        }
        let earlier = Dictionary(uniqueKeysWithValues: before.rows.map { ($0.name, $0) })
        let later = Set(after.rows.map(\.name))
        guard !later.isDisjoint(with: earlier.keys) else {
            throw ReportError(
                message: "the sets have no row in common: one begins with \(before.rows[0].name), "
                    + "the other with \(after.rows[0].name)",
                hint: "Run both with the same --scenarios and --vary."
            )
        }
        for row in after.rows {
            let clocks = [earlier[row.name], row].map { Set(($0?.runs ?? []).map(\.clock)) }
            guard clocks[0] != clocks[1], !clocks.contains(where: \.isEmpty) else { continue }
            throw ReportError(
                message: "one side kept real time, and the other skipped the waiting"
                    + (after.isSingleRun ? "" : ", in the row \(row.name)"),
                hint: "Run both with the same --clock."
            )
        }
        let tested = TestedFaults(after.rows)
        let known = Self.findKnownAnomalies(before: before, after: after)
        self.rows =
            after.rows.map {
                RowComparison(
                    name: $0.name,
                    before: earlier[$0.name],
                    after: $0,
                    tested: tested,
                    knownAnomaly: known[$0.name]
                )
            }
            + before.rows.filter { !later.contains($0.name) }.map {
                RowComparison(name: $0.name, before: $0, after: nil, tested: tested)
            }
        self.inconclusiveReason =
            after.rows.contains(where: \.verdict.isConclusive)
            ? after.inconclusiveReason : "the later results have neither a PASS nor a FAIL"
        self.isSingleRun = after.isSingleRun
        self.notes = Self.notes(before: before, after: after)
    }

    /// Returns, by row, the anomaly that caused its failure and that the earlier trials had too.
    private static func findKnownAnomalies(before: ComparedReport, after: ComparedReport)
        -> [String: String]
    {
        let findings = FindingGroups(after.rows.filter(\.hasTrials).map { [$0] })
        let failed = Set(before.rows.flatMap(\.runs).flatMap(\.failedChecks))
        var known: [String: String] = [:]
        for row in after.rows where !row.hasTrials {
            let causes = Set(row.runs.filter { $0.verdict == .failed }.map(findings.anomaly))
            guard causes.count == 1, case let anomaly?? = causes.first,
                failed.contains(RunCheck.text(excluding: anomaly))
            else { continue }
            known[row.name] = anomaly
        }
        return known
    }

    private static func notes(before: ComparedReport, after: ComparedReport) -> [String] {
        var notes: [String] = []
        if before.title != after.title {
            notes.append("The experiments differ: \"\(before.title)\" and \"\(after.title)\".")
        }
        if before.isSimulated != after.isSimulated {
            notes.append("One side is simulated, and the other is real.")
        }
        if before.isRepeated || after.isRepeated {
            notes.append("Repeated runs are compared by their worst values, which vary too.")
        }
        let once = [before, after].filter { !$0.isRepeated }.flatMap(\.rows)
        if once.contains(where: { $0.runs.count == 1 }) {
            notes.append("The spread of a single run is unknown, so a small change may be noise.")
        }
        return notes
    }

    public var verdict: RunVerdict {
        RunVerdict(
            worstOf: self.rows.map(\.verdict) + (self.inconclusiveReason == nil ? [] : [.notRun])
        )
    }

    public var reason: String {
        let place = { (count: Int) in
            self.rows.count == 1 ? "" : " in \(count) of \(self.rows.count) rows"
        }
        let passed = self.rows.filter { $0.verdict == .passed }
        let counts = [
            ("regression", self.rows.count { $0.verdict == .failed }),
            ("a regression cannot be excluded", self.rows.count { $0.verdict == .inconclusive }),
            ("still failing", passed.count { $0.after?.verdict == .failed }),
            ("still inconclusive", passed.count { $0.after?.verdict == .inconclusive }),
            ("not tested", passed.count { $0.after?.verdict == .notTested }),
        ]
        var parts = counts.filter { $0.1 > 0 }.map { $0 + place($1) }
        if self.verdict == .passed { parts.insert("no regression", at: 0) }
        if let inconclusiveReason { parts.append(inconclusiveReason) }
        return parts.joined(separator: "; ")
    }

    /// Returns the form that reports store and views render; `source` names the earlier results.
    public func result(source: String) -> BaselineResult {
        BaselineResult {
            $0.verdict = self.verdict
            $0.reason = self.reason
            $0.rows = self.rows.map(\.result)
            $0.notes = self.notes
            $0.source = source
            $0.isSingleRun = self.isSingleRun
        }
    }
}
