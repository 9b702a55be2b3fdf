public import Primitives

/// The name of a file of ``ArchiveBlock``s: whose log it has, from where, and who wrote it.
public struct ArchiveFile: Hashable, Comparable, Sendable {
    public var partition: PartitionID
    /// Its first block tells of the entries behind this one.
    public var after: UInt64
    /// Of the leader.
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

    public static func < (lhs: Self, rhs: Self) -> Bool {
        (lhs.partition, lhs.after, lhs.term) < (rhs.partition, rhs.after, rhs.term)
    }
}
