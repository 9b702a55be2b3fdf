import Checkers
import History

/// The calls of one route, or the messages of one source, that succeeded without their write.
public struct DroppedWrites: Sendable {
    public let route: String
    public let table: String
    let tables: [UInt32]
    /// The starts of the calls that may have lost their write, and of those that certainly did.
    let possible, certain: [HistoryTime]
    /// Whether ``route`` names a function and its source of messages.
    var isFromMessages = false
}

/// Finds the services' writes that failed, and that no retry or queue made up for.
struct AbandonedWriteFinder {
    private let run: RunMeasurements
    private let byStart: [HistoryTime: [HistoryOperation]]
    /// The writes of each item that took effect, or whose condition was evaluated.
    private let decided: [InternedKey: [HistoryOperation]]
    private let versionTimes: [InternedKey: [HistoryTime]]

    init(_ run: RunMeasurements) {
        let evidence = run.rawHistory.evidence
        self.run = run
        self.byStart = Dictionary(grouping: evidence.operations) { $0.invokedAt }
        let decided = evidence.operations.filter {
            $0.kind.isWrite && ($0.outcome == .ok || $0.outcome == .conditionFailed)
        }
        self.decided = Dictionary(grouping: decided) { $0.key }
        let versions = evidence.applied.filter { $0.region == $0.timestamp.region }
        self.versionTimes = Dictionary(grouping: versions) { $0.key }.mapValues {
            $0.compactMap { $0.time }
        }
    }

    /// Returns the items that a request failed to write.
    func failedItems(of request: ClientAttempt) -> [InternedKey] {
        let parts = self.byStart[request.start, default: []].filter { $0.region == request.region }
        let error = request.error.map { self.run.names.displayName($0) } ?? ""
        // A failed condition is a decision, to which the service may rightly respond with success.
        guard !ResponseClassifier.conditionErrors.contains(error),
            !parts.contains(where: { $0.outcome == .conditionFailed })
        else { return [] }
        return parts.filter { $0.kind.isWrite && $0.outcome != .ok }.map { $0.key }
    }

    /// Whether an item of a failed request has no version from the whole run.
    func isNeverWritten(_ request: ClientAttempt) -> Bool {
        self.failedItems(of: request).contains {
            self.decided[$0] == nil && self.versionTimes[$0] == nil
        }
    }

    /// Returns the items of a failed request that neither it nor any later request wrote.
    func itemsNotWrittenSince(_ request: ClientAttempt) -> [InternedKey] {
        self.failedItems(of: request).filter { key in
            self.decided[key]?.last?.invokedAt ?? 0 <= request.start
                && self.versionTimes[key]?.max() ?? 0 < request.start
        }
    }

    /// Whether nothing made up for a write that failed during a call.
    ///
    /// Other customers also write a shared item. A later write to such an item counts only if the
    /// same copy sent it before `retriesUntil`, or if no call was in flight (`busy`).
    func isAbandoned(_ request: ClientAttempt, retriesUntil: HistoryTime, busy: IntervalSet) -> Bool
    {
        self.failedItems(of: request).contains { key in
            let writes = self.decided[key, default: []]
            let later = writes[writes.partitionPoint { $0.invokedAt <= request.start }...]
            guard writes.count > 1 else {
                return later.isEmpty && self.versionTimes[key]?.max() ?? 0 < request.start
            }
            return !later.prefix(Self.laterWritesMax).contains {
                $0.invokedAt < retriesUntil
                    ? self.run.callers[$0.id] == request.caller
                    : $0.invokedAt + ClientAttempt.timeout < self.run.observedUntil
                        && !busy.overlaps(HistoryInterval($0.invokedAt, $0.invokedAt + 1))
            }
        }
    }

    private static let laterWritesMax = 1_000
}

extension RunMeasurements {
    /// Returns the dropped writes of a table or of all tables, the largest group first.
    public func droppedWrites(on table: String? = nil) -> [DroppedWrites] {
        self.dropped.filter { group in
            group.tables.contains {
                table == nil || self.names.displayName(InternedTable($0)) == table
            }
        }
    }

    func findDroppedWrites() -> [DroppedWrites] {
        guard self.observation.bug != .droppedWritesIgnored else { return [] }
        let writes = self.serviceWork.filter { !$0.kind.isRead }
        let failing = writes.filter { $0.requests.values.joined().contains(where: Self.isFailure) }
        let isQueued = writes.allSatisfy { $0.routes.isEmpty }
        var groups: [DroppedWrites] = []
        if !failing.isEmpty {
            let finder = AbandonedWriteFinder(self)
            groups = failing.flatMap {
                isQueued ? self.droppedFromQueue($0, finder) : self.droppedInCalls($0, finder)
            }
        }
        groups += self.neverSent(writes.filter { isQueued || !$0.routes.isEmpty }, besides: groups)
        groups += self.droppedByConsumers()
        return groups.filter { !$0.possible.isEmpty }.sorted {
            ($0.certain.count, $0.possible.count) > ($1.certain.count, $1.possible.count)
        }
    }

    /// Returns as many further calls as lack a write; the balance does not tell which they are.
    private func neverSent(_ work: [ServiceWork], besides known: [DroppedWrites]) -> [DroppedWrites]
    {
        let routes = self.routed?.allRoutes.filter { !$0.isRead } ?? []
        // A journey's recheck observes what this rule can only suspect.
        guard let main = routes.max(by: { $0.calls.count < $1.calls.count }), !work.isEmpty,
            self.observation.controlPeriod == nil,
            !(routes.allSatisfy({ $0.isJourney }) && self.observation.missing != nil)
        else { return [] }
        let balance = WriteBalance(of: work, in: self)
        let count = ([routes] + routes.map { [$0] }).compactMap(balance.shortfall).min() ?? 0
        let counted = Set(known.flatMap { $0.possible })
        let starts = main.attempts.map { $0.start }.filter { !counted.contains($0) }.suffix(
            max(0, count - counted.count)
        )
        return work.map { self.makeDroppedWrites($0, main, possible: Array(starts), certain: []) }
    }

    /// Measures the calls again, because a customer whose write was dropped had no service.
    func failingDroppedCalls(among calls: [RoutedCall]) -> RoutedTraffic? {
        let dropped = Set(self.droppedWrites().flatMap { $0.certain })
        guard !dropped.isEmpty else { return nil }
        var calls = calls
        for index in calls.indices where dropped.contains(calls[index].span.from) {
            calls[index].outcome = .failed
        }
        return RoutedTraffic(calls, in: self)
    }

    func countDroppedWrites(_ subject: MetricSelector) -> MetricReading {
        let isWritten = self.routedServiceAttempts.contains {
            !$0.isRead && self.isWork($0, selectedBy: subject)
        }
        guard isWritten || self.observation.messages.contains(where: { $0.processed > 0 }) else {
            return .unknown("no service behind a router wrote to \(subject.table ?? "a table")")
        }
        let groups = self.droppedWrites(on: subject.table)
        let low = UInt64(Set(groups.flatMap { $0.certain }).count)
        let high = UInt64(Set(groups.flatMap { $0.possible }).count)
        guard let main = groups.first, low < high else { return .known(high) }
        let reason =
            main.isFromMessages
            ? "\(main.route) reported success while its writes to \(main.table) failed, so nothing "
                + "retried them; let the function fail, unless it keeps such work elsewhere"
            : "calls to \(main.route) succeeded while writes to \(main.table) failed or were "
                + "never sent; to find out, make these calls in a journey with a recheck"
        return .between(low, high, reason)
    }

    static func isFailure(_ request: ClientAttempt) -> Bool {
        request.outcome != .served && request.outcome != .invalid
    }

    private func droppedInCalls(_ work: ServiceWork, _ finder: AbandonedWriteFinder)
        -> [DroppedWrites]
    {
        let calls = work.routes.flatMap { $0.attempts }
        let busy = calls.times(until: self.observedUntil) { _ in true }
        let reports = ErrorReports(of: work, until: self.observedUntil)
        let unwritten = self.routed?.unwrittenStarts ?? []
        let sent = work.starts { _ in true }
        let stored = self.serviceWork.filter { !$0.kind.isRead }.map {
            $0.starts { $0.outcome == .served }
        }
        let failures = work.requests.mapValues { $0.filter(Self.isFailure) }
        // A copy that never sends this write may forward its calls to one that does.
        let forwarded = failures.values.joined().sorted { $0.start < $1.start }
        return work.routes.map { route in
            let served = route.attempts(confirmed: true)
            let early = served.prefix { $0.end < self.faultSpan.from }
            let alwaysWrites =
                !route.isRead && early.count >= Self.baselineCallsMin
                && early.allSatisfy { sent[$0.region]?.overlaps($0.span) == true }
            let reportsErrors = reports.hasErrorResponse(in: route)
            var (possible, certain) = ([HistoryTime](), [HistoryTime]())
            for call in served {
                let own = failures[call.region] ?? forwarded
                // If no successful write is left for this call, a later one was not its retry.
                let isOutnumbered = unwritten.contains(call.start)
                let retriesUntil = isOutnumbered && !reportsErrors ? call.start : call.end
                let abandoned = own[own.partitionPoint { $0.start < call.start }...]
                    .prefix { $0.start < call.end }.lazy
                    .filter { finder.isAbandoned($0, retriesUntil: retriesUntil, busy: busy) }
                guard !abandoned.isEmpty else { continue }
                // Only its sender, or a copy that forwards, can report a failed write.
                let regions = reports.regions.filter {
                    $0 == call.region || failures[$0] == nil || failures[call.region] == nil
                }
                let isUnreported = abandoned.contains { !reports.mayOwn($0, in: regions) }
                // A route that never reports an error gets no benefit of the doubt.
                let isUnattributed =
                    !reportsErrors && abandoned.contains { !reports.accountsFor($0, in: regions) }
                let lacksWrite =
                    alwaysWrites && call.outcome == .served && failures[call.region] != nil
                    && !stored.contains { $0[call.region]?.overlaps(call.span) == true }
                if isUnreported || isUnattributed || lacksWrite || isOutnumbered {
                    possible.append(call.start)
                }
                if isUnreported && lacksWrite { certain.append(call.start) }
            }
            return self.makeDroppedWrites(work, route, possible: possible, certain: certain)
        }
    }

    /// A service that writes nothing during its calls stores their work later, from a queue.
    private func droppedFromQueue(_ work: ServiceWork, _ finder: AbandonedWriteFinder)
        -> [DroppedWrites]
    {
        let routes = self.routed?.allRoutes.filter { !$0.isRead } ?? []
        guard let route = routes.max(by: { $0.calls.count < $1.calls.count }) else { return [] }
        let failed = work.requests.values.joined().filter {
            Self.isFailure($0) && $0.end < self.observedUntil && finder.isNeverWritten($0)
        }
        // Each item of a batch stands for one call.
        let starts = failed.grouped { $0.target }.flatMap { tries in
            finder.failedItems(of: tries[0]).indices.map { tries[0].start + HistoryTime($0) }
        }
        return [self.makeDroppedWrites(work, route, possible: starts, certain: [])]
    }

    private func makeDroppedWrites(
        _ work: ServiceWork,
        _ route: RouteTraffic,
        possible: [HistoryTime],
        certain: [HistoryTime]
    ) -> DroppedWrites {
        DroppedWrites(
            route: route.name,
            table: work.kind.tableNames(self.names) ?? "",
            tables: work.kind.tables,
            possible: possible,
            certain: certain
        )
    }
}
