/// A region's position in the list of regions, which breaks timestamp ties.
public typealias RegionRank = UInt8

/// Nanoseconds of the history's clock: virtual in a simulation, monotonic on a real machine.
public typealias HistoryTime = UInt64

/// One line of a history after its header.
public enum HistoryEvent: Equatable, Sendable {
    /// A client sends a request.
    case invoke(OperationInvocation)
    /// The client received a success response.
    case ok(SuccessfulOperation)
    /// The client learned that the operation certainly did not happen.
    case fail(FailedOperation)
    /// The outcome is unknown: the operation may take effect at any later time, or never.
    case info(IndeterminateOperation)
    /// The client gets no response, regardless of the outcome.
    case responseDropped(AbandonedOperation)
    /// The client stopped waiting, and a later event records the outcome.
    case abandoned(AbandonedOperation)
    /// A client requests a Query or Scan page, which ends with ``page(_:)`` or an error.
    ///
    /// The case is indirect because it is large and rare.
    indirect case pageRequest(PageRequest)
    case row(PageRow)
    case page(PageCompletion)
    /// A region got a table that it did not have.
    case table(TableCreationEvent)
    /// A region may have left a global table with its data.
    case disassociate(ReplicaDisassociation)
    /// A region's replica of a global table is being deleted.
    case replicaDeletion(ReplicaDeletion)
    /// A region was added to the cluster or removed from it.
    case regions(RegionListChange)
    /// One replica applied or skipped one version.
    case apply(ReplicaApplyEvent)
    /// A trigger's function received a change.
    case delivery(TriggerDeliveryEvent)
    /// One replica's final state of a key, after links were healed and backlogs drained.
    case final(FinalReplicaState)
    /// All earlier writes have reached every replica and every index.
    case settled(HistoryTime)
    /// A fault was injected, or a request fault hit a request.
    indirect case fault(HistoryAnnotation)
    /// A fault was healed.
    indirect case heal(HistoryAnnotation)
    /// A free-form message.
    indirect case note(HistoryAnnotation)
}

/// A last-writer-wins timestamp, ordered by time and then by region rank.
public struct HistoryTimestamp: Hashable, Comparable, Sendable {
    public var time: UInt64
    public var region: RegionRank

    public init(_ time: UInt64, _ region: RegionRank) {
        self.time = time
        self.region = region
    }

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool {
        lhs.time != rhs.time ? lhs.time < rhs.time : lhs.region < rhs.region
    }
}

/// The value that a client or replica observed at a key.
public enum ObservedValue: Hashable, Sendable {
    /// The value was not recorded.
    case unknown
    /// There was no item.
    case nothing
    /// The item that this write made.
    case write(InternedWriteID)

    public var name: InternedWriteID? {
        if case .write(let name) = self { name } else { nil }
    }
}

/// The action that a request performs on its key.
public enum OperationKind: String, CaseIterable, Sendable {
    case put, update, delete, get

    public var isWrite: Bool { self != .get }
}

/// A write's condition on the item that it replaces.
public enum WriteCondition: Hashable, Sendable {
    case none
    /// The item is the one that this write made.
    case previous(InternedWriteID)
    case exists(Bool)
}

/// How an update builds on the value that it finds.
public enum IncrementOrAppend: String, CaseIterable, Sendable {
    /// The update adds to a number, or subtracts from it.
    case increment
    /// The update adds elements to a list or a set.
    case append
}

/// The API call behind a write, which explains why the write was lost; checkers ignore it.
public struct WriteRequest: Equatable, Sendable {
    /// The name of the operation, such as `UpdateItem`.
    public var api: InternedString
    /// Expressions have their names resolved, and keep their value placeholders.
    public var update: InternedString?
    public var condition: InternedString?
    public var effect: IncrementOrAppend?
    /// A hash of the written values; nil if repeating the write would change the item again.
    public var digest: UInt64?
    /// A hash of the attribute names of a put's item, which distinguishes kinds of item.
    public var attributes: UInt64?
    /// Whether the response includes attributes of the item, so that the write is also a read.
    public var returnsValues = false
    /// The item of a put, or the expression of an update with its values, shortened for people.
    public var value: InternedString?

    public init(api: InternedString) { self.api = api }
}

/// A request as a client sent it, or one part of a transaction.
///
/// A transaction's reads, and its condition checks, are strongly consistent reads.
public struct OperationInvocation: Equatable, Sendable {
    /// Unique in the history.
    public var id: UInt64
    public var time: HistoryTime
    public var client: UInt32
    public var key: InternedKey
    /// The write's own unique name; nil for reads.
    public var write: InternedWriteID?
    public var condition: WriteCondition
    public var operation: OperationKind
    /// The region that received the request.
    public var region: RegionRank
    /// A strongly consistent read.
    public var isConsistent: Bool
    /// The id of the first part of the transaction that this is a part of; nil for all else.
    public var transaction: UInt64?
    /// Nil for reads, and in histories that do not record it, such as those of a simulation.
    public var request: WriteRequest?
    /// The service copy that sent the request, such as `api@us-east-1`; nil for other clients.
    public var caller: InternedString?

    public init(
        id: UInt64,
        client: UInt32,
        region: RegionRank,
        operation: OperationKind,
        key: InternedKey,
        write: InternedWriteID? = nil,
        condition: WriteCondition = .none,
        isConsistent: Bool = false,
        transaction: UInt64? = nil,
        time: HistoryTime
    ) {
        self.id = id
        self.time = time
        self.client = client
        self.key = key
        self.write = write
        self.condition = condition
        self.operation = operation
        self.region = region
        self.isConsistent = isConsistent
        self.transaction = transaction
    }
}

/// An operation that succeeded.
public struct SuccessfulOperation: Equatable, Sendable {
    public var id: UInt64
    public var time: HistoryTime
    /// The timestamp of the version written or read.
    public var timestamp: HistoryTimestamp?
    /// The value that a read returned; for a write, its own name or unknown.
    public var write: ObservedValue
    /// The value that a write replaced.
    public var previous: ObservedValue

    public init(
        id: UInt64,
        write: ObservedValue = .unknown,
        previous: ObservedValue = .unknown,
        timestamp: HistoryTimestamp? = nil,
        time: HistoryTime
    ) {
        self.id = id
        self.time = time
        self.timestamp = timestamp
        self.write = write
        self.previous = previous
    }
}

/// An operation that certainly did not happen.
public struct FailedOperation: Equatable, Sendable {
    /// The error of a failed condition, which is the only error that reveals the item's state.
    public static let conditionFailed = "ConditionalCheckFailedException"

    public var id: UInt64
    public var time: HistoryTime
    public var error: InternedString
    /// The item that the condition saw, if it was returned.
    public var previous: ObservedValue

    public init(
        id: UInt64,
        error: InternedString,
        previous: ObservedValue = .unknown,
        time: HistoryTime
    ) {
        self.id = id
        self.time = time
        self.error = error
        self.previous = previous
    }
}

/// An operation whose outcome is unknown.
public struct IndeterminateOperation: Equatable, Sendable {
    public var id: UInt64
    public var time: HistoryTime
    public var error: InternedString

    public init(id: UInt64, error: InternedString, time: HistoryTime) {
        self.id = id
        self.time = time
        self.error = error
    }
}

/// An operation whose client gave up or gets no response.
public struct AbandonedOperation: Equatable, Sendable {
    /// The operation that it waited for; the first one of a request for several.
    public var id: UInt64
    public var time: HistoryTime

    public init(id: UInt64, time: HistoryTime) {
        self.id = id
        self.time = time
    }
}

/// The creation of a table in a region, which replaces any earlier table of that name.
public struct TableCreationEvent: Equatable, Sendable {
    public var table: InternedTable
    public var region: RegionRank
    /// The source region of a new replica, or nil for a new table.
    public var origin: RegionRank?
    /// Whether the table begins with restored or imported items.
    public var isPreloaded: Bool
    /// Whether this is a replica of an MRSC table.
    public var isStrong: Bool
    public var time: HistoryTime

    public init(
        _ table: InternedTable,
        in region: RegionRank,
        from origin: RegionRank? = nil,
        isPreloaded: Bool = false,
        isStrong: Bool = false,
        time: HistoryTime
    ) {
        self.table = table
        self.region = region
        self.origin = origin
        self.isPreloaded = isPreloaded
        self.isStrong = isStrong
        self.time = time
    }
}

/// The action that a replica took on a version.
public enum ApplyDecision: String, CaseIterable, Sendable {
    /// The version replaced the stored one.
    case applied
    /// The stored version was newer and stays.
    case older
    /// The version was already stored.
    case same
}

/// One replica's decision about one version, recorded in decision order.
public struct ReplicaApplyEvent: Equatable, Sendable {
    /// The position in the partition's log; a node that restarts goes on, or repeats.
    public var sequence: UInt64
    public var time: HistoryTime?
    public var timestamp: HistoryTimestamp
    /// The version it was compared with, if there was one and it is known.
    public var comparedWith: HistoryTimestamp?
    public var partition: UInt64
    public var key: InternedKey
    /// Unknown when the item carries no name.
    public var write: ObservedValue
    public var node: InternedNode
    public var region: RegionRank
    public var isDelete: Bool
    public var decision: ApplyDecision

    public init(
        node: InternedNode,
        region: RegionRank,
        partition: UInt64,
        sequence: UInt64,
        key: InternedKey,
        write: ObservedValue,
        isDelete: Bool = false,
        timestamp: HistoryTimestamp,
        decision: ApplyDecision,
        comparedWith: HistoryTimestamp? = nil,
        time: HistoryTime? = nil
    ) {
        self.sequence = sequence
        self.time = time
        self.timestamp = timestamp
        self.comparedWith = comparedWith
        self.partition = partition
        self.key = key
        self.write = write
        self.node = node
        self.region = region
        self.isDelete = isDelete
        self.decision = decision
    }
}

/// A change that a trigger's function received, possibly again or from several regions.
public struct TriggerDeliveryEvent: Equatable, Sendable {
    public var time: HistoryTime
    public var timestamp: HistoryTimestamp
    public var key: InternedKey
    /// The node that called the function, and its region.
    public var node: InternedNode
    public var region: RegionRank

    public init(
        of timestamp: HistoryTimestamp,
        key: InternedKey,
        node: InternedNode,
        region: RegionRank,
        time: HistoryTime
    ) {
        self.time = time
        self.timestamp = timestamp
        self.key = key
        self.node = node
        self.region = region
    }
}

/// One replica's final state of one key.
///
/// A replica that should hold the key but has neither item nor tombstone reports `.nothing` without
/// a timestamp, so that the absence can be compared.
public struct FinalReplicaState: Equatable, Sendable {
    public var node: InternedNode
    public var region: RegionRank
    public var key: InternedKey
    public var write: ObservedValue
    public var timestamp: HistoryTimestamp?
    /// A tombstone.
    public var isDelete: Bool

    public init(
        node: InternedNode,
        region: RegionRank,
        key: InternedKey,
        write: ObservedValue,
        timestamp: HistoryTimestamp?,
        isDelete: Bool = false
    ) {
        self.node = node
        self.region = region
        self.key = key
        self.write = write
        self.timestamp = timestamp
        self.isDelete = isDelete
    }
}

/// A human-readable message in a history.
public struct HistoryAnnotation: Equatable, Sendable {
    public var text: InternedString
    public var time: HistoryTime?
    /// Whether a `fault` event records a request that a fault hit, rather than an injection.
    public var isHit: Bool
    /// The ID that pairs an injection with its heal; earlier releases wrote it only in the text.
    public var faultID: InternedString?
    /// The fault of an injection; earlier releases recorded only its title.
    public var injected: RecordedFault?

    public init(_ text: InternedString, time: HistoryTime? = nil, isHit: Bool = false) {
        self.text = text
        self.time = time
        self.isHit = isHit
    }
}
