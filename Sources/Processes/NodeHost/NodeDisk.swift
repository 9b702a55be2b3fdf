import Ciphers
import Journaling
import PartitionStore
import Primitives
import RocksStore

/// A node's data directory: its journal in files, and its items in RocksDB.
final class NodeDisk {
    let storage: NodeStorage
    /// The item store, or nil while the node has no incarnation and therefore no disk.
    let items: RocksStore?
    let files: JournalDirectory?
    private var path: String?
    private var startCounter: NodeStartCounter?
    private var watermark: JournalWatermark?
    private var turns: TurnTable?
    /// The binary's formats, where `written` is the newest that the directory may hold.
    private(set) var formats = FormatVersions.own
    /// Whether the item store has no flushed turn yet, and so does not prove that a journal must
    /// exist.
    private var isBlank = false

    /// Opens a data directory.
    ///
    /// Without `start` the caller only inspects it, which does not count as a start.
    init(
        _ path: String,
        _ identity: StoreIdentity,
        create: Bool,
        isSynced: Bool,
        keys: Keychain?,
        start: (node: NodeID, options: NodeOptions)? = nil
    ) throws(StoreError) {
        let rocks = RocksSettings.withJitteredMemtable(for: identity.node, keys: keys)
        let items = try RocksStore(path: path, identity: identity, create: create, settings: rocks)
        let files = try JournalDirectory(path, isSynced: isSynced)
        self.items = items
        self.files = files
        var segments: any SegmentFiles = files
        if let keys { segments = EncryptedSegments(files, keys, isSynced: isSynced) }
        var settings = JournalSettings()
        settings.unflushedBytesMax = rocks.unflushedBytesMax
        self.storage = try NodeStorage(segments, items, owner: identity.description, settings)
        self.isBlank = try items.lastFlushedCommit() == 0
        self.path = path
        try self.raiseFormatVersion(to: self.formats.written)
        guard let (node, options) = start else { return }
        let journal = self.storage.journal
        let turn = journal.turn
        try JournalWatermark.check(path, recoveredTurn: turn)
        if !isSynced, let file = options.membershipFile {
            self.turns = try TurnTable(beside: file, node: node, turn: turn)
        }
        self.startCounter = try NodeStartCounter(path, last: options.lastStart)
        let watermark = try JournalWatermark(path, turn: turn, isSynced: isSynced)
        self.watermark = watermark
        guard !isSynced else { return }
        files.willWrite = { [unowned journal, turns] () throws(StoreError) in
            try watermark.unseal()
            // A commit that opens a segment writes two turns, so each write updates the slot.
            turns?.record(journal.turn, isWritingNext: true)
        }
    }

    private init(storage: NodeStorage) {
        self.storage = storage
        self.items = nil
        self.files = nil
    }

    /// In-memory storage for a node that is waiting to be admitted to its region.
    static var none: NodeDisk {
        get throws(StoreError) { NodeDisk(storage: try .inMemory()) }
    }

    /// Records that the directory may now hold data of `format`.
    func raiseFormatVersion(to format: UInt16) throws(StoreError) {
        guard let path = self.path else { return self.formats.written = format }
        self.formats.written = try StoreIdentity.raiseFormatVersion(of: path, to: format)
    }

    /// Makes the turn durable; see ``NodeStorage/commit(sync:beforeSync:)``.
    func commit(_ policy: SyncPolicy, beforeSync: () -> Void) throws(StoreError) {
        let sync =
            switch policy {
            case .everyTurn: true
            case .delayed: self.storage.journal.changesCatalog
            case .never: false
            }
        try self.storage.commit(sync: sync, beforeSync: beforeSync)
        self.turns?.record(self.storage.journal.turn, isWritingNext: false)
        self.watermark?.advance(to: self.storage.journal.turn)
        guard self.isBlank else { return }
        // Without this flush, a node that loses its journal in a crash would restart as if it were
        // new.
        try self.items?.flush(waits: true)
        self.isBlank = false
    }

    /// The item store's memory use, or nil if the node has no disk.
    var memoryUsage: RocksMemoryUsage? { self.items?.memoryUsage }

    var bytesRead: UInt64 { self.items?.bytesRead ?? 0 }

    /// Retries a failed flush of the items; see ``RocksStore/resumeAfterError()``.
    func retryFailedFlush() { self.items?.resumeAfterError() }

    /// Returns the space of deleted tables and of obsolete journal segments to the file system.
    func reclaimSpace(nodeCount nodes: Int) {
        guard let items = self.items else { return }
        items.reclaimSpace(among: nodes)
        self.storage.reclaimSpace(itemBytes: items.diskBytes)
    }

    /// Gives memory that was freed back to the system, unless a heavy load is about to reuse it.
    func trimMemory() {
        if self.storage.isLoadLight { self.items?.trimMemory() }
    }

    /// See ``JournalWatermark/sealIfIdle(_:)``; after a failure, the journal counts as unsynced.
    func syncIfIdle() {
        if let files = self.files { try? self.watermark?.sealIfIdle(files) }
    }

    /// Starts to sync the committed turns, so that an idle cluster survives a power cut.
    func syncInBackground() { self.files?.syncInBackground(then: self.turns) }

    /// Keeps the cluster from starting at an earlier instant after a power cut.
    func syncTurnTable() throws(StoreError) { try self.turns?.sync() }

    func close() {
        var isSynced = true
        do throws(StoreError) {
            try self.files?.syncAll()
            try self.syncTurnTable()
        } catch {
            log("recent writes may not survive a power cut: \(error.message)")
            isSynced = false
        }
        self.items?.close()
        self.files?.close()
        // If syncing or counting fails, the stop merely looks like a crash.
        if isSynced { try? self.startCounter?.increment() }
    }
}
