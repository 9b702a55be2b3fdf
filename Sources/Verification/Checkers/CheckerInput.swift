public import History

/// How an operation ended for its client.
public enum ClientOperationOutcome: UInt8, Sendable {
    case ok
    /// It did not happen, because its condition did not hold.
    case conditionFailed
    /// It did not happen.
    case failed
    /// The outcome is unknown, and the operation may still take effect.
    case open
}

/// A request, or a part of a transaction, with the response that its client received.
///
/// A long history has millions, so the fields are ordered to fit in 80 bytes.
public struct HistoryOperation: Sendable {
    public var id: UInt64
    public var invokedAt: HistoryTime
    /// The completion time, or `.max` while the operation is open.
    public var returnedAt: HistoryTime = .max
    public var timestamp: HistoryTimestamp?
    public var client: UInt32
    /// Positions in the order of events: `a.returned < b.invoked` if a was over before b began.
    public var invoked: UInt32
    public var returned: UInt32 = .max
    public var key: InternedKey
    public var write: InternedWriteID?
    public var kind: OperationKind
    public var region: RegionRank
    public var isConsistent: Bool
    /// The value that a read returned, a write replaced or a condition saw.
    public var seen: ObservedValue = .unknown
    /// Whether this read is part of a Query or Scan page, whose id it shares.
    public var isPageRead = false
    public var outcome: ClientOperationOutcome = .open
    /// The client got no response, even if the gateway recorded the node's.
    public var isUnacknowledged = false
    public var condition: WriteCondition
    /// The number of its transaction; `UInt32.max` if it has none.
    public internal(set) var transaction: UInt32 = .max

    /// A write that happened, or may have.
    var mayHaveWritten: Bool { self.kind.isWrite && (self.outcome == .ok || self.outcome == .open) }

    /// It certainly did not happen.
    var isRejected: Bool { self.outcome == .failed || self.outcome == .conditionFailed }

    /// Whether this delete found no item and so changed nothing.
    var isNoOpDelete: Bool { self.kind == .delete && self.outcome == .ok && self.seen == .nothing }

    var isInTransaction: Bool { self.transaction != .max }
}

/// A replica's decision to apply or skip a version, with its position in event order.
@dynamicMemberLookup public struct ReplicaApplyRecord: Sendable {
    private var application: ReplicaApplyEvent
    public var rank: UInt32

    init(_ application: ReplicaApplyEvent, rank: UInt32) {
        self.application = application
        self.rank = rank
    }

    public subscript<Value>(dynamicMember path: WritableKeyPath<ReplicaApplyEvent, Value>) -> Value
    {
        get { self.application[keyPath: path] }
        set { self.application[keyPath: path] = newValue }
    }
}

/// The reason why a sequence of events is not a well-formed history.
public struct MalformedHistoryError: Error, Equatable, Sendable {
    public var message: String
}

/// The checkers' input: a history's events, with requests matched to their responses.
///
/// Events are added one at a time, so that a file need not be in memory twice.
public struct CheckerInput: Sendable {
    public internal(set) var operations: [HistoryOperation] = []
    public internal(set) var applied: [ReplicaApplyRecord] = []
    public internal(set) var finalStates: [FinalReplicaState] = []
    var pages = QueryPageLog()
    /// The id of each transaction's first operation, in order of appearance.
    private(set) var transactions: [UInt64] = []
    private var transactionIndexes: [UInt64: UInt32] = [:]
    /// The creation of each table replica, with its position in event order.
    public internal(set) var creations: [(table: TableCreationEvent, rank: UInt32)] = []
    var disassociations: [ReplicaDisassociation] = []
    public internal(set) var replicaDeletions: [ReplicaDeletion] = []
    /// The recorded reason why the history ends without final states.
    private(set) var missingFinalsReason: String?
    public var pageCount: Int { self.pages.pages.count }
    /// The Query and Scan requests.
    public var pageRequests: [PageRequest] { self.pages.pages.map(\.request) }
    /// The pages of indexes that arrived, with the keys of their items.
    public var indexPages: [(request: PageRequest, keys: [InternedKey])] {
        self.pages.pages.filter { $0.isReceived && $0.request.index != nil }.map {
            ($0.request, self.pages.rows[$0.rows].map(\.key))
        }
    }
    /// The time of the first event, which reported times are relative to.
    public private(set) var startsAt: HistoryTime = 0
    /// Whether items may have existed before recording began.
    let allowsEarlierItems: Bool
    /// Whether apply records can be ordered relative to operations.
    private(set) var hasRanks = true
    private var open: [UInt64: UInt32] = [:]
    private var events: UInt32 = 0
    private var latest: HistoryTime = 0
    private var isOrdered = true
    private var conditionFailed: InternedString?

    public init(host: HistoryRecorderKind) { self.allowsEarlierItems = host == .gateway }

    /// - Throws: If a response has no request, or two requests share an id.
    public init(_ history: History) throws(MalformedHistoryError) {
        self.init(host: history.header.host)
        for event in history.events { try self.addEvent(event, names: history.names) }
    }

    public mutating func addEvent(_ event: HistoryEvent, names: HistoryStringTable)
        throws(MalformedHistoryError)
    {
        guard self.events < .max - 1 else {
            throw MalformedHistoryError(message: "too many events")
        }
        switch event {
        case .invoke(let invocation):
            self.updateEventCountAndTimes(at: invocation.time)
            try self.addInvocation(invocation)
        case .ok(let completion):
            self.updateEventCountAndTimes(at: completion.time)
            let index = try self.completeOperation(completion.id, at: completion.time)
            self.operations[index].outcome = .ok
            self.operations[index].timestamp = completion.timestamp
            self.operations[index].seen =
                self.operations[index].kind.isWrite ? completion.previous : completion.write
        case .pageRequest(let request):
            self.updateEventCountAndTimes(at: request.time)
            try self.pages.addRequest(request, at: self.events)
        case .row(let row): try self.pages.addRow(row)
        case .page(let end):
            self.updateEventCountAndTimes(at: end.time)
            try self.pages.completePage(end, at: self.events)
        case .settled(let time):
            self.updateEventCountAndTimes(at: time)
            self.pages.quiescentTimes.append((time, self.events))
        case .fail(let rejection):
            self.updateEventCountAndTimes(at: rejection.time)
            if self.pages.abandonRequest(rejection.id) { return }
            let index = try self.completeOperation(rejection.id, at: rejection.time)
            let isCondition = self.isConditionFailed(rejection.error, names: names)
            self.operations[index].outcome = isCondition ? .conditionFailed : .failed
            self.operations[index].seen = rejection.previous
        case .info(let info):
            self.updateEventCountAndTimes(at: info.time)
            if self.pages.abandonRequest(info.id) { return }
            guard self.open.removeValue(forKey: info.id) != nil else {
                throw self.notInFlightError(info.id)
            }
        case .table(let creation):
            self.updateEventCountAndTimes(at: creation.time)
            self.creations.append((creation, self.events))
        case .disassociate(let request): self.disassociations.append(request)
        case .replicaDeletion(let request): self.replicaDeletions.append(request)
        case .apply(let application):
            if let time = application.time {
                self.updateEventCountAndTimes(at: time)
            } else {
                self.events += 1
            }
            self.applied.append(ReplicaApplyRecord(application, rank: self.events))
        case .final(let state): self.finalStates.append(state)
        case .note(let note):
            let text = names.displayName(note.text)
            if text.hasPrefix(Self.missingFinalsPrefix) { self.missingFinalsReason = text }
        case .responseDropped(let departure), .abandoned(let departure):
            self.markRequestUnacknowledged(departure.id)
        case .delivery, .fault, .heal, .regions: break
        }
    }

    /// Marks all operations of the request whose first operation has this id.
    private mutating func markRequestUnacknowledged(_ id: UInt64) {
        guard let start = self.open[id].map(Int.init) else { return }
        let first = self.operations[start]
        for index in start..<self.operations.count {
            let operation = self.operations[index]
            guard operation.client == first.client, operation.invokedAt == first.invokedAt else {
                return
            }
            self.operations[index].isUnacknowledged = true
        }
    }

    /// The prefix of the note in which a gateway explains why there are no final states.
    private static let missingFinalsPrefix = "without final states: "

    private mutating func updateEventCountAndTimes(at time: HistoryTime) {
        if self.events == 0 { self.startsAt = time }
        self.events += 1
        if time < self.latest { self.isOrdered = false }
        self.latest = max(self.latest, time)
        self.startsAt = min(self.startsAt, time)
    }

    private mutating func addInvocation(_ invocation: OperationInvocation)
        throws(MalformedHistoryError)
    {
        let index = UInt32(self.operations.count)
        guard self.open.updateValue(index, forKey: invocation.id) == nil else {
            throw MalformedHistoryError(message: "operation \(invocation.id) is invoked twice")
        }
        self.operations.append(
            HistoryOperation(
                id: invocation.id,
                invokedAt: invocation.time,
                client: invocation.client,
                invoked: self.events,
                key: invocation.key,
                write: invocation.write,
                kind: invocation.operation,
                region: invocation.region,
                isConsistent: invocation.isConsistent,
                condition: invocation.condition,
                transaction: invocation.transaction.map { self.index(ofTransaction: $0) } ?? .max
            )
        )
    }

    private mutating func index(ofTransaction first: UInt64) -> UInt32 {
        if let known = self.transactionIndexes[first] { return known }
        let index = UInt32(self.transactions.count)
        self.transactions.append(first)
        self.transactionIndexes[first] = index
        return index
    }

    private mutating func completeOperation(_ id: UInt64, at time: HistoryTime)
        throws(MalformedHistoryError) -> Int
    {
        guard let index = self.open.removeValue(forKey: id) else { throw self.notInFlightError(id) }
        self.operations[Int(index)].returnedAt = time
        self.operations[Int(index)].returned = self.events
        return Int(index)
    }

    private func notInFlightError(_ id: UInt64) -> MalformedHistoryError {
        MalformedHistoryError(message: "operation \(id) completes but is not in flight")
    }

    /// Returns whether the error is a failed condition, and caches the matching name.
    private mutating func isConditionFailed(_ error: InternedString, names: HistoryStringTable)
        -> Bool
    {
        if let known = self.conditionFailed { return known == error }
        let isIt = names.bytes(of: error).elementsEqual(FailedOperation.conditionFailed.utf8)
        if isIt { self.conditionFailed = error }
        return isIt
    }

    /// Sorts events by time if they arrived out of order, as from several files.
    ///
    /// The sort is stable.
    mutating func sortByTime() {
        guard !self.isOrdered else { return }
        self.isOrdered = true
        var timedEvents: [TimedEvent] = []
        timedEvents.reserveCapacity(self.operations.count * 2 + self.applied.count)
        for (index, operation) in self.operations.enumerated() {
            timedEvents.append((operation.invokedAt, operation.invoked, index, .invoked))
            guard operation.returned != .max else { continue }
            timedEvents.append((operation.returnedAt, operation.returned, index, .returned))
        }
        for (index, record) in self.applied.enumerated() {
            self.hasRanks = self.hasRanks && record.time != nil
            // A record without a time sorts last.
            timedEvents.append((record.time ?? .max, record.rank, index, .applied))
        }
        for (index, page) in self.pages.pages.enumerated() {
            timedEvents.append((page.request.time, page.requested, index, .requested))
            guard page.isReceived else { continue }
            timedEvents.append((page.respondedAt, page.responded, index, .responded))
        }
        for (index, rest) in self.pages.quiescentTimes.enumerated() {
            timedEvents.append((rest.time, rest.rank, index, .settled))
        }
        for (index, creation) in self.creations.enumerated() {
            timedEvents.append((creation.table.time, creation.rank, index, .created))
        }
        timedEvents.sort { ($0.time, $0.rank) < ($1.time, $1.rank) }
        for (rank, event) in timedEvents.enumerated() {
            let rank = UInt32(rank) + 1
            switch event.kind {
            case .invoked: self.operations[event.index].invoked = rank
            case .returned: self.operations[event.index].returned = rank
            case .applied: self.applied[event.index].rank = rank
            case .requested: self.pages.pages[event.index].requested = rank
            case .responded: self.pages.pages[event.index].responded = rank
            case .settled: self.pages.quiescentTimes[event.index].rank = rank
            case .created: self.creations[event.index].rank = rank
            }
        }
        self.creations.sort { $0.rank < $1.rank }
        self.operations.sort { $0.invoked < $1.invoked }
        self.applied.sort { $0.rank < $1.rank }
    }

    /// Merges in more operations, which must also be sorted by invocation.
    mutating func mergeOperations(_ others: [HistoryOperation]) {
        var merged: [HistoryOperation] = []
        merged.reserveCapacity(self.operations.count + others.count)
        var next = others.startIndex
        for operation in self.operations {
            while next < others.endIndex, others[next].invoked < operation.invoked {
                merged.append(others[next])
                next += 1
            }
            merged.append(operation)
        }
        self.operations = merged + others[next...]
    }

    private enum EventKind {
        case invoked, returned, applied, requested, responded, settled, created
    }
    private typealias TimedEvent = (time: HistoryTime, rank: UInt32, index: Int, kind: EventKind)

    /// Gives each unnamed version the name of the write that has its timestamp.
    ///
    /// In a gateway's history timestamps always decide, because clients need not name their writes
    /// and an update may leave an older name in the item.
    mutating func inferWriteIDsByTimestamp() {
        let isLoose = self.allowsEarlierItems
        let isNeeded =
            isLoose || self.applied.contains { $0.write == .unknown }
            || self.finalStates.contains { $0.write == .unknown }
        guard isNeeded else { return }
        var makers: [ItemVersion: InternedWriteID] = [:]
        for operation in self.operations {
            guard let write = operation.write, let timestamp = operation.timestamp else { continue }
            makers[ItemVersion(key: operation.key, timestamp: timestamp)] = write
        }
        for (index, record) in self.applied.enumerated()
        where isLoose || record.write == .unknown {
            let version = ItemVersion(key: record.key, timestamp: record.timestamp)
            guard let write = makers[version] else { continue }
            self.applied[index].write = .write(write)
        }
        for (index, state) in self.finalStates.enumerated() where isLoose || state.write == .unknown
        {
            guard let timestamp = state.timestamp,
                let write = makers[ItemVersion(key: state.key, timestamp: timestamp)]
            else { continue }
            self.finalStates[index].write = .write(write)
        }
    }

    private struct ItemVersion: Hashable {
        var key: InternedKey
        var timestamp: HistoryTimestamp
    }
}
