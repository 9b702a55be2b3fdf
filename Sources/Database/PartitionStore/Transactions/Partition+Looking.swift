public import DataModel
public import GlobalReplication
public import Primitives

/// By which a reader tells that an item did not change between two looks at it.
public enum ItemVersion: Equatable, Sendable {
    case stamped(Stamp)
    /// Nothing is there, nor was anything like it removed without a trace since this entry of the
    /// partition's log: what comes and goes between two looks would leave no other sign.
    case absent(lastRemoval: UInt64)
}

/// An item as a transaction reads it.
public struct ItemSight: Equatable, Sendable {
    public var image: [UInt8]?
    public var version: ItemVersion
    /// Not for other nodes: what the reader saw is noted where it was read.
    public var origin: VersionOrigin?

    public init(image: [UInt8]?, version: ItemVersion) {
        self.image = image
        self.version = version
    }
}

extension Partition {
    /// Looks at items for a transaction that reads.
    ///
    /// Every item is as of the same moment, of what is applied and committed.
    ///
    /// - Returns: nil for an item that another transaction is about to change, or has just changed
    ///   without the store showing it: elsewhere it may be visible already. Nothing when the items
    ///   are more than `bytesMax` together.
    /// - Throws: what the store answered.
    public func look(
        at keys: [ItemKey],
        bytesMax: Int,
        _ store: any Store
    ) throws(StoreError) -> [ItemSight?]? {
        var sights: [ItemSight?] = []
        var bytes = 0
        sights.reserveCapacity(keys.count)
        for key in keys {
            guard !self.isInTransition(key) else {
                sights.append(nil)
                continue
            }
            let record = try self.storedRecord(key, store)
            bytes += record?.size ?? 0
            guard bytes <= bytesMax else { return nil }
            let version: ItemVersion =
                record.map { .stamped($0.stamp) }
                ?? .absent(lastRemoval: self.pending.removals[key])
            var sight = ItemSight(image: record?.image, version: version)
            sight.origin = record?.origin
            sights.append(sight)
        }
        return sights
    }

    private func isInTransition(_ key: ItemKey) -> Bool {
        if self.marks[key] != nil || self.pending.marks[key] != nil { return true }
        guard let entry = self.pending.items[key] else { return false }
        // A removal does not tell whose it is.
        return entry.value?.transaction != nil || entry.value == nil
    }

    // MARK: Forgetting

    /// What is old enough to be forgotten of transactions and tokens.
    public struct Forgettable: Sendable {
        /// Nil when there is nothing that may go at once.
        public var proposal: Proposal?
        /// Committed transactions of which other partitions may still have marks.
        public var committed: [(id: TransactionID, decision: TransactionDecision)] = []
        /// Where to continue; nil at the end.
        public var next: [UInt8]?
    }

    /// Looks through what is on record, in bounded work.
    ///
    /// - Throws: what the store answered.
    public func forgettable(
        after: [UInt8]?,
        recordsMax: Int = 4_096,
        _ clocks: Clocks,
        _ store: any Store
    ) throws(StoreError) -> Forgettable {
        var found = Forgettable()
        var command = TransactionCommand()
        var records = 0
        let tokens = PartitionKeys.tokens(self.id)
        let from = after.map { $0 + [0] } ?? PartitionKeys.decisions(self.id)
        let to = PartitionKeys.end(self.id)
        try store.each(.transaction, from: from, to: to) { (key, value) throws(StoreError) in
            let key = Array(key)
            if key.starts(with: tokens) {
                let record = try TokenRecord(Array(value))
                if record.at.isOld(clocks) { command.notes.append(.init(key: key, value: nil)) }
            } else {
                let decision = try TransactionDecision(Array(value))
                // What is not carried out here yet rests on the record.
                if let id = PartitionKeys.transaction(key[...]), decision.at.isOld(clocks),
                    self.pending.marks[id] == nil
                {
                    if decision.others.isEmpty {
                        command.notes.append(.init(key: key, value: nil))
                    } else {
                        found.committed.append((id, decision))
                    }
                }
            }
            records += 1
            guard records >= recordsMax else { return true }
            found.next = key
            return false
        }
        if !command.notes.isEmpty { found.proposal = command.proposal }
        return found
    }

    /// The command that forgets committed transactions of which nobody has marks any more.
    public func proposal(forgetting ids: [TransactionID]) -> Proposal {
        var command = TransactionCommand()
        command.notes = ids.filter { self.pending.marks[$0] == nil }
            .map { .init(key: PartitionKeys.decision(self.id, $0), value: nil) }
        return command.proposal
    }
}
