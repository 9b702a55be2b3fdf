import History

/// The downtime and availability of a program, from the requests that took effect.
///
/// Each kind of work is measured by itself, and the worst one counts.
struct ServiceAnalysis: Sendable {
    private(set) var downtimes: [Downtime] = []
    /// Sentences about the requests that do not count.
    private(set) var notes: [String] = []
    /// The periods of downtime that count against availability.
    private(set) var unservedPeriods: [HistoryInterval] = []
    /// Whether the program ran for long enough before the first fault to show its normal rates.
    let hasBaselineTime: Bool
    private var shares: [UnservedShare] = []

    /// `window` is the time for which availability counts.
    init(
        _ attempts: [ClientAttempt],
        _ context: ServiceContext,
        window: IntervalSet,
        names: HistoryStringTable,
        countsSilence: Bool
    ) {
        self.hasBaselineTime = context.hasBaselineTime
        let work = WorkClassifier(
            attempts,
            names: names,
            faultStart: context.faults.start,
            bug: context.observation.bug
        )
        for (kind, reason) in work.ignored { self.noteIgnored(kind, that: reason, names: names) }
        // Work that began after a fault may be earlier work in another form.
        let newStreams = work.streams.filter { $0.attempts[0].start >= context.faults.start }
        let served = newStreams.flatMap(\.attempts).filter { $0.outcome == .served }
        let newWork = Dictionary(grouping: served, by: \.isRead).mapValues {
            IntervalSet($0.map { HistoryInterval($0.end, $0.end + 1) })
        }
        for stream in work.streams {
            self.add(
                stream,
                context,
                window: window,
                newWork: newWork[stream.kind.isRead] ?? IntervalSet(),
                names: names
            )
        }
        if countsSilence, !attempts.isEmpty {
            self.addSilence(of: work.streams.flatMap(\.attempts), context)
        }
    }

    private mutating func noteIgnored(
        _ kind: WorkKind,
        that reason: String,
        names: HistoryStringTable
    ) {
        let note = "The RTO ignores \(kind.displayName(names)) that \(reason)."
        if !self.notes.contains(note) { self.notes.append(note) }
    }

    private mutating func add(
        _ stream: WorkStream,
        _ context: ServiceContext,
        window: IntervalSet,
        newWork: IntervalSet,
        names: HistoryStringTable
    ) {
        let traffic = StreamTraffic(stream.attempts, context)
        if !traffic.isOngoing, stream.role != .detail, context.hasBaselineTime,
            stream.attempts.allSatisfy({ $0.end < context.faults.start })
        {
            guard context.observation.includesProgramStart else { return }
            return self.noteIgnored(
                stream.kind,
                that: "the program sent only at its start",
                names: names
            )
        }
        let byRegion = stream.attempts.grouped { $0.region }
        let regions = byRegion.count > 1 ? byRegion.map { StreamTraffic($0, context) } : []
        let estimate = DowntimeEstimator(traffic, regions: regions)
        let certain = estimate.certain.intervals.filter { period in
            let normal = (traffic.baseline?.rate ?? 0) * Double(period.length)
            return stream.role != .possibleHeartbeat
                && Double(newWork.parts(in: period).count) <= max(2, normal / 2)
        }
        var downtime = Downtime(source: stream.kind.isRead ? .reads : .writes)
        downtime.table = stream.kind.tableNames(names)
        downtime.certain = IntervalSet(certain)
        downtime.excused = estimate.certain.subtracting(downtime.certain)
        downtime.periods = estimate.possible.intervals.filter {
            stream.role != .detail || estimate.certain.overlaps($0)
        }
        guard stream.role != .detail || estimate.certain.longest >= Downtime.second else { return }
        if stream.role == .detail, traffic.baseline == nil {
            downtime.periods = estimate.certain.intervals
        }
        downtime.lowerBound = downtime.certain.longest
        downtime.upperBound = IntervalSet(downtime.periods).longest
        downtime.unfinished = estimate.unfinished.flatMap {
            downtime.periods.contains($0) || stream.role != .detail ? $0 : nil
        }
        downtime.isCertainlyDown =
            estimate.neverRecovered && certain.last == estimate.certain.intervals.last
        downtime.inconclusiveReason =
            certain == estimate.certain.intervals
            ? Self.irregularity(of: downtime.noun, context)
            : "\(stream.kind.displayName(names)) were down, but "
                + (stream.role == .possibleHeartbeat
                    ? "they may be a heartbeat" : "other requests may have replaced them")
                + "; select the work that counts, as in rto on TABLE or rto of PutItem"
        downtime.checkInvariants()
        self.downtimes.append(downtime)
        let periods = context.unservedPeriods(of: downtime)
        let measure = { (certain: IntervalSet) in
            UnservedShare(
                traffic,
                regions: regions,
                certain: certain.intersection(periods),
                possible: periods,
                window: window
            )
        }
        guard var share = measure(estimate.certain) else { return }
        if certain != estimate.certain.intervals { share.low = measure(downtime.certain)?.low ?? 0 }
        if stream.role == .possibleHeartbeat { share.low = 0 }
        if stream.mayDifferByRegion { share.allowForSeparateKinds(in: regions, window: window) }
        self.shares.append(share)
        self.unservedPeriods += periods.intervals
    }

    private mutating func addSilence(of attempts: [ClientAttempt], _ context: ServiceContext) {
        guard context.observation.probe == nil, context.observation.bug != .silenceIgnored else {
            return
        }
        var downtime = Downtime(
            attempts.allSatisfy(\.isRead) ? .reads : .writes,
            silenceOf: attempts,
            context
        )
        downtime.inconclusiveReason = Self.irregularity(of: "requests", context)
        self.downtimes.append(downtime)
    }

    private static func irregularity(of requests: String, _ context: ServiceContext) -> String {
        "the program's \(requests) are too sparse or irregular to tell a pause from an outage; "
            + "send at least 10 per second, steadily, from 3 s before the fault, or "
            + context.observation.probeAdvice(for: .rto)
    }

    /// Bounds on the unserved share of the worst kind of work; nil without any call.
    ///
    /// An operation that needs several kinds of request fails with any of them, so their errors
    /// add up in the upper bound.
    var unservedShare: ClosedRange<Double>? {
        guard let low = self.shares.map(\.low).max() else { return nil }
        let high =
            (self.shares.map(\.inDowntime).max() ?? 0) + self.shares.map(\.inErrors).reduce(0, +)
        return min(low, 1)...min(1, max(low, high))
    }
}

extension Downtime {
    /// While a program does no work at all, nothing shows that it would have been served.
    init(_ source: TrafficSource, silenceOf attempts: [ClientAttempt], _ context: ServiceContext) {
        let busy = IntervalSet(
            attempts.filter { $0.outcome == .served }.map {
                HistoryInterval($0.isGood ? $0.start : $0.end, $0.end + 1)
            }
        )
        let silences = IntervalSet([context.span]).subtracting(busy).intervals
        self.init(source: source)
        self.upperBound =
            silences.compactMap(context.faults.active.extent).map(\.length).max() ?? 0
        if context.observation.ending == .complete, let last = silences.last,
            last.until == context.span.until, last.from <= context.faults.lastStart
        {
            self.unfinished = context.faults.intervalAfterFirstFault(last)
        }
    }
}

extension WorkKind {
    /// Returns a phrase such as `PutItem requests on orders`.
    func displayName(_ names: HistoryStringTable) -> String {
        "\(self.details?.value.api.map { names.displayName($0) } ?? self.request.name) requests"
            + (self.tableNames(names).map { " on \($0)" } ?? "")
    }

    func tableNames(_ names: HistoryStringTable) -> String? {
        self.tables.isEmpty
            ? nil
            : self.tables.map { names.displayName(InternedTable($0)) }.joined(separator: " and ")
    }
}
