public import PartitionStore
public import Primitives

/// All of a node that outlives its process: the journal, and the items that follow from it.
///
/// A turn is written to the journal first, whole or not at all, and then to the items, which keep
/// it in memory until they flush. What a crash takes from them is applied again: entries by the
/// replicas (``Journal/facts(of:)`` says how far), everything else here.
public final class NodeStorage {
    public let journal: Journal
    public let items: any ItemStore
    /// The turn under way is in the journal, and not yet in the items.
    @exclusivity(unchecked) private var isJournaled = false
    /// Bytes written since it was asked what the items have on disk.
    @exclusivity(unchecked) private var unchecked = 0
    /// Bytes written since the items last had all on disk.
    @exclusivity(unchecked) private var unflushed = 0
    /// The last turn that the items were given; zero when none was since the start.
    @exclusivity(unchecked) private var given: UInt64 = 0
    /// The items were asked to flush, and have not done so.
    @exclusivity(unchecked) private var isFlushing = false
    /// Bytes written since the last ``reclaimSpace(itemBytes:)``.
    @exclusivity(unchecked) private var recentBytes = 0
    /// Sparse segments are compacted while `recentBytes` is below this limit.
    @exclusivity(unchecked) private var compactionBudget = 0

    /// Reads back what there is, which must be the owner's, or begins anew where there is nothing.
    ///
    /// What must not be gone on with is refused as `corrupt`, with what to do about it. Only
    /// simulations name a `bug`, a mistake to be found.
    public init(
        _ files: any SegmentFiles,
        _ items: any ItemStore,
        owner: String,
        _ settings: JournalSettings = JournalSettings(),
        bug: Bug? = nil
    ) throws(StoreError) {
        let owner = XXHash64.hash(Array(owner.utf8))
        var recovery = try Recovery(files, items)
        try recovery.run(owner: owner)
        self.items = items
        self.journal = Journal(
            files,
            owner: owner,
            settings,
            recovery.index,
            turn: recovery.turn,
            flushed: recovery.flushed
        )
        self.journal.bug = bug
        self.unflushed = recovery.index.segments.bytes(behind: recovery.flushed)
        try self.commitRestored()
    }

    /// For a node that keeps nothing: what it has goes with its process.
    public static func inMemory() throws(StoreError) -> NodeStorage {
        try NodeStorage(MemoryFiles(), MemoryStore(), owner: "")
    }

    public var pendingBytes: Int { self.journal.pendingBytes + self.items.pendingBytes }

    /// Makes the turn durable: all of it, or nothing.
    ///
    /// - Parameter sync: whether it survives a power cut, and not only the death of the process.
    /// - Throws: what the disk answered; the turn is kept, and the same call may be repeated.
    public func commit(sync: Bool) throws(StoreError) {
        let bytes = self.journal.pendingBytes
        precondition(bytes > 0 || self.isJournaled || self.items.pendingBytes == 0)
        if !self.isJournaled {
            try self.journal.commit(sync: sync)
            self.isJournaled = true
        }
        try self.items.commit(turn: self.journal.turn)
        self.isJournaled = false
        self.given = self.journal.turn
        self.unflushed += bytes
        self.unchecked += bytes
        self.recentBytes += bytes
        self.tidyUp()
    }

    /// Of no concern for the turn, which is durable: what cannot be read or flushed now shows when
    /// it is needed.
    private func tidyUp() {
        if self.unchecked >= self.journal.settings.flushCheckBytes { try? self.checkFlushed() }
        self.journal.tidyUp(compactsSparse: self.recentBytes < self.compactionBudget)
        self.journal.moveSome()
    }

    /// Of what replicas apply again after a crash: it is in the journal already.
    public func commitRestored() throws(StoreError) {
        guard self.items.pendingBytes > 0 else { return }
        try self.items.commit(turn: self.journal.flushed)
    }

    /// Learns what the items have on disk by now, so that the journal may forget it.
    func checkFlushed() throws(StoreError) {
        self.unchecked = 0
        let turn = try self.items.flushedTurn()
        if turn > self.journal.flushed {
            self.journal.itemsFlushed(through: turn)
            self.unflushed = 0
            self.isFlushing = false
        }
        if self.unflushed >= self.journal.settings.unflushedBytesMax { try self.flush() }
    }

    /// Of a turn that they have on disk already the items would have nothing to say.
    private func flush() throws(StoreError) {
        guard !self.isFlushing, self.given > self.journal.flushed else { return }
        try self.items.flush()
        self.isFlushing = true
    }

    /// Nothing is written for now: time to put on disk what is in memory, if it is worth a file.
    ///
    /// Called again and again, as long as nothing is: the journal then has only what logs need.
    public func rest() {
        self.journal.files.trimSpares(to: 1)
        try? self.checkFlushed()
        let isWorthIt = self.unflushed >= self.journal.settings.flushCheckBytes
        if isWorthIt || self.journal.waitsForItems { try? self.flush() }
    }

    /// Shrinks the journal toward the size of the data; the host calls this every ten seconds.
    ///
    /// Commits alone enforce limits that suit full load, which are tens of megabytes even for a few
    /// items. This adds at most one flush per call, and compacts only under light load.
    ///
    /// - Parameter itemBytes: the size of the items on disk.
    public func reclaimSpace(itemBytes: Int) {
        let settings = self.journal.settings
        let segment = settings.segmentBytes
        let window = min(max(itemBytes, segment), settings.unflushedBytesMax)
        // Keep the files that the current load will reuse: syncing a new file is slower.
        self.journal.files.trimSpares(to: (window + self.recentBytes) / segment + 1)
        self.compactionBudget = self.recentBytes < 2 * segment ? segment : 0
        self.recentBytes = 0
        try? self.checkFlushed()
        if self.unflushed >= window { try? self.flush() }
        self.journal.index.segments.mayHaveDead = true
        // A moved entry must not follow a pending record that replaces it. The commit of that
        // record tidies up instead.
        if self.journal.pendingBytes == 0 { self.tidyUp() }
    }

    // MARK: Changes that no entry tells of

    public func put(_ space: Space, _ key: [UInt8], _ value: [UInt8]) {
        self.journal.put(space, key, value)
        self.items.put(space, key, value)
    }

    public func deleteRange(_ space: Space, from: [UInt8], to: [UInt8]) {
        self.journal.deleteRange(space, from: from, to: to)
        self.items.deleteRange(space, from: from, to: to)
    }
}
