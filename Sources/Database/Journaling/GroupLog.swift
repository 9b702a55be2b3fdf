public import Primitives
public import Raft

/// What a group's replica must not forget, beside its entries and items.
public struct GroupFacts: Equatable, Sendable {
    public var term = Term.zero
    public var votedFor: ReplicaID?
    /// The latest that were applied, or those that the group was founded with.
    public var members = Configuration.none
    public var membersIndex = LogIndex.zero
    /// The entry before the first of the log.
    public var base = LogPosition.zero
    public var last = LogPosition.zero
    public var applied = LogIndex.zero
    /// A snapshot is coming in, or was cut short; what is there is of no use.
    public var isInstalling = false

    public init() {}

    var encoded: [UInt8] {
        var writer = ByteWriter(reserving: 96)
        writer.u64(self.term.value)
        writer.optional(self.votedFor) { $0.replica($1) }
        writer.u64(self.membersIndex.value)
        writer.bool(!self.members.voters.isEmpty)
        if !self.members.voters.isEmpty { self.members.encode(into: &writer) }
        for position in [self.base, self.last] {
            writer.u64(position.index.value)
            writer.u64(position.term.value)
        }
        writer.u64(self.applied.value)
        writer.bool(self.isInstalling)
        return writer.bytes
    }

    init(decoding bytes: [UInt8]) throws(DecodingError) {
        var reader = ByteReader(bytes)
        self.term = Term(try reader.u64())
        if try reader.bool() { self.votedFor = try reader.replica() }
        self.membersIndex = LogIndex(try reader.u64())
        if try reader.bool() { self.members = try Configuration(decoding: &reader) }
        self.base = try Self.position(&reader)
        self.last = try Self.position(&reader)
        self.applied = LogIndex(try reader.u64())
        self.isInstalling = try reader.bool()
        guard reader.isAtEnd else { throw DecodingError(offset: reader.offset) }
    }

    private static func position(_ reader: inout ByteReader) throws(DecodingError) -> LogPosition {
        LogPosition(index: LogIndex(try reader.u64()), term: Term(try reader.u64()))
    }
}

/// One group's log as the journal has it: what is on record, and where its entries lie.
struct GroupLog {
    let id: PartitionID
    var facts = GroupFacts()
    var runs = RunList()
    /// Up to where the log may go once the items have on disk what was applied by then.
    var waiting: (base: LogPosition, turn: UInt64)?
    /// The same, of a later turn.
    var waitingNext: (base: LogPosition, turn: UInt64)?
    /// Readers that go through the log from its beginning: it is not cut short meanwhile.
    var holds = 0

    init(_ id: PartitionID) { self.id = id }

    func has(_ index: UInt64) -> Bool {
        index > self.facts.base.index.value && index <= self.facts.last.index.value
    }

    /// Whether every entry that the log has lies somewhere.
    var isWhole: Bool {
        self.runs.covers(self.facts.base.index.value + 1, self.facts.last.index.value + 1)
    }
}

/// The logs of all groups, in the order in which they came.
struct GroupLogs {
    private(set) var all: [GroupLog] = []
    private var places = NumberIndex()
    /// Records of one group often follow each other.
    private var latest: (id: PartitionID, place: Int)?

    func place(of id: PartitionID) -> Int? { self.places[id.number] }

    subscript(_ place: Int) -> GroupLog {
        // Not a copy of all of it.
        _read { yield self.all[place] }
        _modify { yield &self.all[place] }
    }

    /// Adds a group unless it is there, and returns its place.
    mutating func add(_ id: PartitionID) -> Int {
        if let latest = self.latest, latest.id == id { return latest.place }
        let place: Int
        if let known = self.places[id.number] {
            place = known
        } else {
            place = self.all.count
            self.all.append(GroupLog(id))
            self.places[id.number] = place
        }
        self.latest = (id, place)
        return place
    }

    /// Forgets a group; the last one takes its place.
    mutating func remove(_ id: PartitionID) {
        guard let place = self.places[id.number] else { return }
        self.places[id.number] = nil
        self.latest = nil
        let last = self.all.removeLast()
        guard place < self.all.count else { return }
        self.all[place] = last
        self.places[last.id.number] = place
    }
}
