/// A bar chart of one metric, with a bar for each setting and an axis that starts at zero.
public struct SettingChart: Sendable {
    public struct Bar: Sendable {
        public let label: String
        public let text: String
        /// The verdict of the setting over all scenarios.
        public let verdict: RunVerdict
        /// The lowest and the highest value, as shares of the axis; nil if they are unknown.
        public let extent: ClosedRange<Double>?
    }

    public let title: String
    public let bars: [Bar]

    /// Returns a chart for each metric that has a known value other than the ideal one.
    public static func charts(of report: RunSetReport) -> [SettingChart] {
        let rows = report.rows.filter { !$0.values.isEmpty && $0.verdict != .notApplicable }
        var bySetting = Dictionary(grouping: rows, by: \.setting)
        let groups = rows.compactMap { bySetting.removeValue(forKey: $0.setting) }
        guard !report.kind.isSearch, groups.count > 1 else { return [] }
        return RunMetric.allCases.compactMap { SettingChart($0, groups: groups) }
    }

    private init?(_ metric: RunMetric, groups: [[RunSetRow]]) {
        let spreads = groups.map { rows in
            rows.compactMap { $0.spread(of: metric) }.max {
                ($0.hasNever ? 1 : 0, $0.worstReportedCost) < (
                    $1.hasNever ? 1 : 0, $1.worstReportedCost
                )
            }
        }
        let samples = spreads.flatMap { $0?.samples ?? [] }
        guard samples.contains(where: { $0.reportedCost > 0 }) else { return nil }
        let highest = { (samples: [MetricBounds]) in samples.map { $0.high ?? $0.low }.max() ?? 0 }
        // A shorter axis would make a few milliseconds of RPO look like a large difference.
        let axis = max(highest(samples), metric.isLatency ? 0.01 : 1)
        self.title =
            metric.title + (metric.isLatency ? " before the fault" : "")
            + (groups.contains { $0.count > 1 } ? ", worst scenario" : "")
        self.bars = zip(groups, spreads).map { rows, spread in
            let unknown = rows.count { $0.spread(of: metric) == nil }
            let suffix = unknown > 0 ? " (\(unknown) unknown)" : ""
            return Bar(
                label: rows[0].setting,
                text: spread.map { $0.text + suffix } ?? "unknown",
                verdict: rows.count == 1 ? rows[0].verdict : TestedFaults(rows).verdict,
                extent: spread.map { ($0.range.low / axis)...(highest($0.samples) / axis) }
            )
        }
    }
}
