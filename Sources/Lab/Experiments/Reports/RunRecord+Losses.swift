import ExperimentMetrics
import UserText

/// Advice on limits that fail only because of items such as a health check's.
extension RunRecord {
    /// Names the limit that leaves out the items, for each failed limit whose losses allow that.
    var lossExclusionNotes: [String] {
        self.plan.expectations.compactMap { limit in
            guard limit.subject.metric.countsLosses, limit.relation.isUpperBound,
                limit.evaluate(self.measures.measureMetric(limit.subject)) == .failed,
                let exclusion = self.measures.findExclusion(for: limit.subject)
            else { return nil }
            var subject = limit.subject
            subject.table = subject.table ?? exclusion.onlyTable
            subject.excludedPrefixes += exclusion.prefixes
            let words =
                [subject.metric.displayName, subject.table.map { "on \($0)" }]
                + [subject.keyPrefix.map { "prefix \($0)" }]
                + subject.excludedPrefixes.map { "except prefix \($0)" }
            let text =
                words.compactMap { $0 }.joined(separator: " ")
                + " \(limit.relation.rawValue) \(limit.limit)"
            // A key with a space or an operator cannot be written in a limit.
            guard (try? ExpectationParser(self.plan).parse(text))?.subject == subject else {
                return nil
            }
            let items = exclusion.prefixes.joined(separator: " and ")
            let note =
                "\"\(limit.text)\" failed only on \(items), "
                + "which the services write without a customer's call, as a health check does. "
                + "If no customer's data is there, expect \"\(text)\" instead."
            return TextEscaper.escapeForTerminal(note, max: 1_000)
        }
    }
}
