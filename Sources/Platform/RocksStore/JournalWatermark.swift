import Glibc
public import PartitionStore
import Primitives

/// Records how far a node's journal reached, so that a lost tail does not pass for a torn write.
///
/// The file holds four little-endian words: the node's start number, a hash of the machine's boot
/// ID (zero if every turn is synced), a checksum of both, and the last committed turn. Only the
/// turn changes, through a shared mapping that survives a process crash and costs no system call.
/// A power cut can lose the turn too, but then the boot ID differs.
public final class JournalWatermark {
    private static let bytes = 32
    private static let turnOffset = 24

    private let descriptor: Int32
    /// The mapped file, or nil on a file system without shared mappings.
    private let mapping: UnsafeMutableRawPointer?

    /// Starts recording for a node that has just counted its start.
    public init(_ path: String, turn: UInt64, isSynced: Bool) throws(StoreError) {
        var writer = ByteWriter()
        writer.writeU64(Self.startNumber(in: path))
        writer.writeU64(isSynced ? 0 : Self.currentBoot)
        writer.writeU64(UInt64(CRC32.checksum(writer.bytes)))
        writer.writeU64(turn)
        let file = Self.file(in: path)
        try DataDirectory.writeAtomically(file, contents: writer.bytes)
        let descriptor = open(file, O_RDWR | O_CLOEXEC)
        guard descriptor >= 0 else { throw StoreError(errno: errno, "open \(file)") }
        let mapping = mmap(nil, Self.bytes, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0)
        self.descriptor = descriptor
        self.mapping = mapping == MAP_FAILED ? nil : mapping
    }

    deinit {
        if let mapping { munmap(mapping, Self.bytes) }
        close(self.descriptor)
    }

    /// Records a turn that is in the journal, before any of its effects leave the node.
    public func advance(to turn: UInt64) {
        var word = turn.littleEndian
        if let mapping {
            mapping.storeBytes(of: word, toByteOffset: Self.turnOffset, as: UInt64.self)
        } else {
            // A failed write only weakens the check at the next start.
            _ = pwrite(self.descriptor, &word, 8, Self.turnOffset)
        }
    }

    /// Throws `corrupt` if a journal that ends at `turn` may lack acknowledged turns.
    ///
    /// Call this before counting the start. Data without a watermark is accepted.
    public static func check(_ path: String, recoveredTurn turn: UInt64) throws(StoreError) {
        if let committed = self.read(path)?.turn, turn < committed {
            throw .corrupt(
                "the journal in \(path) has lost its end: it stops at commit \(turn) of "
                    + "\(committed)"
            )
        }
        guard self.wasInterruptedByReboot(path) else { return }
        throw .corrupt(
            "the journal in \(path) may have lost its end: the machine restarted before the node "
                + "had synced it"
        )
    }

    /// Whether a node ran without syncing, did not stop cleanly, and the machine has restarted.
    public static func wasInterruptedByReboot(_ path: String) -> Bool {
        guard let found = self.read(path) else { return false }
        // A clean stop raises the start number, and so does a release that keeps no watermark.
        return found.start == self.startNumber(in: path) && found.boot != 0
            && found.boot != self.currentBoot
    }

    private static func file(in path: String) -> String { path + "/watermark" }

    private static func startNumber(in path: String) -> UInt64 {
        UInt64(NodeStartCounter.readCount(at: "\(path)/\(NodeStartCounter.fileName)") ?? 0)
    }

    private static var currentBoot: UInt64 {
        XXHash64.hash((try? DataDirectory.readFile("/proc/sys/kernel/random/boot_id")) ?? []) | 1
    }

    private static func read(_ path: String) -> (start: UInt64, boot: UInt64, turn: UInt64)? {
        let bytes = (try? DataDirectory.readFile(self.file(in: path))) ?? []
        var reader = ByteReader(bytes)
        let words = (0..<4).compactMap { _ in try? reader.readU64() }
        guard words.count == 4, words[2] == CRC32.checksum(Array(bytes[..<16])) else { return nil }
        return (words[0], words[1], words[3])
    }
}
