import History

/// The requests and responses of Query and Scan pages.
struct QueryPageLog {
    /// One page, whose rows are stored in ``QueryPageLog/rows``.
    struct Page {
        var request: PageRequest
        /// Positions in the order of events.
        var requested: UInt32
        var responded: UInt32 = .max
        var respondedAt: HistoryTime = .max
        var rows: Range<Int> = 0..<0
        /// Where the next page begins.
        var lastEvaluatedKey: InternedString?
        /// Whether the response arrived.
        var isReceived = false
    }

    var pages: [Page] = []
    private(set) var rows: [PageRow] = []
    /// The times at which nothing was in flight, with their positions in event order.
    var quiescentTimes: [(time: HistoryTime, rank: UInt32)] = []
    private var open: [UInt64: Int] = [:]

    mutating func addRequest(_ request: PageRequest, at rank: UInt32) throws(MalformedHistoryError)
    {
        guard self.open.updateValue(self.pages.count, forKey: request.id) == nil else {
            throw MalformedHistoryError(message: "operation \(request.id) is invoked twice")
        }
        self.pages.append(Page(request: request, requested: rank))
    }

    mutating func addRow(_ row: PageRow) throws(MalformedHistoryError) {
        guard let page = self.open[row.id] else {
            throw MalformedHistoryError(
                message: "a row belongs to page \(row.id), which is not in flight"
            )
        }
        let next = self.rows.count
        if self.pages[page].rows.isEmpty { self.pages[page].rows = next..<next }
        guard self.pages[page].rows.upperBound == next else {
            throw MalformedHistoryError(message: "the rows of page \(row.id) are not contiguous")
        }
        self.rows.append(row)
        self.pages[page].rows = self.pages[page].rows.lowerBound..<next + 1
    }

    mutating func completePage(_ end: PageCompletion, at rank: UInt32) throws(MalformedHistoryError)
    {
        guard let page = self.open.removeValue(forKey: end.id) else {
            throw MalformedHistoryError(
                message: "operation \(end.id) completes but is not in flight"
            )
        }
        self.pages[page].responded = rank
        self.pages[page].respondedAt = end.time
        self.pages[page].lastEvaluatedKey = end.last
        self.pages[page].isReceived = true
    }

    /// Closes a request that ended without a page.
    ///
    /// - Returns: False if the id is not an open page request.
    mutating func abandonRequest(_ id: UInt64) -> Bool { self.open.removeValue(forKey: id) != nil }

    func rows(of walk: PaginatedRead) -> [PageRow] {
        walk.pages.flatMap { self.rows[self.pages[$0].rows] }
    }

    /// Gives the table of a page, and the keys of its rows, other names.
    mutating func remapTableAndKeys(
        page: Int,
        table: InternedTable,
        using name: (InternedKey) -> InternedKey
    ) {
        self.pages[page].request.table = table
        for row in self.pages[page].rows { self.rows[row].key = name(self.rows[row].key) }
    }

    /// Gives the writes that rows show other names.
    mutating func remapWriteIDs(_ name: (ObservedValue, InternedKey) -> ObservedValue) {
        for (index, row) in self.rows.enumerated() {
            self.rows[index].write = name(row.write, row.key)
        }
    }
}
