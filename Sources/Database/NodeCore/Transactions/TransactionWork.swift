public import DataModel
public import DynamoAPI
public import GlobalReplication
public import PartitionStore
public import Primitives

/// What a transaction asks of one partition.
public enum TransactionWork: Equatable, Sendable {
    /// Judge the actions, then mark their keys, or carry all of it out where this is the whole.
    case prepare(PrepareWork)
    /// Carry out what it has marked. With a note, for the home partition, it is the decision.
    /// `writes` are the items that the transaction changed, where that is known by now; archives
    /// go by when it was decided.
    case commit(TransactionID, writes: UInt8?, CommitNote?, decidedAt: WallTime? = nil)
    /// Lift the marks: one of the partitions refused.
    case cancel(TransactionID)
    /// Somebody has old marks: what was decided? Where nothing was, it is cancelled now.
    case settle([TransactionID])
    /// Do what other partitions decided, if it is not done.
    case carryOut([DecidedTransaction])
    /// Forget committed transactions that no partition has marks of any more.
    case forget([TransactionID])
    /// Read items; the second time only their versions.
    case look(keys: [[UInt8]], tellsItems: Bool)
    /// Was the token used with other parameters, or is it about to be? If not, it is taken.
    case claimToken(TokenUse, TransactionID)
    /// The transaction did not happen.
    case releaseToken(TokenUse, TransactionID)
    /// A copy for ``claimToken(_:_:)``.
    case noteToken(TokenUse, TransactionID)
}

/// What the home partition has on record of a transaction.
public struct DecidedTransaction: Equatable, Sendable {
    public var id: TransactionID
    public var isCommitted: Bool
    /// How many items it changed, where that is known.
    public var writes: UInt8?
    /// When it was committed, where that is known.
    public var at: WallTime?

    public init(_ id: TransactionID, isCommitted: Bool, writes: UInt8? = nil, at: WallTime? = nil) {
        self.at = at
        self.id = id
        self.isCommitted = isCommitted
        self.writes = writes
    }
}

/// The actions of a transaction that fall to one partition.
public struct PrepareWork: Equatable, Sendable {
    public var transaction: TransactionTag
    public var home: PartitionID
    public var token: TokenUse?
    public var isWhole: Bool
    public var table: TableID
    public var actions: [ActionPlan]
    /// Tell what each action takes in indexes; leaders of format 13 do in any case.
    public var isCounted: Bool

    public init(
        _ transaction: TransactionTag,
        home: PartitionID,
        token: TokenUse?,
        isWhole: Bool,
        table: TableID,
        actions: [ActionPlan],
        isCounted: Bool
    ) {
        self.transaction = transaction
        self.home = home
        self.token = token
        self.isWhole = isWhole
        self.table = table
        self.actions = actions
        self.isCounted = isCounted
    }
}

/// What a partition answers to ``TransactionWork``.
public enum TransactionResult: Equatable, Sendable {
    /// All is marked, or carried out.
    case prepared([ActionAnswer])
    /// Something stands against it; nothing is marked.
    case refused([ActionAnswer])
    case tooLarge
    case tokenUsed(TokenRecord, isRunning: Bool)
    /// With the stamps that the writes were given; the home partition tells when it decided.
    case committed([Stamp?], at: WallTime? = nil)
    /// It is decided that the transaction does not happen; or its marks are lifted.
    case cancelled
    /// What was asked for is so now, whoever did it.
    case done
    case settled([DecidedTransaction])
    /// Nil for items that another transaction is about to change.
    case sights([ItemSight?])
    /// The items are more than an answer may hold.
    case oversized
    /// Of the request that has the token, which may be the one that asks.
    case token(fingerprint: UInt64)
}

/// What a partition says of one action.
public struct ActionAnswer: Equatable, Sendable {
    public var reason = CancellationReason.none
    /// The reason refuses the request as a whole: it is no cancellation.
    public var refusesAll = false
    /// The transaction that holds the item.
    public var holder: TransactionID?
    public var cost = WriteCost(units: 0)
    /// The partition key, where ``cost`` tells the size of its item collection.
    public var collectionKey: Item?
    /// What reading the item takes.
    public var readUnits = 0
    /// Something will change that other regions hear of.
    public var isChange = false
    /// What was there, and the stamp of what is, when the request asked.
    public var note: VersionNote?

    public init() {}

    public var isPossible: Bool { self.reason.code == .none }
}
