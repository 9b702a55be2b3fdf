import History

/// Whether the pages of queries and scans join: nothing twice, nothing missing that was there
/// throughout, in order, within the bounds that were asked for.
///
/// What a strongly consistent page shows of an item is besides a read of that item, and judged as
/// one (see ``CaseFile``). An eventually consistent page may be behind. When nothing is under way
/// any more it may not; then all pages of one query must show the same, in whatever way and in
/// whichever region they are read.
struct PageCheck {
    let file: CaseFile
    let log: PageLog
    var result = CheckResult(.pages)
    private var bounds: [PageRequest: RowBounds] = [:]
    private var whole = 0
    private var compared = 0

    init(_ file: CaseFile) {
        self.file = file
        self.log = file.evidence.pages
    }

    mutating func run() -> CheckResult {
        for number in self.log.pages.indices where self.log.pages[number].isThere {
            self.result.judged += 1
            self.judge(number)
        }
        for walk in self.file.walks.walks {
            self.findRepetition(in: walk)
            guard walk.isWhole, !walk.isSegment else { continue }
            self.whole += 1
            self.findGap(in: walk)
        }
        self.compareAtRest()
        self.result.figures = [
            Figure("rows", self.log.rows.count), Figure("read to the end", self.whole),
            Figure("compared at rest", self.compared),
        ]
        return self.result
    }

    // MARK: One page

    mutating func bounds(of request: PageRequest) -> RowBounds {
        let question = request.question
        if let known = self.bounds[question] { return known }
        let made = RowBounds(request, self.file.names)
        self.bounds[question] = made
        return made
    }

    /// The key by which a row has its place.
    func key(of row: PageRow) -> KeyText {
        KeyText(
            row.place.map { self.file.names.bytes(of: $0) } ?? self.file.names.bytes(of: row.key)
        )
    }

    private mutating func judge(_ number: Int) {
        let page = self.log.pages[number]
        if let limit = page.request.limit, page.rows.count > limit {
            self.violate("a page has more rows than its limit", [number])
        }
        if let last = page.last, last == page.request.after {
            self.violate("a page ends where it began", [number])
        }
        let bounds = self.bounds(of: page.request)
        var former = self.lastRow(before: number).map { self.key(of: self.log.rows[$0]) }
        for place in page.rows {
            let row = self.log.rows[place]
            let key = self.key(of: row)
            guard let isInside = bounds.contains(key) else { continue }
            guard isInside else {
                return self.violate("\(self.name(row)) does not match the request", [number])
            }
            guard page.request.prefix != nil else { continue }
            if let former {
                let order = bounds.compare(former, key)
                guard page.request.isBackward ? order >= 0 : order <= 0 else {
                    let pages = [self.file.walks.former[number], number].compactMap { $0 }
                    return self.violate("\(self.name(row)) is out of order", pages)
                }
            }
            former = key
        }
    }

    /// The last row of the pages before, in the same walk.
    private func lastRow(before number: Int) -> Int? {
        var page = self.file.walks.former[number]
        while let number = page {
            if let last = self.log.pages[number].rows.last { return last }
            page = self.file.walks.former[number]
        }
        return nil
    }

    // MARK: One walk

    private struct Place: Hashable {
        var key: KeyName
        var place: TextName?
    }

    private mutating func findRepetition(in walk: Walk) {
        var seen: [Place: Int] = [:]
        for number in walk.pages {
            for row in self.log.rows[self.log.pages[number].rows] {
                let place = Place(key: row.key, place: row.place)
                if let before = seen.updateValue(number, forKey: place) {
                    let pages = before == number ? [number] : [before, number]
                    return self.violate("\(self.name(row)) was returned twice", pages)
                }
            }
        }
    }

    // MARK: At rest

    /// Pages that were read while nothing was under way show the same in every region, forwards and
    /// backwards, in few pages or many.
    private mutating func compareAtRest() {
        var first: [PageRequest: (walk: Walk, rows: [Place: Observed])] = [:]
        for walk in self.file.walks.walks where walk.isWhole && !walk.isSegment {
            guard self.file.isAtRest(walk) else { continue }
            let request = self.log.pages[walk.pages[0]].request
            guard !request.isPartial else { continue }
            var rows: [Place: Observed] = [:]
            for row in self.log.rows(of: walk) {
                rows[Place(key: row.key, place: row.place)] = row.write
            }
            let question = request.question
            guard let known = first[question] else {
                first[question] = (walk, rows)
                continue
            }
            self.compared += 1
            guard let (key, what) = self.difference(known.rows, rows) else { continue }
            self.violate(
                "\(self.file.names.display(key)) is \(what), though nothing had changed",
                known.walk.pages.suffix(3) + walk.pages.suffix(3)
            )
        }
    }

    private func difference(
        _ one: [Place: Observed],
        _ other: [Place: Observed]
    ) -> (KeyName, String)? {
        let places = Set(one.keys).union(other.keys).sorted { $0.key < $1.key }
        for place in places {
            guard let left = one[place], let right = other[place] else {
                return (place.key, "returned by only one of two queries")
            }
            // Entries need not name the write that made them.
            if left != right, left != .unknown, right != .unknown {
                return (place.key, "a different version in the other query")
            }
        }
        return nil
    }

    // MARK: Text

    func name(_ row: PageRow) -> String {
        let place = row.place.map { " at \(self.file.names.display($0))" } ?? ""
        return self.file.names.display(row.key) + place
    }

    mutating func violate(_ summary: String, _ pages: [Int], _ others: [String] = []) {
        let lines = pages.suffix(6).map { self.file.text(self.log.pages[$0]) }
        self.result.violate(summary, others + lines)
    }
}
