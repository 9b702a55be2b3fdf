public import PartitionStore

/// Counts a node's starts and clean stops in its data directory, to tell a copy that was put back.
///
/// Such data are sound by themselves. But other nodes count on votes and writes that are not in
/// them, and other regions take for old what such a node numbers anew: its writes would be
/// acknowledged, and never arrive there. So somebody else remembers the number: the supervisor.
public struct StartNumber: Sendable {
    static let fileName = "start"

    private let path: String
    private var number: UInt64

    /// Counts a start of the data in a directory.
    ///
    /// - Parameters:
    ///   - path: the data directory, which nobody else has open.
    ///   - last: the greatest number that this node's data were seen with; zero for none.
    /// - Throws: `corrupt` when they have a smaller one. Those that have none are let in.
    public init(_ path: String, last: UInt32) throws(StoreError) {
        self.path = "\(path)/\(Self.fileName)"
        let found = Self.read(self.path)
        if let found, found < last {
            throw .corrupt(
                "\(path) is from an earlier start of this node, probably a restored copy: it "
                    + "lacks later votes and acknowledged writes"
            )
        }
        self.number = UInt64(found ?? last)
        try self.count()
    }

    /// Whatever was copied before is told from these data from now on.
    public mutating func count() throws(StoreError) {
        self.number += 1
        // Synced: a power cut must not leave the supervisor with a greater one.
        try DataDirectory.replace(self.path, Array("\(self.number)\n".utf8))
    }

    /// Without its line's end it may be the beginning of a greater one.
    private static func read(_ path: String) -> UInt32? {
        guard let bytes = try? DataDirectory.read(path), bytes.last == 0x0A else { return nil }
        return UInt32(String(decoding: bytes.dropLast(), as: UTF8.self))
    }
}
