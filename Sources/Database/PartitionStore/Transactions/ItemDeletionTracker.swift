import DataModel

/// Tracks the log indexes at which the leader deleted items without a tombstone.
///
/// The index serves as the version of a missing key. Keys share buckets, and a collision only costs
/// the reader a retry. The index at which this leader took over bounds all earlier removals.
struct ItemDeletionTracker: Equatable, Sendable {
    private static let bucketCount = 256

    private var since: UInt64 = 0
    private var buckets: [UInt64] = []

    init() {}

    init(leadingSince index: UInt64) { self.since = index }

    subscript(key: ItemKey) -> UInt64 {
        self.buckets.isEmpty ? self.since : max(self.since, self.buckets[Self.bucket(of: key)])
    }

    mutating func recordRemoval(of key: ItemKey, at index: UInt64) {
        precondition(index > self.since, "a tracked removal follows the start of leadership")
        if self.buckets.isEmpty { self.buckets = Array(repeating: 0, count: Self.bucketCount) }
        self.buckets[Self.bucket(of: key)] = index
    }

    /// Mixes in the key's last byte, because items with one partition key share a hash token.
    private static func bucket(of key: ItemKey) -> Int {
        (Int(truncatingIfNeeded: key.token) ^ Int(key.bytes.last ?? 0)) & (Self.bucketCount - 1)
    }
}
