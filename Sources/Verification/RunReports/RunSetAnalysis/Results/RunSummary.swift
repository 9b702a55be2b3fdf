import ExperimentMetrics
import History
import JSON

/// The part of one run's report that a set keeps.
public struct RunSummary: Equatable, Sendable {
    public let verdict: RunVerdict
    public let reason: String
    /// The folder with the run's report; empty if there is none.
    public var directory: String
    public let cause: FailureCause?
    /// The audit's failure with its last line of output, unless the cause already has it.
    public let otherAuditFailure: String?
    /// Whether the scenario replaced the experiment's expectations.
    public let hasOwnExpectations: Bool
    /// Whether the run met its expectations, but no customer met one of its faults.
    ///
    /// Such a run is inconclusive, except in the sets of earlier releases.
    var isUnexercised: Bool
    /// The kinds of the run's faults that tested the application, and of those that did not.
    ///
    /// Both are empty in the sets of earlier releases.
    let metFaults, unmetFaults: Set<RecordedFault.Kind>
    let clock: RunReport.Clock
    /// The known metrics.
    public private(set) var metrics: [RunMetric: MetricBounds] = [:]
    let checks: [RunCheck]
    /// The findings of `--all-orders`; nil for a timed run.
    public let findings: [RunReport.Finding]?
    /// Nil in the sets of earlier releases.
    let failedCalls: Int?
    let servingRegions, writingRegions: [String]?
    /// The sentences of the warnings and assumptions that the table does not show.
    let warnings, assumptions: [String]
    /// Whether part of the run is missing or inconclusive, which a failed verdict would hide.
    let isPartial: Bool
    /// The smallest difference in seconds that the run's traffic can show.
    let resolution: Double

    /// The verdict that the run gives its row.
    var result: RunVerdict {
        self.isUnexercised && self.verdict == .inconclusive ? .notTested : self.verdict
    }

    /// The result of `verify`; nil if the experiment has none.
    public var audit: RunVerdict? {
        let results = self.checks.filter { $0.kind == .verify }.map(\.result)
        return results.isEmpty ? nil : RunVerdict(worstOf: results)
    }

    public var failedChecks: [String] { self.checks.filter { $0.result == .failed }.map(\.text) }

    public init(report: RunReport, directory: String) {
        let parts = report.parts
        self.verdict = report.verdict
        self.reason = report.reason
        self.directory = directory
        self.clock = report.clock ?? .real
        self.cause = report.cause
        self.otherAuditFailure =
            report.cause?.includesAudit == true
            ? nil : report.expectations.first { $0.kind == .verify && $0.failure != nil }?.failure
        self.hasOwnExpectations = parts.contains { $0.scenario?.ownExpectations == true }
        let faults = parts.flatMap(\.faults)
        let isUnmet = { (fault: RunReport.Fault) in
            // Generated load tests the database without a customer.
            fault.wasMet == false && report.traffic?.by != .load
        }
        self.isUnexercised = report.cause?.kind == .unmetFault
        self.metFaults = Set(faults.filter { !isUnmet($0) }.compactMap { $0.effect?.kind })
        self.unmetFaults = Set(faults.filter(isUnmet).compactMap { $0.effect?.kind })
        // A baseline must not accept a run that Atoll's own crash spoiled as a known gap.
        let isSpoiled = parts.contains { $0.unplannedExits != nil }
        let checks = isSpoiled && report.verdict == .inconclusive ? [] : report.expectations
        self.checks =
            checks.map { RunCheck($0, result: report.effectiveResult(of: $0)) }
            + Self.checks(ofTrials: report)
        self.findings = report.findings
        self.failedCalls = parts.compactMap(\.failedCalls).max()
        let regions = { (lists: [[String]?]) in
            lists.contains(nil) ? nil : Set(lists.flatMap { $0 ?? [] }).sorted()
        }
        self.servingRegions = regions(parts.map(\.servingRegions))
        self.writingRegions = regions(parts.map(\.writingRegions))
        self.isPartial = parts.contains(where: Self.isPartial)
        self.resolution = parts.map(Self.resolution).max() ?? 0
        for metric in RunMetric.allCases {
            self.metrics[metric] = MetricSpread(parts.map { Self.read(metric, from: $0) })?.range
        }
        // The set has one line for all rows that lost writes, and one for own expectations.
        let hasLost = self.metrics[.lost]?.low ?? 0 > 0
        let minor = (report.findings ?? []).filter { $0.class != .lasting }
        self.warnings =
            report.warnings.filter { $0.kind != .losses || !hasLost }.map { $0.summary ?? $0.text }
            + minor.map { "\($0.headline) (the trial \($0.trial))." }
        // The assumptions of trials describe what they leave to the timed rows.
        self.assumptions = report.assumptions.filter {
            $0.kind != .ownExpectations && report.findings == nil
        }.map { $0.summary ?? $0.text }
    }

    /// Gives each lasting anomaly a check, so that a baseline notices a new one beside known ones.
    private static func checks(ofTrials report: RunReport) -> [RunCheck] {
        guard let findings = report.findings, report.verdict.isConclusive else { return [] }
        let anomalies = findings.filter { $0.class == .lasting }.map { finding in
            RunReport.Check {
                ($0.text, $0.kind) = (RunCheck.text(excluding: finding.anomaly), .harm)
            }
        }
        return [RunCheck(.init { $0.text = RunCheck.oneCopyText }, result: report.verdict)]
            + anomalies.map { RunCheck($0, result: .failed) }
    }

    private static func isPartial(_ report: RunReport) -> Bool {
        report.isInterrupted || report.isIncomplete == true
            || (report.runs ?? []).contains { $0.verdict == .inconclusive }
            || report.steps.contains { $0.problem != nil || $0.from == nil }
    }

    /// Each end of a period is uncertain by the gap between requests, and by at least 0.1 s.
    private static func resolution(of report: RunReport) -> Double {
        let before = report.phases.first { $0.name == .before }
        let requests = before?.requests ?? report.traffic?.requests ?? 0
        let length = before?.until ?? report.end ?? 0
        return (200 * max(0.1, length / Double(max(1, requests)))).rounded() / 100
    }

    private static func read(_ metric: RunMetric, from report: RunReport) -> MetricBounds? {
        switch metric {
        case .rto: report.metric(.rto)?.bounds
        case .rpo: report.figures.first { $0.metric == .rpo && $0.unit == .seconds }?.bounds
        case .lost: report.metric(.lost)?.bounds
        case .availability: report.metric(.availability)?.bounds
        case .latency: report.phases.first { $0.name == .before }?.p50.bounds
        case .writeLatency: report.consistency?.writeLatency
        }
    }

    // MARK: Stored form

    /// The members that a comparison needs, without paths or the output of programs.
    var baselineJSON: JSONValue {
        var json: JSONValue = ["verdict": .string(self.verdict.rawValue)]
        for metric in RunMetric.allCases {
            json[metric.rawValue] = self.metrics[metric]?.json ?? .null
        }
        json["clock"] = .string(self.clock.rawValue)
        json["resolution"] = .quantity(self.resolution)
        if self.isPartial { json["isPartial"] = true }
        json["unexercised"] = .bool(self.isUnexercised)
        json["metFaults"] = JSONValue(encoding: self.metFaults.sortedNames)
        json["unmetFaults"] = JSONValue(encoding: self.unmetFaults.sortedNames)
        json["expectations"] = .array(self.checks.map(\.json))
        return json
    }

    var json: JSONValue {
        var json = self.baselineJSON.addingMembers([
            "audit": .stringOrNull(self.audit?.rawValue), "reason": .string(self.reason),
            "cause": JSONValue(encoding: self.cause), "directory": .string(self.directory),
            "ownExpectations": .bool(self.hasOwnExpectations),
            "warnings": JSONValue(encoding: self.warnings),
            "assumptions": JSONValue(encoding: self.assumptions),
            "otherAuditFailure": .stringOrNull(self.otherAuditFailure),
            "failedCalls": JSONValue(encoding: self.failedCalls),
            "servingRegions": JSONValue(encoding: self.servingRegions),
            "writingRegions": JSONValue(encoding: self.writingRegions),
        ])
        json["findings"] = self.findings.map(JSONValue.init(encoding:))
        return json
    }

    init(_ fields: ReportFields) throws(ReportError) {
        let json = fields.json
        self.verdict = try fields.verdict("verdict")
        self.reason = json["reason"]?.string ?? ""
        self.directory = json["directory"]?.string ?? ""
        self.clock = try fields.optional("clock") ?? .real
        self.cause = try fields.optional("cause")
        self.findings = try fields.optional("findings")
        self.otherAuditFailure = try fields.optional("otherAuditFailure")
        self.failedCalls = try fields.optional("failedCalls")
        self.servingRegions = try fields.optional("servingRegions")
        self.writingRegions = try fields.optional("writingRegions")
        self.hasOwnExpectations = json["ownExpectations"] == true
        self.isUnexercised = json["unexercised"] == true
        let met: [RecordedFault.Kind]? = try fields.optional("metFaults")
        let unmet: [RecordedFault.Kind]? = try fields.optional("unmetFaults")
        (self.metFaults, self.unmetFaults) = (Set(met ?? []), Set(unmet ?? []))
        self.checks = try fields.objects("expectations", RunCheck.init(_:))
        self.warnings = json.stringArrayMember("warnings")
        self.assumptions = json.stringArrayMember("assumptions")
        self.isPartial = json["isPartial"] == true
        self.resolution = try fields.read("resolution", as: "a number of seconds", \.quantity)
        for metric in RunMetric.allCases {
            self.metrics[metric] = try fields.bounds(metric.rawValue, unit: metric.unit)
        }
        if self.verdict == .passed, self.checks.contains(where: { $0.result != .passed }) {
            throw ReportError(message: "\(fields.path)verdict is held, but an expectation is not")
        }
    }
}
