public import PartitionStore
public import Primitives
public import Raft

/// A node's write-ahead log, shared by all its Raft groups and its item store.
///
/// Log entries, votes and other metadata accumulate in one pending block. ``commit`` writes
/// it once per event-loop turn, so all groups share one write and at most one sync. Pending records
/// are not readable.
///
/// The item store has no WAL of its own. After a crash, its unflushed writes are replayed from the
/// journal, so a log is truncated only after the store has flushed its effects.
///
/// The journal is a sequence of segments (``SegmentHeader``), and only the newest is appended to. A
/// segment is deleted once it has no live entries or unflushed turns. Compaction copies the
/// remaining entries out of mostly obsolete segments.
public final class Journal {
    let files: any SegmentFiles
    let settings: JournalSettings
    /// A hash that identifies the node that owns the journal.
    let owner: UInt64
    @exclusivity(unchecked) var index: JournalIndex
    @exclusivity(unchecked) var pending = JournalRecordBuffer(
        reservingHeader: JournalBlock.headerBytes
    )
    /// The last turn that was written.
    @exclusivity(unchecked) public private(set) var turn: UInt64
    /// The last turn that the item store has fully flushed.
    @exclusivity(unchecked) var flushedTurn: UInt64
    /// Whether the newest segment accepts appends; a restart always opens a new one.
    @exclusivity(unchecked) var isOpen = false
    /// The size limit of the open segment.
    @exclusivity(unchecked) var capacity = 0
    /// The segment being compacted, if any.
    @exclusivity(unchecked) var compactingSegment: UInt64?
    /// For each group, the next index to copy out of the segment being compacted.
    @exclusivity(unchecked) var compactionCursors: [(group: PartitionID, index: UInt64)] = []
    /// The oldest segment with a block that was committed without a sync, if any.
    @exclusivity(unchecked) private var firstUnsyncedSegment: UInt64?
    /// Whether the pending block changes the catalog's log.
    ///
    /// A host that does not sync every turn must sync this one: without a table's record, a repair
    /// cannot recover any of its items.
    @exclusivity(unchecked) public private(set) var changesCatalog = false
    /// An injected bug, set only by simulations.
    @exclusivity(unchecked) public var bug: InjectedBug?

    init(
        _ files: any SegmentFiles,
        owner: UInt64,
        _ settings: JournalSettings,
        _ index: JournalIndex,
        turn: UInt64,
        flushedTurn: UInt64
    ) {
        self.files = files
        self.owner = owner
        self.settings = settings
        self.index = index
        self.turn = turn
        self.flushedTurn = flushedTurn
    }

    /// Returns a group's committed metadata, or nil for an unknown group.
    public func metadata(of group: PartitionID) -> RaftGroupMetadata? {
        guard let slot = self.index.logs.slot(of: group) else { return nil }
        // Avoid the subscript: unoptimized Swift 6.3 reads a value this large after `_read` has
        // freed it, which yields a garbage term.
        return self.index.logs.all[slot].metadata
    }

    /// The IDs of all groups in the journal.
    public var groups: [PartitionID] { self.index.logs.all.map(\.id) }

    /// The approximate size of the live entries in all segments.
    public var liveBytes: Int { self.index.segments.liveBytes }

    /// The approximate size of the live entries and of all else that awaits a flush of the items.
    public var retainedBytes: Int {
        self.index.segments.all.reduce(0) {
            $0 + ($1.lastTurn > self.flushedTurn ? $1.bytes : $1.liveBytes)
        }
    }

    /// Returns the approximate size of a group's entries after `index`, without reading a file.
    public func logBytes(of group: PartitionID, after index: UInt64) -> Int {
        guard let slot = self.index.logs.slot(of: group) else { return 0 }
        var bytes = 0
        for run in self.index.logs.all[slot].runs.runs.reversed() {
            bytes += self.index.segments.estimateBytes(of: run, after: index)
            if run.first <= index { break }
        }
        return bytes
    }

    // MARK: The pending block

    public var pendingBytes: Int { self.pending.byteCount }

    /// Appends entries to a group's log, replacing any existing entries from the first index
    /// onward.
    public func append(_ entries: [Entry], to group: PartitionID) {
        self.pending.appendEntries(.entry, entries, of: group)
        if group == .catalog, !entries.isEmpty { self.changesCatalog = true }
    }

    public func setVote(term: Term, candidate: ReplicaID?, of group: PartitionID) {
        var writer = ByteWriter()
        if let candidate { writer.writeReplicaID(candidate) }
        self.pending.appendRecord(.vote, group, term: term.value, writer.bytes)
    }

    public func setMembers(_ members: Configuration, at index: LogIndex, of group: PartitionID) {
        var writer = ByteWriter()
        if !members.voters.isEmpty { members.encode(into: &writer) }
        self.pending.appendRecord(.members, group, index: index.value, writer.bytes)
    }

    /// Records that, with this turn, the item store reflects a group's log through `index`.
    public func setAppliedIndex(_ index: LogIndex, of group: PartitionID) {
        self.pending.appendRecord(.applied, group, index: index.value)
    }

    /// Discards a group's log and restarts it after `base`, keeping the term and vote.
    public func resetLog(_ group: PartitionID, after base: LogPosition = .zero) {
        self.cancelTruncations(group)
        if group == .catalog { self.changesCatalog = true }
        self.pending.appendRecord(.restarted, group, index: base.index.value, term: base.term.value)
    }

    /// Records the start or end of a snapshot install.
    public func setInstallingSnapshot(_ isInstalling: Bool, for group: PartitionID) {
        self.pending.appendRecord(.installing, detail: isInstalling ? 1 : 0, group)
    }

    /// Deletes a group's log and metadata.
    public func removeGroup(_ group: PartitionID) {
        self.cancelTruncations(group)
        self.pending.appendRecord(.removed, group)
    }

    /// Cancels the pending truncations of a discarded log, which must not apply to its replacement.
    private func cancelTruncations(_ group: PartitionID) {
        guard let slot = self.index.logs.slot(of: group) else { return }
        self.index.logs[slot].pendingTruncation = nil
        self.index.logs[slot].nextTruncation = nil
    }

    // MARK: Commit

    /// Writes the pending block atomically: recovery finds all of it or none.
    ///
    /// With `sync`, this block and all earlier ones also survive a power failure. On failure the
    /// block is kept, and the call may be retried. When `beforeSync` runs, the block already
    /// survives a crash of the process.
    public func commit(sync: Bool, beforeSync: () -> Void = {}) throws(StoreError) {
        guard !self.pending.isEmpty else { return }
        let bytes = JournalBlock.headerBytes + self.pending.byteCount
        if !self.segmentHasRoom(for: bytes) { try self.openSegment(for: bytes, sync: sync) }
        guard let segment = self.index.segments.newest else {
            preconditionFailure("no segment is open")
        }
        if sync { try self.syncFullSegments() }
        JournalBlock.writeHeader(into: &self.pending, segment: segment.number, turn: self.turn + 1)
        try self.files.write(self.pending.bytes, to: segment.number, at: segment.bytes)
        if sync, self.bug != .newSegmentUnsynced || segment.bytes > self.settings.segmentBytes / 2 {
            beforeSync()
            try self.files.sync(segment.number)
        }
        self.indexWrittenBlock(&self.pending, in: segment)
        self.pending.clear()
        self.changesCatalog = false
        self.firstUnsyncedSegment = sync ? nil : self.firstUnsyncedSegment ?? segment.number
    }

    /// Syncs the full segments that have unsynced blocks, because recovery stops at the first gap.
    private func syncFullSegments() throws(StoreError) {
        guard let first = self.firstUnsyncedSegment else { return }
        for segment in self.index.segments.all.dropLast() where segment.number >= first {
            try self.files.sync(segment.number)
        }
    }

    /// Advances the turn and indexes a written block, which makes its records readable.
    func indexWrittenBlock(_ block: inout JournalRecordBuffer, in segment: JournalSegment) {
        self.turn += 1
        self.index.segments.recordBytesWritten(block.bytes.count, turn: self.turn)
        block.bytes.withUnsafeBytes { bytes in
            self.index.applyRecords(
                bytes,
                JournalBlock.headerBytes..<bytes.count,
                in: segment.number,
                at: segment.bytes
            )
        }
    }
}

/// Logs direct writes to the item store, which have no Raft entry and are replayed verbatim.
extension Journal {
    public func appendItemStorePut(_ space: StoreKeyspace, key: [UInt8], value: [UInt8]) {
        self.appendItemStoreRecord(.put, space: space, key: key, value: value)
    }

    public func appendItemStoreDeleteRange(_ space: StoreKeyspace, from: [UInt8], to: [UInt8]) {
        self.appendItemStoreRecord(.deleteRange, space: space, key: from, value: to)
    }

    private func appendItemStoreRecord(
        _ kind: JournalRecordKind,
        space: StoreKeyspace,
        key: [UInt8],
        value: [UInt8]
    ) {
        var writer = ByteWriter(reserving: key.count + value.count + 4)
        writer.writeSizedBytes(key)
        writer.writeRawBytes(value)
        self.pending.appendRecord(kind, detail: space.rawValue, PartitionID(0), writer.bytes)
    }
}
