import History

/// Detects items that a paginated read should have returned.
extension PaginationCheck {
    /// Reports an item that existed throughout a paginated read but was not returned.
    mutating func findMissingItem(in walk: PaginatedRead) {
        let request = self.log.pages[walk.pages[0]].request
        let isAtRest = self.file.isQuiescent(walk)
        guard request.index == nil, !request.isPartial, request.isConsistent || isAtRest else {
            return
        }
        let shown = Set(self.log.rows(of: walk).map(\.key))
        let bounds = self.bounds(of: request)
        let region = isAtRest ? nil : request.region
        guard let directory = self.file.directory else { return }
        for key in directory.keys(for: request, self.file.names) where !shown.contains(key) {
            guard bounds.contains(directory.text(of: key)) == true,
                let write = self.writeVisible(throughout: walk, key: key, region: region, filter: request.filter)
            else { continue }
            return self.recordViolation(
                "\(self.file.names.display(key)) is missing although it existed throughout",
                walk.pages,
                [self.file.text(self.file.operation(write))]
            )
        }
    }

    /// Returns a write that proves that an item existed and passed the filter throughout a read.
    ///
    /// This is the newest version that the region acknowledged before the read began. There is no
    /// proof if a possibly newer write that hides the item began before the read ended.
    private func writeVisible(
        throughout walk: PaginatedRead,
        key: KeyName,
        region: RegionRank?,
        filter: TextName?
    ) -> UInt32? {
        let operations = self.file.evidence.operations
        let rows = self.file.operations[Int(key.number)]
        var best: (timestamp: HistoryTimestamp, row: UInt32)?
        for row in rows {
            let operation = operations[Int(row)]
            guard operation.kind.isWrite, operation.outcome == .ok,
                operation.returned < walk.begins, region.map({ $0 == operation.region }) ?? true,
                let timestamp = self.file.timestamp(of: operation), best.map({ $0.timestamp < timestamp }) ?? true
            else { continue }
            best = (timestamp, row)
        }
        guard let best, self.isVisible(operations[Int(best.row)], filter: filter) else { return nil }
        for row in rows {
            let operation = operations[Int(row)]
            guard operation.mayHaveWritten, operation.invoked < walk.ends,
                !self.isVisible(operation, filter: filter), !operation.isNoOpDelete
            else { continue }
            if self.file.timestamp(of: operation).map({ $0 > best.timestamp }) ?? true { return nil }
        }
        return best.row
    }

    /// Whether a query with this filter returns the item that a write leaves.
    private func isVisible(_ operation: Operation, filter: TextName?) -> Bool {
        guard operation.kind != .delete, let write = operation.write else { return false }
        guard let filter else { return true }
        let part = self.file.names.display(filter)
        return self.file.names.display(write).contains(part)
    }
}
