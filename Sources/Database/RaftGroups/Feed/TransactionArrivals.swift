public import GlobalReplication
public import Primitives

/// Other regions' transactions as their items come in, one by one, to partitions that are led on
/// this node, and reads that showed such an item.
///
/// No node sees a whole transaction: whoever asks all nodes of a region puts together when the
/// first of its items was there, when the last, and which reads fell in between.
public struct TransactionArrivals: Sendable {
    public struct Entry: Sendable {
        public let transaction: TransactionTag
        public let source: RegionID
        /// Items that came in here, as this version or a newer one.
        public fileprivate(set) var count = 0
        public fileprivate(set) var first: Instant?
        public fileprivate(set) var last: Instant?
        /// When one of its items was read here; the first so many.
        public fileprivate(set) var reads: [Instant] = []
    }

    /// Of those that came in here.
    private var own = TransactionRing()
    /// Of those whose items came in on other nodes, and were only read here: who reads a whole
    /// table does not push out the others.
    private var others = TransactionRing()

    /// The oldest first.
    public var entries: [Entry] { self.own.entries + self.others.entries }

    /// Of a transaction that is younger nothing was forgotten.
    public var forgottenUntil: UInt64 { self.own.forgottenUntil }
    /// Whether some were forgotten.
    public var hasForgotten: Bool { self.own.forgottenUntil > 0 }
    /// Whether reads were forgotten, so that there may have been more.
    public var hasForgottenReads: Bool { self.others.forgottenUntil > 0 }

    mutating func arrived(_ tag: TransactionTag, from source: RegionID, at now: Instant) {
        // A single item is never here in part.
        guard tag.writes > 1 else { return }
        self.own.update(tag, source) {
            $0.count += 1
            $0.first = $0.first ?? now
            $0.last = now
        }
    }

    /// An item that another region's transaction wrote is shown to a client.
    mutating func read(_ tag: TransactionTag, from source: RegionID, at now: Instant) {
        guard tag.writes > 1 else { return }
        func note(_ entry: inout Entry) {
            if entry.reads.count < TransactionRing.readsMax { entry.reads.append(now) }
        }
        if self.own.contains(tag.id) {
            self.own.update(tag, source, note)
        } else {
            self.others.update(tag, source, note)
        }
    }
}

/// The latest transactions, in the order in which they were first heard of.
private struct TransactionRing {
    /// Older ones are forgotten.
    static let entriesMax = 2_048
    static let readsMax = 64

    /// From `next` on around.
    private var ring: [TransactionArrivals.Entry] = []
    private var next = 0
    private var places: [TransactionID: Int] = [:]
    private(set) var forgottenUntil: UInt64 = 0

    var entries: [TransactionArrivals.Entry] {
        Array(self.ring[self.next...] + self.ring[..<self.next])
    }

    func contains(_ id: TransactionID) -> Bool { self.places[id] != nil }

    mutating func update(
        _ tag: TransactionTag,
        _ source: RegionID,
        _ change: (inout TransactionArrivals.Entry) -> Void
    ) {
        let place = self.places[tag.id] ?? self.add(.init(transaction: tag, source: source))
        change(&self.ring[place])
    }

    private mutating func add(_ entry: TransactionArrivals.Entry) -> Int {
        let place = self.ring.count < Self.entriesMax ? self.ring.count : self.next
        self.places[entry.transaction.id] = place
        guard place < self.ring.count else {
            self.ring.append(entry)
            return place
        }
        let former = self.ring[place].transaction.id
        self.places[former] = nil
        self.forgottenUntil = max(self.forgottenUntil, former.time)
        self.ring[place] = entry
        self.next = (place + 1) % Self.entriesMax
        return place
    }
}
