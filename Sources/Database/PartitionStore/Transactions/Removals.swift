import DataModel

/// When items were last removed without a trace, as far as a leader has seen.
///
/// It stands for the version of a key that has no item. Keys share buckets: a removal then looks
/// like one of the key, which costs a reader another look. What happened under a former leader is
/// older than the first entry that this one leads with.
struct Removals: Equatable, Sendable {
    private static let bucketCount = 256

    private var since: UInt64 = 0
    private var buckets: [UInt64] = []

    init() {}

    init(leadingSince index: UInt64) { self.since = index }

    subscript(key: ItemKey) -> UInt64 {
        self.buckets.isEmpty ? self.since : max(self.since, self.buckets[Self.bucket(of: key)])
    }

    mutating func removed(_ key: ItemKey, at index: UInt64) {
        if self.buckets.isEmpty { self.buckets = Array(repeating: 0, count: Self.bucketCount) }
        self.buckets[Self.bucket(of: key)] = index
    }

    /// By the last byte of the sort key, too: items of one partition key share a token.
    private static func bucket(of key: ItemKey) -> Int {
        (Int(truncatingIfNeeded: key.token) ^ Int(key.bytes.last ?? 0)) & (Self.bucketCount - 1)
    }
}
