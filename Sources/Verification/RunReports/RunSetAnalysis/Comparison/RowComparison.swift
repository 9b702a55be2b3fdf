import ExperimentMetrics
import History
import JSON

/// The differences between the rows of one name in two reports.
public struct RowComparison: Sendable {
    public let name: String
    public let before: RunSetRow?
    public let after: RunSetRow?
    /// The anomaly behind the later failure, if the earlier trials had found it.
    ///
    /// A timed run meets a race only by chance, so the earlier row may have passed.
    private let knownAnomaly: String?
    public private(set) var changes: [RowChange] = []

    /// Failed for a regression, and inconclusive if one cannot be excluded.
    public var verdict: RunVerdict {
        let kinds = self.changes.map(\.kind)
        return kinds.contains(.regression)
            ? .failed : kinds.contains(.unknown) ? .inconclusive : .passed
    }

    /// `tested` describes the report to which `after` belongs.
    init(
        name: String,
        before: RunSetRow?,
        after: RunSetRow?,
        tested: TestedFaults,
        knownAnomaly: String? = nil
    ) {
        (self.name, self.before, self.after) = (name, before, after)
        self.knownAnomaly = knownAnomaly
        guard let after, after.verdict != .notApplicable else {
            if let before, before.verdict != .notApplicable {
                let why = after?.explanation.map { "no longer applies: " + $0 }
                self.add(.unknown, "row", why ?? "missing from the later results")
            }
            return
        }
        self.compareVerdicts(after, gaps: tested.gaps(of: after))
        guard let before, !before.runs.isEmpty, !after.runs.isEmpty else { return }
        self.compareChecks(before, after)
        for metric in RunMetric.allCases { self.compare(metric, before, after) }
    }

    private mutating func add(_ kind: RowChange.Kind, _ subject: String, _ text: String) {
        self.changes.append(RowChange(kind: kind, subject: subject, text: text))
    }

    private mutating func compareVerdicts(_ after: RunSetRow, gaps: Set<RecordedFault.Kind>) {
        let old = self.before?.verdict
        let text =
            "\(old?.label ?? "new row") → \(after.verdict.label)"
            + (after.explanation.flatMap { $0.isEmpty ? nil : ": " + $0 } ?? "")
        let hasGap = { (run: RunSummary) in run.isPartial || run.result == .inconclusive }
        let hadGap = self.before?.runs.contains(where: hasGap) ?? false
        // A run without expectations in its report ended before it could measure anything.
        let isFinished =
            after.isComplete
            && !after.runs.contains { $0.verdict == .inconclusive && $0.checks.isEmpty }
        switch after.verdict {
        case .passed:
            if old != .passed { self.add(old == .failed ? .better : .note, "verdict", text) }
        case .failed where old != .failed && !self.failsByChance:
            self.add(.regression, "verdict", text)
        case .failed:
            if old != .failed { self.add(.note, "verdict", text) }
            if !isFinished || !hadGap && after.runs.contains(where: hasGap) {
                self.add(.unknown, "verdict", "a run is missing, unfinished or inconclusive")
            }
        case .inconclusive where old == .inconclusive && hadGap && isFinished:
            self.add(.note, "verdict", text)
        case .notTested:
            // The passes of earlier releases do not tell whether a customer met their faults.
            let tested = old == .failed ? gaps : self.before?.metFaults ?? []
            if !gaps.isDisjoint(with: tested) {
                self.add(.unknown, "verdict", text)
            } else if old != .notTested {
                self.add(.note, "verdict", text)
            }
        default: self.add(.unknown, "verdict", text)
        }
    }

    // MARK: Expectations

    /// Whether a row with an earlier result fails only as its known anomaly can make it fail.
    ///
    /// A run's cause explains one expectation, so a second failed one may have a new cause.
    private var failsByChance: Bool {
        let failed = (self.after?.runs ?? []).flatMap(\.checks).filter { $0.result == .failed }
        return self.before?.hasResult == true && Set(failed.map(\.key)).count == 1
            && failed.allSatisfy(self.isChance)
    }

    /// Whether a failed check counts no more events of the known anomaly than a run can miss.
    private func isChance(_ check: RunCheck) -> Bool {
        guard self.knownAnomaly != nil, check.value?.unit == .count, !check.isReversed(for: .count),
            let none = MetricSpread([MetricBounds(unit: .count, low: 0, high: 0)])
        else { return false }
        let tolerance = self.tolerance(.count, isLatency: false)
        return tolerance.judge(before: none, after: MetricSpread([check.value])) == nil
    }

    private mutating func compareChecks(_ before: RunSetRow, _ after: RunSetRow) {
        let group = { (row: RunSetRow) in
            Dictionary(grouping: row.runs.flatMap(\.checks), by: \.key)
        }
        let (old, new) = (group(before), group(after))
        var seen: Set<String> = []
        for check in (after.runs + before.runs).flatMap(\.checks)
        where seen.insert(check.key).inserted {
            guard let (kind, text) = self.judge(check, old[check.key] ?? [], new[check.key] ?? [])
            else { continue }
            self.add(kind, check.text, "\"\(check.text)\" \(text)")
        }
    }

    private func judge(_ check: RunCheck, _ old: [RunCheck], _ new: [RunCheck])
        -> (RowChange.Kind, String)?
    {
        let (was, now) = (Set(old.map(\.result)), Set(new.map(\.result)))
        let hasResult = self.after?.hasResult == true
        if now.contains(.failed) {
            if !was.contains(.failed) {
                guard let anomaly = self.knownAnomaly, self.failsByChance else {
                    return (.regression, "newly fails")
                }
                return (.note, "fails through a known anomaly: \(anomaly)")
            }
            if let change = self.judgeKnownFailure(check, old, new) { return change }
        }
        // The verdict's line already covers a row that became inconclusive.
        guard hasResult || self.verdict == .passed else { return nil }
        if now.contains(.inconclusive) {
            return was.contains(.inconclusive) ? nil : (.unknown, "is newly inconclusive")
        }
        if now.isEmpty, !check.isListedOnlyOnFailure { return (.unknown, "is no longer checked") }
        return was.contains(.failed) && !now.contains(.failed) ? (.better, "no longer fails") : nil
    }

    private func judgeKnownFailure(_ check: RunCheck, _ old: [RunCheck], _ new: [RunCheck])
        -> (RowChange.Kind, String)?
    {
        let (was, now) = (old.filter { $0.result == .failed }, new.filter { $0.result == .failed })
        let (oldRuns, newRuns) = (self.before?.runs.count ?? 1, self.after?.runs.count ?? 1)
        let rise = Double(now.count) / Double(newRuns) - Double(was.count) / Double(oldRuns)
        if min(oldRuns, newRuns) >= 5, rise > 0.75 {
            return (
                .regression,
                "fails more often: \(was.count) of \(oldRuns) → \(now.count) of \(newRuns)"
            )
        }
        guard let before = MetricSpread(was.map(\.value)) else { return nil }
        let (after, unit) = (MetricSpread(now.map(\.value)), before.median.unit)
        let tolerance = self.tolerance(unit, isLatency: check.metric == .latency)
        var kind = tolerance.judge(before: before, after: after)
        if let after, check.isReversed(for: unit) {
            kind = tolerance.judge(before: after, after: before)
        }
        return kind.map { ($0, "still fails: \(before.text) → \(after?.text ?? "unknown")") }
    }

    // MARK: Metrics

    private func tolerance(_ unit: MetricUnit, isLatency: Bool) -> RegressionTolerance {
        let resolution = self.before?.runs.map(\.resolution).max() ?? 0
        return RegressionTolerance(unit: unit, isLatency: isLatency, resolution: resolution)
    }

    private mutating func compare(_ metric: RunMetric, _ before: RunSetRow, _ after: RunSetRow) {
        let text = "\(metric.title) \(before.text(of: metric)) → \(after.text(of: metric))"
        guard let old = before.spread(of: metric) else {
            if !metric.isLatency, after.spread(of: metric) != nil {
                self.add(.note, metric.rawValue, text + ", not compared")
            }
            return
        }
        let new = after.spread(of: metric)
        // Not every run reports latencies, and the verdict's line covers a run without results.
        if new == nil, metric.isLatency || self.verdict == .inconclusive { return }
        let tolerance = self.tolerance(metric.unit, isLatency: metric.isLatency)
        if let kind = tolerance.judge(before: old, after: new) {
            self.add(after.hasResult ? kind : .unknown, metric.rawValue, text)
        } else if before.isBetter(than: after, in: metric) {
            self.add(.worse, metric.rawValue, text + ", within the tolerance")
        } else if after.isBetter(than: before, in: metric) {
            self.add(after.verdict.isConclusive ? .better : .note, metric.rawValue, text)
        }
    }

    var result: BaselineResult.Row {
        BaselineResult.Row {
            $0.name = self.name
            $0.verdict = self.verdict
            $0.changes = self.changes
            $0.before = Self.encode(self.before)
            $0.after = Self.encode(self.after)
            $0.failure = self.after == nil ? "the row is missing" : self.after?.explanation
            $0.command = self.after?.command ?? ""
        }
    }

    private static func encode(_ row: RunSetRow?) -> JSONValue {
        guard let row else { return .null }
        var json: JSONValue = [
            "verdict": .string(row.verdict.rawValue), "audit": .stringOrNull(row.audit?.rawValue),
        ]
        for metric in RunMetric.allCases {
            json[metric.rawValue] = row.spread(of: metric)?.range.json ?? .null
        }
        return json
    }
}
