/// A request for one page of a query or a scan, as a client sent it.
///
/// Values of key attributes are texts, several of them joined by `|` (where a value has `|` or `%`,
/// it stands as `%7C` or `%25`); numbers are decimal, binaries hexadecimal.
public struct PageRequest: Hashable, Sendable {
    /// Unique in the history, as other requests' are.
    public var id: UInt64
    public var time: HistoryTime
    public var client: UInt32
    /// The region that was asked.
    public var region: RegionRank
    public var table: TableName
    /// Nil: the table itself.
    public var index: TextName?
    /// One letter for each key attribute of what is read: `S`, `N` or `B`.
    public var order: TextName
    /// What the keys of all rows of a query begin with; nil: a scan.
    public var prefix: TextName?
    /// What the next key attribute has to be.
    public var range: RowRange?
    public var isBackward = false
    public var limit: UInt64?
    public var segment: ScanPart?
    /// Only items whose write's name contains this.
    public var filter: TextName?
    /// A filter leaves out rows, and the history does not tell which.
    public var isPartial = false
    public var isConsistent = false
    /// The ``PageEnd/last`` behind which the page begins.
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

/// One of so many parts of a parallel scan.
public struct ScanPart: Hashable, Sendable {
    public var number: UInt64
    public var count: UInt64

    public init(_ number: UInt64, of count: UInt64) {
        self.number = number
        self.count = count
    }
}

/// An item that a page shows; a page's rows stand together, in their order, before its end.
public struct PageRow: Equatable, Sendable {
    /// The page's request.
    public var id: UInt64
    public var key: KeyName
    /// Unknown when the row does not say which write made it.
    public var write: Observed
    /// The values of an index's key attributes; nil in a page of the table itself.
    public var place: TextName?

    public init(id: UInt64, key: KeyName, write: Observed, place: TextName? = nil) {
        self.id = id
        self.key = key
        self.write = write
        self.place = place
    }
}

/// A page arrived.
public struct PageEnd: Equatable, Sendable {
    public var id: UInt64
    public var time: HistoryTime
    /// Where the next page begins; nil: there is nothing more.
    public var last: TextName?

    public init(id: UInt64, last: TextName?, time: HistoryTime) {
        self.id = id
        self.time = time
        self.last = last
    }
}
