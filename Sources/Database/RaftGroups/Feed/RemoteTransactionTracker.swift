public import GlobalReplication
public import Primitives

/// Records when the items of other regions' transactions arrive at this node and when they are
/// read.
///
/// No node sees a whole transaction. Combining the records of a region's nodes gives the arrival of
/// the first and last item, and the reads in between.
public struct RemoteTransactionTracker: Sendable {
    public struct Entry: Sendable {
        public let transaction: OriginTransactionInfo
        public let source: RegionID
        /// The number of items that arrived here, in this version or a newer one.
        public fileprivate(set) var count = 0
        public fileprivate(set) var first: Instant?
        public fileprivate(set) var last: Instant?
        /// The times of the first local reads of its items.
        public fileprivate(set) var reads: [Instant] = []
    }

    /// Transactions with items that arrived at this node.
    private var arrived = TransactionRingBuffer()
    /// Transactions that were only read here, kept apart so that a full scan does not evict the
    /// rest.
    private var onlyRead = TransactionRingBuffer()

    /// The entries of both rings, each oldest first.
    public var entries: [Entry] { self.arrived.entries + self.onlyRead.entries }

    /// No transaction newer than this time has been evicted.
    public var evictedUntil: UInt64 { self.arrived.evictedUntil }
    public var hasEvicted: Bool { self.arrived.evictedUntil > 0 }
    /// Whether reads were evicted, so that their count is a lower bound.
    public var hasEvictedReads: Bool { self.onlyRead.evictedUntil > 0 }

    mutating func recordArrival(
        _ tag: OriginTransactionInfo,
        from source: RegionID,
        at now: Instant
    ) {
        // A transaction with one write cannot be partially visible.
        guard tag.writes > 1 else { return }
        self.arrived.updateEntry(for: tag, source: source) {
            $0.count += 1
            $0.first = $0.first ?? now
            $0.last = now
        }
    }

    /// Records a client's read of an item that another region's transaction wrote.
    mutating func recordRead(_ tag: OriginTransactionInfo, from source: RegionID, at now: Instant) {
        guard tag.writes > 1 else { return }
        func appendReadTime(_ entry: inout Entry) {
            if entry.reads.count < TransactionRingBuffer.readsMax { entry.reads.append(now) }
        }
        if self.arrived.contains(tag.id) {
            self.arrived.updateEntry(for: tag, source: source, appendReadTime)
        } else {
            self.onlyRead.updateEntry(for: tag, source: source, appendReadTime)
        }
    }
}

/// A ring buffer of recent transactions, in the order in which they were first seen.
private struct TransactionRingBuffer {
    /// The capacity, beyond which the oldest entries are evicted.
    static let entriesMax = 2_048
    static let readsMax = 64

    /// The entries, with the oldest at `next`.
    private var ring: [RemoteTransactionTracker.Entry] = []
    private var next = 0
    private var positions: [TransactionID: Int] = [:]
    private(set) var evictedUntil: UInt64 = 0

    var entries: [RemoteTransactionTracker.Entry] {
        Array(self.ring[self.next...] + self.ring[..<self.next])
    }

    func contains(_ id: TransactionID) -> Bool { self.positions[id] != nil }

    mutating func updateEntry(
        for tag: OriginTransactionInfo,
        source: RegionID,
        _ change: (inout RemoteTransactionTracker.Entry) -> Void
    ) {
        let position = self.positions[tag.id] ?? self.add(.init(transaction: tag, source: source))
        change(&self.ring[position])
    }

    private mutating func add(_ entry: RemoteTransactionTracker.Entry) -> Int {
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
