import Primitives

/// Counts of lags in the nodes' log-linear buckets, merged over the nodes of a region.
///
/// Percentiles of a region can only come from merged counts: percentiles of nodes do not add up.
public struct LagHistogram: Equatable, Sendable {
    /// The count in each bucket.
    private var counts: [Int: UInt64] = [:]
    public private(set) var total: UInt64 = 0

    public init() {}

    /// Reads `[bucket, count]` pairs in any order, and ignores malformed ones.
    public init(_ pairs: [[UInt64]]) {
        for pair in pairs where pair.count == 2 { self.add(pair[1], at: Int(clamping: pair[0])) }
    }

    public mutating func add(_ count: UInt64, at bucket: Int) {
        self.total += count
        self.counts[bucket, default: 0] += count
    }

    public mutating func merge(_ other: LagHistogram) {
        for (bucket, count) in other.counts { self.add(count, at: bucket) }
    }

    /// The midpoint in nanoseconds and the count of each nonempty bucket, in ascending order.
    public var nonEmptyBuckets: [(value: UInt64, count: UInt64)] {
        self.counts.sorted { $0.key < $1.key }
            .map { (LogLinearBuckets.midpoint(ofBucket: $0.key), $0.value) }
    }

    /// Returns the nearest-rank quantile in nanoseconds, or nil if the histogram is empty.
    public func quantile(perMille: UInt64) -> UInt64? {
        guard self.total > 0 else { return nil }
        let rank = max(1, (self.total * perMille + 999) / 1_000)
        var seen: UInt64 = 0
        for (value, count) in self.nonEmptyBuckets {
            seen += count
            if seen >= rank { return value }
        }
        return nil
    }
}
