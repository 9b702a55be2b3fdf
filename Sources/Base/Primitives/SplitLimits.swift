/// When partitions split and merge by themselves; the defaults of splits are the service's.
public struct SplitLimits: Equatable, Sendable {
    /// A partition with more bytes of items is split.
    public var bytes: UInt64 = 10 << 30
    /// A partition that takes so many read units a second, or so many write units, is hot.
    public var readUnits: UInt64 = 3_000
    public var writeUnits: UInt64 = 1_000
    /// How long a partition is hot before it is split.
    public var splitAfter: Nanoseconds = .seconds(300)
    /// How long two neighbours are cold and small before they are merged.
    public var mergeAfter: Nanoseconds = .seconds(3_600)

    /// Two neighbours are cold and small below this part of each limit, taken together: what is
    /// merged is far from being split again.
    public static let coldDivisor: UInt64 = 4

    public init() {}

    /// Heat is measured over periods of this length, several for each decision.
    public var period: Nanoseconds {
        min(max(min(self.splitAfter, self.mergeAfter) / 4, .milliseconds(250)), .seconds(5))
    }
}
