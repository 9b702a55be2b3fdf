public import Checkers
public import History

/// The figures of one experiment, from what its clients and replicas saw.
///
///     let measures = Measures(log, names)
///     measures.reading(of: Subject(.unavailable))     // .known(14_200_000_000)
///
/// A figure that nothing speaks of is unknown, never zero.
public struct Measures: Sendable {
    public let names: HistoryNames
    public let attempts: [Attempt]
    public let outages: [Outage]
    /// What is measured: from the first request until the record ends.
    public let span: Span
    /// From the first fault until all were healed; the whole span without faults.
    public let trouble: Span
    /// Nil while something is broken; the start of the span without faults.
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
    let file: CaseFile
    /// As it was before it was filed, for the checkers.
    let record: (evidence: Evidence, names: HistoryNames)
    let requests: [UInt64: WriteRequest]
    let arrivals: Arrivals
    let findings: Findings
    let cached: CachedReads
    /// In the order of time; nil without a global endpoint.
    public let routes: [RouteChange]?
    /// Writes that are lost with a table that clients have left; none of ``lost`` is among them.
    let leftBehind: [Operation]
    /// Why more may have been left behind.
    private let moveDoubt: String?
    /// Lost versions that no request of the record made.
    private let strays: Int
    let conflicts: [Conflict]
    private let refusals: Int
    private let deliveredTwice: Reading
    /// Why the experiment says nothing at all; nil when it does.
    public private(set) var silence: String?
    /// How long alarms were raised, by name: from whoever has evaluated them on ``latencies``.
    public var alarms: [String: Reading] = [:]

    /// Measures a record from `since` on.
    ///
    /// `attempts` are the requests as their client saw them; without, they are as the gateway saw
    /// them. `outages` are what was broken, where somebody knows better than the record;
    /// `undelivered` tells that functions had not got everything when it ended.
    public init(
        _ log: RunLog,
        _ names: HistoryNames,
        attempts: [Attempt]? = nil,
        isOpenLoop: Bool = false,
        outages: [Outage]? = nil,
        undelivered: String? = nil,
        findings: Findings = Findings(),
        caches: CacheLog = CacheLog(),
        routes: [RouteChange]? = nil,
        observation: Observation = Observation(),
        since: HistoryTime = 0
    ) {
        let attempts = (attempts ?? log.attempts).filter { $0.end >= since }
        let outages = (outages ?? log.outages).filter { $0.until ?? .max >= since }
        let file = CaseFile(log.evidence, names)
        let start = max(since, attempts.map(\.start).min() ?? log.evidence.startsAt)
        // Clients may go on when nobody is left who records.
        let last = attempts.map { $0.end == .max ? $0.start : $0.end }.max() ?? start
        let end = max(log.end, last, start)
        let healing = outages.map { $0.until ?? .max }.max()
        self.names = file.names
        self.attempts = attempts.sorted { $0.start < $1.start }
        self.outages = outages
        self.span = Span(start, end)
        self.trouble = Span(outages.map(\.from).min() ?? start, min(healing ?? end, end))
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
        self.refusals = log.refusals.count { $0 >= since }
        // What a fault held up counts, however long ago that began.
        self.arrivals = Arrivals(file, since: min(start, self.trouble.from))
        let losses = file.losses(after: self.wipes)
        self.lost = losses.writes.filter { $0.acknowledgedAt >= since }
        let left = findings.move.map { LeftBehind($0, log.evidence, names) }
        let counted = Set(losses.writes.map(\.write))
        self.findings = findings
        self.routes = routes
        self.cached = CachedReads(caches, file)
        self.leftBehind = (left?.writes ?? []).filter { write in
            write.returnedAt >= since && !(write.write.map(counted.contains) ?? false)
        }
        self.moveDoubt = left?.doubt
        self.strays = losses.strays.count { $0 >= since }
        self.conflicts = file.conflicts(since: since).filter { !$0.isSkew }
        self.deliveredTwice = log.deliveredTwice(since: since, undelivered: undelivered)
        // Every figure asks for it.
        self.silence = self.findSilence(arrived: routes == nil ? [] : log.attempts)
    }

    /// Through a global endpoint only the record knows where requests have `arrived`.
    private func findSilence(arrived: [Attempt]) -> String? {
        guard !self.attempts.isEmpty else { return "no request was made" }
        if let mistake = self.programMistake { return mistake }
        for outage in self.outages {
            let met = (self.attempts + arrived).filter {
                $0.start <= outage.until ?? .max && $0.end >= outage.from
            }
            guard !met.isEmpty else { return "no request was made during \(outage.text)" }
            // Whoever works elsewhere learns nothing of what a region's failure does to him.
            let named = self.regions(in: outage)
            let isConcerned = named.isEmpty || met.contains { named.contains($0.region) }
            guard isConcerned else {
                return "\(outage.text) affected no client: no request went to that region"
            }
        }
        return nil
    }

    /// Why no request succeeded, if that is the program's own doing.
    private var programMistake: String? {
        guard !self.attempts.contains(where: { $0.answer == .served }) else { return nil }
        if self.attempts.contains(where: { $0.answer == .absent }) {
            return "no request succeeded, because of a table that does not exist; a run starts "
                + "without tables, so the program must create its own"
        }
        return self.attempts.contains { $0.answer == .invalid }
            ? "no request succeeded, because DynamoDB rejected them as invalid" : nil
    }

    /// The measured span, and any silence after it that the run watched.
    public var watchedSpan: Span { Span(self.span.from, max(self.span.until, self.observedUntil)) }

    /// The number of acknowledged writes that have not reached every surviving region.
    public var unreplicatedCount: Int { self.arrivals.openCount(after: self.wipes) }

    /// The regions that an outage names whole, by rank.
    func regions(in outage: Outage) -> [RegionRank] {
        let words = outage.text.split(separator: " ").map(String.init)
        return self.names.regions.indices.filter { words.contains(self.names.regions[$0]) }
            .map { RegionRank($0) }
    }

    /// Whether a request was under way while something was broken, or so soon after; any one
    /// without faults.
    func isInTrouble(_ attempt: Attempt, andAfter grace: HistoryTime) -> Bool {
        self.isInTrouble(Span(attempt.start, attempt.end), andAfter: grace)
    }

    func isInTrouble(_ request: Span, andAfter grace: HistoryTime) -> Bool {
        self.outages.isEmpty
            || self.outages.contains {
                let until = $0.until.map { $0 + grace } ?? .max
                return request.from <= until && request.until >= $0.from
            }
    }

    /// What is known of a figure.
    public func reading(of subject: Subject) -> Reading {
        guard let silence = self.silence else { return self.measured(subject) }
        // Harm that was done stays done, though some fault has met nobody.
        guard subject.figure.onlyGrows, self.programMistake == nil,
            // Silence alone is no harm if the program never met the fault.
            subject.figure != .rto || !self.attempts.allSatisfy(\.isGood),
            let value = self.measured(subject).lowerBound, value > 0
        else {
            return .unknown(silence)
        }
        return .atLeast(value, silence)
    }

    private func measured(_ subject: Subject) -> Reading {
        switch subject.figure {
        case .availability: return self.availability(subject)
        case .unavailable, .degraded: return self.totalTime(subject)
        case .detection: return self.detection(subject)
        case .latency: return self.latency(subject)
        case .late: return self.late(subject)
        case .rpo: return self.recoveryPoint(subject)
        case .rto: return self.recoveryTime(subject)
        case .errorWindow: return self.errorWindow(subject)
        case .lag: return self.lag(subject)
        case .converged: return self.converged()
        case .fracture: return self.fracture()
        case .lost: return self.allLosses
        case .overwritten: return self.losses(self.lost.count { $0.winner != nil })
        case .conflicts: return self.count(self.conflicts.count)
        case .anomalies: return self.anomalies()
        case .oldReads: return self.oldReadCount()
        case .refusedWrites:
            let lack = self.refusals == 0 ? self.lackOfWrites : nil
            return lack.map { .unknown($0) } ?? .known(UInt64(self.refusals))
        case .deliveredTwice: return self.deliveredTwice
        case .spread: return self.spread()
        case .tookEffect: return self.findings.watched
        case .restore: return self.findings[.restore] ?? .unknown("no table was restored")
        case .globalAgain:
            return self.findings[.globalAgain] ?? .unknown("no restored table got replicas")
        case .spoilt:
            return self.findings[.spoilt] ?? .unknown("no corrupted table was read at the end")
        case .differ: return self.findings[.differ] ?? .unknown("no tables were compared")
        case .disassociation:
            return self.findings[.disassociation] ?? .unknown("no replica was disassociated")
        case .hits, .staleReads, .staleness, .staleAfterFailover:
            return self.cached.reading(of: subject.figure, in: self.regions(subject))
        case .failover, .failoverDetection, .failoverDecision, .failoverRedirection,
            .failoverRecovery:
            return self.failover(subject.figure)
        case .alarm:
            return self.alarms[subject.alarm ?? ""] ?? .unknown("the experiment has no such alarm")
        }
    }

    /// Figures of writes say something only where there were writes, and other regions for them.
    var lackOfWrites: String? {
        let hasWritten = self.file.evidence.operations.contains {
            $0.kind.isWrite && $0.outcome == .ok && $0.returnedAt >= self.span.from
        }
        guard hasWritten else { return "no write was acknowledged" }
        guard !self.file.evidence.applied.isEmpty else {
            return "the recording has no replica events"
        }
        return nil
    }

    private var allLosses: Reading {
        let reading = self.losses(self.lost.count + self.leftBehind.count)
        guard case .known(let value) = reading, let doubt = self.moveDoubt else { return reading }
        return .atLeast(value, doubt)
    }

    private func losses(_ value: Int) -> Reading {
        let reading = self.count(value)
        guard case .known(let value) = reading, self.strays > 0 else { return reading }
        return .atLeast(
            value,
            "\(self.strays) more lost versions match no recorded request; an UPDATE "
                + "statement is recorded only if it sets the attribute w"
        )
    }

    private func count(_ value: Int) -> Reading {
        if let lack = self.lackOfWrites { return .unknown(lack) }
        // What is still on its way may yet win, or lose.
        let open = self.unreplicatedCount
        guard open == 0 else {
            return .atLeast(UInt64(value), "\(open) writes had not reached every region")
        }
        let untold = self.arrivals.untold.count { $0 >= self.span.from }
        guard untold == 0 else {
            return .atLeast(UInt64(value), "the recording lacks the outcome of \(untold) writes")
        }
        return .known(UInt64(value))
    }
}
