import JSON

/// One scenario or setting of a set, with its finished runs.
public struct RunSetRow: Equatable, Sendable {
    public var key: String
    public var scenario: String?
    public var title: String
    /// The values of the varied names.
    public var values: [String: String]
    /// The command line that repeats one run.
    public var command: String
    public var plannedRuns: Int
    public var runs: [RunSummary]
    public var notRunReason: String?
    public var notApplicableReason: String?

    public init(
        key: String,
        scenario: String? = nil,
        title: String = "",
        values: [String: String] = [:],
        command: String = "",
        plannedRuns: Int = 1,
        runs: [RunSummary] = [],
        notRunReason: String? = nil,
        notApplicableReason: String? = nil
    ) {
        (self.key, self.scenario, self.title, self.values) = (key, scenario, title, values)
        (self.command, self.plannedRuns, self.runs) = (command, plannedRuns, runs)
        (self.notRunReason, self.notApplicableReason) = (notRunReason, notApplicableReason)
    }

    /// The varied values, such as `timeout=1s ttl=5s`.
    public var setting: String {
        self.values.sorted { $0.key < $1.key }.map { "\($0)=\($1)" }.joined(separator: " ")
    }

    /// The scenario and the setting, which identify the row across sets.
    public var name: String {
        let parts = [self.scenario ?? "", self.setting].filter { !$0.isEmpty }
        return parts.isEmpty ? self.key : parts.joined(separator: " ")
    }

    /// Whether the row has the trials of `--all-orders`, and therefore no metrics.
    public var hasTrials: Bool { self.runs.contains { $0.findings != nil } }

    var isComplete: Bool { self.runs.count >= self.plannedRuns && self.notRunReason == nil }

    /// The worst verdict of the runs; a pass needs every planned run.
    public var verdict: RunVerdict {
        if self.runs.isEmpty { return self.notApplicableReason == nil ? .notRun : .notApplicable }
        let results = self.runs.map(\.result) + (self.isComplete ? [] : [.notRun])
        let isUntested = Set(results).subtracting([.passed]) == [.notTested]
        return isUntested ? .notTested : RunVerdict(worstOf: results)
    }

    /// Whether the row's measurements are valid, even if no customer met a fault.
    var hasResult: Bool { self.verdict.isConclusive || self.verdict == .notTested }

    public var audit: RunVerdict? {
        guard self.runs.contains(where: { $0.audit != nil }) else { return nil }
        return RunVerdict(worstOf: self.runs.map { $0.audit ?? .inconclusive })
    }

    /// The first run with the row's verdict.
    public var decidingRun: RunSummary? {
        let verdict = self.verdict
        return self.runs.first { $0.result == verdict }
    }

    /// The reason why the row did not pass; nil if it passed.
    public var explanation: String? {
        guard self.verdict != .passed else { return nil }
        if self.runs.isEmpty {
            return self.notApplicableReason ?? self.notRunReason ?? "the set ended before this run"
        }
        var parts: [String] = []
        if let run = self.decidingRun {
            let count = self.runs.count { $0.result == run.result }
            let share = self.runs.count > 1 ? "in \(count) of \(self.runs.count) runs: " : ""
            parts.append(share + (run.cause?.sentence ?? run.reason))
        }
        if self.runs.count < self.plannedRuns {
            parts.append("only \(self.runs.count) of \(self.plannedRuns) runs finished")
        }
        return (parts + [self.notRunReason].compactMap { $0 }).joined(separator: "; ")
    }

    /// Explains rows that share a cause, with the figures of the first one.
    public static func explain(_ rows: [RunSetRow]) -> String {
        let text = rows[0].explanation ?? ""
        return rows.allSatisfy { $0.explanation == text } ? text : "In \(rows[0].name), \(text)"
    }

    /// The sentence on what to change, if the row's cause has one.
    public var remedy: String? { self.decidingRun?.cause?.remedy.map { "Fix: " + $0 } }

    public func spread(of metric: RunMetric) -> MetricSpread? {
        MetricSpread(self.runs.map { $0.metrics[metric] })
    }

    /// Returns a metric as tables show it.
    public func text(of metric: RunMetric) -> String {
        self.runs.isEmpty || self.hasTrials ? "–" : self.spread(of: metric)?.text ?? "unknown"
    }

    /// The number of failed calls, or its range over repeated runs.
    public var failedCallsText: String {
        guard !self.hasTrials else { return "–" }
        let counts = self.runs.compactMap(\.failedCalls)
        guard counts.count == self.runs.count else { return "unknown" }
        guard let low = counts.min(), let high = counts.max() else { return "–" }
        return low == high ? "\(low)" : "\(low)–\(high)"
    }

    /// The regions that served in any run, and those that wrote; nil if a run does not tell.
    public var usedRegions: (served: [String], wrote: [String])? {
        let (served, wrote) = (
            self.runs.compactMap(\.servingRegions), self.runs.compactMap(\.writingRegions)
        )
        guard !served.isEmpty, served.count == self.runs.count else { return nil }
        return (Set(served.joined()).sorted(), Set(wrote.joined()).sorted())
    }

    // MARK: Stored form

    private var valuesJSON: JSONValue {
        .object(self.values.sorted { $0.key < $1.key }.map { .init($0, .string($1)) })
    }

    var baselineJSON: JSONValue {
        var json: JSONValue = [
            "key": .string(self.name), "scenario": .stringOrNull(self.scenario),
            "values": self.valuesJSON, "plannedRuns": .integer(self.plannedRuns),
            "runs": .array(self.runs.map(\.baselineJSON)),
        ]
        if let reason = self.notApplicableReason { json["notApplicableReason"] = .string(reason) }
        return json
    }

    var json: JSONValue {
        [
            "key": .string(self.key), "name": .string(self.name),
            "scenario": .stringOrNull(self.scenario), "title": .string(self.title),
            "values": self.valuesJSON, "verdict": .string(self.verdict.rawValue),
            "reason": .stringOrNull(self.explanation),
            "cause": JSONValue(encoding: self.decidingRun?.cause),
            "command": .string(self.command), "plannedRuns": .integer(self.plannedRuns),
            "notRunReason": .stringOrNull(self.notRunReason),
            "notApplicableReason": .stringOrNull(self.notApplicableReason),
            "runs": .array(self.runs.map(\.json)),
        ]
    }

    init(_ fields: ReportFields) throws(ReportError) {
        let json = fields.json
        self.init(
            key: try fields.read("key", as: "a string", \.string),
            scenario: json["scenario"]?.string,
            title: json["title"]?.string ?? "",
            command: json["command"]?.string ?? "",
            plannedRuns: try fields.read("plannedRuns", as: "a count") {
                $0.uint64.flatMap(Int.init(exactly:))
            },
            runs: try fields.objects("runs", RunSummary.init(_:)),
            notRunReason: json["notRunReason"]?.string,
            notApplicableReason: json["notApplicableReason"]?.string
        )
        let members = try fields.read("values", as: "an object of strings") {
            $0.members.flatMap { $0.allSatisfy { $0.value.string != nil } ? $0 : nil }
        }
        for member in members { self.values[member.name] = member.value.string }
    }
}
