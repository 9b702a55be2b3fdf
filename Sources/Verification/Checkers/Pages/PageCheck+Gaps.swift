import History

/// Items that a walk should have met and did not.
extension PageCheck {
    /// Looks for items of a table that were there from before a walk until after it.
    mutating func findGap(in walk: Walk) {
        let request = self.log.pages[walk.pages[0]].request
        let isAtRest = self.file.isAtRest(walk)
        guard request.index == nil, !request.isPartial, request.isConsistent || isAtRest else {
            return
        }
        let shown = Set(self.log.rows(of: walk).map(\.key))
        let bounds = self.bounds(of: request)
        let region = isAtRest ? nil : request.region
        guard let directory = self.file.directory else { return }
        for key in directory.keys(for: request, self.file.names) where !shown.contains(key) {
            guard bounds.contains(directory.text(of: key)) == true,
                let write = self.writeThroughout(walk, key, region, request.filter)
            else { continue }
            return self.violate(
                "\(self.file.names.display(key)) is missing although it existed throughout",
                walk.pages,
                [self.file.text(self.file.operation(write))]
            )
        }
    }

    /// The write that proves that an item was there, and passed the filter, during a walk.
    ///
    /// The greatest version that was acknowledged before the walk began, in its region, if nothing
    /// that could hide the item and might beat it began before the walk ended.
    private func writeThroughout(
        _ walk: Walk,
        _ key: KeyName,
        _ region: RegionRank?,
        _ filter: TextName?
    ) -> UInt32? {
        let operations = self.file.evidence.operations
        let rows = self.file.operations[Int(key.number)]
        var best: (stamp: HistoryStamp, row: UInt32)?
        for row in rows {
            let operation = operations[Int(row)]
            guard operation.kind.isWrite, operation.outcome == .ok,
                operation.returned < walk.begins, region.map({ $0 == operation.region }) ?? true,
                let stamp = self.file.stamp(of: operation), best.map({ $0.stamp < stamp }) ?? true
            else { continue }
            best = (stamp, row)
        }
        guard let best, self.shows(operations[Int(best.row)], filter) else { return nil }
        for row in rows {
            let operation = operations[Int(row)]
            guard operation.mayHaveWritten, operation.invoked < walk.ends,
                !self.shows(operation, filter), !operation.isIdleDelete
            else { continue }
            if self.file.stamp(of: operation).map({ $0 > best.stamp }) ?? true { return nil }
        }
        return best.row
    }

    /// Whether what a write leaves is there for a query with this filter.
    private func shows(_ operation: Operation, _ filter: TextName?) -> Bool {
        guard operation.kind != .delete, let write = operation.write else { return false }
        guard let filter else { return true }
        let part = self.file.names.display(filter)
        return self.file.names.display(write).contains(part)
    }
}
