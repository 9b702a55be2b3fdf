import History

/// Converts Query and Scan pages into reads of single items.
extension Evidence {
    /// The limit on reads of absent items, which repeated full scans would otherwise multiply.
    private static let absencesMax = 4_000_000

    /// Adds a read for each row that names its write, and for each item that a complete, strongly
    /// consistent query or scan did not return.
    mutating func addReads(of walks: [PaginatedRead], _ directory: KeyDirectory, _ names: HistoryNames) {
        var reads: [Operation] = []
        for page in self.pages.pages where page.isReceived {
            for row in self.pages.rows[page.rows] where row.write != .unknown {
                reads.append(Operation(page, row.key, row.write))
            }
        }
        self.addAbsences(of: walks, directory, names, to: &reads)
        reads.sort { ($0.invoked, $0.key) < ($1.invoked, $1.key) }
        self.merge(reads)
    }

    private func addAbsences(
        of walks: [PaginatedRead],
        _ directory: KeyDirectory,
        _ names: HistoryNames,
        to reads: inout [Operation]
    ) {
        var isWritten = [Bool](repeating: false, count: names.keyCount)
        for operation in self.operations where operation.mayHaveWritten {
            isWritten[Int(operation.key.number)] = true
        }
        var left = Self.absencesMax
        for walk in walks where walk.isComplete && !walk.isSegment {
            let first = self.pages.pages[walk.pages[0]]
            let request = first.request
            guard request.isConsistent, request.index == nil, request.filter == nil,
                !request.isPartial
            else { continue }
            let bounds = RowBounds(request, names)
            let shown = Set(self.pages.rows(of: walk).map(\.key))
            for key in directory.keys(for: request, names)
            where left > 0 && isWritten[Int(key.number)] && !shown.contains(key)
                && bounds.contains(directory.text(of: key)) == true
            {
                left -= 1
                var read = Operation(first, key, .nothing)
                read.invoked = walk.begins
                read.returned = walk.ends
                read.invokedAt = walk.pages.map { self.pages.pages[$0].request.time }.min() ?? 0
                read.returnedAt = walk.pages.map { self.pages.pages[$0].respondedAt }.max() ?? 0
                reads.append(read)
            }
        }
    }
}

extension Operation {
    /// A read of one item by a page.
    fileprivate init(_ page: PageLog.Page, _ key: KeyName, _ seen: ObservedValue) {
        self.init(
            id: page.request.id,
            invokedAt: page.request.time,
            returnedAt: page.respondedAt,
            client: page.request.client,
            invoked: page.requested,
            returned: page.responded,
            key: key,
            kind: .get,
            region: page.request.region,
            isConsistent: page.request.isConsistent,
            seen: seen,
            isPageRead: true,
            outcome: .ok,
            condition: .none
        )
    }
}

extension HistoryIndex {
    /// Whether a paginated read began after the last change, with nothing in flight.
    ///
    /// Always false if the table had a disassociation, because its regions never converge.
    func isQuiescent(_ walk: PaginatedRead) -> Bool {
        let table = self.evidence.pages.pages[walk.pages[0]].request.table
        guard self.groups[table.number] == nil else { return false }
        guard let settled = self.evidence.pages.settled.last(where: { $0.rank < walk.begins })
        else { return false }
        return self.lastChange < settled.rank
    }

    func text(_ page: PageLog.Page) -> String {
        let request = page.request
        let span = self.intervalText(from: request.time, until: page.respondedAt)
        var text =
            "\(span) \(self.names.display(region: request.region)) client \(request.client): "
        text += (request.isConsistent ? "strong " : "") + (request.isBackward ? "backward " : "")
        text += request.prefix == nil ? "scan" : "query"
        text += " of \(self.names.display(request.table))"
        if let index = request.index { text += " by \(self.names.display(index))" }
        if let prefix = request.prefix { text += ", \(self.names.display(prefix))" }
        if let range = request.range {
            text += " \(range.relation.rawValue) \(self.names.display(range.from))"
            if let to = range.to { text += " and \(self.names.display(to))" }
        }
        if let segment = request.segment { text += ", segment \(segment.number)/\(segment.count)" }
        if let filter = request.filter {
            text += ", only writes with \(self.names.display(filter))"
        }
        if let limit = request.limit { text += ", limit \(limit)" }
        if let after = request.after { text += ", after \(self.names.display(after))" }
        return text + " → " + self.rowsText(of: page)
    }

    private func rowsText(of page: PageLog.Page) -> String {
        let rows = self.evidence.pages.rows[page.rows]
        var shown = rows.prefix(8).map { row in
            self.names.display(key: row.key)
                + (row.write.name.map { " (\(self.names.display($0)))" } ?? "")
        }
        if rows.count > 8 { shown.append("… \(rows.count) rows") }
        if rows.isEmpty { shown.append("no rows") }
        let end = page.last.map { "more after \(self.names.display($0))" } ?? "the end"
        return shown.joined(separator: ", ") + "; " + end
    }
}
