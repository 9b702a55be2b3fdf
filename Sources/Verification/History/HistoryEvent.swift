/// A region's position in the header's list: what stamps break ties by.
public typealias RegionRank = UInt8

/// Nanoseconds of the history's clock: virtual in a simulation, monotonic on a real machine.
public typealias HistoryTime = UInt64

/// One line of a history after its header.
public enum HistoryEvent: Equatable, Sendable {
    /// A client sends a request.
    case invoke(Invocation)
    /// It was told of success.
    case ok(Completion)
    /// It was told that the operation certainly did not happen.
    case fail(Refusal)
    /// It does not know: the operation may take effect at any later time, or never.
    case info(Doubt)
    /// Its client is told nothing of it any more, whatever becomes of it.
    case unheard(Departure)
    /// Its client waits no more; what it asked for may still happen, and a later line tells.
    case left(Departure)
    /// A client asks for a page of a query or scan; ends with ``page(_:)`` or as other requests.
    ///
    /// Apart, because it is large and rare.
    indirect case ask(PageRequest)
    case row(PageRow)
    case page(PageEnd)
    /// A region got a table that it did not have.
    case table(TableBirth)
    /// A region may have left a global table with its data.
    case disassociate(ReplicaDisassociation)
    /// One replica applied, or refused, one version.
    case apply(Application)
    /// A trigger's function took a change.
    case delivery(Delivery)
    /// What one replica holds at the end, after links were healed and backlogs drained.
    case final(FinalState)
    /// All that was written before is in every replica and every index.
    case settled(HistoryTime)
    /// Something was broken on purpose.
    case fault(Remark)
    /// It was mended.
    case heal(Remark)
    /// Anything else worth a line.
    case note(Remark)
}

/// What last-writer-wins compares: greater wins, by time and then by rank.
public struct HistoryStamp: Hashable, Comparable, Sendable {
    public var time: UInt64
    public var region: RegionRank

    public init(_ time: UInt64, _ region: RegionRank) {
        self.time = time
        self.region = region
    }

    public static func < (lhs: Self, rhs: Self) -> Bool {
        lhs.time != rhs.time ? lhs.time < rhs.time : lhs.region < rhs.region
    }
}

/// What somebody saw at a key.
public enum Observed: Hashable, Sendable {
    /// It was not told.
    case unknown
    /// There was no item.
    case nothing
    /// The item that this write made.
    case write(WriteName)

    public var name: WriteName? {
        if case .write(let name) = self { name } else { nil }
    }
}

/// What a request does to its key.
public enum OperationKind: String, CaseIterable, Sendable {
    case put, update, delete, get

    public var isWrite: Bool { self != .get }
}

/// What a write demands of the item it replaces.
public enum WriteCondition: Hashable, Sendable {
    case none
    /// The item is the one that this write made.
    case previous(WriteName)
    case exists(Bool)
}

/// How an update builds on the value that it finds.
public enum UpdateEffect: String, CaseIterable, Sendable {
    /// The update adds to a number, or subtracts from it.
    case increment
    /// The update adds elements to a list or a set.
    case append
}

/// The API call behind a write, which explains why the write was lost; checkers ignore it.
public struct WriteRequest: Equatable, Sendable {
    /// The name of the operation, such as `UpdateItem`.
    public var api: TextName
    /// Expressions have their names resolved, and keep their value placeholders.
    public var update: TextName?
    public var condition: TextName?
    public var effect: UpdateEffect?
    /// A hash of the written values; nil if repeating the write would change the item again.
    public var digest: UInt64?
    /// The item of a put, or the expression of an update with its values, shortened for people.
    public var value: TextName?

    public init(api: TextName) { self.api = api }
}

/// A request as a client sent it, or one part of a transaction.
///
/// A transaction's reads, and its condition checks, are strongly consistent reads.
public struct Invocation: Equatable, Sendable {
    /// Unique in the history.
    public var id: UInt64
    public var time: HistoryTime
    public var client: UInt32
    public var key: KeyName
    /// The write's own unique name; nil for reads.
    public var write: WriteName?
    public var condition: WriteCondition
    public var operation: OperationKind
    /// The region that was asked.
    public var region: RegionRank
    /// A strongly consistent read.
    public var isConsistent: Bool
    /// The id of the first part of the transaction that this is a part of; nil for all else.
    public var transaction: UInt64?
    /// Nil for reads, and in histories that do not record it, such as those of a simulation.
    public var request: WriteRequest?

    public init(
        id: UInt64,
        client: UInt32,
        region: RegionRank,
        operation: OperationKind,
        key: KeyName,
        write: WriteName? = nil,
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
public struct Completion: Equatable, Sendable {
    public var id: UInt64
    public var time: HistoryTime
    /// Of the version that was written, or read.
    public var stamp: HistoryStamp?
    /// What a read returned; for a write its own name, or unknown.
    public var write: Observed
    /// What a write replaced.
    public var previous: Observed

    public init(
        id: UInt64,
        write: Observed = .unknown,
        previous: Observed = .unknown,
        stamp: HistoryStamp? = nil,
        time: HistoryTime
    ) {
        self.id = id
        self.time = time
        self.stamp = stamp
        self.write = write
        self.previous = previous
    }
}

/// An operation that certainly did not happen.
public struct Refusal: Equatable, Sendable {
    /// The error by which a write's condition speaks; any other says nothing about the item.
    public static let conditionFailed = "ConditionalCheckFailedException"

    public var id: UInt64
    public var time: HistoryTime
    public var error: TextName
    /// The item that the condition saw, if it was returned.
    public var previous: Observed

    public init(id: UInt64, error: TextName, previous: Observed = .unknown, time: HistoryTime) {
        self.id = id
        self.time = time
        self.error = error
        self.previous = previous
    }
}

/// An operation of which nobody knows whether it happened.
public struct Doubt: Equatable, Sendable {
    public var id: UInt64
    public var time: HistoryTime
    public var error: TextName

    public init(id: UInt64, error: TextName, time: HistoryTime) {
        self.id = id
        self.time = time
        self.error = error
    }
}

/// A client that gave up, or that is given no answer.
public struct Departure: Equatable, Sendable {
    /// The operation that it waited for; the first one of a request for several.
    public var id: UInt64
    public var time: HistoryTime

    public init(id: UInt64, time: HistoryTime) {
        self.id = id
        self.time = time
    }
}

/// A table that a region has from now on; what it had under the name before is gone.
public struct TableBirth: Equatable, Sendable {
    public var table: TableName
    public var region: RegionRank
    /// The region of whose table it is a replica; nil for a new table.
    public var origin: RegionRank?
    /// It begins with items that no client wrote to it: it was restored or imported.
    public var isLoaded: Bool
    /// It is a replica of a table that is strongly consistent over its regions.
    public var isStrong: Bool
    public var time: HistoryTime

    public init(
        _ table: TableName,
        in region: RegionRank,
        from origin: RegionRank? = nil,
        isLoaded: Bool = false,
        isStrong: Bool = false,
        time: HistoryTime
    ) {
        self.table = table
        self.region = region
        self.origin = origin
        self.isLoaded = isLoaded
        self.isStrong = isStrong
        self.time = time
    }
}

/// What a replica did with a version.
public enum ApplyDecision: String, CaseIterable, Sendable {
    /// It replaced what was there.
    case applied
    /// What was there was newer and stays.
    case older
    /// It was there already.
    case same
}

/// One replica's decision about one version; a replica's lines stand in the order of its decisions.
public struct Application: Equatable, Sendable {
    /// The position in the partition's log; a node that restarts goes on, or repeats.
    public var sequence: UInt64
    public var time: HistoryTime?
    public var stamp: HistoryStamp
    /// The version it was compared with, if there was one and it is known.
    public var against: HistoryStamp?
    public var partition: UInt64
    public var key: KeyName
    /// Unknown when the item carries no name.
    public var write: Observed
    public var node: NodeName
    public var region: RegionRank
    public var isDelete: Bool
    public var decision: ApplyDecision

    public init(
        node: NodeName,
        region: RegionRank,
        partition: UInt64,
        sequence: UInt64,
        key: KeyName,
        write: Observed,
        isDelete: Bool = false,
        stamp: HistoryStamp,
        decision: ApplyDecision,
        against: HistoryStamp? = nil,
        time: HistoryTime? = nil
    ) {
        self.sequence = sequence
        self.time = time
        self.stamp = stamp
        self.against = against
        self.partition = partition
        self.key = key
        self.write = write
        self.node = node
        self.region = region
        self.isDelete = isDelete
        self.decision = decision
    }
}

/// A change that a trigger's function took; the same one may come again, and from other regions.
public struct Delivery: Equatable, Sendable {
    public var time: HistoryTime
    public var stamp: HistoryStamp
    public var key: KeyName
    /// The node that called the function, and its region.
    public var node: NodeName
    public var region: RegionRank

    public init(
        of stamp: HistoryStamp,
        key: KeyName,
        node: NodeName,
        region: RegionRank,
        time: HistoryTime
    ) {
        self.time = time
        self.stamp = stamp
        self.key = key
        self.node = node
        self.region = region
    }
}

/// What one replica holds of one key at the end.
///
/// A replica that should hold the key and has neither item nor tombstone says `.nothing` without a
/// stamp: what is not said cannot be compared.
public struct FinalState: Equatable, Sendable {
    public var node: NodeName
    public var region: RegionRank
    public var key: KeyName
    public var write: Observed
    public var stamp: HistoryStamp?
    /// A tombstone.
    public var isDelete: Bool

    public init(
        node: NodeName,
        region: RegionRank,
        key: KeyName,
        write: Observed,
        stamp: HistoryStamp?,
        isDelete: Bool = false
    ) {
        self.node = node
        self.region = region
        self.key = key
        self.write = write
        self.stamp = stamp
        self.isDelete = isDelete
    }
}

/// A line for people.
public struct Remark: Equatable, Sendable {
    public var text: TextName
    public var time: HistoryTime?

    public init(_ text: TextName, time: HistoryTime? = nil) {
        self.text = text
        self.time = time
    }
}
