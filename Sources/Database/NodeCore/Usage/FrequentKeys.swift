public import DataModel
public import Primitives

/// The keys that weigh the most, of all tables together, in bounded memory.
///
/// Misra and Gries' summary, with its decrements in batches (Anderson and others, 2017): when there
/// are twice as many counters as are to be kept, the lighter half goes. A key then weighs at least
/// what its counter has seen and at most ``Counter/error`` more. Errors are zero until the first
/// half goes, and never above the weight of all divided by the number that is kept.
public struct FrequentKeys: Sendable {
    public struct Counter: Sendable {
        public let table: TableID
        /// The first that was met of those that it counts.
        public let key: ItemKey
        public fileprivate(set) var reads: UInt64 = 0
        public fileprivate(set) var writes: UInt64 = 0
        /// So much may have been forgotten before it had this counter.
        public let error: UInt64
        fileprivate let number: UInt64
    }

    /// The heaviest of one table or index.
    public struct Ranking: Sendable {
        public let table: TableID
        /// The heaviest first.
        public fileprivate(set) var counters: [Counter] = []
        /// The weight of all its keys; exact.
        public fileprivate(set) var total: UInt64 = 0
        /// It had at least so many keys.
        public fileprivate(set) var keyCount = 0
        /// No key that is not listed weighs more.
        public fileprivate(set) var othersMax: UInt64 = 0
    }

    private struct Rank: Comparable {
        let most: UInt64
        let place: Int

        static func < (lhs: Self, rhs: Self) -> Bool {
            (lhs.most, rhs.place) < (rhs.most, lhs.place)
        }
    }

    /// Of long keys fewer are kept, so that they take no more than this for each counter.
    private static let keyBytesPerCounter = 200

    private let kept: Int
    private let writeWeight: UInt64
    private var counters: [Counter] = []
    private var index = PlaceIndex()
    private var keyBytes = 0
    /// No key without a counter weighs more.
    private var floor: UInt64 = 0
    /// Their totals are those of the counters that went.
    private var tables: [Ranking] = []
    private var tableIndex = PlaceIndex()

    /// - Parameters:
    ///   - kept: so many keys stay when room is made.
    ///   - writeWeight: a write counts for so many reads.
    public init(kept: Int = 10_000, writeWeight: UInt64) {
        precondition(kept > 0)
        self.kept = kept
        self.writeWeight = writeWeight
    }

    public var count: Int { self.counters.count }

    /// Keys of a table with the same `hash` count as one.
    @inline(__always)
    public mutating func add(
        _ key: ItemKey,
        hash: UInt64,
        of table: TableID,
        reads: UInt64,
        writes: UInt64
    ) {
        let number = PlaceIndex.number(table.number, hash)
        let place = self.index.place(of: number)
        guard place == self.counters.count else {
            self.counters[place].reads &+= reads
            self.counters[place].writes &+= writes
            return
        }
        self.counters.append(
            Counter(
                table: table,
                key: key,
                reads: reads,
                writes: writes,
                error: self.floor,
                number: number
            )
        )
        self.keyBytes &+= key.bytes.count
        if place &+ 1 >= 2 &* self.kept || self.keyBytes > 2 &* self.kept &* Self.keyBytesPerCounter
        {
            self.makeRoom()
        }
    }

    @inline(__always)
    private func seen(at place: Int) -> UInt64 {
        self.counters[place].reads &+ self.writeWeight &* self.counters[place].writes
    }

    @inline(never)
    private mutating func makeRoom() {
        let most = self.counters.indices.map { self.seen(at: $0) &+ self.counters[$0].error }
        self.floor = Self.median(of: most, from: self.floor)
        var staying: [Counter] = []
        self.index = PlaceIndex()
        self.keyBytes = 0
        for place in self.counters.indices {
            if most[place] > self.floor {
                _ = self.index.place(of: self.counters[place].number)
                self.keyBytes += self.counters[place].key.bytes.count
                staying.append(self.counters[place])
            } else {
                let table = self.place(of: self.counters[place].table)
                self.tables[table].total += self.seen(at: place)
            }
        }
        self.counters = staying
    }

    /// The least weight from `low` on that at most half of the weights exceed.
    ///
    /// It lies near `low`, so that a few passes find it: far fewer than sorting takes.
    private static func median(of weights: [UInt64], from low: UInt64) -> UInt64 {
        let isEnough = { (weight: UInt64) in weights.count { $0 > weight } <= weights.count / 2 }
        var (low, high, step) = (low, low + 1, UInt64(1))
        while !isEnough(high) { (low, high, step) = (high + 1, high + step, 2 * step) }
        while low < high {
            let middle = low + (high - low) / 2
            if isEnough(middle) { high = middle } else { low = middle + 1 }
        }
        return high
    }

    private mutating func place(of table: TableID) -> Int {
        let place = self.tableIndex.place(of: table.number)
        if place == self.tables.count { self.tables.append(Ranking(table: table)) }
        return place
    }

    /// So many of each table's heaviest keys as `length` says; counting begins anew.
    public mutating func takeRankings(length: (TableID) -> Int) -> [Ranking] {
        var lists: [(length: Int, heap: Heap<Rank>)] = []
        for place in self.counters.indices {
            let table = self.place(of: self.counters[place].table)
            while lists.count <= table {
                lists.append((length(self.tables[lists.count].table), Heap()))
            }
            let seen = self.seen(at: place)
            self.tables[table].total += seen
            self.tables[table].keyCount += 1
            var out = Rank(most: seen + self.counters[place].error, place: place)
            if lists[table].heap.count < lists[table].length {
                lists[table].heap.insert(out)
                continue
            }
            if let least = lists[table].heap.first, least < out {
                _ = lists[table].heap.removeFirst()
                lists[table].heap.insert(out)
                out = least
            }
            self.tables[table].othersMax = max(self.tables[table].othersMax, out.most)
        }
        var rankings = self.tables
        for table in rankings.indices {
            rankings[table].othersMax = max(rankings[table].othersMax, self.floor)
            guard table < lists.count else { continue }
            rankings[table].counters = lists[table].heap.removeAll().sorted(by: >)
                .map { self.counters[$0.place] }
        }
        self = FrequentKeys(kept: self.kept, writeWeight: self.writeWeight)
        return rankings
    }
}
