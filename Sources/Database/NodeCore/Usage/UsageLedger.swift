import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import Placement
import Primitives
import Throttling

/// What tables, indexes, partitions and keys have used on this node since it was last asked.
///
/// It is only written to: nothing that the node decides depends on it. Units are the true ones,
/// whatever the scale of capacity is.
struct UsageLedger {
    /// What of a key behind its partition key tells items apart.
    private enum ItemShape {
        case table
        /// An entry ends with the key of its table's item, which is no part of the index's key.
        case index(sortKeyCount: Int)
    }

    /// So many cells and rankings mean that nobody asks: they go, and the next page says so.
    private static let cellsMax = 32_768

    private var cells: [UsageCell] = []
    private var index = PlaceIndex()
    /// The first so many cells have their names.
    private var namedCount = 0
    private var hasDropped = false

    /// A write counts for three reads, as a partition takes a third as many of them.
    private var accessedKeys = FrequentKeys(writeWeight: 3)
    private var accessedItems = FrequentKeys(writeWeight: 3)
    private var throttledKeys = FrequentKeys(writeWeight: 1)
    private var throttledItems = FrequentKeys(writeWeight: 1)
    /// Tables and indexes with Contributor Insights: of these items are counted too.
    private var watched: [TableID: ItemShape] = [:]
    /// The names of their rules.
    private var rules: [TableID: [String]] = [:]
    /// Counts of keys that a change of the rules has ended.
    private var ended: [KeyRanking] = []
    private var catalogVersion: UInt64 = 0

    // MARK: Counting

    @inline(__always)
    mutating func consumed(_ charge: Charge, source: UsageSource) {
        let (use, table, halfUnits) = (charge.use, charge.home, UInt64(charge.halfUnits))
        let place = self.place(of: table, charge.partition)
        switch (use, source) {
        case (.read, _): self.cells[place].reads.add(halfUnits)
        case (.write, .replication): self.cells[place].replicated.add(halfUnits)
        case (.write, _): self.cells[place].writes.add(halfUnits)
        }
        guard let key = charge.key else { return }
        let (reads, writes) = use == .read ? (halfUnits, 0) : (0, halfUnits)
        self.accessedKeys.add(key, hash: key.token, of: table, reads: reads, writes: writes)
        guard !self.watched.isEmpty, let hash = self.itemHash(key, of: table) else { return }
        self.accessedItems.add(key, hash: hash, of: table, reads: reads, writes: writes)
    }

    /// One read or write was refused; a request may have several.
    mutating func throttled(
        _ use: CapacityUse,
        _ cause: ThrottleCause,
        of table: TableID,
        in partition: PartitionID?,
        key: ItemKey?
    ) {
        let place = self.place(of: table, partition)
        let known = self.cells[place].throttles.firstIndex { $0.use == use && $0.cause == cause }
        if let known {
            self.cells[place].throttles[known].count += 1
        } else {
            self.cells[place].throttles.append(.init(use: use, cause: cause, count: 1))
        }
        guard let key else { return }
        let (reads, writes): (UInt64, UInt64) = use == .read ? (1, 0) : (0, 1)
        self.throttledKeys.add(key, hash: key.token, of: table, reads: reads, writes: writes)
        guard let hash = self.itemHash(key, of: table) else { return }
        self.throttledItems.add(key, hash: hash, of: table, reads: reads, writes: writes)
    }

    mutating func expired(_ count: Int, of table: TableID) {
        guard count > 0 else { return }
        let place = self.place(of: table, nil)
        self.cells[place].expired += UInt64(count)
    }

    /// A call of GetRecords was answered.
    mutating func returned(records: Int, bytes: Int, of table: TableID) {
        let place = self.place(of: table, nil)
        self.cells[place].records.add(UInt64(records))
        self.cells[place].recordBytes.add(UInt64(bytes))
    }

    mutating func received(bytes: Int, from source: RegionID, of table: TableID) {
        let place = self.place(of: table, nil)
        let arrivals = self.cells[place].place(ofArrivalsFrom: source)
        self.cells[place].arrivals[arrivals].bytes += UInt64(bytes)
    }

    mutating func applied(_ lags: Histogram, from source: RegionID, of table: TableID) {
        let place = self.place(of: table, nil)
        let arrivals = self.cells[place].place(ofArrivalsFrom: source)
        self.cells[place].arrivals[arrivals].lags.merge(lags)
    }

    @inline(__always)
    private mutating func place(of table: TableID, _ partition: PartitionID?) -> Int {
        let place = self.index.place(of: PlaceIndex.number(table.number, partition?.number ?? 0))
        if place == self.cells.count {
            self.cells.append(UsageCell(id: table, partition: partition))
        }
        return place
    }

    /// Nil where items are not counted, and for a key that names no more than a partition key.
    private func itemHash(_ key: ItemKey, of table: TableID) -> UInt64? {
        guard let shape = self.watched[table] else { return nil }
        var sort = key.sortKeyBytes
        if case .index(let count) = shape { sort = Self.closedValues(count, of: sort) }
        guard !sort.isEmpty else { return nil }
        return key.bytes[..<sort.endIndex].withUnsafeBytes { XXHash64.hash($0) }
    }

    /// The first so many values; each ends with two zeros, which it has nowhere else.
    private static func closedValues(_ count: Int, of bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8>
    {
        var (end, left) = (bytes.startIndex, count)
        while left > 0, end + 1 < bytes.endIndex {
            let isEnd = bytes[end] == 0 && bytes[end + 1] == 0
            end += isEnd ? 2 : 1
            if isEnd { left -= 1 }
        }
        return bytes[..<end]
    }

    // MARK: Names

    /// Whether ``follow(_:)`` has something to do.
    func isBehind(catalogVersion: UInt64) -> Bool {
        self.namedCount < self.cells.count || catalogVersion != self.catalogVersion
    }

    /// Names new cells at once: their table may be gone by the time that they are asked for.
    mutating func follow(_ catalog: Catalog) {
        for place in self.namedCount..<self.cells.count {
            guard let (table, index) = catalog.owner(of: self.cells[place].id) else { continue }
            self.cells[place].table = table.name
            self.cells[place].index = index?.name
            self.cells[place].place = self.cells[place].partition.flatMap(catalog.ordinal)
        }
        self.namedCount = self.cells.count
        if self.cells.count + self.ended.count > Self.cellsMax {
            _ = self.takeCells()
            self.ended = []
            self.hasDropped = true
        }
        if catalog.version != self.catalogVersion { self.followInsights(catalog) }
    }

    /// Of thousands of tables only those are looked at that have changed.
    private mutating func followInsights(_ catalog: Catalog) {
        let known = catalog.version > self.catalogVersion ? self.catalogVersion : 0
        self.catalogVersion = catalog.version
        var candidates = Set(self.watched.keys)
        for place in catalog.tables.indices where catalog.tables[place].version >= known {
            candidates.insert(catalog.tables[place].id)
            candidates.formUnion(catalog.tables[place].options.globals.map(\.id))
        }
        self.watched = [:]
        var rules: [TableID: [String]] = [:]
        for id in candidates.sorted() {
            guard let (table, index) = catalog.owner(of: id), !table.insightRules(of: id).isEmpty
            else { continue }
            let count = index?.definition.keys.sort.count
            self.watched[id] = count.map { ItemShape.index(sortKeyCount: $0) } ?? .table
            rules[id] = table.insightRules(of: id)
        }
        guard rules != self.rules else { return }
        // Keys are counted all the time, and a new rule is not to have those from before it.
        let rankings = self.takeRankings(catalog)
        self.ended += rankings
        self.rules = rules
    }

    // MARK: Pages

    /// All that was counted since the last page; keys count on unless they are asked for.
    mutating func takePage(withKeys: Bool, _ catalog: Catalog) -> UsagePage {
        self.follow(catalog)
        var page = UsagePage(cells: self.takeCells(), hasGap: self.hasDropped)
        page.rankings = self.ended
        (self.hasDropped, self.ended) = (false, [])
        if withKeys { page.rankings += self.takeRankings(catalog) }
        return page
    }

    private mutating func takeRankings(_ catalog: Catalog) -> [KeyRanking] {
        let rules = self.rules
        let length = { (table: TableID) in
            rules[table] != nil ? KeyRanking.lengthWithInsights : KeyRanking.length
        }
        let rankings: [(KeyRanking.Rule, [FrequentKeys.Ranking])] = [
            (.accessedKeys, self.accessedKeys.takeRankings(length: length)),
            (.accessedItems, self.accessedItems.takeRankings(length: length)),
            (.throttledKeys, self.throttledKeys.takeRankings(length: length)),
            (.throttledItems, self.throttledItems.takeRankings(length: length)),
        ]
        return rankings.flatMap { rule, rankings in
            rankings.compactMap { KeyRanking($0, rule, among: rules[$0.table] ?? [], catalog) }
        }
    }

    private mutating func takeCells() -> [UsageCell] {
        defer { (self.cells, self.index, self.namedCount) = ([], PlaceIndex(), 0) }
        return self.cells.filter { !$0.table.isEmpty }
    }
}
