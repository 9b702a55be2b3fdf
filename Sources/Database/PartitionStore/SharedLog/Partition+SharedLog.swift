import GlobalReplication
public import Primitives

/// What commands about the shared log leave in the store.
extension Partition {
    public func proposal(_ command: SharedLogCommand) -> Proposal {
        Proposal(payload: Command.sharedLog(command).encoded)
    }

    mutating func apply(_ command: SharedLogCommand, _ store: any Store) {
        self.dirty.insert(.sharedLog)
        switch command {
        case .opened(let id, let catalog):
            self.dropSharedLog(store)
            self.sharedLog = SharedLog(stage: .open, id: id, catalog: catalog)
            // Tombstones from before must be older than what follows them.
            self.sharedLog.latest = self.newest.time
        case .voted(let term, let vote): (self.sharedLog.term, self.sharedLog.vote) = (term, vote)
        case .appended(let first, let entries, let latest):
            let end = first + UInt64(entries.count)
            self.dropSharedEntries(end..<max(end, self.sharedLog.last.index + 1), store)
            for (index, entry) in zip(first..., entries) {
                var writer = ByteWriter(reserving: 16 + entry.payload.count)
                entry.encode(into: &writer)
                store.put(.meta, PartitionKeys.sharedEntry(self.id, index), writer.bytes)
                self.sharedLog.last = .init(index: index, term: entry.term)
            }
            self.sharedLog.latest = max(self.sharedLog.latest, latest)
        case .passed(let applied, let base):
            self.dropSharedEntries(self.sharedLog.base.index + 1..<base.index + 1, store)
            (self.sharedLog.applied, self.sharedLog.base) = (applied, base)
        case .ended(let index): (self.sharedLog.stage, self.sharedLog.applied) = (.ended, index)
        case .named(let region, let index):
            (self.sharedLog.survivor, self.sharedLog.applied) = (region, index)
        case .closed(let catalog):
            self.dropSharedLog(store)
            self.sharedLog = SharedLog(catalog: catalog)
        }
    }

    /// One by one: many deletions of ranges slow every read of the store down.
    private func dropSharedEntries(_ indexes: Range<UInt64>, _ store: any Store) {
        for index in indexes { store.delete(.meta, PartitionKeys.sharedEntry(self.id, index)) }
    }

    func dropSharedLog(_ store: any Store) {
        guard self.sharedLog.stage != .closed else { return }
        let first = PartitionKeys.sharedEntry(self.id, 0)
        store.deleteRange(.meta, from: first, to: PartitionKeys.sharedEntry(self.id, .max))
    }
}

extension SharedLog {
    /// The stored entries of a partition's shared log, until they are so many bytes.
    ///
    /// - Throws: what the store answered; `corrupt` for an entry that cannot be read.
    public static func entries(
        _ indexes: ClosedRange<UInt64>,
        of partition: PartitionID,
        bytesMax: Int,
        _ store: any Store
    ) throws(StoreError) -> [Entry] {
        var entries: [Entry] = []
        var bytes = 0
        for index in indexes {
            guard let value = try store.get(.meta, PartitionKeys.sharedEntry(partition, index))
            else { break }
            var reader = ByteReader(value)
            guard let entry = try? Entry(from: &reader) else {
                throw .corrupt("entry \(index) of the shared log of partition \(partition.number)")
            }
            entries.append(entry)
            bytes += value.count
            if bytes >= bytesMax { break }
        }
        return entries
    }
}
