/// The thresholds for automatic splits and merges; the split defaults are DynamoDB's.
public struct PartitionSplitLimits: Equatable, Sendable {
    /// A partition with more bytes of items is split.
    public var bytes: UInt64 = 10 << 30
    /// A partition that takes so many read units a second, or so many write units, is hot.
    public var readUnits: UInt64 = 3_000
    public var writeUnits: UInt64 = 1_000
    /// How long a partition is hot before it is split.
    public var splitAfter: Nanoseconds = .seconds(300)
    /// How long two neighbours are cold and small before they are merged.
    public var mergeAfter: Nanoseconds = .seconds(3_600)

    /// Neighbours merge only if their sum is below each limit divided by this, far from splitting
    /// again.
    public static let coldDivisor: UInt64 = 4

    public init() {}

    /// The period over which load is measured; each decision spans several.
    public var period: Nanoseconds {
        min(max(min(self.splitAfter, self.mergeAfter) / 4, .milliseconds(250)), .seconds(5))
    }
}
