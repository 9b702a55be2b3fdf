public import PartitionStore
public import Primitives

/// A node's persistent state: the journal and the item store derived from it.
///
/// Each event-loop turn commits in two steps:
/// 1. Append the turn's block to the journal, atomically. This makes it durable.
/// 2. Commit the item store's batch, which stays in memory until the next flush.
///
/// The item store therefore never commits a turn before the journal. After a crash, this type
/// replays direct writes, and each replica reapplies its log up to the index in
/// ``Journal/metadata(of:)``.
public final class NodeStorage {
    public let journal: Journal
    public let items: any ItemStore
    /// Whether the current turn is in the journal but not yet in the item store.
    private var isJournaled = false
    /// The bytes written since the item store's flushed turn was last polled.
    private var uncheckedBytes = 0
    /// The bytes written since the item store last completed a flush.
    private var unflushedBytes = 0
    /// The last turn committed to the item store, or zero if there was none since startup.
    private var lastItemTurn: UInt64 = 0
    /// Whether a requested flush has yet to complete.
    private var isFlushing = false
    /// Bytes written since the last ``reclaimSpace(itemBytes:)``.
    private var recentBytes = 0
    /// Whether little was written between the last two calls of ``reclaimSpace(itemBytes:)``.
    public private(set) var isLoadLight = true
    /// Sparse segments are compacted while `recentBytes` is below this limit.
    private var compactionBudget = 0
    /// The bytes that maintenance has added to the pending block.
    private var maintenanceBytes = 0

    /// Recovers the storage of `owner`, or starts empty if there is none.
    ///
    /// Unusable data throws `corrupt` with advice on recovery. Only simulations inject a `bug`.
    /// With `isSalvaging`, a damaged journal yields its readable part, and no node may run on it.
    public init(
        _ files: any SegmentFiles,
        _ items: any ItemStore,
        owner: String,
        _ settings: JournalSettings = JournalSettings(),
        bug: InjectedBug? = nil,
        isSalvaging: Bool = false
    ) throws(StoreError) {
        let owner = XXHash64.hash(Array(owner.utf8))
        var recovery = try JournalRecovery(files, items)
        if isSalvaging {
            try recovery.salvage(owner: owner)
        } else {
            try recovery.recover(owner: owner)
        }
        self.items = items
        self.journal = Journal(
            files,
            owner: owner,
            settings,
            recovery.index,
            turn: recovery.turn,
            flushedTurn: recovery.flushedTurn
        )
        self.journal.bug = bug
        self.unflushedBytes = recovery.index.segments.segmentBytes(afterTurn: recovery.flushedTurn)
        try self.commitReplayedWrites()
    }

    /// Returns storage that lasts only as long as the process.
    public static func inMemory() throws(StoreError) -> NodeStorage {
        try NodeStorage(MemorySegmentFiles(), MemoryStore(), owner: "")
    }

    public var pendingBytes: Int { self.journal.pendingBytes + self.items.pendingBytes }

    /// Commits the turn atomically, first to the journal and then to the item store.
    ///
    /// With `sync` the turn survives a power failure, and not only a process crash. On an error the
    /// turn is kept, and a retry does not journal it twice.
    public func commit(sync: Bool, beforeSync: () -> Void = {}) throws(StoreError) {
        let bytes = self.journal.pendingBytes
        precondition(bytes > 0 || self.isJournaled || self.items.pendingBytes == 0)
        if !self.isJournaled {
            try self.journal.commit(sync: sync, beforeSync: beforeSync)
            self.isJournaled = true
        }
        try self.items.commit(turn: self.journal.turn)
        self.isJournaled = false
        self.lastItemTurn = self.journal.turn
        self.unflushedBytes += bytes
        self.uncheckedBytes += bytes
        self.recentBytes += bytes
        self.runMaintenance(newBytes: bytes - self.maintenanceBytes)
    }

    /// Polls for flushes, deletes obsolete segments and advances compaction.
    ///
    /// Errors are ignored: the turn is already durable, and they resurface when the data is needed.
    private func runMaintenance(newBytes: Int) {
        if self.uncheckedBytes >= self.journal.settings.flushCheckBytes {
            try? self.pollItemStoreFlush()
        }
        self.journal.collectGarbage(compactsSparse: self.recentBytes < self.compactionBudget)
        self.journal.compactNextEntryBatch(newBytes: newBytes)
        self.maintenanceBytes = self.journal.pendingBytes
    }

    /// Commits replayed writes to the item store only, because the journal already has them.
    public func commitReplayedWrites() throws(StoreError) {
        guard self.items.pendingBytes > 0 else { return }
        try self.items.commit(turn: self.journal.flushedTurn)
    }

    /// Reports the item store's flushed turn to the journal, and starts a flush if too much is
    /// unflushed.
    func pollItemStoreFlush() throws(StoreError) {
        self.uncheckedBytes = 0
        let turn = try self.items.lastFlushedCommit()
        if turn > self.journal.flushedTurn {
            self.journal.itemStoreDidFlush(through: turn)
            self.unflushedBytes = 0
            self.isFlushing = false
        }
        if self.unflushedBytes >= self.journal.settings.unflushedBytesMax { try self.flush() }
    }

    /// Starts a flush unless one is running or the item store has no unflushed turn.
    private func flush() throws(StoreError) {
        guard !self.isFlushing, self.lastItemTurn > self.journal.flushedTurn else { return }
        try self.items.flush()
        self.isFlushing = true
        self.journal.itemStoreDidBeginFlush(through: self.lastItemTurn)
    }

    /// Flushes the item store of an idle node if that is worth a new file.
    ///
    /// The host calls this repeatedly while idle, which shrinks the journal to its live entries.
    public func flushWhileIdle() {
        self.journal.files.trimSpareFiles(to: 1)
        try? self.pollItemStoreFlush()
        let isWorthIt = self.unflushedBytes >= self.journal.settings.flushCheckBytes
        if isWorthIt || self.journal.awaitsItemFlush { try? self.flush() }
    }

    /// Shrinks the journal toward the size of the data; the host calls this every ten seconds.
    ///
    /// Commits alone enforce limits that suit full load, which are tens of megabytes even for a few
    /// items. Under light load, this adds compaction and at most one flush per call.
    ///
    /// - Parameter itemBytes: the size of the items on disk.
    public func reclaimSpace(itemBytes: Int) {
        let settings = self.journal.settings
        let segment = settings.segmentBytes
        let window = min(max(itemBytes, segment), 4 * segment, settings.unflushedBytesMax)
        // Keep the files that the current load will reuse: syncing a new file is slower.
        self.journal.files.trimSpareFiles(to: (window + self.recentBytes) / segment + 1)
        self.isLoadLight = self.recentBytes < 2 * segment
        self.compactionBudget = self.isLoadLight ? segment : 0
        self.recentBytes = 0
        try? self.pollItemStoreFlush()
        if self.isLoadLight, self.unflushedBytes >= window { try? self.flush() }
        self.journal.index.segments.mayHaveObsolete = true
        // A moved entry must not follow a pending record that replaces it. The commit of that
        // record runs maintenance instead.
        if self.journal.pendingBytes == 0 { self.runMaintenance(newBytes: 0) }
    }

    // MARK: Direct writes without a Raft entry

    public func put(_ space: StoreKeyspace, _ key: [UInt8], _ value: [UInt8]) {
        self.journal.appendItemStorePut(space, key: key, value: value)
        self.items.put(space, key, value)
    }

    public func deleteRange(_ space: StoreKeyspace, from: [UInt8], to: [UInt8]) {
        self.journal.appendItemStoreDeleteRange(space, from: from, to: to)
        self.items.deleteRange(space, from: from, to: to)
    }
}
