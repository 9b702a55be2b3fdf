import History

/// Pages of queries and scans as they were asked for and answered.
struct PageLog {
    /// One page; its rows stand in ``PageLog/rows``.
    struct Page {
        var request: PageRequest
        /// Positions in the order of events.
        var asked: UInt32
        var answered: UInt32 = .max
        var answeredAt: HistoryTime = .max
        var rows: Range<Int> = 0..<0
        /// Where the next page begins.
        var last: TextName?
        /// It arrived; else nothing is known of it.
        var isThere = false
    }

    var pages: [Page] = []
    private(set) var rows: [PageRow] = []
    /// When nothing was under way, with positions in the order of events.
    var settled: [(time: HistoryTime, rank: UInt32)] = []
    private var open: [UInt64: Int] = [:]

    mutating func ask(_ request: PageRequest, at rank: UInt32) throws(EvidenceError) {
        guard self.open.updateValue(self.pages.count, forKey: request.id) == nil else {
            throw EvidenceError(message: "operation \(request.id) is invoked twice")
        }
        self.pages.append(Page(request: request, asked: rank))
    }

    mutating func add(_ row: PageRow) throws(EvidenceError) {
        guard let page = self.open[row.id] else {
            throw EvidenceError(message: "a row belongs to page \(row.id), which is not in flight")
        }
        let next = self.rows.count
        if self.pages[page].rows.isEmpty { self.pages[page].rows = next..<next }
        guard self.pages[page].rows.upperBound == next else {
            throw EvidenceError(message: "the rows of page \(row.id) are not contiguous")
        }
        self.rows.append(row)
        self.pages[page].rows = self.pages[page].rows.lowerBound..<next + 1
    }

    mutating func end(_ end: PageEnd, at rank: UInt32) throws(EvidenceError) {
        guard let page = self.open.removeValue(forKey: end.id) else {
            throw EvidenceError(message: "operation \(end.id) completes but is not in flight")
        }
        self.pages[page].answered = rank
        self.pages[page].answeredAt = end.time
        self.pages[page].last = end.last
        self.pages[page].isThere = true
    }

    /// A request ended without a page.
    ///
    /// - Returns: false when it was no request for one.
    mutating func lost(_ id: UInt64) -> Bool { self.open.removeValue(forKey: id) != nil }

    func rows(of walk: Walk) -> [PageRow] { walk.pages.flatMap { self.rows[self.pages[$0].rows] } }

    /// Gives the table of a page, and the keys of its rows, other names.
    mutating func rename(_ page: Int, table: TableName, _ name: (KeyName) -> KeyName) {
        self.pages[page].request.table = table
        for row in self.pages[page].rows { self.rows[row].key = name(self.rows[row].key) }
    }

    /// Gives the writes that rows show other names.
    mutating func renameWrites(_ name: (Observed, KeyName) -> Observed) {
        for (index, row) in self.rows.enumerated() {
            self.rows[index].write = name(row.write, row.key)
        }
    }
}
