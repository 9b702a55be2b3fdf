public import GlobalReplication

/// What an answer tells of an item's versions, for whoever keeps a history of operations.
///
/// Answers carry one only when their request asked (``WriteTerms/tellsVersions`` and its
/// like): then the item that a write replaces is looked at, which otherwise need not be.
public final class VersionNote: Equatable, Sendable {
    /// Of the version that was read, a tombstone's too, or that a write was given; nil when there
    /// was never one, or nothing to change.
    public let stamp: Stamp?
    /// The string attribute `w` of the item read or written.
    public let write: [UInt8]?
    /// Of the item that a write replaced or a condition refused; nil when nothing was there.
    public let previousStamp: Stamp?
    /// The string attribute `w` of that item.
    public let previousWrite: [UInt8]?

    public init(
        stamp: Stamp? = nil,
        write: [UInt8]? = nil,
        previousStamp: Stamp? = nil,
        previousWrite: [UInt8]? = nil
    ) {
        self.stamp = stamp
        self.write = write
        self.previousStamp = previousStamp
        self.previousWrite = previousWrite
    }

    public static func == (lhs: VersionNote, rhs: VersionNote) -> Bool {
        lhs.stamp == rhs.stamp && lhs.write == rhs.write
            && lhs.previousStamp == rhs.previousStamp && lhs.previousWrite == rhs.previousWrite
    }
}
