public import Primitives
public import Raft

/// A Raft replica's persistent state, other than its log entries and items.
public struct RaftGroupMetadata: Equatable, Sendable {
    public var term = Term.zero
    public var votedFor: ReplicaID?
    /// The last applied configuration, or the group's initial one.
    public var members = Configuration.none
    public var membersIndex = LogIndex.zero
    /// The position just before the first retained entry.
    public var base = LogPosition.zero
    public var last = LogPosition.zero
    public var applied = LogIndex.zero
    /// Whether a snapshot install is in progress or was interrupted, which invalidates the stored
    /// data.
    public var isInstalling = false

    public init() {}

    var encoded: [UInt8] {
        var writer = ByteWriter(reserving: 96)
        writer.writeU64(self.term.value)
        writer.writeOptional(self.votedFor) { $0.writeReplicaID($1) }
        writer.writeU64(self.membersIndex.value)
        writer.writeBool(!self.members.voters.isEmpty)
        if !self.members.voters.isEmpty { self.members.encode(into: &writer) }
        for position in [self.base, self.last] {
            writer.writeU64(position.index.value)
            writer.writeU64(position.term.value)
        }
        writer.writeU64(self.applied.value)
        writer.writeBool(self.isInstalling)
        return writer.bytes
    }

    init(decoding bytes: [UInt8]) throws(DecodingError) {
        var reader = ByteReader(bytes)
        self.term = Term(try reader.readU64())
        if try reader.readBool() { self.votedFor = try reader.readReplicaID() }
        self.membersIndex = LogIndex(try reader.readU64())
        if try reader.readBool() { self.members = try Configuration(decoding: &reader) }
        self.base = try Self.decodeLogPosition(from: &reader)
        self.last = try Self.decodeLogPosition(from: &reader)
        self.applied = LogIndex(try reader.readU64())
        self.isInstalling = try reader.readBool()
        guard reader.isAtEnd else { throw DecodingError(offset: reader.offset) }
    }

    private static func decodeLogPosition(from reader: inout ByteReader) throws(DecodingError)
        -> LogPosition
    {
        LogPosition(index: LogIndex(try reader.readU64()), term: Term(try reader.readU64()))
    }
}

/// One Raft group's metadata and the locations of its entries in the journal.
struct RaftGroupLog {
    let id: PartitionID
    var metadata = RaftGroupMetadata()
    var runs = LogEntryRunList()
    /// The position through which to truncate once the item store has flushed `turn`.
    var pendingTruncation: (base: LogPosition, turn: UInt64)?
    /// A further truncation that waits for a later turn.
    var nextTruncation: (base: LogPosition, turn: UInt64)?
    /// The number of readers that currently prevent truncation.
    var pinCount = 0

    init(_ id: PartitionID) { self.id = id }

    func contains(_ index: UInt64) -> Bool {
        index > self.metadata.base.index.value && index <= self.metadata.last.index.value
    }

    /// Whether every entry from the base to the last index has a location.
    var isComplete: Bool {
        self.runs.covers(
            from: self.metadata.base.index.value + 1,
            to: self.metadata.last.index.value + 1
        )
    }
}

/// The logs of all Raft groups, stored densely and addressed by slot.
struct RaftGroupLogs {
    private(set) var all: [RaftGroupLog] = []
    private var slots = SortedIntegerMap()
    /// The last lookup, cached because consecutive records often belong to one group.
    private var latest: (id: PartitionID, place: Int)?

    func slot(of id: PartitionID) -> Int? { self.slots[id.number] }

    subscript(_ slot: Int) -> RaftGroupLog {
        // Yield in place to avoid copying the log.
        _read { yield self.all[slot] }
        _modify { yield &self.all[slot] }
    }

    /// Returns a group's slot, adding the group if needed.
    mutating func findOrAddSlot(for id: PartitionID) -> Int {
        if let latest = self.latest, latest.id == id { return latest.place }
        let slot: Int
        if let known = self.slots[id.number] {
            slot = known
        } else {
            slot = self.all.count
            self.all.append(RaftGroupLog(id))
            self.slots[id.number] = slot
        }
        self.latest = (id, slot)
        return slot
    }

    /// Removes a group and moves the last group into its slot.
    mutating func remove(_ id: PartitionID) {
        guard let slot = self.slots[id.number] else { return }
        self.slots[id.number] = nil
        self.latest = nil
        let last = self.all.removeLast()
        guard slot < self.all.count else { return }
        self.all[slot] = last
        self.slots[last.id.number] = slot
    }
}
