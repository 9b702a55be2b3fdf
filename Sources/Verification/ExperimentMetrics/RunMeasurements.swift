public import Checkers
public import History

/// The metrics of one experiment, computed from what its clients and replicas observed.
///
/// ``reading(of:)`` returns a metric. A metric without data is unknown, never zero.
public struct RunMeasurements: Sendable {
    public let names: HistoryNames
    public let attempts: [ClientAttempt]
    public let outages: [Outage]
    /// The measured period, from the first request until the recording ends.
    public let span: Span
    /// The period from the first fault to the last heal, or the entire span without faults.
    public let faultSpan: Span
    /// The time of the last heal: nil while a fault is active, or the span's start without faults.
    public let healedAt: HistoryTime?
    public let lost: [LostWrite]
    /// The regions that lost all their disks or never come back, and when.
    public let wipes: [RegionWipe]
    public let observation: Observation
    /// The end of the time in which silence can be downtime.
    let observedUntil: HistoryTime
    let service: Availability
    /// Whether requests started on a fixed schedule, so that none can have been omitted.
    let isOpenLoop: Bool
    let file: HistoryIndex
    /// The history before indexing, as the checkers need it.
    let record: (evidence: Evidence, names: HistoryNames)
    let requests: [UInt64: WriteRequest]
    let arrivals: ReplicationArrivals
    let findings: TableStepResults
    let cached: CachedReads
    /// The global endpoint's events in time order, or nil without one.
    public let routes: [RouteChange]?
    /// Writes that are lost with a table that clients have left; none of ``lost`` is among them.
    let strandedWrites: [Operation]
    /// The reason why `strandedWrites` may be incomplete.
    private let strandedCaveat: String?
    /// The number of lost versions that match no recorded request.
    private let unattributedLosses: Int
    let conflicts: [Conflict]
    private let rejections: Int
    private let deliveredTwice: MetricReading
    /// The reason why the entire experiment is inconclusive, if it is.
    public private(set) var inconclusiveReason: String?
    /// The time that each named alarm was raised, which the caller evaluates from ``latencies``.
    public var alarms: [String: MetricReading] = [:]

    /// Measures a recording from `since` on.
    ///
    /// `attempts` are the requests as their client saw them, and default to the gateway's view.
    /// `outages` overrides the recorded faults. `undelivered` gives the reason if trigger functions
    /// had not received every change at the end.
    public init(
        _ log: RunLog,
        _ names: HistoryNames,
        attempts: [ClientAttempt]? = nil,
        isOpenLoop: Bool = false,
        outages: [Outage]? = nil,
        undelivered: String? = nil,
        findings: TableStepResults = TableStepResults(),
        caches: CacheLog = CacheLog(),
        routes: [RouteChange]? = nil,
        observation: Observation = Observation(),
        since: HistoryTime = 0
    ) {
        let attempts = (attempts ?? log.attempts).filter { $0.end >= since }
        let outages = (outages ?? log.outages).filter { $0.until ?? .max >= since }
        let file = HistoryIndex(log.evidence, names)
        let start = max(since, attempts.map(\.start).min() ?? log.evidence.startsAt)
        // Clients may keep sending after every recording process has stopped.
        let last = attempts.map { $0.end == .max ? $0.start : $0.end }.max() ?? start
        let end = max(log.end, last, start)
        let healing = outages.map { $0.until ?? .max }.max()
        self.names = file.names
        self.attempts = attempts.sorted { $0.start < $1.start }
        self.outages = outages
        self.span = Span(start, end)
        self.faultSpan = Span(outages.map(\.from).min() ?? start, min(healing ?? end, end))
        self.healedAt = healing == .max ? nil : healing ?? start
        self.service = Availability(self.span, outages)
        self.isOpenLoop = isOpenLoop || log.isSimulated
        let gone = observation.lostRegions.compactMap { names.regions.firstIndex(of: $0) }
        self.wipes =
            RegionWipe.all(in: log, names)
            + gone.map { RegionWipe(region: RegionRank($0), time: .max) }
        self.observation = observation
        self.observedUntil = observation.until ?? last
        self.file = file
        self.record = (log.evidence, names)
        self.requests = log.requests
        self.rejections = log.rejections.count { $0 >= since }
        // Writes delayed by a fault count, however long ago the fault began.
        self.arrivals = ReplicationArrivals(file, since: min(start, self.faultSpan.from))
        let losses = file.losses(after: self.wipes)
        self.lost = losses.writes.filter { $0.acknowledgedAt >= since }
        let left = findings.tableSwitch.map { StrandedWrites($0, log.evidence, names) }
        let counted = Set(losses.writes.map(\.write))
        self.findings = findings
        self.routes = routes
        self.cached = CachedReads(caches, file)
        self.strandedWrites = (left?.writes ?? []).filter { write in
            write.returnedAt >= since && !(write.write.map(counted.contains) ?? false)
        }
        self.strandedCaveat = left?.inconclusiveReason
        self.unattributedLosses = losses.unattributed.count { $0 >= since }
        self.conflicts = file.conflicts(since: since).filter { !$0.isSkew }
        self.deliveredTwice = log.deliveredTwice(since: since, undelivered: undelivered)
        // Computed once, because every metric needs it.
        self.inconclusiveReason = self.findInconclusiveReason(arrived: routes == nil ? [] : log.attempts)
    }

    /// Returns why the experiment is inconclusive, if it is.
    ///
    /// Behind a global endpoint, only the recorded requests in `arrived` show which region they
    /// reached.
    private func findInconclusiveReason(arrived: [ClientAttempt]) -> String? {
        guard !self.attempts.isEmpty else { return "no request was made" }
        if let mistake = self.programError { return mistake }
        for outage in self.outages {
            let met = (self.attempts + arrived).filter {
                $0.start <= outage.until ?? .max && $0.end >= outage.from
            }
            guard !met.isEmpty else { return "no request was made during \(outage.text)" }
            // A client that uses only other regions does not test this region's failure.
            let named = self.regions(in: outage)
            let isConcerned = named.isEmpty || met.contains { named.contains($0.region) }
            guard isConcerned else {
                return "\(outage.text) affected no client: no request went to that region"
            }
        }
        return nil
    }

    /// Why no request succeeded, if that is the program's own doing.
    private var programError: String? {
        guard !self.attempts.contains(where: { $0.outcome == .served }) else { return nil }
        if self.attempts.contains(where: { $0.outcome == .absent }) {
            return "no request succeeded, because of a table that does not exist; a run starts "
                + "without tables, so the program must create its own"
        }
        return self.attempts.contains { $0.outcome == .invalid }
            ? "no request succeeded, because DynamoDB rejected them as invalid" : nil
    }

    /// The measured span, and any silence after it that the run watched.
    public var watchedSpan: Span { Span(self.span.from, max(self.span.until, self.observedUntil)) }

    /// The number of acknowledged writes that have not reached every surviving region.
    public var unreplicatedCount: Int { self.arrivals.inFlightCount(after: self.wipes) }

    /// Returns the ranks of the regions that an outage names.
    func regions(in outage: Outage) -> [RegionRank] {
        let words = outage.text.split(separator: " ").map(String.init)
        return self.names.regions.indices.filter { words.contains(self.names.regions[$0]) }
            .map { RegionRank($0) }
    }

    /// Whether a request was in flight during a fault or its grace period; always true without
    /// faults.
    func overlapsFault(_ attempt: ClientAttempt, andAfter grace: HistoryTime) -> Bool {
        self.overlapsFault(Span(attempt.start, attempt.end), andAfter: grace)
    }

    func overlapsFault(_ request: Span, andAfter grace: HistoryTime) -> Bool {
        self.outages.isEmpty
            || self.outages.contains {
                let until = $0.until.map { $0 + grace } ?? .max
                return request.from <= until && request.until >= $0.from
            }
    }

    /// Returns a metric's value and its certainty.
    public func reading(of subject: MetricSelector) -> MetricReading {
        guard let reason = self.inconclusiveReason else { return self.rawReading(subject) }
        // Measured harm is still a lower bound, even if some fault affected no client.
        guard subject.metric.onlyGrows, self.programError == nil,
            // Silence alone is no harm if the program never met the fault.
            subject.metric != .rto || !self.attempts.allSatisfy(\.isGood),
            let value = self.rawReading(subject).lowerBound, value > 0
        else {
            return .unknown(reason)
        }
        return .atLeast(value, reason)
    }

    private func rawReading(_ subject: MetricSelector) -> MetricReading {
        switch subject.metric {
        case .availability: return self.availability(subject)
        case .unavailable, .degraded: return self.totalTime(subject)
        case .detection: return self.detectionTime(subject)
        case .latency: return self.latency(subject)
        case .late: return self.unreplicatedAtFailure(subject)
        case .rpo: return self.recoveryPoint(subject)
        case .rto: return self.recoveryTime(subject)
        case .errorWindow: return self.errorWindow(subject)
        case .lag: return self.replicationLag(subject)
        case .converged: return self.convergenceTime()
        case .partialVisibility: return self.partialVisibilityTime()
        case .lost: return self.allLosses
        case .overwritten: return self.lossReading(self.lost.count { $0.winner != nil })
        case .conflicts: return self.countReading(self.conflicts.count)
        case .anomalies: return self.anomalies()
        case .staleStrongReads: return self.staleStrongReadCount()
        case .rejectedWrites:
            let lack = self.rejections == 0 ? self.noWritesReason : nil
            return lack.map { .unknown($0) } ?? .known(UInt64(self.rejections))
        case .deliveredTwice: return self.deliveredTwice
        case .spread: return self.corruptionSpreadTime()
        case .tookEffect: return self.findings.watched
        case .restore: return self.findings[.restore] ?? .unknown("no table was restored")
        case .replicasReady:
            return self.findings[.replicasReady] ?? .unknown("no restored table got replicas")
        case .corruptItems:
            return self.findings[.corruptItems] ?? .unknown("no corrupted table was read at the end")
        case .differ: return self.findings[.differ] ?? .unknown("no tables were compared")
        case .disassociation:
            return self.findings[.disassociation] ?? .unknown("no replica was disassociated")
        case .hits, .staleReads, .staleness, .staleAfterFailover:
            return self.cached.reading(of: subject.metric, in: self.regions(subject))
        case .failover, .failoverDetection, .failoverDecision, .failoverRedirection,
            .failoverRecovery:
            return self.failoverTime(subject.metric)
        case .alarm:
            return self.alarms[subject.alarm ?? ""] ?? .unknown("the experiment has no such alarm")
        }
    }

    /// The reason why write metrics have no data, or nil if they have.
    var noWritesReason: String? {
        let hasWritten = self.file.evidence.operations.contains {
            $0.kind.isWrite && $0.outcome == .ok && $0.returnedAt >= self.span.from
        }
        guard hasWritten else { return "no write was acknowledged" }
        guard !self.file.evidence.applied.isEmpty else {
            return "the recording has no replica events"
        }
        return nil
    }

    private var allLosses: MetricReading {
        let reading = self.lossReading(self.lost.count + self.strandedWrites.count)
        guard case .known(let value) = reading, let caveat = self.strandedCaveat else { return reading }
        return .atLeast(value, caveat)
    }

    private func lossReading(_ value: Int) -> MetricReading {
        let reading = self.countReading(value)
        guard case .known(let value) = reading, self.unattributedLosses > 0 else { return reading }
        return .atLeast(
            value,
            "\(self.unattributedLosses) more lost versions match no recorded request; an UPDATE "
                + "statement is recorded only if it sets the attribute w"
        )
    }

    private func countReading(_ value: Int) -> MetricReading {
        if let lack = self.noWritesReason { return .unknown(lack) }
        // A write that is still replicating may yet win or lose a conflict.
        let open = self.unreplicatedCount
        guard open == 0 else {
            return .atLeast(UInt64(value), "\(open) writes had not reached every region")
        }
        let unmatched = self.arrivals.unmatchedWrites.count { $0 >= self.span.from }
        guard unmatched == 0 else {
            return .atLeast(UInt64(value), "the recording lacks the outcome of \(unmatched) writes")
        }
        return .known(UInt64(value))
    }
}
