public import GlobalReplication
public import Primitives

/// Records when the items of other regions' transactions arrive at this node and when they are
/// read.
///
/// No node sees a whole transaction. Combining the records of a region's nodes gives the arrival of
/// the first and last item, and the reads in between.
public struct TransactionArrivals: Sendable {
    public struct Entry: Sendable {
        public let transaction: TransactionTag
        public let source: RegionID
        /// The number of items that arrived here, in this version or a newer one.
        public fileprivate(set) var count = 0
        public fileprivate(set) var first: Instant?
        public fileprivate(set) var last: Instant?
        /// The times of the first local reads of its items.
        public fileprivate(set) var reads: [Instant] = []
    }

    /// Transactions with items that arrived at this node.
    private var own = TransactionRing()
    /// Transactions that were only read here, kept apart so that a full scan does not evict the
    /// rest.
    private var others = TransactionRing()

    /// The entries of both rings, each oldest first.
    public var entries: [Entry] { self.own.entries + self.others.entries }

    /// No transaction newer than this time has been evicted.
    public var evictedUntil: UInt64 { self.own.evictedUntil }
    public var hasEvicted: Bool { self.own.evictedUntil > 0 }
    /// Whether reads were evicted, so that their count is a lower bound.
    public var hasEvictedReads: Bool { self.others.evictedUntil > 0 }

    mutating func recordArrival(_ tag: TransactionTag, from source: RegionID, at now: Instant) {
        // A transaction with one write cannot be partially visible.
        guard tag.writes > 1 else { return }
        self.own.update(tag, source) {
            $0.count += 1
            $0.first = $0.first ?? now
            $0.last = now
        }
    }

    /// Records a client's read of an item that another region's transaction wrote.
    mutating func recordRead(_ tag: TransactionTag, from source: RegionID, at now: Instant) {
        guard tag.writes > 1 else { return }
        func addRead(_ entry: inout Entry) {
            if entry.reads.count < TransactionRing.readsMax { entry.reads.append(now) }
        }
        if self.own.contains(tag.id) {
            self.own.update(tag, source, addRead)
        } else {
            self.others.update(tag, source, addRead)
        }
    }
}

/// A ring buffer of recent transactions, in the order in which they were first seen.
private struct TransactionRing {
    /// The capacity, beyond which the oldest entries are evicted.
    static let entriesMax = 2_048
    static let readsMax = 64

    /// The entries, with the oldest at `next`.
    private var ring: [TransactionArrivals.Entry] = []
    private var next = 0
    private var positions: [TransactionID: Int] = [:]
    private(set) var evictedUntil: UInt64 = 0

    var entries: [TransactionArrivals.Entry] {
        Array(self.ring[self.next...] + self.ring[..<self.next])
    }

    func contains(_ id: TransactionID) -> Bool { self.positions[id] != nil }

    mutating func update(
        _ tag: TransactionTag,
        _ source: RegionID,
        _ change: (inout TransactionArrivals.Entry) -> Void
    ) {
        let position = self.positions[tag.id] ?? self.add(.init(transaction: tag, source: source))
        change(&self.ring[position])
    }

    private mutating func add(_ entry: TransactionArrivals.Entry) -> Int {
        precondition(!self.contains(entry.transaction.id), "a transaction has one ring entry")
        precondition(self.positions.count == self.ring.count, "every ring entry has a position")
        let position = self.ring.count < Self.entriesMax ? self.ring.count : self.next
        self.positions[entry.transaction.id] = position
        guard position < self.ring.count else {
            self.ring.append(entry)
            return position
        }
        let former = self.ring[position].transaction.id
        self.positions[former] = nil
        self.evictedUntil = max(self.evictedUntil, former.time)
        self.ring[position] = entry
        self.next = (position + 1) % Self.entriesMax
        return position
    }
}
