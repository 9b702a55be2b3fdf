public import Catalog
public import DynamoAPI
public import GlobalReplication
public import PartitionStore
public import Primitives
public import Raft
public import RaftGroups
public import Throttling

/// What nodes say to each other; one case a frame.
///
/// Within a region: greetings, Raft, snapshots, forwarded work and the catalog. Between regions:
/// replication, global table specifications and probes.
///
/// A payload of more than two words is `indirect`, so that a message is passed in registers and
/// copied with at most one retain.
public enum Message: Sendable {
    // Liveness, within a region.
    /// `boot` differs for each start of the sender's process; zero from one that nobody hears.
    case greeting(sentAt: Instant, boot: UInt64)
    case greetingAcknowledged(sentAt: Instant)
    /// What the sender's wall clock showed at an instant; from format 11 on, nothing to the core.
    case clockReading(at: Instant, wall: WallTime)

    /// One Raft message of one group, from one incarnation to another.
    indirect case raft(PartitionID, from: ReplicaID, to: ReplicaID, RaftMessage)

    // A node that lost its disk asks for a new incarnation; `boot` differs for each start of its
    // process.
    case join(boot: UInt64)
    /// Answers the process that asked, and no later one.
    case welcome(incarnation: UInt32, boot: UInt64)

    indirect case snapshotChunk(SnapshotChunk)
    indirect case snapshotReceived(PartitionID, from: ReplicaID, stream: UInt64, sequence: UInt64)

    /// A client's operation for a partition led elsewhere: the request bytes as the host keeps
    /// them.
    case operation(call: UInt64, request: [UInt8])
    indirect case operationAnswer(call: UInt64, OperationAnswer)
    /// An operation that a statement of the sender needs, as ``Operation/encoded()`` has it.
    case ask(call: UInt64, request: [UInt8])

    // Parts of operations that span partitions.
    indirect case work(call: UInt64, PartitionID, PartitionWork)
    indirect case workDone(call: UInt64, WorkResult)

    /// Asks the catalog's leader how far the catalog's log is committed.
    case catalogFence(call: UInt64)
    indirect case catalogFenced(call: UInt64, index: UInt64?)

    /// A partition of a table that is being made has a leader that serves.
    case partitionReady(TableID, PartitionID)
    indirect case partitionReport(TableID, PartitionReport)
    /// As far as the sender knows a partition can never have a leader again.
    case partitionLost(TableID, PartitionID)
    /// To a partition's leader: the sender's catalog says that its table or index is gone.
    case partitionEnded(PartitionID)
    /// A group's leader works on the move of that command, or has committed its target.
    indirect case moveReport(PartitionID, since: UInt64, isDone: Bool)
    /// To the catalog's leader: how far a partition is that is split or merged, or was.
    indirect case lineage(LineageReport)
    /// To the catalog's leader, which decides by it what is split and merged.
    indirect case heat(HeatReport)
    /// Between the catalog's leader and the others; format 13, and only while capacity is on.
    indirect case capacity(CapacityNews)

    indirect case replicate(ReplicationBatch)
    indirect case replicated(ReplicationAnswer)

    /// From format 15 on, and only of strong tables.
    indirect case quorum(QuorumPost)
    /// To the leader of a strong table's first partition: this region asks to keep the table.
    case survive(PartitionID, log: UInt64)
    indirect case globalTable(GlobalTableNotice)
    indirect case globalTableAnswer(GlobalTableAnswer)

    /// From format 13 on, and only where requests are traced; nothing to the core.
    indirect case trace(TraceMark)

    // Measurements of links.
    case probe(id: UInt64, sentAt: Instant)
    indirect case probeAnswer(id: UInt64, sentAt: Instant, arrivedAt: Instant)
    /// Part of a burst that loads a link; counted by the receiving host, nothing to the core.
    indirect case probeLoad(id: UInt64, sentAt: Instant, padding: [UInt8])
}

extension Message {
    /// The first format that has its kind; nil where all have.
    public var firstFormat: UInt16? {
        switch self {
        case .clockReading: Formats.clocks
        case .capacity, .trace: Formats.capacityAndTraces
        case .quorum: Formats.strongTables
        case .survive: Formats.survivors
        default: nil
        }
    }

    /// As a node before format 14 can read it: not told when transactions were committed.
    ///
    /// Nil for what never tells that.
    public var undated: Message? {
        func undated(_ decided: [DecidedTransaction]) -> [DecidedTransaction] {
            decided.map {
                DecidedTransaction($0.id, isCommitted: $0.isCommitted, writes: $0.writes)
            }
        }
        return switch self {
        case .work(let call, let partition, .transaction(.commit(let id, let writes, let note, _))):
            .work(call: call, partition, .transaction(.commit(id, writes: writes, note)))
        case .work(let call, let partition, .transaction(.carryOut(let decided))):
            .work(call: call, partition, .transaction(.carryOut(undated(decided))))
        case .workDone(let call, .transaction(.committed(let stamps, _))):
            .workDone(call: call, .transaction(.committed(stamps)))
        case .workDone(let call, .transaction(.settled(let decided))):
            .workDone(call: call, .transaction(.settled(undated(decided))))
        default: nil
        }
    }

    /// Says, instead of items that `node` read, that it did not: it names itself, so whoever asked
    /// does so again, and there.
    public func withoutItems(of node: NodeID) -> Message {
        switch self {
        case .workDone(let call, .items), .workDone(let call, .page):
            .workDone(call: call, .notLeader(hint: node))
        case .operationAnswer(let call, .told(.getItem)), .operationAnswer(let call, .told(.page)):
            .operationAnswer(call: call, .notLeader(hint: node))
        default: self
        }
    }
}

/// The outcome of an operation that another node carried out.
public enum OperationAnswer: Equatable, Sendable {
    /// The HTTP status and body that the client gets, and header lines that it asked for.
    case answered(status: UInt16, fields: [UInt8], body: [UInt8])
    /// That node does not lead the partition; `leader` may know better.
    case notLeader(hint: NodeID?)
    /// To whoever asked for a statement.
    case told(OperationResponse)
    case refused(ServiceError)
}

/// A piece of a batch or scan that one partition carries out.
public enum PartitionWork: Equatable, Sendable {
    /// Reads items by storage key.
    case read(keys: [[UInt8]], isConsistent: Bool)
    /// Puts and deletes without conditions; an empty image deletes. What they take is told when it
    /// is counted.
    case write(table: TableID, [RecordWrite], isCounted: Bool)
    /// One page of a scan over a range of keys.
    case page(ScanRange, isConsistent: Bool)
    /// Changes for a partition of a global index.
    case index(IndexBatch)
    /// Records of a parent for its heir.
    case bequest(Bequest)
    case transaction(TransactionWork)
    /// Names the shards of the partition's streams.
    case shards
}

public struct RecordWrite: Equatable, Sendable {
    public var key: [UInt8]
    /// Packed item bytes, or nil to delete.
    public var image: [UInt8]?

    public init(key: [UInt8], image: [UInt8]?) {
        self.key = key
        self.image = image
    }
}

/// What one write of a batch took, and what it made of its item collection.
public struct WriteCost: Equatable, Sendable {
    /// Write units of the table.
    public var units: Int
    /// Of each index whose entry changed.
    public var indexes: [IndexUnits]
    /// Bytes of the collection; only in tables with local indexes.
    public var collection: UInt64?

    public init(units: Int, indexes: [IndexUnits] = [], collection: UInt64? = nil) {
        self.units = units
        self.indexes = indexes
        self.collection = collection
    }
}

/// Where a page of a scan starts and how much it may hold.
public struct ScanRange: Equatable, Sendable {
    public var keys: KeyRange
    public var isBackward = false
    /// Storage key after which to go on.
    public var after: [UInt8]?
    public var itemsMax: Int
    public var bytesMax: Int
    /// The number of a local index, or zero.
    public var local: UInt8
    /// Answer with the items that a local index's entries belong to.
    public var fetchesItems: Bool

    public init(
        keys: KeyRange,
        after: [UInt8]?,
        itemsMax: Int,
        bytesMax: Int,
        local: UInt8 = 0,
        fetchesItems: Bool = false
    ) {
        self.keys = keys
        self.after = after
        self.itemsMax = itemsMax
        self.bytesMax = bytesMax
        self.local = local
        self.fetchesItems = fetchesItems
    }
}

public enum WorkResult: Equatable, Sendable {
    /// Packed items in the order of the keys, nil where there is none; fewer when they are too
    /// many bytes for one answer.
    case items([[UInt8]?])
    /// Items of a page with the storage key after which more may follow.
    case page(items: [[UInt8]], next: [UInt8]?, bytes: Int)
    /// The first so many writes are applied, the others in no log. What each took, if that was to
    /// be counted.
    case written(count: Int, [WriteCost])
    /// Nothing was read or proposed.
    case notLeader(hint: NodeID?)
    case transaction(TransactionResult)
    case shards([StreamShard])
    /// The items of a partition key would be more bytes than the table allows.
    case collectionTooLarge
    /// There is no capacity for it, and it has no effect.
    case throttled(Throttle)
    /// It cannot be done here, and has no effect.
    case failed
    /// It is in a log, or may be, and nobody here can tell whether it will be applied.
    case unknown
}

/// Changes of one partition for those of another region that have its keys.
public struct ReplicationBatch: Equatable, Sendable {
    public var table: String
    public var id: GlobalTableID
    /// The change that added the destination to the table: a region that left and came back takes
    /// nothing that was sent to it before.
    public var joined: Stamp
    public var sourceNode: NodeID
    /// The keys of which it has the changes: all of the source, until it is shared out.
    public var keys: KeyRange
    /// Echoed by the answer to a backfill chunk, so that the sender can tell chunks apart.
    public var chunk: UInt64
    /// An encoded ``ChangeBatch``.
    public var batch: [UInt8]
    /// Already handed on once inside the destination region.
    public var isRelayed: Bool

    public init(
        table: String,
        id: GlobalTableID,
        joined: Stamp,
        sourceNode: NodeID,
        keys: KeyRange,
        chunk: UInt64,
        batch: [UInt8],
        isRelayed: Bool = false
    ) {
        self.table = table
        self.id = id
        self.joined = joined
        self.sourceNode = sourceNode
        self.keys = keys
        self.chunk = chunk
        self.batch = batch
        self.isRelayed = isRelayed
    }
}

public struct ReplicationAnswer: Equatable, Sendable {
    public var epoch: PartitionID
    public var destination: RegionID
    /// The same as in the batch that is answered.
    public var joined: Stamp
    /// The source's keys that the answering partition has.
    public var keys: KeyRange
    /// The node that leads the partition there: the next batch goes straight to it.
    public var leader: NodeID
    public var outcome: ShipmentOutcome

    public init(
        epoch: PartitionID,
        destination: RegionID,
        joined: Stamp,
        keys: KeyRange,
        leader: NodeID,
        outcome: ShipmentOutcome
    ) {
        self.epoch = epoch
        self.destination = destination
        self.joined = joined
        self.keys = keys
        self.leader = leader
        self.outcome = outcome
    }
}

/// What one region's catalog tells another about a global table.
public enum GlobalTableNotice: Sendable, Equatable {
    /// Is the name free in the receiving region?
    case inquiry(call: UInt64, from: NodeID, table: String)
    /// The table as the sender's region has it; an encoded ``TableRecord``.
    case state(from: NodeID, record: [UInt8])
    /// The sender's region was told that it is a new replica: is that still so?
    case question(call: UInt64, from: NodeID, table: String, GlobalTableID)
}

public enum GlobalTableAnswer: Sendable, Equatable {
    case inquired(call: UInt64, exists: Bool)
    /// The region has this version of the table, and that is the digest of it.
    case confirmed(table: String, GlobalTableID, RegionID, VersionVector, digest: UInt64)
    /// The region has no replica, as one is listed since the change `listed`.
    case absent(table: String, GlobalTableID, RegionID, listed: Stamp)
    /// The table as it is now, an encoded ``TableRecord``; nil when there is none any more.
    case present(call: UInt64, record: [UInt8]?)
}
