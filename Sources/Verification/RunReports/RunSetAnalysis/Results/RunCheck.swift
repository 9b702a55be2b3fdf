import ExperimentMetrics
import JSON

/// One expectation of a run, with its result.
struct RunCheck: Equatable, Sendable {
    /// The expectation that `--all-orders` checks.
    static let oneCopyText = "the results of one copy"

    /// The expectation that fails if the trials show an anomaly.
    static func text(excluding anomaly: String) -> String { "no anomaly \"\(anomaly)\"" }

    let text: String
    let kind: CheckKind
    let metric: ExperimentMetric?
    let relation: Expectation.Comparison?
    let result: RunVerdict
    /// The measured value; nil if it is unknown, or if the expectation is not about a metric.
    let value: MetricBounds?

    /// The text without spaces, which identifies the expectation across runs.
    var key: String { self.text.filter { $0 != " " } }

    /// Whether reports have the line only if it fails, like that of a crashed service.
    var isListedOnlyOnFailure: Bool {
        switch self.kind {
        case .metric, .verify: false
        case .service, .program, .template, .operator, .harm: true
        }
    }

    /// Whether the expectation asks for the direction that is usually worse, as in `alarm > 5s`.
    func isReversed(for unit: MetricUnit) -> Bool {
        guard let relation, relation != .equal else { return false }
        return relation.isUpperBound == (unit == .share)
    }

    var json: JSONValue {
        var json: JSONValue = ["text": .string(self.text), "result": .string(self.result.rawValue)]
        if let value { (json["value"], json["unit"]) = (value.json, .string(value.unit.rawValue)) }
        json["kind"] = .string(self.kind.rawValue)
        json["figure"] = self.metric.map { .string($0.rawValue) }
        json["relation"] = self.relation.map { .string($0.rawValue) }
        return json
    }
}

extension RunCheck {
    init(_ check: RunReport.Check, result: RunVerdict) {
        self.text = check.text
        self.kind = check.kind
        self.metric = check.metric
        self.relation = check.relation
        self.result = result
        self.value = check.bounds
    }

    init(_ fields: ReportFields) throws(ReportError) {
        var check = RunReport.Check()
        check.text = try fields.read("text", as: "a string", \.string)
        if let kind: CheckKind = try fields.optional("kind") {
            check.kind = kind
            check.figure = try fields.optional("figure") ?? ""
            check.relation = try fields.optional("relation")
        } else {
            check = ReleasedReport.check(fromText: check.text)
        }
        if fields.json["value"] != nil || fields.json["unit"] != nil {
            let unit = try fields.read("unit", as: "seconds, count or share") {
                $0.string.flatMap(MetricUnit.init(rawValue:))
            }
            check.bounds = try fields.bounds("value", unit: unit)
        }
        self.init(check, result: try fields.verdict("result"))
    }
}
