public import Primitives

/// The reads, or the writes, of one table or global index, as one node knows of them.
///
/// One bucket holds what the whole may take, so that a busy partition gets what others leave. Each
/// key range has a bucket of its own besides. Every node spends from its own copies and tells the
/// region's keeper, whose levels are the true ones. Until it hears of others' spending a node may
/// admit too much; that is a debt, so that nothing is gained by it in the long run.
public final class Account {
    /// Where in a table a request is; without a token it goes through a whole partition.
    public struct Place: Equatable, Sendable {
        public var partition: PartitionID
        public var token: UInt64?

        public init(_ partition: PartitionID, token: UInt64?) {
            self.partition = partition
            self.token = token
        }
    }

    /// What is left in the bucket that has least.
    public struct Room: Equatable, Sendable {
        /// In millionths of a unit.
        public let microunits: Int64
        public let cause: ThrottleCause
        /// It is that of a key range, not of the whole.
        public let isOfRange: Bool
    }

    private struct Copy {
        var bucket: TokenBucket
        /// Spent since this node last told anybody, in millionths of a unit.
        var untold: Int64 = 0

        /// - Returns: whether so much of what was left is untold that others should hear soon.
        @inline(__always)
        mutating func spend(_ microunits: Int64, now: Instant) -> Bool {
            self.untold = min(self.untold + microunits, CapacityNews.amountMax)
            return self.untold >= self.bucket.take(microunits: microunits, now: now) &>> 3
        }
    }

    public let table: TableID
    public let use: CapacityUse
    public private(set) var terms: Terms
    @exclusivity(unchecked) private var peak: OnDemandPeak
    @exclusivity(unchecked) private var rangeBits: Int
    @exclusivity(unchecked) private var whole: Copy
    /// Sorted; one that is not here is full.
    @exclusivity(unchecked) private var ranges: [(id: RangeID, copy: Copy)] = []
    @exclusivity(unchecked) private var rangeNumbers = SortedNumbers()
    /// Before this some key range has nothing left.
    @exclusivity(unchecked) private var rangesOpenAt = Instant.zero

    public init(_ table: TableID, _ use: CapacityUse, _ terms: Terms, now: Instant) {
        self.table = table
        self.use = use
        self.terms = terms
        self.peak = OnDemandPeak(now: now)
        self.rangeBits = terms.rangeBits(of: use, peak: 0)
        self.whole = Copy(bucket: TokenBucket(terms.allowance(peak: 0), now: now))
    }

    public var allowance: Allowance { self.whole.bucket.allowance }

    public func follow(_ terms: Terms, now: Instant) {
        self.terms = terms
        self.rangeBits = terms.rangeBits(of: self.use, peak: self.peak.previous)
        self.whole.bucket.follow(terms.allowance(peak: self.peak.previous), now: now)
    }

    /// What time brings: a peak becomes the previous one, and full buckets are forgotten.
    public func tend(now: Instant) {
        self.peak.advance(to: now)
        self.follow(self.terms, now: now)
        self.ranges.removeAll { $0.copy.untold == 0 && $0.copy.bucket.isFull(at: now) }
        self.rangeNumbers = SortedNumbers(self.ranges.map(\.id.number))
    }

    // MARK: Admitting

    /// The first bucket that has nothing left for a request.
    ///
    /// Without a place any key range counts: so an index holds up all writes of its table.
    public func refusal(at place: Place?, now: Instant) -> Room? {
        if self.rangesOpenAt > now,
            place.map({ self.bucket(at: $0)?.admits(at: now) == false }) ?? true
        {
            return Room(microunits: 0, cause: .keyRange, isOfRange: true)
        }
        guard !self.whole.bucket.admits(at: now) else { return nil }
        return Room(microunits: 0, cause: self.allowance.cause, isOfRange: false)
    }

    /// What is left at a place; with `yieldingTo` only what requests of that size can do without.
    public func room(at place: Place?, yieldingTo microunits: Int64? = nil, now: Instant) -> Room {
        let left = { (bucket: TokenBucket) in
            microunits.map { bucket.spare(besideRequestsOf: $0, at: now) } ?? bucket.level(at: now)
        }
        let whole = Room(
            microunits: left(self.whole.bucket),
            cause: self.allowance.cause,
            isOfRange: false
        )
        let range = left(place.flatMap(self.bucket) ?? TokenBucket(.keyRange(self.use), now: now))
        return range < whole.microunits
            ? Room(microunits: range, cause: .keyRange, isOfRange: true) : whole
    }

    /// - Returns: whether other nodes should hear of it without delay.
    public func spend(microunits: Int64, at place: Place?, now: Instant) -> Bool {
        let isPressing = self.spendOfWhole(microunits, now: now)
        guard let place, let range = self.range(at: place) else { return isPressing }
        return self.spend(microunits, in: range, now: now) || isPressing
    }

    @inline(__always)
    private func spendOfWhole(_ microunits: Int64, now: Instant) -> Bool {
        self.peak.count(microunits: microunits, now: now)
        return self.whole.spend(microunits, now: now)
    }

    @inline(__always)
    private func spend(_ microunits: Int64, in range: RangeID, now: Instant) -> Bool {
        let position = self.rangeNumbers.position(of: range.number) ?? self.open(range, now: now)
        guard self.ranges[position].copy.spend(microunits, now: now) else { return false }
        // Only here can the bucket be empty: then whatever is untold is pressing.
        self.rangesOpenAt = max(self.rangesOpenAt, self.ranges[position].copy.bucket.opensAt)
        return true
    }

    // MARK: Sharing

    /// For the keeper: what was spent here since the last time.
    public func spending() -> CapacityNews.Entry? {
        self.tell(where: { $0.untold > 0 }, \.untold)
    }

    /// From the keeper: what is left in the buckets that have changed, or in all that are not full.
    public func levels(ofAll: Bool, now: Instant) -> CapacityNews.Entry? {
        self.tell(where: { $0.untold > 0 || ofAll && !$0.bucket.isFull(at: now) }) {
            $0.bucket.level(at: now)
        }
    }

    private func tell(where isNews: (Copy) -> Bool, _ amount: (Copy) -> Int64)
        -> CapacityNews.Entry?
    {
        guard isNews(self.whole) || self.ranges.contains(where: { isNews($0.copy) }) else {
            return nil
        }
        var entry = CapacityNews.Entry(
            self.table,
            self.use,
            whole: amount(self.whole),
            peak: self.peak.previous
        )
        self.whole.untold = 0
        entry.ranges.reserveCapacity(self.ranges.count)
        for position in self.ranges.indices where isNews(self.ranges[position].copy) {
            entry.ranges.append(.init(self.ranges[position].id, amount(self.ranges[position].copy)))
            self.ranges[position].copy.untold = 0
        }
        return entry
    }

    /// At the keeper: what another node has spent.
    ///
    /// - Returns: whether other nodes should hear of it without delay.
    public func take(spending entry: CapacityNews.Entry, now: Instant) -> Bool {
        self.raisePeak(to: entry.peak, now: now)
        var isPressing = self.spendOfWhole(max(0, entry.whole), now: now)
        for range in entry.ranges where self.spend(max(0, range.amount), in: range.id, now: now) {
            isPressing = true
        }
        return isPressing
    }

    /// What the keeper has left, which does not know yet what is untold here.
    public func take(levels entry: CapacityNews.Entry, now: Instant) {
        self.raisePeak(to: entry.peak, now: now)
        self.whole.bucket.set(level: entry.whole - self.whole.untold, now: now)
        for range in entry.ranges {
            let position =
                self.rangeNumbers.position(of: range.id.number) ?? self.open(range.id, now: now)
            let level = range.amount - self.ranges[position].copy.untold
            self.ranges[position].copy.bucket.set(level: level, now: now)
        }
        self.rangesOpenAt = self.ranges.reduce(.zero) { max($0, $1.copy.bucket.opensAt) }
    }

    private func raisePeak(to units: UInt64, now: Instant) {
        guard units > self.peak.previous else { return }
        self.peak.raise(to: units)
        self.follow(self.terms, now: now)
    }

    // MARK: Key ranges

    /// Nil for what goes through several.
    @inline(__always)
    private func range(at place: Place) -> RangeID? {
        guard place.token != nil || self.rangeBits == 0 else { return nil }
        let leading = (place.token ?? 0) &>> 56
        return RangeID(place.partition, slice: UInt8(leading &>> (8 &- self.rangeBits)))
    }

    private func bucket(at place: Place) -> TokenBucket? {
        self.range(at: place).flatMap { self.rangeNumbers.position(of: $0.number) }
            .map { self.ranges[$0].copy.bucket }
    }

    /// - Returns: the position of the new bucket.
    @inline(never)
    private func open(_ id: RangeID, now: Instant) -> Int {
        let position = self.rangeNumbers.insert(id.number)
        self.ranges.insert(
            (id, Copy(bucket: TokenBucket(.keyRange(self.use), now: now))),
            at: position
        )
        return position
    }
}
