/// A request for one page of a query or a scan, as a client sent it.
///
/// Values of key attributes are texts, several of them joined by `|` (where a value has `|` or `%`,
/// it stands as `%7C` or `%25`); numbers are decimal, binaries hexadecimal.
public struct PageRequest: Hashable, Sendable {
    /// Unique in the history, as other requests' are.
    public var id: UInt64
    public var time: HistoryTime
    public var client: UInt32
    /// The region that received the request.
    public var region: RegionRank
    public var table: TableName
    /// The secondary index, or nil for the base table.
    public var index: TextName?
    /// One letter for each key attribute of what is read: `S`, `N` or `B`.
    public var order: TextName
    /// The key prefix of all rows of a query, or nil for a scan.
    public var prefix: TextName?
    /// The condition on the key attribute after the prefix.
    public var range: RowRange?
    public var isBackward = false
    public var limit: UInt64?
    public var segment: HistoryScanSegment?
    /// Only items whose write's name contains this.
    public var filter: TextName?
    /// A filter leaves out rows, and the history does not tell which.
    public var isPartial = false
    public var isConsistent = false
    /// The ``PageEnd/last`` after which the page begins.
    public var after: TextName?

    public init(
        id: UInt64,
        client: UInt32,
        region: RegionRank,
        table: TableName,
        order: TextName,
        time: HistoryTime
    ) {
        self.id = id
        self.time = time
        self.client = client
        self.region = region
        self.table = table
        self.order = order
    }
}

/// The bounds of one key attribute.
public struct RowRange: Hashable, Sendable {
    public enum Relation: String, CaseIterable, Sendable {
        case less = "<"
        case atMost = "<="
        case more = ">"
        case atLeast = ">="
        case between, begins
    }

    public var relation: Relation
    public var from: TextName
    /// The upper end of ``Relation/between``.
    public var to: TextName?

    public init(_ relation: Relation, _ from: TextName, to: TextName? = nil) {
        self.relation = relation
        self.from = from
        self.to = to
    }
}

/// One segment of a parallel scan.
public struct HistoryScanSegment: Hashable, Sendable {
    public var number: UInt64
    public var count: UInt64

    public init(_ number: UInt64, of count: UInt64) {
        self.number = number
        self.count = count
    }
}

/// An item in a page.
///
/// A page's rows are recorded contiguously and in order, before its end.
public struct PageRow: Equatable, Sendable {
    /// The page's request.
    public var id: UInt64
    public var key: KeyName
    /// Unknown when the row does not say which write made it.
    public var write: ObservedValue
    /// The values of an index's key attributes; nil in a page of the table itself.
    public var indexKey: TextName?

    public init(id: UInt64, key: KeyName, write: ObservedValue, indexKey: TextName? = nil) {
        self.id = id
        self.key = key
        self.write = write
        self.indexKey = indexKey
    }
}

/// A page arrived.
public struct PageEnd: Equatable, Sendable {
    public var id: UInt64
    public var time: HistoryTime
    /// The start key of the next page, or nil for the last page.
    public var last: TextName?

    public init(id: UInt64, last: TextName?, time: HistoryTime) {
        self.id = id
        self.time = time
        self.last = last
    }
}
