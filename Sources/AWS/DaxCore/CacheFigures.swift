public import Primitives

/// What one node has answered since its start; a request counts at one node only.
public struct CacheFigures: Sendable {
    /// Of requests that succeeded; hits, misses and writes count by item.
    public struct Table: Equatable, Sendable {
        public let name: String
        public var itemHits = 0
        public var itemMisses = 0
        public var pageHits = 0
        public var pageMisses = 0
        /// Strong reads.
        public var passed = 0
        public var writes = 0
        /// What the database would have charged for the hits.
        public var savedHalfUnits = 0
    }

    /// Ages are counted up to each of these, and beyond the last.
    public static let ageBounds: [Nanoseconds] = [
        .milliseconds(1), .milliseconds(10), .milliseconds(100), .seconds(1), .seconds(10),
        .seconds(60), .seconds(300), .seconds(3_600),
    ]

    public static func place(ofAge age: Nanoseconds) -> Int {
        self.ageBounds.firstIndex { age <= $0 } ?? self.ageBounds.count
    }

    public private(set) var tables: [Table] = []
    /// How old entries were when they were served.
    public private(set) var hitAges = [Int](repeating: 0, count: ageBounds.count + 1)
    /// Requests that were handed to the primary, and count there.
    public internal(set) var forwarded = 0
    /// How often the node has given up its entries because it had missed changes.
    public internal(set) var emptied = 0
    private var places: [String: Int] = [:]

    mutating func add(_ count: Int, to figure: WritableKeyPath<Table, Int>, of table: String) {
        let place = self.place(of: table)
        self.tables[place][keyPath: figure] += count
    }

    mutating func hit(_ key: CacheKey, _ entry: CacheEntry, age: Nanoseconds) {
        let place = self.place(of: key.table)
        if key.isPage { self.tables[place].pageHits += 1 } else { self.tables[place].itemHits += 1 }
        self.tables[place].savedHalfUnits += entry.halfUnits
        self.hitAges[Self.place(ofAge: age)] += 1
    }

    private mutating func place(of table: String) -> Int {
        if let place = self.places[table] { return place }
        guard self.tables.count < CacheLimits.tablesMax else {
            if self.tables.count == CacheLimits.tablesMax {
                self.tables.append(Table(name: "(others)"))
            }
            return CacheLimits.tablesMax
        }
        self.places[table] = self.tables.count
        self.tables.append(Table(name: table))
        return self.tables.count - 1
    }
}
