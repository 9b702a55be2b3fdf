public import Primitives

/// The name of a file of ``ArchiveBlock``s: its partition, starting index and writer's term.
public struct ArchiveFile: Hashable, Comparable, Sendable {
    public var partition: PartitionID
    /// The file covers the log entries after this index.
    public var after: UInt64
    /// The Raft term of the leader that wrote the file.
    public var term: UInt64

    public init(_ partition: PartitionID, after: UInt64, term: UInt64) {
        self.partition = partition
        self.after = after
        self.term = term
    }

    private static let suffix = ".log"

    /// `12-4096-3.log`.
    public var text: String { "\(self.partition.number)-\(self.after)-\(self.term)\(Self.suffix)" }

    /// Nil for the name of another file.
    public init?(_ text: String) {
        let numbers = text.dropLast(Self.suffix.count).split(separator: "-").map { UInt64($0) }
        guard numbers.count == 3, let partition = numbers[0], let after = numbers[1],
            let term = numbers[2]
        else { return nil }
        self.init(PartitionID(partition), after: after, term: term)
        guard self.text == text else { return nil }
    }

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool {
        (lhs.partition, lhs.after, lhs.term) < (rhs.partition, rhs.after, rhs.term)
    }
}
