public import PartitionStore

/// Counts a node's starts and clean stops, to detect a data directory restored from an old copy.
///
/// Such a copy is self-consistent but lacks votes and writes that peers rely on. The node would
/// also reuse ordinals, so other regions would drop its acknowledged writes as duplicates. The
/// supervisor therefore keeps its own copy of the count.
public struct NodeStartCounter: Sendable {
    static let fileName = "start"

    private let path: String
    private var number: UInt64

    /// Counts a start in a data directory that this process has opened exclusively.
    ///
    /// `last` is the highest count that the supervisor has seen, or zero.
    ///
    /// - Throws: `corrupt` if the directory has a lower count. One without a count is accepted.
    public init(_ path: String, last: UInt32) throws(StoreError) {
        self.path = "\(path)/\(Self.fileName)"
        let found = Self.readCount(at: self.path)
        if let found, found < last {
            throw .corrupt(
                "\(path) is from an earlier start of this node, probably a restored copy: it "
                    + "lacks later votes and acknowledged writes"
            )
        }
        self.number = UInt64(found ?? last)
        try self.increment()
    }

    /// Increments the stored count, which makes all earlier copies detectably stale.
    public mutating func increment() throws(StoreError) {
        self.number += 1
        // Sync, so that a power failure cannot leave the supervisor with a higher count.
        try DataDirectory.writeAtomically(self.path, contents: Array("\(self.number)\n".utf8))
    }

    /// Reads the count, ignoring a value without a newline because it may be truncated.
    static func readCount(at path: String) -> UInt32? {
        guard let bytes = try? DataDirectory.readFile(path), bytes.last == 0x0A else { return nil }
        return UInt32(String(decoding: bytes.dropLast(), as: UTF8.self))
    }
}
