public import ExperimentMetrics
import History
import Primitives

/// A meter's reading of one metric, beside the oracle's.
public struct Comparison: Sendable, CustomStringConvertible {
    public var metric: String
    /// The values that the meter does not rule out.
    public var measured: Bounds
    public var truth: Bounds
    /// A limit that a user might set, drawn independently of the run.
    public var limit: Double
    public var caveat: String?

    /// Whether any limit at all would pass falsely, or fail falsely.
    public var isFalsePass: Bool { self.measured.high < self.truth.low }
    public var isFalseFail: Bool { self.measured.low > self.truth.high }
    public var isInconclusive: Bool {
        self.measured.low < self.limit && self.limit <= self.measured.high
    }

    public var description: String {
        let text = { (bounds: Bounds) in
            [bounds.low, bounds.high].map { "\(($0 * 1_000).rounded() / 1_000)" }.joined(
                separator: " to "
            )
        }
        return "\(self.metric): measured \(text(self.measured)), oracle \(text(self.truth))"
            + (self.caveat.map { " (\($0))" } ?? "")
    }
}

extension Comparison {
    init(_ subject: MetricSelector, in run: RunMeasurements, truth: Bounds, limit: Double) {
        self.init(
            metric: subject.metric.rawValue,
            measured: Bounds(subject, in: run),
            truth: truth,
            limit: limit,
            caveat: run.measureMetric(subject).caveat
        )
    }
}

extension Bounds {
    /// Takes a reading in seconds, as a count, or as the share that was not served.
    fileprivate init(_ subject: MetricSelector, in run: RunMeasurements) {
        let scale = subject.unit == .time ? 1e9 : subject.unit == .share ? 1e6 : 1
        let bounds: Bounds =
            switch run.measureMetric(subject) {
            case .known(let value): Bounds(Double(value) / scale, Double(value) / scale)
            case .between(let low, let high, _): Bounds(Double(low) / scale, Double(high) / scale)
            case .atLeast(let low, _): Bounds(Double(low) / scale, .infinity)
            case .never: Bounds(.infinity, .infinity)
            case .unknown: Bounds(0, .infinity)
            }
        self = subject.unit == .share ? Bounds(max(0, 1 - bounds.high), 1 - bounds.low) : bounds
    }
}

/// Runs a scenario in virtual time, and compares the meters with the oracles.
public struct Trial {
    public let scenario: Scenario
    public let measurements: RunMeasurements
    public private(set) var comparisons: [Comparison] = []
    let visits: [Visit]
    let routeChanges: [RouteChange]?
    private let remeasure: (FaultSpelling) throws -> RunMeasurements

    /// Without `measuresData`, only the RTO and availability are compared, which is much faster.
    public init(_ scenario: Scenario, bug: MeterBug? = nil, measuresData: Bool = true) throws {
        let database = VirtualDatabase(scenario, storesItems: measuresData)
        let router = scenario.deployment.map { VirtualRouter(scenario, $0, database) }
        let applications = Application.start(scenario, in: router ?? database)
        database.run()
        // Behind a router, background work cannot justify a FAIL.
        let ledgers = applications.map(\.ledger).filter {
            router == nil || scenario.flows[$0.flow].role == .customers
        }
        var log = ExperimentRunLog(host: .gateway)
        for event in database.history.events {
            try log.addEvent(event, names: database.history.names)
        }
        var observation = ExperimentRunMetadata()
        (observation.ending, observation.until) = (
            .complete, VirtualDatabase.nanoseconds(scenario.end)
        )
        observation.lostRegions =
            scenario.faults.contains { $0.until == nil } ? [Scenario.regions[0]] : []
        observation.probe = Self.probeCalls(of: scenario, ledgers)
        (observation.bug, observation.routedCalls) = (bug, router?.log)
        self.scenario = scenario
        self.visits = router?.visits ?? database.visits
        self.routeChanges = router?.routeChanges
        self.remeasure = { [log, observation] spelling in
            var names = database.history.names
            var recorded = measuresData ? log : ExperimentRunLog(host: .gateway)
            let active = [0, 1].filter { !database.items[$0].isEmpty }.map { Scenario.regions[$0] }
            for event in spelling.events(of: scenario, activeRegions: active, names: &names) {
                try recorded.addEvent(event, names: names)
            }
            return RunMeasurements(
                recorded,
                names,
                attempts: log.attempts,
                routes: router?.routeChanges,
                observation: observation
            )
        }
        self.measurements = try self.remeasure(.plain)

        let service = ServiceOracle(scenario, ledgers, end: scenario.end)
        var random = SplitMix64(seed: scenario.seed &* 31)
        self.compare("rto", MetricSelector(.rto), service.rto, limit: random.pick(1, 2, 3, 5, 10))
        self.compare(
            "unavailability",
            MetricSelector(.availability),
            service.unavailability,
            limit: random.pick(0.001, 0.01, 0.05, 0.1, 0.5)
        )
        if router != nil {
            self.compare(
                "latency",
                MetricSelector(.latency, percentile: 1_000),
                service.longestCall,
                limit: 0.25
            )
        }
        guard measuresData else { return }
        self.compareData(in: database)
        if let count = router.map({ Double($0.droppedWrites) }) {
            // Concurrent calls blur the count, but any dropped write must exclude a pass.
            self.compare(
                "dropped",
                MetricSelector(.dropped),
                Bounds(min(1, count), count),
                limit: 1
            )
        }
    }

    private mutating func compareData(in database: VirtualDatabase) {
        let scenario = self.scenario
        let data = DataOracle(scenario: scenario, database: database)
        self.compare("rpo", MetricSelector(.rpo), data.rpo, limit: 1)
        self.compare("rpo in writes", MetricSelector(.rpo, unit: .count), data.rpoWrites, limit: 10)
        self.compare(
            "exposure",
            MetricSelector(.exposure, unit: .count),
            data.exposureWrites,
            limit: 100
        )
        self.compare("lost", MetricSelector(.lost), data.lost, limit: 1)
        guard database.writes.contains(where: { scenario.isGlobal[$0.item.table] }) else { return }
        self.compare("lag", MetricSelector(.lag, percentile: 1_000), data.longestLag, limit: 2)
    }

    private static func probeCalls(of scenario: Scenario, _ ledgers: [Ledger])
        -> [ServiceProbeResult]?
    {
        guard scenario.probe != .none else { return nil }
        let operations = ledgers.filter { $0.flow == 0 }.flatMap(\.operations)
        return operations.filter { $0.arrival < scenario.end - 1 }.sorted {
            $0.arrival < $1.arrival
        }.map {
            let wait = ($0.end ?? .infinity) - $0.arrival
            let span = HistoryInterval(
                VirtualDatabase.nanoseconds($0.arrival),
                VirtualDatabase.nanoseconds($0.arrival + min(wait, 1))
            )
            let isSuccess = $0.succeeded || scenario.probe == .hidesErrors
            return ServiceProbeResult(span, wait > 1 ? .timedOut : isSuccess ? .succeeded : .failed)
        }
    }

    private mutating func compare(
        _ metric: String,
        _ subject: MetricSelector,
        _ truth: Bounds,
        limit: Double
    ) {
        var comparison = Comparison(subject, in: self.measurements, truth: truth, limit: limit)
        comparison.metric = metric
        self.comparisons.append(comparison)
    }

    private func measure(_ subject: MetricSelector) -> Bounds {
        Bounds(subject, in: self.measurements)
    }

    // MARK: Properties

    /// The false verdicts of this run, and the figures that contradict each other.
    public var violations: [String] {
        var found = self.comparisons.filter(\.isFalsePass).map { "false PASS of \($0)" }
        found += self.comparisons.filter(\.isFalseFail).map { "false FAIL of \($0)" }
        let (rto, unavailability) = (self.comparisons[0], self.comparisons[1])
        if rto.measured.low >= 2, unavailability.measured.high == 0 {
            found.append("full availability despite \(rto)")
        }
        let total = self.measure(MetricSelector(.unavailable, isOverall: true))
        if total.high < 0.9 * min(rto.measured.low, rto.truth.low) - 0.3 {
            found.append("unavailable for only \(total.high) s despite \(rto)")
        }
        return found + self.falseStatements
    }

    /// Measures the run with every other spelling of its faults, and returns what changed.
    func violationsAfterRespelling() throws -> [String] {
        let expected = Self.figures(of: self.measurements)
        return try FaultSpelling.allCases.filter { $0 != .plain }.flatMap { spelling in
            zip(expected, Self.figures(of: try self.remeasure(spelling))).filter { $0 != $1 }
                .map { "the spelling \(spelling) changed \($0) into \($1)" }
        }
    }

    /// Returns every metric without its reason, which may quote a title.
    private static func figures(of run: RunMeasurements) -> [String] {
        let readings = ExperimentMetric.allCases.map { metric in
            switch run.measureMetric(MetricSelector(metric)) {
            case .known(let value): "\(metric) \(value)"
            case .atLeast(let low, _): "\(metric) at least \(low)"
            case .between(let low, let high, _): "\(metric) \(low) to \(high)"
            case .never(let wait, _): "\(metric) never after \(wait)"
            case .unknown: "\(metric) unknown"
            }
        }
        return readings + [
            "failback \(run.failbackTime ?? 0)",
            "tested \(run.inconclusiveReason == nil), \(run.untestedApplicationReason == nil)",
            "down \(Set(run.outages.flatMap { $0.fault.downRegions }).sorted())",
        ]
    }

    /// Reruns the scenario with other names and with more traffic, and returns what changed.
    public func violationsAfterTransformations() throws -> [String] {
        // Only the recorded items show which writes were dropped.
        let hasDrops = self.measure(MetricSelector(.dropped)).low > 0
        let renamed = zip(
            self.comparisons,
            try Trial(self.scenario.renamed(), measuresData: hasDrops).comparisons
        )
        .filter { $0.measured.low != $1.measured.low || $0.measured.high != $1.measured.high }
        let busier = try Trial(self.scenario.withHealthyBackground(), measuresData: hasDrops)
        let hidden = zip(self.comparisons.prefix(3), busier.comparisons).filter {
            $0.measured.low >= $0.limit && $1.measured.high < $1.limit || $1.isFalsePass
        }
        return renamed.map { "renaming changed \($0) into \($1)" }
            + hidden.map { "background traffic changed \($0) into \($1)" }
    }
}
