import OperatingSystem
public import PartitionStore
import Primitives

/// Records how far a node's journal reached, so that a lost tail does not pass for a torn write.
///
/// The file holds four little-endian words: the node's start number, a hash of the machine's boot
/// ID (zero if the journal is synced), a checksum of both, and the last committed turn. A power
/// cut can lose the turn too, but then the boot ID differs.
public final class JournalWatermark {
    private static let bytes = 32
    private static let turnOffset = 24

    private let start: UInt64
    private let boot = JournalWatermark.currentBoot
    private let file: MappedFile
    /// Whether the file on disk may call the journal synced only because it was idle.
    private var isSealed = false
    private var hasWritten = false

    /// Starts recording for a node that has just counted its start.
    public init(_ path: String, turn: UInt64, isSynced: Bool) throws(StoreError) {
        try Self.write(path, boot: isSynced ? 0 : Self.currentBoot, turn: turn)
        self.start = Self.startNumber(in: path)
        self.file = try MappedFile(Self.file(in: path), bytes: Self.bytes)
    }

    /// Syncs a journal without writes since the last call, so that it is accepted after a reboot.
    public func sealIfIdle(_ journal: JournalDirectory) throws(StoreError) {
        defer { self.hasWritten = false }
        guard !self.hasWritten, !self.isSealed, self.file.isMapped else { return }
        try journal.syncAll()
        self.isSealed = true
        try self.storeBoot(0)
    }

    /// Durably undoes ``sealIfIdle(_:)``; call this before each unsynced write to the journal.
    public func unseal() throws(StoreError) {
        self.hasWritten = true
        guard self.isSealed else { return }
        try self.storeBoot(self.boot)
        self.isSealed = false
    }

    /// A crash between the two stores voids the watermark, which is safe with a synced journal.
    private func storeBoot(_ boot: UInt64) throws(StoreError) {
        var header = ByteWriter()
        header.writeU64(self.start)
        header.writeU64(boot)
        self.file.store(boot, at: 8)
        self.file.store(UInt64(CRC32.checksum(header.bytes)), at: 16)
        try self.file.sync()
    }

    /// Records a turn that is in the journal, before any of its effects leave the node.
    public func advance(to turn: UInt64) { self.file.store(turn, at: Self.turnOffset) }

    /// Throws `corrupt` if a journal that ends at `turn` may lack acknowledged turns.
    ///
    /// Call this before counting the start. Data without a watermark is accepted.
    public static func check(_ path: String, recoveredTurn turn: UInt64) throws(StoreError) {
        try self.checkEnd(path, recoveredTurn: turn)
        guard self.wasInterruptedByReboot(path) else { return }
        throw .corrupt(
            "the journal in \(path) may have lost its end: the machine restarted before the node "
                + "had synced it (if it shut down in order, delete \(self.file(in: path)))"
        )
    }

    /// Throws `corrupt` if a journal that ends at `turn` certainly lacks committed turns.
    public static func checkEnd(_ path: String, recoveredTurn turn: UInt64) throws(StoreError) {
        guard let committed = self.read(path)?.turn, turn < committed else { return }
        throw .corrupt(
            "the journal in \(path) has lost its end: it stops at commit \(turn) of \(committed)"
        )
    }

    /// Syncs the journal of a node that was killed, and records that a reboot cannot shorten it.
    ///
    /// If a reboot has already interrupted the node, the caller must have verified the journal.
    public static func syncJournal(in path: String) throws(StoreError) {
        guard let run = self.unsyncedRun(path) else { return }
        try JournalDirectory(path, isSynced: true).syncAll()
        try self.write(path, boot: 0, turn: run.turn)
    }

    /// Whether a node ran without syncing, did not stop cleanly, and the machine has restarted.
    public static func wasInterruptedByReboot(_ path: String) -> Bool {
        self.unsyncedRun(path).map { $0.boot != self.currentBoot } ?? false
    }

    private static func unsyncedRun(_ path: String) -> (boot: UInt64, turn: UInt64)? {
        // A clean stop raises the start number, and so does a release that keeps no watermark.
        guard let found = self.read(path), found.start == self.startNumber(in: path),
            found.boot != 0
        else { return nil }
        return (found.boot, found.turn)
    }

    private static func write(_ path: String, boot: UInt64, turn: UInt64) throws(StoreError) {
        var writer = ByteWriter()
        writer.writeU64(self.startNumber(in: path))
        writer.writeU64(boot)
        writer.writeU64(UInt64(CRC32.checksum(writer.bytes)))
        writer.writeU64(turn)
        try DataDirectory.writeAtomically(self.file(in: path), contents: writer.bytes)
    }

    private static func file(in path: String) -> String { path + "/watermark" }

    private static func startNumber(in path: String) -> UInt64 {
        UInt64(NodeStartCounter.readCount(at: "\(path)/\(NodeStartCounter.fileName)") ?? 0)
    }

    private static var currentBoot: UInt64 {
        // Stored watermarks have the hash of the ID with a newline.
        let id = HostSystem.bootID
        return XXHash64.hash(id.isEmpty ? [] : Array("\(id)\n".utf8)) | 1
    }

    private static func read(_ path: String) -> (start: UInt64, boot: UInt64, turn: UInt64)? {
        let bytes = (try? DataDirectory.readFile(self.file(in: path))) ?? []
        var reader = ByteReader(bytes)
        let words = (0..<4).compactMap { _ in try? reader.readU64() }
        guard words.count == 4, words[2] == CRC32.checksum(Array(bytes[..<16])) else { return nil }
        return (words[0], words[1], words[3])
    }
}
