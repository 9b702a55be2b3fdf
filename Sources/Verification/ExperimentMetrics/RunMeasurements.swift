public import Checkers
public import History

/// The metrics of one experiment, computed from what its clients and replicas observed.
///
/// ``measureMetric(_:)`` returns a metric. A metric without data is unknown, never zero.
public struct RunMeasurements: Sendable {
    public let names: HistoryStringTable
    public internal(set) var attempts: [ClientAttempt]
    /// The DynamoDB requests of services.
    let serviceAttempts: [ClientAttempt]
    /// The requests as the gateway saw them, which shows their items even for generated load.
    let recordedAttempts: [ClientAttempt]
    let faultHits: [HistoryTime]
    /// The faults, and the planned evacuations.
    public internal(set) var outages: [Outage]
    /// The measured period, from the first request until the recording ends.
    public let span: HistoryInterval
    /// The period from the first fault to the last heal, or the entire span without faults.
    public var faultSpan: HistoryInterval {
        HistoryInterval(
            self.outages.map { $0.from }.min() ?? self.span.from,
            min(self.lastHeal ?? .max, self.span.until)
        )
    }
    /// The time of the last heal: nil while a fault is active, or the span's start without faults.
    public var healedAt: HistoryTime? {
        self.lastHeal == .max ? nil : self.lastHeal ?? self.span.from
    }
    private var lastHeal: HistoryTime? { self.outages.map { $0.until ?? .max }.max() }
    public let lost: [LostWrite]
    let discarded: DiscardedVersions
    /// The regions that lost all their disks or never come back, and when.
    public let wipes: [RegionWipe]
    public let observation: ExperimentRunMetadata
    /// The end of the time in which silence can be downtime.
    let observedUntil: HistoryTime
    let availabilityAnalyzer: AvailabilityAnalyzer
    /// Whether requests started on a fixed schedule, so that none can have been omitted.
    let isOpenLoop: Bool
    let history: HistoryIndex
    /// The history before indexing, as the checkers need it.
    let rawHistory: (evidence: CheckerInput, names: HistoryStringTable)
    let requests: [UInt64: WriteRequest]
    let callers: [UInt64: InternedString]
    var arrivals: ReplicationArrivalTimes
    let tableStepResults: TableOperationResults
    let cached: CacheStalenessAnalysis
    /// The global endpoint's events in time order, or nil without one.
    public let routes: [RouteChange]?
    /// Writes that are lost with a table that clients have left; none of ``lost`` is among them.
    let strandedWrites: [HistoryOperation]
    /// The reason why `strandedWrites` may be incomplete.
    let strandedCaveat: String?
    /// The number of lost versions that match no recorded request.
    let unattributedLosses: Int
    let conflicts: [WriteConflict]
    private let rejections: Int
    /// The changes that trigger functions processed during the measured period.
    let deliveries: [TriggerDeliveryEvent]
    /// The reason why trigger functions may not have received every change, if there is one.
    let triggerBacklogReason: String?
    private(set) var unrecordedWrites: [UnrecordedWrite] = []
    /// The service that all of a program's requests show; nil for generated load.
    var service: ServiceAnalysis?
    private(set) var serviceWithoutEvacuations: ServiceAnalysis?
    /// The meaning of each response to the journeys; nil without journeys.
    public private(set) var responses: JourneyResponses?
    /// The router's calls; nil without a router.
    private(set) var routed: RoutedTraffic?
    var serviceWork: [ServiceWork] { self.routed?.work ?? [] }
    private(set) var hiddenFailures: HiddenWriteFailures?
    private(set) var dropped: [DroppedWrites] = []
    /// The calls with those whose writes were dropped as failures; nil if there are none.
    private(set) var routedWithDrops: RoutedTraffic?
    /// The time at which a router or a global endpoint first sent a customer to each region.
    private(set) var firstArrivals: [RegionRank: HistoryTime] = [:]
    /// The reason why the entire experiment is inconclusive, if it is.
    public private(set) var inconclusiveReason: String?
    /// The time that each named alarm was raised, which the caller evaluates from the replication
    /// latencies.
    public var alarms: [String: MetricReading] = [:]

    /// Measures a recording from `since` on.
    ///
    /// `attempts` are the requests as their client saw them, and default to the gateway's view.
    /// `outages` overrides the recorded faults. `undelivered` gives the reason if trigger functions
    /// had not received every change at the end.
    public init(
        _ log: ExperimentRunLog,
        _ names: HistoryStringTable,
        attempts: [ClientAttempt]? = nil,
        isOpenLoop: Bool = false,
        outages: [Outage]? = nil,
        undelivered: String? = nil,
        tableStepResults: TableOperationResults = TableOperationResults(),
        caches: CacheAccessLog = CacheAccessLog(),
        routes: [RouteChange]? = nil,
        observation: ExperimentRunMetadata = ExperimentRunMetadata(),
        since: HistoryTime = 0
    ) {
        let attempts = (attempts ?? log.attempts).selecting { $0.end >= since }
        let until = min(observation.until ?? .max, observation.routedCalls?.fullSince ?? .max)
        let calls = observation.routedCalls?.calls(during: HistoryInterval(since, until))
        let times = attempts.map { HistoryInterval($0.start, $0.end) } + (calls ?? []).map(\.span)
        let outages =
            (outages ?? log.outages(names: names)).combiningConcurrentFaults()
            .filter { $0.until ?? .max >= since } + observation.periodsWithoutFault
        let history = HistoryIndex(log.evidence, names)
        let start = max(since, times.map(\.from).min() ?? log.evidence.startsAt)
        // Clients may keep sending after every recording process has stopped.
        let last = times.map { $0.until == .max ? $0.from : $0.until }.max() ?? start
        self.names = history.names
        self.attempts = attempts.ordered { $0.start }
        self.outages = outages
        (self.recordedAttempts, self.faultHits) = (log.attempts, log.faultHits)
        self.serviceAttempts = (isOpenLoop ? log.attempts : attempts).selecting {
            $0.caller != nil && $0.end >= since
        }
        self.span = HistoryInterval(start, max(log.end, last, start))
        self.availabilityAnalyzer = AvailabilityAnalyzer(self.span, outages)
        self.isOpenLoop = isOpenLoop || log.isSimulated
        let gone = observation.lostRegions.compactMap { names.regions.firstIndex(of: $0) }
        self.wipes =
            RegionWipe.findAll(in: log, names: names)
            + gone.map { RegionWipe(region: RegionRank($0), time: .max) }
        self.observation = observation
        self.observedUntil = until == .max ? last : until
        self.history = history
        self.rawHistory = (log.evidence, names)
        (self.requests, self.callers) = (log.requests, log.callers)
        self.rejections = log.rejections.count { $0 >= since }
        // Writes delayed by a fault count, however long ago the fault began.
        self.arrivals = ReplicationArrivalTimes(
            history,
            since: min(start, outages.map(\.from).min() ?? start),
            visibility: observation.readsFromFollowers ? .init(history, outages: outages) : nil,
            bug: observation.bug
        )
        let all = history.findLostWrites(after: self.wipes)
        let losses = ReplacedOwnWrites.remove(from: all, history: history, log: log, calls: calls)
        self.lost = losses.writes.filter { $0.acknowledgedAt >= since }
        let left = tableStepResults.tableSwitch.map {
            WritesLeftInOldTable($0, log.evidence, names)
        }
        let counted = Set(losses.writes.map(\.write))
        self.tableStepResults = tableStepResults
        self.routes = routes
        self.cached = CacheStalenessAnalysis(caches, history)
        self.strandedWrites = (left?.writes ?? []).filter { write in
            write.returnedAt >= since && !(write.write.map(counted.contains) ?? false)
        }
        self.discarded = DiscardedVersions(losses, stranded: self.strandedWrites, since: since)
        self.strandedCaveat = left?.inconclusiveReason
        self.unattributedLosses = losses.unattributed.count { $0 >= since }
        self.conflicts = history.conflicts(since: since).filter { !$0.isSkew }
        self.deliveries = log.deliveries.filter { $0.time >= since }
        self.triggerBacklogReason = undelivered
        self.computeSharedResults(arrived: routes == nil ? [] : log.attempts, calls: calls)
    }

    /// Computes the results that many metrics need.
    private mutating func computeSharedResults(arrived: [ClientAttempt], calls: [RoutedCall]?) {
        if !self.isOpenLoop {
            let watched = HistoryInterval(self.span.from, self.observedUntil)
            self.unrecordedWrites = UnrecordedWrite.findAll(in: self.history, during: watched)
        }
        let evacuations = self.findEvacuations(since: self.span.from)
        if !evacuations.isEmpty, calls != nil || self.outages.isEmpty,
            self.observation.bug != .evacuationsIgnored
        {
            self.serviceWithoutEvacuations = self.analyzeService(MetricSelector(.rto))
            self.outages = (self.outages + evacuations).sorted { $0.from < $1.from }
        }
        if self.playsJourneys {
            self.responses = self.observation.routedCalls.map { JourneyResponses($0, in: self) }
        }
        let calls = calls.map { self.responses?.annotating($0) ?? $0 }
        self.routed = calls.map { RoutedTraffic($0, in: self) }
        if let routed = self.routed, let services = self.observation.routedCalls?.services,
            !services.isEmpty,
            self.observation.bug != .responsesTrusted
        {
            self.hiddenFailures = HiddenWriteFailures(routed, services: services, in: self)
        }
        self.dropped = self.findDroppedWrites()
        self.routedWithDrops = self.failingDroppedCalls(among: calls ?? [])
        self.firstArrivals = Dictionary(
            (self.routed?.attempts ?? arrived).lazy.map { ($0.region, $0.start) },
            uniquingKeysWith: min
        )
        self.service = self.analyzeService(MetricSelector(.rto))
        self.inconclusiveReason = self.findInconclusiveReason(arrived: arrived)
    }

    /// Returns why the experiment is inconclusive, if it is.
    ///
    /// Behind a global endpoint, only the recorded requests in `arrived` show which region they
    /// reached.
    private func findInconclusiveReason(arrived: [ClientAttempt]) -> String? {
        guard self.routed == nil else { return self.unroutedFaultReason ?? self.programError }
        guard !self.attempts.isEmpty else { return "no request was made" }
        if let error = self.programError { return error }
        let requests =
            self.attempts + arrived + self.unrecordedWrites.map { $0.asAttempt(self.names) }
        for outage in self.outages where !outage.isEvacuation {
            let met = requests.filter {
                $0.start <= outage.until ?? .max && $0.end >= outage.from
            }
            if self.interruptsRequests(outage) { continue }
            guard !met.isEmpty else { return "no request was made during \(outage.text)" }
            // A client that uses only other regions does not test this region's failure.
            let named = self.affectedRegions(in: outage)
            let isConcerned = named.isEmpty || met.contains { named.contains($0.region) }
            guard isConcerned || self.mayMissClients(outage) else {
                return self.unusedRegionReason(outage)
            }
        }
        return nil
    }

    /// Returns why a fault is untested when no request went to its regions.
    ///
    /// Clients may have suffered nonetheless, for example if they needed the region for a quorum.
    func unusedRegionReason(_ outage: Outage) -> String {
        let isUnharmed =
            self.customerAttempts.allSatisfy { $0.isGood }
            && self.measureDowntimes().allSatisfy { $0.upperBound == 0 && $0.unfinished == nil }
        if isUnharmed || self.observation.bug == .harmOverlooked {
            return "\(outage.text) affected no client: no request went to that region"
        }
        return "\(outage.text) tested no failover: no request went to that region"
    }

    /// Whether a program was using a region until that region went down, and stopped with it.
    private func interruptsRequests(_ outage: Outage) -> Bool {
        guard outage.fault.mayStopApplication, self.observation.ending == .complete else {
            return false
        }
        let regions = self.affectedRegions(in: outage)
        let starts = self.attempts.filter { regions.contains($0.region) && $0.start < outage.from }
            .suffix(20).map(\.start)
        guard starts.count >= 5, let last = starts.last else { return false }
        return zip(starts, starts.dropFirst()).contains { 2 * ($1 - $0) >= outage.from - last }
    }

    /// Why no request succeeded, if that is the program's own doing.
    private var programError: String? {
        guard !self.attempts.contains(where: { [.served, .rejected].contains($0.outcome) }) else {
            return nil
        }
        if self.attempts.contains(where: { $0.outcome == .absent }) {
            return "no request succeeded, because of a table that does not exist; a run starts "
                + "without tables, so the program must create its own"
        }
        return self.attempts.contains { $0.outcome == .invalid }
            ? "no request succeeded, because DynamoDB rejected them as invalid" : nil
    }

    /// The measured span, and any silence after it that the run watched.
    public var watchedSpan: HistoryInterval {
        HistoryInterval(self.span.from, max(self.span.until, self.observedUntil))
    }

    /// The number of acknowledged writes that have not reached every surviving region.
    public var unreplicatedCount: Int { self.arrivals.inFlightCount(after: self.wipes) }

    /// Returns the regions that an outage affects as a whole, or whose service copy it stops.
    func affectedRegions(in outage: Outage) -> [RegionRank] {
        let fault = outage.fault
        return (fault.target == .serviceCopy ? fault.regions : fault.wholeRegions)
            .compactMap(self.names.regions.firstIndex).map { RegionRank($0) }
    }

    /// Whether a request was in flight during a fault or its grace period; always true without
    /// faults.
    func overlapsFault(_ attempt: ClientAttempt, andAfter grace: HistoryTime) -> Bool {
        self.overlapsFault(HistoryInterval(attempt.start, attempt.end), andAfter: grace)
    }

    func overlapsFault(_ request: HistoryInterval, andAfter grace: HistoryTime) -> Bool {
        self.outages.isEmpty
            || self.outages.contains {
                let until = $0.until.map { $0 + grace } ?? .max
                return request.from <= until && request.until >= $0.from
            }
    }

    /// Returns a metric's value and its certainty.
    public func measureMetric(_ subject: MetricSelector) -> MetricReading {
        let reading = self.computeMetric(subject)
        reading.checkInvariants(unit: subject.unit)
        return reading
    }

    private func computeMetric(_ subject: MetricSelector) -> MetricReading {
        if let reading = self.readingApartFromEvacuations(subject) { return reading }
        // These come from the queues, so they hold even if no function ever reached a table.
        if ExperimentMetric.messageMetrics.contains(subject.metric) {
            return self.computeRawMetric(subject)
        }
        guard let reason = self.inconclusiveReason else {
            return self.allowingForUnseenCustomers(self.computeRawMetric(subject), subject)
        }
        // Measured harm is still a lower bound, even if some fault affected no client.
        guard subject.metric.onlyGrows, self.programError == nil,
            // Silence alone is no harm if the program never met the fault.
            subject.metric != .rto || !self.customerAttempts.allSatisfy(\.isGood),
            let value = self.computeRawMetric(subject).lowerBound, value > 0
        else {
            return .unknown(reason)
        }
        return .atLeast(value, reason)
    }

    func computeRawMetric(_ subject: MetricSelector) -> MetricReading {
        if self.isFromRouter(subject), let traffic = self.routedTraffic(for: subject) {
            return self.measureRouted(traffic, subject)
        }
        switch subject.metric {
        case .availability: return self.measureAvailability(subject)
        case .unavailable, .degraded: return self.totalImpairedTime(subject)
        case .detection: return self.customerView(for: subject).outageDetectionTime(subject)
        case .latency: return self.measureLatency(subject)
        case .late: return self.backlogAtRegionFailure(subject)
        case .rpo: return self.recoveryPoint(subject)
        case .exposure: return self.exposure(subject)
        case .rto: return self.recoveryTime(subject, of: self.measureDowntimes(subject))
        case .errorWindow: return self.customerView(for: subject).longestErrorWindow(subject)
        case .lag: return self.replicationLag(subject)
        case .converged: return self.convergenceTime()
        case .partialVisibility: return self.maxPartialTransactionTime()
        case .lost, .discarded, .overwritten: return self.countLosses(subject)
        case .missing: return self.observation.missing ?? .unknown("no journey was rechecked")
        case .wrongAnswers: return self.countWrongResponses()
        case .staleReads where self.playsJourneys: return self.countStaleResponses(subject)
        case .dropped: return self.countDroppedWrites(subject)
        case .discardedRecords: return self.countDiscardedRecords(subject)
        case .conflicts: return self.writeCountMetric(count: self.conflicts.count)
        case .anomalies: return self.countNonLinearizableItems()
        case .staleStrongReads: return self.staleStrongReadCount()
        case .rejectedWrites:
            let lack = self.rejections == 0 ? self.noWritesReason : nil
            return lack.map { .unknown($0) } ?? .known(UInt64(self.rejections))
        case .deliveredTwice: return self.countDuplicateDeliveries()
        case .unhandledRecords: return self.countUnhandledRecords(subject)
        case .failedMessages, .deadLetters, .strandedMessages:
            return self.observation.countMessages(subject.metric)
        case .repeated: return self.countRepeatedCalls(subject)
        case .unprovided: return .known(UInt64(self.observation.unprovided.count))
        case .spread: return self.corruptWriteReplicationTime()
        case .tookEffect: return self.tableStepResults.watched
        case .restore: return self.tableStepResults[.restore] ?? .unknown("no table was restored")
        case .replicasReady:
            return self.tableStepResults[.replicasReady]
                ?? .unknown("no restored table got replicas")
        case .corruptItems:
            return self.tableStepResults[.corruptItems]
                ?? .unknown("no corrupted table was read at the end")
        case .differ: return self.tableStepResults[.differ] ?? .unknown("no tables were compared")
        case .disassociation:
            return self.tableStepResults[.disassociation]
                ?? .unknown("no replica was disassociated")
        case .hits, .staleReads, .staleness, .staleAfterFailover:
            return self.cached.measureMetric(subject.metric, in: self.selectedRegions(subject))
        case .failover, .failoverDetection, .failoverDecision, .failoverRedirection,
            .failoverRecovery:
            return self.customerView(for: subject).failoverTime(subject.metric)
        case .goodput, .attempts, .recovered: return self.measureLoad(subject.metric)
        case .alarm:
            return self.alarms[subject.alarm ?? ""] ?? .unknown("the experiment has no such alarm")
        }
    }

    /// The reason why write metrics have no data, or nil if they have.
    var noWritesReason: String? {
        let hasWritten = self.history.evidence.operations.contains {
            $0.kind.isWrite && $0.outcome == .ok && $0.returnedAt >= self.span.from
        }
        guard hasWritten else { return "no write was acknowledged" }
        guard !self.history.evidence.applied.isEmpty else {
            return "the recording has no replica events"
        }
        return nil
    }

    func writeCountMetric(count value: Int) -> MetricReading {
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
