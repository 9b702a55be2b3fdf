public import Primitives

/// A node's open capacity accounts and their pending updates for other nodes.
public struct CapacityAccounts {
    /// By table, then by use.
    public private(set) var all: [CapacityAccount] = []
    private var numbers = SortedNumbers()
    private var hasUpdates = false
    /// Whether a bucket is so low that the update should not wait for the next tick.
    public private(set) var isUrgent = false

    public init() {}

    @inline(__always)
    public subscript(table: TableID, use: CapacityUse) -> CapacityAccount? {
        self.numbers.position(of: Self.number(table, use)).map { self.all[$0] }
    }

    private static func number(_ table: TableID, _ use: CapacityUse) -> UInt64 {
        table.number << 1 | UInt64(use.rawValue)
    }

    public mutating func open(_ account: CapacityAccount) {
        self.all.insert(account, at: self.numbers.insert(Self.number(account.table, account.use)))
    }

    public mutating func close(where isGone: (CapacityAccount) -> Bool) {
        self.all.removeAll(where: isGone)
        self.numbers = SortedNumbers(self.all.map { Self.number($0.table, $0.use) })
    }

    /// Spends capacity, or does nothing if the account is not open.
    public mutating func spend(
        microunits: Int64,
        of table: TableID,
        _ use: CapacityUse,
        at location: CapacityAccount.KeyLocation?,
        now: Instant
    ) {
        guard let account = self[table, use] else { return }
        self.hasUpdates = true
        if account.spend(microunits: microunits, at: location, now: now) { self.isUrgent = true }
    }

    /// Applies another node's update to an account.
    public mutating func apply(
        _ entry: CapacityUpdate.Entry,
        _ kind: CapacityUpdate.Kind,
        of account: CapacityAccount,
        now: Instant
    ) {
        switch kind {
        case .levels: account.apply(levels: entry, now: now)
        case .spending:
            self.hasUpdates = true
            if account.apply(spending: entry, now: now) { self.isUrgent = true }
        }
    }

    /// Returns the changes since the last update, and optionally unchanged levels too.
    public mutating func takeUpdate(_ kind: CapacityUpdate.Kind, includingUnchanged ofAll: Bool, now: Instant)
        -> CapacityUpdate?
    {
        guard self.hasUpdates || ofAll else { return nil }
        (self.hasUpdates, self.isUrgent) = (false, false)
        let entries = self.all.compactMap {
            kind == .levels ? $0.takeLevelReport(includingUnchanged: ofAll, now: now) : $0.takeSpendingReport()
        }
        return entries.isEmpty ? nil : CapacityUpdate(kind, entries)
    }
}
