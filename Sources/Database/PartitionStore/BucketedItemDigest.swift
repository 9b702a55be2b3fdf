public import Primitives

/// A checksum of a partition's live items, for comparing replicas and regions.
///
/// The token range is divided into 64 equal buckets, each holding the wrapping sum of its items'
/// hashes. A sum is independent of write order and costs one addition per write, whereas a hash
/// tree would need rebuilding.
public struct BucketedItemDigest: Equatable, Sendable {
    public static let bucketCount = 64

    public let range: ClosedRange<HashToken>
    /// Empty while every bucket is zero.
    private var sums: [UInt64] = []
    /// A bit mask of the buckets that ``popDirtyBucket()`` has yet to return.
    private var dirty: UInt64 = 0

    public init(range: ClosedRange<HashToken>) {
        precondition(range.upperBound - range.lowerBound >= UInt64(Self.bucketCount) - 1)
        self.range = range
    }

    /// Creates a digest for a key range, widened to at least one token per bucket.
    public init(covering keys: KeyRange) {
        let span = UInt64(Self.bucketCount) - 1
        let first = min(keys.first, HashToken.max - span)
        self.init(range: first...max(keys.last, first + span))
    }

    public static func == (lhs: Self, rhs: Self) -> Bool {
        lhs.range == rhs.range && lhs.buckets == rhs.buckets
    }

    /// The sums of all buckets.
    public var buckets: [UInt64] {
        self.sums.isEmpty ? [UInt64](repeating: 0, count: Self.bucketCount) : self.sums
    }

    /// One number for the whole partition.
    public var total: UInt64 { self.sums.reduce(0, &+) }

    public func bucket(of token: HashToken) -> Int {
        precondition(self.range.contains(token), "an item of another partition")
        let offset = token - self.range.lowerBound
        let (high, low) = offset.multipliedFullWidth(by: UInt64(Self.bucketCount))
        let (width, isWhole) = self.width
        return isWhole ? Int(high) : Int(width.dividingFullWidth((high, low)).quotient)
    }

    /// The tokens of a bucket.
    public func tokenRange(ofBucket bucket: Int) -> ClosedRange<HashToken> {
        precondition((0..<Self.bucketCount).contains(bucket))
        let last =
            bucket + 1 == Self.bucketCount
            ? self.range.upperBound : self.firstToken(of: bucket + 1) - 1
        return self.firstToken(of: bucket)...last
    }

    public mutating func add(_ delta: UInt64, toBucket bucket: Int) {
        guard delta != 0 else { return }
        if self.sums.isEmpty { self.sums = self.buckets }
        self.sums[bucket] &+= delta
        self.dirty |= 1 << UInt64(bucket)
    }

    /// Returns the first dirty bucket and clears its bit, or returns nil if all are clean.
    mutating func popDirtyBucket() -> (bucket: Int, sum: UInt64)? {
        guard self.dirty != 0 else { return nil }
        let bucket = self.dirty.trailingZeroBitCount
        self.dirty &= self.dirty - 1
        return (bucket, self.sums[bucket])
    }

    mutating func setSum(_ sum: UInt64, ofBucket bucket: Int) {
        if self.sums.isEmpty { self.sums = self.buckets }
        self.sums[bucket] = sum
    }

    /// The number of tokens, and whether it overflowed because the range is the entire ring.
    private var width: (UInt64, isWhole: Bool) {
        let (width, overflow) =
            (self.range.upperBound - self.range.lowerBound).addingReportingOverflow(1)
        return (width, overflow)
    }

    /// The first token whose bucket is `bucket`: the bucket's share of the width, rounded up.
    private func firstToken(of bucket: Int) -> HashToken {
        let (width, isWhole) = self.width
        let count = UInt64(Self.bucketCount)
        if isWhole { return UInt64(bucket) << 58 }
        let (high, low) = width.multipliedFullWidth(by: UInt64(bucket))
        let (quotient, remainder) = count.dividingFullWidth((high, low))
        return self.range.lowerBound + quotient + (remainder > 0 ? 1 : 0)
    }
}
