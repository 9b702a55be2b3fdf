public import Primitives

/// A node's capacity limiters and their pending updates for other nodes.
public struct CapacityLimiters {
    /// By table, then by use.
    public private(set) var all: [CapacityLimiter] = []
    private var numbers = SortedIntegerKeys()
    private var hasUpdates = false
    /// Whether a bucket is so low that the update should not wait for the next tick.
    public private(set) var isUrgent = false

    public init() {}

    @inline(__always)
    public subscript(table: TableID, use: CapacityKind) -> CapacityLimiter? {
        self.numbers.position(of: Self.lookupKey(table, use)).map { self.all[$0] }
    }

    private static func lookupKey(_ table: TableID, _ use: CapacityKind) -> UInt64 {
        table.number << 1 | UInt64(use.rawValue)
    }

    public mutating func insert(_ account: CapacityLimiter) {
        self.all.insert(
            account,
            at: self.numbers.insert(Self.lookupKey(account.table, account.use))
        )
    }

    public mutating func removeAll(where isGone: (CapacityLimiter) -> Bool) {
        self.all.removeAll(where: isGone)
        self.numbers = SortedIntegerKeys(self.all.map { Self.lookupKey($0.table, $0.use) })
    }

    /// Spends capacity, or does nothing if the table has no limiter.
    public mutating func spend(
        microunits: Int64,
        of table: TableID,
        _ use: CapacityKind,
        at location: CapacityLimiter.KeyLocation?,
        now: Instant
    ) {
        guard let account = self[table, use] else { return }
        self.hasUpdates = true
        if account.spend(microunits: microunits, at: location, now: now) { self.isUrgent = true }
    }

    public mutating func applyPeerUpdate(
        _ entry: TokenBucketSyncMessage.Entry,
        kind: TokenBucketSyncMessage.Kind,
        to account: CapacityLimiter,
        now: Instant
    ) {
        switch kind {
        case .levels: account.applyBucketLevels(entry, now: now)
        case .spending:
            self.hasUpdates = true
            if account.applyPeerSpending(entry, now: now) { self.isUrgent = true }
        }
    }

    /// Returns the changes since the last update, and optionally unchanged levels too.
    public mutating func takeUpdateForPeers(
        _ kind: TokenBucketSyncMessage.Kind,
        includingUnchanged ofAll: Bool,
        now: Instant
    )
        -> TokenBucketSyncMessage?
    {
        guard self.hasUpdates || ofAll else { return nil }
        (self.hasUpdates, self.isUrgent) = (false, false)
        let entries = self.all.compactMap {
            kind == .levels
                ? $0.takeBucketLevelReport(includingUnchanged: ofAll, now: now)
                : $0.takeSpendingReport()
        }
        return entries.isEmpty ? nil : TokenBucketSyncMessage(kind, entries)
    }
}
