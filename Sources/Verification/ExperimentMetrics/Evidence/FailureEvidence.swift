import Checkers
import History

/// What the failing calls met, and the successful calls did not.
///
/// The factor is the one whose share differs most between the two groups. It must account for a
/// third of the failures. Of factors with similar shares, the most specific one counts.
public struct FailureEvidence: Codable, Equatable, Sendable {
    /// The contests in which an exclusive step succeeded for more than one rival.
    public struct Winners: Codable, Equatable, Sendable {
        public var count: Int
        /// The number of those whose winners were served by different regions.
        public var acrossRegions: Int
        /// Whether the winners' writes had conditions.
        public var hasCondition: Bool
        public var isStrongTable: Bool
    }

    /// The route with the most failures; nil if the failures are DynamoDB requests.
    public var route: String?
    public var region: String?
    /// The most frequent status of the failing calls; nil if that is no response.
    public var status: Int?
    /// The numbers of failing and of successful calls that were examined.
    public var failed = 0, succeeded = 0
    /// Nil if the records single out no factor.
    public var factor: ObservedFactor?
    /// The numbers of those calls that met the factor.
    public var failedWithFactor = 0, succeededWithFactor = 0
    /// Whether another region served, or was free of the fault that the calls met.
    public var wouldMovingHelp = false
    public var winners: Winners?

    /// The most calls of each group that are examined.
    fileprivate static let sampleMax = 2_000

    public init() {}

    /// Compares what each failing call met with what each successful call met.
    fileprivate init(failing: [[ObservedFactor]], successful: [[ObservedFactor]]) {
        self.failed = failing.count
        self.succeeded = successful.count
        let scores = FailureFactor.allCases.compactMap {
            kind -> (FailureFactor, Int, Int, Double)? in
            let hasMet = { (call: [ObservedFactor]) in call.contains { $0.kind == kind } }
            let (bad, good) = (failing.count(where: hasMet), successful.count(where: hasMet))
            let score =
                Double(bad) / Double(max(1, failing.count))
                - Double(good) / Double(max(1, successful.count))
            return 3 * bad >= failing.count && score >= 0.25 ? (kind, bad, good, score) : nil
        }
        let best = scores.map { $0.3 }.max() ?? 0
        guard let (kind, bad, good, _) = scores.first(where: { $0.3 >= best - 0.15 }) else {
            return
        }
        self.factor = failing.joined().filter { $0.kind == kind }.mostFrequent
        self.failedWithFactor = bad
        self.succeededWithFactor = good
    }

    fileprivate init(failing: [RoutedCall], successful: [RoutedCall], finder: FactorFinder) {
        self.init(
            failing: failing.sample(of: Self.sampleMax).map(finder.factors),
            successful: successful.sample(of: Self.sampleMax).map(finder.factors)
        )
        self.region = failing.map { $0.region }.mostFrequent ?? nil
        self.status = failing.map { $0.status }.mostFrequent ?? nil
    }
}

extension RunMeasurements {
    /// Explains the wrong answers or the stale reads of journeys; nil for another metric.
    public func responseEvidence(for subject: MetricSelector) -> FailureEvidence? {
        guard let all = self.responses, let counted = self.calls(countedBy: subject),
            let step = counted.map({ $0.place.step }).mostFrequent
        else { return nil }
        let failing = counted.filter { $0.place.step == step }
        let right = all.calls.filter { $0.place.step == step && $0.meaning == .right }
        let finder = FactorFinder(self)
        var evidence = FailureEvidence(
            failing: failing.map { $0.call },
            successful: right.map { $0.call },
            finder: finder
        )
        evidence.route = all.rules[step].name
        let seconds = failing.filter { $0.meaning == .secondWinner }
        guard 2 * seconds.count > failing.count else { return evidence }
        let firsts = Dictionary(right.map { ($0.contest, $0.call.region) }) { first, _ in first }
        let writes = seconds.sample(of: FailureEvidence.sampleMax)
            .flatMap { finder.index.requests(of: $0.call) }.map { $0.request }.filter { !$0.isRead }
        let keys = writes.flatMap(finder.parts).map { Int($0.key.number) }
        evidence.winners = FailureEvidence.Winners(
            count: seconds.count,
            acrossRegions: seconds.count { firsts[$0.contest] != $0.call.region },
            hasCondition: writes.contains { $0.work.details?.value.condition != nil },
            isStrongTable: !keys.isEmpty && keys.allSatisfy { self.history.isInMRSCTable(key: $0) }
        )
        return evidence
    }

    /// Explains the calls that failed during a period, in the region where they failed longest.
    func failureEvidence(of routes: [RouteTraffic], during period: HistoryInterval)
        -> FailureEvidence?
    {
        let all = routes.flatMap { route in
            zip(route.calls, route.attempts).map {
                (route: route.name, call: $0, isGood: $1.isGood)
            }
        }.ordered { $0.call.span.from }
        let during = all.filter {
            $0.call.span.from <= period.until && $0.call.span.until >= period.from
        }
        let length = { (calls: [(route: String, call: RoutedCall, isGood: Bool)]) in
            calls[calls.count - 1].call.span.from - calls[0].call.span.from
        }
        guard
            let failing = during.filter({ !$0.isGood }).grouped(by: { $0.call.region })
                .max(by: { length($0) < length($1) }),
            let route = failing.map({ $0.route }).mostFrequent
        else { return nil }
        // A journey goes on after a usual stale read, which therefore counts as served.
        let successful = all.filter {
            $0.isGood && $0.route == route && $0.call.reply?.result ?? .expected == .expected
        }
        var evidence = FailureEvidence(
            failing: failing.map { $0.call },
            successful: successful.map { $0.call },
            finder: FactorFinder(self)
        )
        evidence.route = route
        let span = HistoryInterval(
            failing[0].call.span.from,
            failing[failing.count - 1].call.span.from
        )
        let isServedElsewhere = during.filter {
            $0.route == route && $0.call.region != evidence.region
                && span.from <= $0.call.span.from && $0.call.span.from <= span.until
        }.grouped { $0.call.region }.contains { calls in
            calls.count >= Self.baselineCallsMin && 10 * calls.count { !$0.isGood } < calls.count
        }
        // Scattered errors are no reason to leave a region, unless a fault there causes them.
        let own = during.count { $0.route == route && $0.call.region == evidence.region }
        evidence.wouldMovingHelp =
            isServedElsewhere && 2 * failing.count > own
            || self.hasRegionalFault(in: evidence.region, during: span)
        return evidence
    }

    /// Explains the DynamoDB requests of a program that failed during a period.
    func failureEvidence(ofRequests all: [ClientAttempt], during period: HistoryInterval)
        -> FailureEvidence?
    {
        let failing = all.filter { request in
            let error = FailureFactor(errorOf: request, names: self.names)
            return request.start <= period.until && request.end >= period.from
                && (error?.isFailure ?? !request.isGood)
        }.sample(of: FailureEvidence.sampleMax)
        guard let region = failing.map({ $0.region }).mostFrequent else { return nil }
        let finder = FactorFinder(self)
        var evidence = FailureEvidence(
            failing: failing.map { finder.factors(of: $0, in: nil, written: []) },
            successful: []
        )
        evidence.region = self.names.displayName(region: region)
        evidence.wouldMovingHelp = self.hasRegionalFault(in: evidence.region, during: period)
        return evidence
    }

    /// Whether a fault harmed one region during a period, and spared another.
    private func hasRegionalFault(in region: String?, during period: HistoryInterval) -> Bool {
        let harmed = self.outages.filter { outage in
            guard outage.isActive(during: period) else { return false }
            return switch outage.fault.target {
            case .region, .serviceCopy, .processes, .disks: true
            case .requests: !outage.isEvacuation
            // A region without a quorum of its own, or of an MRSC table, fails its requests.
            case .links: outage.fault.regions.count == 1 || !self.usesEventualTable
            case .background: outage.fault.kind == .pauseIndex
            case .clocks, .nothing: false
            }
        }
        let regions = Set(harmed.flatMap { $0.fault.regions })
        return regions.contains(region ?? "")
            && (regions.count < self.names.regions.count
                || harmed.contains { $0.fault.target == .links })
    }
}

extension Array {
    /// Returns at most `limit` elements, evenly spread.
    fileprivate func sample(of limit: Int) -> [Element] {
        self.count <= limit ? self : (0..<limit).map { self[$0 * self.count / limit] }
    }
}

extension Array where Element: Hashable {
    /// The most frequent element; of equally frequent ones, the first.
    fileprivate var mostFrequent: Element? {
        self.grouped { $0 }.max { $0.count < $1.count }?[0]
    }
}
