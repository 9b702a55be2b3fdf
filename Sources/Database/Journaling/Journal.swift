public import PartitionStore
public import Primitives
public import Raft

/// The one log of a node: what happens to all its groups, each change written once.
///
/// Entries of the groups' logs, votes and other small facts collect in one pending block, which is
/// written once a turn, and made to survive a power cut once a turn where that is asked for. It is
/// also the items' write-ahead log: what they do not have on disk yet is applied again from here.
/// As with the items, what is pending cannot be read.
///
/// It lies in segments (``SegmentHead``), of which only the newest is written to. A full one is
/// given up when no log has an entry there any more; the few that keep one alive are moved.
public final class Journal {
    let files: any SegmentFiles
    let settings: JournalSettings
    /// Whose it is, in a number.
    let owner: UInt64
    @exclusivity(unchecked) var index: JournalIndex
    @exclusivity(unchecked) var pending = RecordBuffer(behind: Block.headBytes)
    /// The last turn that was written.
    @exclusivity(unchecked) public private(set) var turn: UInt64
    /// The last turn of which the items have everything on disk.
    @exclusivity(unchecked) var flushed: UInt64
    /// Whether the newest segment is written to; after a restart another one is begun.
    @exclusivity(unchecked) var isOpen = false
    /// How long the open segment may become.
    @exclusivity(unchecked) var capacity = 0
    /// The segment that is being emptied.
    @exclusivity(unchecked) var emptied: UInt64?
    /// What it has that was not moved yet: for each group the first such entry.
    @exclusivity(unchecked) var unmoved: [(group: PartitionID, index: UInt64)] = []
    /// A mistake to be found; only simulations set it.
    @exclusivity(unchecked) public var bug: Bug?

    init(
        _ files: any SegmentFiles,
        owner: UInt64,
        _ settings: JournalSettings,
        _ index: JournalIndex,
        turn: UInt64,
        flushed: UInt64
    ) {
        self.files = files
        self.owner = owner
        self.settings = settings
        self.index = index
        self.turn = turn
        self.flushed = flushed
    }

    /// What is on record of a group; nil when it has none here.
    public func facts(of group: PartitionID) -> GroupFacts? {
        guard let place = self.index.logs.place(of: group) else { return nil }
        // Not by the subscript: without optimization Swift 6.3 reads so large a value after the
        // `_read` has freed it, and the term is then whatever malloc left there.
        return self.index.logs.all[place].facts
    }

    /// All groups that there is anything of.
    public var groups: [PartitionID] { self.index.logs.all.map(\.id) }

    /// About how much of the segments the logs need; the rest is garbage, which has limits.
    public var livingBytes: Int { self.index.segments.livingBytes }

    // MARK: The pending block

    public var pendingBytes: Int { self.pending.byteCount }

    /// Entries of a group's log, which follow its last one or replace what is there from the first
    /// of them on.
    public func append(_ entries: [Entry], to group: PartitionID) {
        self.pending.add(.entry, entries, of: group)
    }

    public func setVote(_ term: Term, _ candidate: ReplicaID?, of group: PartitionID) {
        var writer = ByteWriter()
        if let candidate { writer.replica(candidate) }
        self.pending.add(.vote, group, term: term.value, writer.bytes)
    }

    public func setMembers(_ members: Configuration, at index: LogIndex, of group: PartitionID) {
        var writer = ByteWriter()
        if !members.voters.isEmpty { members.encode(into: &writer) }
        self.pending.add(.members, group, index: index.value, writer.bytes)
    }

    /// The items of this turn have everything up to an entry.
    public func applied(through index: LogIndex, by group: PartitionID) {
        self.pending.add(.applied, group, index: index.value)
    }

    /// A group's log is void and begins anew behind an entry; the vote is kept.
    public func restart(_ group: PartitionID, behind base: LogPosition = .zero) {
        self.forgetWaiting(group)
        self.pending.add(.restarted, group, index: base.index.value, term: base.term.value)
    }

    /// A group begins to be given everything anew, or has been.
    public func setInstalling(_ isInstalling: Bool, _ group: PartitionID) {
        self.pending.add(.installing, detail: isInstalling ? 1 : 0, group)
    }

    /// Nothing is left of a group.
    public func forget(_ group: PartitionID) {
        self.forgetWaiting(group)
        self.pending.add(.gone, group)
    }

    /// Where the log that is void was to begin means nothing behind its end.
    private func forgetWaiting(_ group: PartitionID) {
        guard let place = self.index.logs.place(of: group) else { return }
        self.index.logs[place].waiting = nil
        self.index.logs[place].waitingNext = nil
    }

    // MARK: Commit

    /// Writes the pending block: after a crash all of it is there, or nothing.
    ///
    /// On failure the block is kept, and the same call may be repeated.
    public func commit(sync: Bool) throws(StoreError) {
        guard !self.pending.isEmpty else { return }
        let bytes = Block.headBytes + self.pending.byteCount
        if !self.hasRoom(for: bytes) { try self.openSegment(for: bytes, sync: sync) }
        guard let segment = self.index.segments.newest else {
            preconditionFailure("no segment is open")
        }
        Block.seal(&self.pending, segment: segment.number, turn: self.turn + 1)
        try self.files.write(self.pending.bytes, to: segment.number, at: segment.bytes)
        if sync, self.bug != .newSegmentUnsynced || segment.bytes > self.settings.segmentBytes / 2 {
            try self.files.sync(segment.number)
        }
        self.wrote(&self.pending, to: segment)
        self.pending.clear()
    }

    /// A block is where it belongs: what it says is true from here on.
    func wrote(_ block: inout RecordBuffer, to segment: Segment) {
        self.turn += 1
        self.index.segments.wrote(block.bytes.count, turn: self.turn)
        block.bytes.withUnsafeBytes { bytes in
            self.index.absorb(
                bytes,
                Block.headBytes..<bytes.count,
                in: segment.number,
                at: segment.bytes
            )
        }
    }
}

/// What no entry of a log tells: changes of the items that are repeated as they are.
extension Journal {
    public func put(_ space: Space, _ key: [UInt8], _ value: [UInt8]) {
        self.change(.put, space, key, value)
    }

    public func deleteRange(_ space: Space, from: [UInt8], to: [UInt8]) {
        self.change(.deleteRange, space, from, to)
    }

    private func change(_ kind: RecordKind, _ space: Space, _ key: [UInt8], _ value: [UInt8]) {
        var writer = ByteWriter(reserving: key.count + value.count + 4)
        writer.block(key)
        writer.raw(value)
        self.pending.add(kind, detail: space.rawValue, PartitionID(0), writer.bytes)
    }
}
