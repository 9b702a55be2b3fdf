import ExperimentMetrics

/// The sentences that report failed expectations.
enum ExpectationFailureText {
    /// `rto was 6.9 s (limit 2 s)`, for the expectation written as `rto < 2s`.
    static func describeFailure(
        of expectation: String,
        relation: Expectation.Comparison,
        measured: String,
        limit: String
    ) -> String {
        let metric = expectation.prefix { !UnresolvedExpectation.signs.contains($0) }
            .split(whereSeparator: \.isWhitespace)
        let bound =
            switch relation {
            case .below: measured == limit ? "expected less than" : "limit"
            case .atMost: "limit"
            case .above: "expected more than"
            case .atLeast: "expected at least"
            case .equal: "expected"
            }
        let shortLimit = limit.replacing(".0 ", with: " ")
        let name = metric.joined(separator: " ")
        let finding =
            switch name {
            case "lost", "overwritten":
                "\(measured) \(measured == "1" ? "write was" : "writes were") \(name)"
            case "discarded":
                "\(measured) \(measured == "1" ? "version was" : "versions were") discarded"
            case _ where metric.first == "repeated":
                "\(measured) \(measured == "1" ? "call" : "calls")"
                    + (metric.count > 1 ? " to \(metric[metric.count - 1])" : "")
                    + " repeated an earlier one"
            case _ where name.hasSuffix("s") && Int(measured) != nil:
                "the number of \(name) was \(measured)"
            default: "\(name) was \(measured)"
            }
        return "\(finding) (\(bound) \(shortLimit))"
    }

    /// `1 of 4 expectations failed: rto was 6.9 s (limit 2 s)`, which follows `FAIL: `.
    static func summarizeFailures(_ failures: [String], of total: Int) -> String {
        let count = total > 1 ? "\(failures.count) of \(total) expectations failed: " : ""
        let rest = failures.count - self.listedMax
        return count + failures.prefix(self.listedMax).joined(separator: "; ")
            + (rest > 0 ? "; and \(rest) more" : "")
    }

    private static let listedMax = 2
}
