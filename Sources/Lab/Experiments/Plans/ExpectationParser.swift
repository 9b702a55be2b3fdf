import AWSServices
import ExperimentMetrics
import Journeys
import Primitives
import Services
import Topology

/// Reads lines such as `unavailable in eu-west-1 < 1s`, `latency p99 of GetItem < 50ms`,
/// `late < 10`, `converged < 5s after heal`.
struct ExpectationParser {
    private let regions: [String]
    private var alarms: [String] = []
    private var services: [String] = []
    private var hasRouter = false
    private var hasFunctions = false
    private var hasJourney = false
    private var hasRecheck = false
    /// The outside services that have the key `once`.
    private var checkedOutside: [String] = []

    init(regions: [String]) { self.regions = regions }

    init(_ plan: ExperimentPlan) {
        self.regions = plan.topology.regions.map(\.name)
        self.alarms = plan.alarms.map(\.definition.name)
        self.services = plan.services.map(\.name)
        self.hasRouter = plan.router != nil
        self.hasFunctions = plan.services.contains { $0.functions != nil }
        self.hasJourney = plan.journey != nil
        self.checkedOutside = plan.outside.filter { $0.once != nil }.map(\.name)
        self.hasRecheck = plan.journey?.hasRecheck == true
    }

    func parseAll(_ texts: [String]) throws(ExperimentSyntaxError) -> [Expectation] {
        try texts.map(self.parse)
    }

    func parse(_ text: String) throws(ExperimentSyntaxError) -> Expectation {
        var comparison = try UnresolvedExpectation(text, example: "lost = 0")
        var subject = try self.parseMetricSelector(comparison.subject)
        guard subject.metric != .missing || self.hasRecheck else {
            throw ExperimentSyntaxError(
                message: "missing needs a journey with a step that has recheck: true"
            )
        }
        guard subject.metric != .wrongAnswers || self.hasJourney else {
            throw ExperimentSyntaxError(message: "wrong answers needs a journey under customers")
        }
        guard subject.metric != .dropped || self.hasRouter || self.hasFunctions else {
            throw ExperimentSyntaxError(
                message: "dropped needs a router, or a template's functions"
            )
        }
        if [.converged, .recovered].contains(subject.metric),
            comparison.limit.dropFirst().suffix(2) == ["after", "heal"]
        {
            comparison.limit.removeLast(2)
        }
        for unit in subject.metric.units {
            guard let limit = comparison.parseLimit(in: unit) else { continue }
            subject.unit = unit
            return Expectation(text, subject, comparison.relation, limit)
        }
        let forms = subject.metric.units.map(Self.exampleLimit).joined(separator: " or ")
        throw ExperimentSyntaxError(
            message: "\(Self.quoted(comparison.limitText)) has the wrong unit for "
                + "\(subject.metric.displayName); write \(forms)"
        )
    }

    private static func quoted(_ text: String) -> String { ExperimentReader.quoted(text) }

    // MARK: The metric

    /// `latency p99 of PutItem in us-east-1`.
    private func parseMetricSelector(_ words: [String]) throws(ExperimentSyntaxError)
        -> MetricSelector
    {
        var words = words
        let metric = try self.parseMetric(&words)
        guard metric != .repeated || !self.checkedOutside.isEmpty else {
            throw ExperimentSyntaxError(
                message: "repeated needs an outside service with once, "
                    + "such as outside: {mail: {once: $.order}}"
            )
        }
        var subject = MetricSelector(metric)
        if metric == .alarm {
            subject.alarm = try self.parseAlarmName(words.isEmpty ? "" : words.removeFirst())
        }
        while let word = words.first {
            words.removeFirst()
            if metric.hasPercentile, let percentile = Self.parsePercentile(word) {
                subject.percentile = percentile
                continue
            }
            if [.unavailable, .degraded].contains(metric), word == "overall", subject.region == nil
            {
                subject.isOverall = true
                continue
            }
            let value = words.first ?? ""
            let isService = metric == .rto || metric == .availability
            switch word {
            case "in" where metric.isRegional && !subject.isOverall:
                subject.region = try self.parseRegion(value)
            case "from" where metric == .lag: subject.region = try self.parseRegion(value)
            case "to" where metric == .lag: subject.destination = try self.parseRegion(value)
            case "of" where isService || metric == .latency:
                try self.parseSource(&words, into: &subject)
            case "of" where metric == .repeated: subject.service = try self.parseOutsideName(value)
            case "on"
            where
                (isService || metric.countsLosses
                || [.dropped, .discardedRecords, .unhandledRecords].contains(metric))
                && !value.isEmpty:
                subject.table = value
            case "prefix" where metric.countsLosses && !value.isEmpty: subject.keyPrefix = value
            case "except" where metric.countsLosses && value == "prefix" && words.count > 1:
                subject.excludedPrefixes.append(words.remove(at: 1))
            default:
                throw ExperimentSyntaxError(
                    message: "\(metric.displayName) does not accept \(Self.quoted(word)); write "
                        + self.usageExample(for: metric)
                )
            }
            words.removeFirst()
        }
        guard !subject.isProbeOnly || !subject.selectsRequests else {
            throw ExperimentSyntaxError(
                message:
                    "a probe has no region, table or operation; "
                    + "write \(metric.displayName) of probe"
            )
        }
        guard !subject.isRouterOnly || !subject.selectsRequests && !subject.isProbeOnly else {
            throw ExperimentSyntaxError(
                message: "the router's calls are selected only by route; "
                    + "write \(metric.displayName) of POST /orders"
            )
        }
        return subject
    }

    /// Reads the words after `of`, and leaves the last of them in `words`.
    private func parseSource(_ words: inout [String], into subject: inout MetricSelector)
        throws(ExperimentSyntaxError)
    {
        let word = words.first ?? ""
        if words.count > 1, words[1].hasPrefix("/"), !words[1].contains("?") {
            words.removeFirst()
            (subject.route, subject.isRouterOnly) = ("\(word.uppercased()) \(words[0])", true)
        } else if words.prefix(2).contains(where: { $0.hasPrefix("/") }) {
            throw ExperimentSyntaxError(
                message: "a route is a method and a path without a query; write POST /orders"
            )
        } else if word == "probe" {
            subject.isProbeOnly = true
        } else if word == "router" {
            subject.isRouterOnly = true
        } else if self.services.contains(word) {
            subject.service = word
        } else {
            subject.kind = try self.parseRequestKind(word)
        }
        guard self.hasRouter || !subject.isRouterOnly else {
            throw ExperimentSyntaxError(
                message: "the experiment has no router; add the keys services and router"
            )
        }
    }

    private func parseMetric(_ words: inout [String]) throws(ExperimentSyntaxError)
        -> ExperimentMetric
    {
        for count in [3, 2, 1] where words.count >= count {
            let name = words.prefix(count).joined(separator: " ")
            let standard = ExperimentMetric.allCases.first { $0.displayName == name }
            if let metric = standard ?? ExperimentMetric(rawValue: name) {
                words.removeFirst(count)
                return metric
            }
        }
        let names = ExperimentMetric.allCases.map(\.displayName)
        throw .unknownName(kind: "metric", words.first ?? "", among: names, heading: "metrics are")
    }

    private func usageExample(for metric: ExperimentMetric) -> String {
        switch metric {
        case .latency: "latency p99 of GetItem in REGION < 50ms"
        case .unavailable: "unavailable in REGION, or unavailable overall"
        case .degraded: "degraded in REGION, or degraded overall"
        case .rto, .availability:
            "\(metric.displayName) in REGION, on TABLE, of OPERATION or of probe"
                + (self.hasRouter ? "; also of SERVICE, of router or of POST /orders" : "")
        case .lost, .discarded, .overwritten:
            "\(metric.displayName) on TABLE, prefix PREFIX or except prefix PREFIX"
        case .repeated: "repeated of SERVICE"
        case .dropped, .discardedRecords, .unhandledRecords: "\(metric.displayName) on TABLE"
        case .alarm: "alarm NAME > 10s"
        case .lag: "lag p99 from REGION to REGION < 1s"
        default: metric.displayName + (metric.isRegional ? " in REGION" : " alone")
        }
    }

    /// `p50`, `p99`, `p99.9` or `max`, in thousandths.
    private static func parsePercentile(_ word: String) -> Int? {
        if word == "max" { return 1_000 }
        guard word.hasPrefix("p") else { return nil }
        let parts = word.dropFirst().split(separator: ".", omittingEmptySubsequences: false)
        guard let whole = Int(parts[0]), (1...99).contains(whole), parts.count <= 2 else {
            return nil
        }
        guard parts.count == 2 else { return whole * 10 }
        return parts[1].count == 1 ? Int(parts[1]).map { whole * 10 + $0 } : nil
    }

    private func parseRegion(_ word: String) throws(ExperimentSyntaxError) -> String {
        if self.regions.contains(word) { return word }
        throw .unknownName(kind: "region", word, among: self.regions, heading: "regions are")
    }

    private func parseOutsideName(_ word: String) throws(ExperimentSyntaxError) -> String {
        if self.checkedOutside.contains(word) { return word }
        throw .unknownName(
            kind: "outside service with once",
            word,
            among: self.checkedOutside,
            heading: "choices are"
        )
    }

    private func parseAlarmName(_ word: String) throws(ExperimentSyntaxError) -> String {
        if self.alarms.contains(word) { return word }
        let list =
            self.alarms.isEmpty
            ? "; define alarms under the alarms key of the experiment file"
            : "; alarms are " + self.alarms.joined(separator: ", ")
        let hint = SpellingSuggestion.didYouMeanSuffix(
            for: word,
            among: self.alarms,
            otherwise: list
        )
        throw ExperimentSyntaxError(message: "unknown alarm \(Self.quoted(word))\(hint)")
    }

    private func parseRequestKind(_ word: String) throws(ExperimentSyntaxError)
        -> RequestKind
    {
        if let kind = RequestKind.allCases.first(where: { $0.name == word }) { return kind }
        let names = RequestKind.allCases.map(\.name)
        guard self.services.isEmpty else {
            throw .unknownName(
                kind: "service or operation",
                word,
                among: self.services + names,
                heading: "choices are"
            )
        }
        throw .unknownName(kind: "operation", word, among: names, heading: "operations are")
    }

    // MARK: The limit

    private static func exampleLimit(for unit: ExperimentMetric.Unit) -> String {
        switch unit {
        case .time: "a duration such as 20s"
        case .longTime: "a duration such as 20h"
        case .count: "a number"
        case .ratio: "a number such as 1.5"
        case .share: "a percentage such as 99.9%"
        }
    }
}
