import Checkers
import History

/// A factor, with the place at which a call met it.
public struct ObservedFactor: Codable, Hashable, Sendable {
    public var kind: FailureFactor
    public var table, index: String?
    /// The region of the request, or the copy that was called.
    public var target: String?
    /// The error of the request.
    public var error: String?
}

/// One DynamoDB request behind a customer's call.
public struct TracedRequest: Codable, Equatable, Sendable {
    public var operation: String
    public var isRead: Bool
    public var table: String
    public var index: String?
    /// The item's key, or the partition key of a query.
    public var key: String?
    public var region: String
    /// Nil if the request succeeded or got no response.
    public var error: String?
    public var hasResponse: Bool
    public var factor: FailureFactor?
    /// Whether no other call was in flight that the request could belong to.
    public var isCertain: Bool
    /// The members in one line.
    public var text = ""

    fileprivate func addingText() -> TracedRequest {
        let finding: String? =
            switch self.factor {
            case .pausedIndex: "the index was paused"
            case .expiredItem: "TTL had deleted the item"
            case .replicationLag: "another region's write had not arrived"
            case .staleRead: "it returned an old version"
            case .indexLag: "the index lacked the journey's item"
            case .slowRequests: "it was slow"
            default: nil
            }
        let target = [self.table, self.index, self.key].compactMap { $0 }.joined(separator: " ")
        var request = self
        request.text =
            "\(self.operation) \(target) in \(self.region): "
            + (self.error ?? (self.hasResponse ? "OK" : "no response"))
            + (finding.map { ", but " + $0 } ?? "") + (self.isCertain ? "" : " (or another call's)")
        return request
    }
}

/// Looks up what the DynamoDB requests behind a call met.
public struct FactorFinder {
    private let run: RunMeasurements
    let index: CallRequests
    private let pending: PendingVersions
    /// The parts of each request, by its start.
    private let operations: [HistoryTime: [HistoryOperation]]
    /// The items that each page of an index returned, by the start of its request.
    private let rows: [HistoryTime: Set<InternedKey>]
    /// The first time at which TTL deleted each item.
    private let expiries: [InternedKey: HistoryTime]
    private let journeys: [Int: [RoutedCall]]

    /// The number of an item's earlier operations among which its last write is looked for.
    private static let lookBackMax = 100
    private static let requestsMax = 50

    public init(_ run: RunMeasurements) {
        let operations = run.history.evidence.operations.filter { !$0.isPageRead }
        let expiries = operations.filter { $0.id >= ExperimentRunLog.firstInternalID }
        self.run = run
        self.index = CallRequests(run)
        self.pending = PendingVersions(run)
        self.operations = Dictionary(grouping: operations) { $0.invokedAt }
        self.rows = Dictionary(
            run.history.evidence.indexPages.map { ($0.request.time, Set($0.keys)) }
        ) { $0.union($1) }
        self.expiries = Dictionary(expiries.map { ($0.key, $0.invokedAt) }, uniquingKeysWith: min)
        self.journeys = Dictionary(grouping: run.responses?.calls ?? []) { $0.place.journey }
            .mapValues { $0.map { $0.call } }
    }

    /// Returns everything that a call met.
    func factors(of call: RoutedCall) -> [ObservedFactor] {
        let own = self.index.requests(of: call).prefix(Self.requestsMax)
        let written = self.itemsWritten(before: call)
        var found = own.flatMap { self.factors(of: $0.request, in: call, written: written) }
        let isSlow = { (time: HistoryTime) in
            time >= Downtime.precision && 3 * time > call.span.length
        }
        let copyCalls = self.index.copyCalls(of: call)
        if let blocked = copyCalls.first(where: { $0.roundTrip.map(isSlow) ?? true }) {
            found.append(ObservedFactor(kind: .crossRegionCall, target: blocked.copy))
        }
        let isStopped = self.run.outages.contains {
            $0.isActive(during: call.span.extended(before: Downtime.second))
                && $0.fault.mayStopApplication && $0.fault.regions.contains(call.region ?? "")
                && ![.errors, .refuse].contains($0.fault.shape)
        }
        // A running copy can also drop a call's connection, when a request raises an exception.
        let isLost = call.outcome == .failed && !found.contains { $0.error != nil }
        if isLost || call.outcome != .responded && isStopped {
            return [ObservedFactor(kind: .unreachable)]
        }
        if own.isEmpty, copyCalls.isEmpty {
            let kind: FailureFactor = self.index.mayLackRequests(call) ? .requestErrors : .noRequest
            found.append(ObservedFactor(kind: kind))
        }
        return found
    }

    /// Returns the requests behind a call, for people to read.
    public func trace(_ call: RoutedCall) -> [TracedRequest] {
        let (names, written) = (self.run.names, self.itemsWritten(before: call))
        return self.index.requests(of: call).prefix(Self.requestsMax).map { match in
            let request = match.request
            let key: String? =
                switch request.target {
                case .item(let key): names.displayName(key: key)
                case .partition(let prefix): prefix.map { names.displayName($0) }
                case .call, nil: nil
                }
            let factors = self.factors(of: request, in: call, written: written).map { $0.kind }
            return TracedRequest(
                operation: request.work.details?.value.api.map { names.displayName($0) }
                    ?? request.kind.name,
                isRead: request.isRead,
                table: self.run.tableNames(of: request),
                index: request.index.map { names.displayName($0) },
                key: key.map { String($0.prefix(200)) },
                region: names.displayName(region: request.region),
                error: request.outcome == .none ? nil : request.error.map { names.displayName($0) },
                hasResponse: request.outcome != .none,
                factor: FailureFactor.allCases.first(where: factors.contains),
                isCertain: match.isCertain
            ).addingText()
        }
    }

    func parts(of request: ClientAttempt) -> [HistoryOperation] {
        self.operations[request.start, default: []].filter { $0.region == request.region }
    }

    /// Returns the items that the earlier calls of a call's journey wrote.
    private func itemsWritten(before call: RoutedCall) -> [InternedKey] {
        let earlier = self.journeys[call.journeyStep?.journey ?? -1, default: []]
            .filter { $0.span.from < call.span.from }
        let writes = earlier.flatMap(self.index.requests).filter { !$0.request.isRead }
        let certain = writes.filter { $0.isCertain }
        return (certain.isEmpty ? writes : certain).prefix(Self.requestsMax)
            .flatMap { self.parts(of: $0.request) }
            .filter { $0.kind.isWrite && $0.outcome == .ok }.map { $0.key }
    }

    func factors(of request: ClientAttempt, in call: RoutedCall?, written: [InternedKey])
        -> [ObservedFactor]
    {
        let names = self.run.names
        let parts = self.parts(of: request)
        var kinds = [FailureFactor(errorOf: request, names: names)].compactMap { $0 }
        let length = min(request.end, call?.span.until ?? .max) - request.start
        if kinds.isEmpty, length >= Downtime.precision, 3 * length > call?.span.length ?? 0 {
            kinds = [.slowRequests]
        }
        if kinds == [.requestErrors] || kinds == [.slowRequests],
            request.caller.flatMap(self.run.homeRegion) ?? request.region != request.region
        {
            kinds.append(.crossRegionRequest)
        }
        if request.outcome.isServed, call != nil {
            kinds +=
                parts.isEmpty
                ? self.staleness(ofPage: request, written: written) : parts.flatMap(self.staleness)
        }
        return kinds.map {
            ObservedFactor(
                kind: $0,
                table: self.run.tableNames(of: request),
                index: request.index.map { names.displayName($0) },
                target: names.displayName(region: request.region),
                error: request.outcome == .none ? nil : request.error.map { names.displayName($0) }
            )
        }
    }

    private func staleness(of operation: HistoryOperation) -> [FailureFactor] {
        let (history, key) = (self.run.history, operation.key)
        if self.expiries[key] ?? .max < operation.invokedAt { return [.expiredItem] }
        let isWeakRead = operation.kind == .get && !operation.isConsistent
        // The other requests to an MRSC table wait for every acknowledged version.
        if isWeakRead || !history.isInMRSCTable(key: Int(key.number)),
            self.pending.lacks(key, in: operation.region, at: operation.invokedAt)
        {
            return [.replicationLag]
        }
        guard isWeakRead else { return [] }
        let rows = history.operations[Int(key.number)]
        let end = rows.partitionPoint { history.operationAtRow($0).invokedAt < operation.invokedAt }
        let last = rows[..<end].suffix(Self.lookBackMax).map(history.operationAtRow).last {
            $0.kind.isWrite && $0.outcome == .ok && $0.region == operation.region
                && $0.returnedAt < operation.invokedAt
        }
        guard let last, let written = history.timestamp(of: last) else { return [] }
        let isOlder =
            operation.timestamp.map { $0 < written }
            ?? (operation.seen == .nothing && last.kind != .delete)
        return isOlder ? [.staleRead] : []
    }

    /// A page does not name the items that it lacks, so the journey's own items stand for them.
    private func staleness(ofPage request: ClientAttempt, written: [InternedKey]) -> [FailureFactor]
    {
        let region = self.run.names.displayName(region: request.region)
        let isPaused = self.run.outages.contains {
            $0.fault.kind == .pauseIndex && $0.fault.regions.contains(region)
                && $0.isActive(during: request.startInstant)
        }
        if request.index != nil, isPaused { return [.pausedIndex] }
        let own = written.filter {
            request.work.tables.contains(self.run.names.tableNumber(of: $0))
        }
        if own.contains(where: { self.expiries[$0] ?? .max < request.start }) {
            return [.expiredItem]
        }
        let isLagging =
            request.index == nil && own.isEmpty
            ? self.pending.mayAffect(request)
            : own.contains { self.pending.lacks($0, in: request.region, at: request.start) }
        if isLagging { return [.replicationLag] }
        guard let rows = self.rows[request.start], !own.isEmpty else { return [] }
        return rows.isDisjoint(with: own) ? [.indexLag] : []
    }
}
