public import GlobalReplication

/// The item versions that a response reports to a client that records an operation history.
///
/// A response has them only on request (``ItemWriteOptions/reportsVersions`` and its equivalents),
/// because a write must then read the item that it replaces.
public final class ItemVersionInfo: Equatable, Sendable {
    /// The timestamp of the version read or written, including a tombstone.
    ///
    /// It is nil if the item never existed or the write changed nothing.
    public let timestamp: HybridTimestamp?
    /// The string attribute `w` of the item read or written.
    public let write: [UInt8]?
    /// The timestamp of the item that a write replaced or that failed a condition, or nil if none
    /// existed.
    public let previousTimestamp: HybridTimestamp?
    /// The string attribute `w` of the previous item.
    public let previousWrite: [UInt8]?

    public init(
        timestamp: HybridTimestamp? = nil,
        write: [UInt8]? = nil,
        previousTimestamp: HybridTimestamp? = nil,
        previousWrite: [UInt8]? = nil
    ) {
        self.timestamp = timestamp
        self.write = write
        self.previousTimestamp = previousTimestamp
        self.previousWrite = previousWrite
    }

    public static func == (lhs: ItemVersionInfo, rhs: ItemVersionInfo) -> Bool {
        lhs.timestamp == rhs.timestamp && lhs.write == rhs.write
            && lhs.previousTimestamp == rhs.previousTimestamp
            && lhs.previousWrite == rhs.previousWrite
    }
}
