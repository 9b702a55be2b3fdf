import ExperimentMetrics
import Topology

/// The parts of an expectation such as `rto in us-east-1 < 10 s`, before its metric is known.
struct UnresolvedExpectation {
    /// The characters of operators.
    static let signs: Set<Character> = ["<", ">", "=", "≤", "≥", "≠"]
    private static let aliases = ["==": "=", "≤": "<=", "≥": ">="]

    /// The words before the operator.
    let subject: [String]
    let relation: Expectation.Comparison
    /// The words after the operator; at least one.
    var limit: [String]

    /// Splits a line at its operator; `example` is a valid line for error messages.
    init(_ text: String, example: String) throws(ExperimentSyntaxError) {
        func makeSyntaxError(_ cause: String) -> ExperimentSyntaxError {
            ExperimentSyntaxError(message: "\(ExperimentReader.quoted(text)) \(cause)")
        }
        guard var start = text.firstIndex(where: Self.signs.contains) else {
            throw makeSyntaxError("has no limit; write \(example)")
        }
        let rest = text[start...].drop(while: Self.signs.contains)
        if text[..<start].last == "!", text[start] == "=" { start = text.index(before: start) }
        let sign = String(text[start..<rest.startIndex])
        guard let relation = Expectation.Comparison(rawValue: Self.aliases[sign] ?? sign) else {
            throw makeSyntaxError(
                "has the unknown operator \(ExperimentReader.quoted(sign)); use <, <=, =, >= or >"
            )
        }
        guard !rest.contains(where: Self.signs.contains) else {
            throw makeSyntaxError(
                "has more than one operator; write one expectation for each limit"
            )
        }
        self.subject = text[..<start].split(whereSeparator: \.isWhitespace).map(String.init)
        self.relation = relation
        self.limit = rest.split(whereSeparator: \.isWhitespace).map(String.init)
        guard !self.limit.isEmpty else {
            throw makeSyntaxError("has no value after the operator; write \(example)")
        }
    }

    var limitText: String { self.limit.joined(separator: " ") }

    /// The limit in the meters' form of a unit; nil if it has another unit.
    ///
    /// Zero needs no unit.
    func parseLimit(in unit: ExperimentMetric.Unit) -> UInt64? {
        guard self.limitText != "0" else { return 0 }
        return switch unit {
        case .time, .longTime: try? UnitValueParser.parseDuration(self.limitText)
        case .count: UInt64(self.limitText)
        case .ratio: Double(self.limitText).flatMap { UInt64(exactly: ($0 * 1e3).rounded()) }
        case .share: (try? UnitValueParser.parsePartsPerMillion(self.limitText)).map { UInt64($0) }
        }
    }
}
