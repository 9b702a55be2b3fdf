public import Primitives

/// The accounts that a node has had to do with, and what it has to tell others of them.
public struct Accounts {
    /// By table, then by use.
    public private(set) var all: [Account] = []
    private var numbers = SortedNumbers()
    private var hasNews = false
    /// Little is left of something, so that the news should not wait for the next tick.
    public private(set) var isPressing = false

    public init() {}

    @inline(__always)
    public subscript(table: TableID, use: CapacityUse) -> Account? {
        self.numbers.position(of: Self.number(table, use)).map { self.all[$0] }
    }

    private static func number(_ table: TableID, _ use: CapacityUse) -> UInt64 {
        table.number << 1 | UInt64(use.rawValue)
    }

    public mutating func open(_ account: Account) {
        self.all.insert(account, at: self.numbers.insert(Self.number(account.table, account.use)))
    }

    public mutating func close(where isGone: (Account) -> Bool) {
        self.all.removeAll(where: isGone)
        self.numbers = SortedNumbers(self.all.map { Self.number($0.table, $0.use) })
    }

    /// Nothing is taken from an account that is not open.
    public mutating func spend(
        microunits: Int64,
        of table: TableID,
        _ use: CapacityUse,
        at place: Account.Place?,
        now: Instant
    ) {
        guard let account = self[table, use] else { return }
        self.hasNews = true
        if account.spend(microunits: microunits, at: place, now: now) { self.isPressing = true }
    }

    /// Takes in what another node says of an account.
    public mutating func take(
        _ entry: CapacityNews.Entry,
        _ kind: CapacityNews.Kind,
        of account: Account,
        now: Instant
    ) {
        switch kind {
        case .levels: account.take(levels: entry, now: now)
        case .spending:
            self.hasNews = true
            if account.take(spending: entry, now: now) { self.isPressing = true }
        }
    }

    /// What has happened since the last time; of levels also what has not changed, if asked.
    public mutating func news(_ kind: CapacityNews.Kind, ofAll: Bool, now: Instant)
        -> CapacityNews?
    {
        guard self.hasNews || ofAll else { return nil }
        (self.hasNews, self.isPressing) = (false, false)
        let entries = self.all.compactMap {
            kind == .levels ? $0.levels(ofAll: ofAll, now: now) : $0.spending()
        }
        return entries.isEmpty ? nil : CapacityNews(kind, entries)
    }
}
