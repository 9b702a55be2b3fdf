import JSON

/// The answer to "which setting is best?" for a set that varies values.
///
/// Only a setting whose scenarios pass as a set can lead. It is the best if, against each other
/// such setting, it is better in some metric and worse in none. Metrics are never weighted.
public struct SettingRanking: Sendable {
    private struct Setting {
        let name: String
        let rows: [RunSetRow]
        let verdict: RunVerdict

        /// Pairs the rows of two settings by their scenario.
        func pairs(with other: Setting) -> [(RunSetRow, RunSetRow)] {
            self.rows.compactMap { row in
                other.rows.first { $0.scenario == row.scenario }.map { (row, $0) }
            }.filter { $0.verdict.isConclusive && $1.verdict.isConclusive }
        }

        /// Describes each metric that is better here, in the first scenario that shows it.
        func advantages(over other: Setting) -> [String] {
            let pairs = self.pairs(with: other)
            return RunMetric.allCases.compactMap { metric in
                pairs.first { $0.isBetter(than: $1, in: metric) }.map { own, others in
                    let place = self.rows.count > 1 ? " in \(own.scenario ?? "")" : ""
                    return "\(metric.title) (\(own.text(of: metric)) against "
                        + "\(others.text(of: metric))\(place))"
                }
            }
        }

        /// Whether the other setting has a scenario or a metric that may be worse here.
        func isLessKnown(than other: Setting) -> Bool {
            let pairs = self.pairs(with: other)
            return pairs.count < other.rows.count
                || pairs.contains { own, others in
                    RunMetric.allCases.contains {
                        own.spread(of: $0)?.range.high == nil
                            && others.spread(of: $0)?.range.high != nil
                    }
                }
        }

        /// The latency of a single run can prevent a win, but is too noisy to decide one.
        func dominates(_ other: Setting) -> Bool {
            let leads = self.pairs(with: other).contains { own, others in
                let isRepeated = min(own.runs.count, others.runs.count) > 1
                return RunMetric.allCases.contains {
                    (isRepeated || !$0.isLatency) && own.isBetter(than: others, in: $0)
                }
            }
            return leads && other.advantages(over: self).isEmpty
                && !self.isLessKnown(than: other)
        }
    }

    /// The single best setting, if there is one.
    public let best: String?
    /// The passing settings that the measurements cannot rule out.
    public let leaders: [String]
    public let answer: String
    /// The trade-offs, and the limits of the answer.
    public let details: [String]
    private let isSpreadKnown: Bool

    private static let listedMax = 6

    /// Returns nil unless the set has two settings or more.
    public init?(_ report: RunSetReport) {
        let settings = Self.settings(of: report)
        guard !report.kind.isSearch, settings.count > 1 else { return nil }
        let passing = settings.filter { $0.verdict == .passed }
        // Dominance with tolerances is not transitive, so only an undominated setting excludes one.
        let top = passing.filter { setting in !passing.contains { $0.dominates(setting) } }
        let leaders = passing.filter { setting in !top.contains { $0.dominates(setting) } }
        let open = settings.filter { !$0.verdict.isConclusive }
        self.leaders = leaders.map(\.name)
        self.best = leaders.count == 1 && open.isEmpty ? leaders[0].name : nil
        self.isSpreadKnown = !report.rows.contains { $0.runs.count == 1 }
        self.answer = Self.conclude(leaders: leaders, passing: passing, isFinal: open.isEmpty)
        var details = Self.tradeOffs(of: leaders, among: settings)
        if !open.isEmpty { details.append("Not ranked, for lack of a result: \(Self.list(open)).") }
        if !self.isSpreadKnown {
            details.append("The spread of a single run is unknown; --repeat 3 measures it.")
        }
        self.details = details
    }

    private static func settings(of report: RunSetReport) -> [Setting] {
        var groups = Dictionary(grouping: report.rows, by: \.setting)
        return report.rows.map(\.setting).compactMap { name in
            guard let group = groups.removeValue(forKey: name), !name.isEmpty else { return nil }
            let rows = group.filter { $0.verdict != .notApplicable && $0.verdict != .notTested }
            return Setting(name: name, rows: rows, verdict: TestedFaults(group).verdict)
        }
    }

    private static func list(_ settings: [Setting]) -> String {
        let rest = settings.count - self.listedMax
        return settings.prefix(self.listedMax).map(\.name).joined(separator: ", ")
            + (rest > 0 ? " and \(rest) more" : "")
    }

    private static func conclude(leaders: [Setting], passing: [Setting], isFinal: Bool) -> String {
        guard let first = leaders.first else { return "No setting is best: none passed." }
        if leaders.count == 1 {
            let start = "\(isFinal ? "Best" : "Best so far"): \(first.name)"
            let rest = passing.filter { $0.name != first.name }
            let second = rest.first { setting in !rest.contains { $0.dominates(setting) } }
            guard let other = second ?? rest.first else {
                return start + ", the only setting that passed."
            }
            return "\(start). It \(self.describeLead(of: first, over: other))."
        }
        let anyPair = { (test: (Setting, Setting) -> Bool) in
            leaders.contains { one in leaders.contains { test(one, $0) } }
        }
        let why =
            anyPair { $0.isLessKnown(than: $1) }
            ? "some of their metrics are unknown"
            : anyPair { !$0.advantages(over: $1).isEmpty }
                ? "none is clearly ahead of the others without a trade-off"
                : "their differences are within the spread or the measurement's resolution"
        return "No single best among \(self.list(leaders)): \(why)."
    }

    private static func describeLead(of setting: Setting, over other: Setting) -> String {
        "beats \(other.name) on " + setting.advantages(over: other).joined(separator: ", ")
    }

    /// Lists what the choice of a leader gives up, also against settings that failed.
    private static func tradeOffs(of leaders: [Setting], among settings: [Setting]) -> [String] {
        let ordered = leaders + settings.filter { $0.verdict == .failed }
        let lines = ordered.compactMap { setting in
            leaders.first { !setting.advantages(over: $0).isEmpty }.map {
                "Trade-off: \(setting.name) \(setting.verdict == .failed ? "failed, but " : "")"
                    + self.describeLead(of: setting, over: $0) + "."
            }
        }
        return Array(lines.prefix(self.listedMax))
    }

    var json: JSONValue {
        [
            "best": .stringOrNull(self.best), "leaders": .array(self.leaders.map { .string($0) }),
            "answer": .string(self.answer), "details": .array(self.details.map { .string($0) }),
            "isSpreadKnown": .bool(self.isSpreadKnown),
        ]
    }
}
