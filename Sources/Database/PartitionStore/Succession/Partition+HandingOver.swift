import DataModel
public import GlobalReplication
import Primitives

/// Where the copy of a partition goes on: its items, then its tokens.
public struct CopyPosition: Equatable, Sendable {
    fileprivate var isOfTokens = false
    /// A stored key.
    fileprivate var after: [UInt8]?

    /// At the beginning.
    public init() {}
}

/// A parent's side of a split or a merge.
extension Partition {
    // MARK: Commands

    public func proposal(_ command: HandoverCommand) -> Proposal {
        Proposal(
            payload: Command.handover(command).encoded,
            streams: command.streams,
            handover: command
        )
    }

    /// The command behind which no item changes; nil while transactions have something to do here.
    ///
    /// A mark is a promise that only this partition can keep: heirs get none. The heirs have all
    /// changes up to `cursor`.
    public func closingProposal(cursor: UInt64, _ clocks: Clocks) -> Proposal? {
        precondition(self.isLeading, "only a leader decides")
        guard self.isFreeOfMarks || self.bug == .splitForgetsMark else { return nil }
        let regions = self.outbound.filter { !$0.isForgotten }
            .map { Membership($0.destination, since: $0.joined) }
        return self.proposal(.closed(at: clocks.wall, cursor: cursor, regions: regions))
    }

    /// Whether a command may go into the log at the stage that the log has reached.
    public func admits(_ proposal: Proposal) -> Bool {
        switch self.pending.stage {
        case .open: true
        case .inheriting: proposal.inherited != nil
        case .closed:
            proposal.changes.isEmpty && proposal.inbound == nil && proposal.fence == nil
                && proposal.startedIndex == nil && !proposal.keepsTombstones
                && proposal.transaction?.marked.isEmpty != false
                || self.bug == .parentOwnsOn || self.bug == .splitForgetsMark
        }
    }

    mutating func apply(_ command: HandoverCommand, at index: UInt64, _ store: any Store) {
        command.follow(&self.handover, at: index)
        self.dirty.insert(.succession)
        if let streams = command.streams {
            self.stage = .closed
            self.streams.follow(streams, at: index, bytes: self.streamed.bytes)
            self.dirty.insert(.streams)
        }
        if command == .emptied { self.empty(store) }
    }

    /// What stays are shards, the ledger, and what was decided about transactions.
    private mutating func empty(_ store: any Store) {
        for space in [Space.item, .index] {
            store.deleteRange(
                space,
                from: PartitionKeys.prefix(self.id),
                to: PartitionKeys.end(self.id)
            )
        }
        store.deleteRange(
            .meta,
            from: PartitionKeys.meta(self.id, .digest),
            to: PartitionKeys.foreign(self.id)
        )
        (self.itemCount, self.sizeBytes, self.tombstoneCount) = (0, 0, 0)
        self.digest = Digest(covering: self.range)
        self.localCounts = self.localCounts.map { _ in LocalIndexCounts() }
        self.outbound = []
        self.indexes = []
        self.pending.indexes = []
        self.dirty.formUnion([.locals, .outbound, .indexes])
    }

    /// Whether anything is on record of what was decided about transactions here.
    ///
    /// - Throws: what the store answered.
    public func hasDecisions(_ store: any Store) throws(StoreError) -> Bool {
        var isFound = !self.pending.notes.isEmpty
        try store.scan(
            .transaction,
            from: PartitionKeys.decisions(self.id),
            to: PartitionKeys.tokens(self.id),
            reverse: false
        ) { _, _ in
            isFound = true
            return false
        }
        return isFound
    }

    // MARK: Reading

    /// The next part of the copy, and where to go on; nil after the last.
    ///
    /// Reads what is committed now: the caller makes sure that the store shows ``Handover/start``,
    /// so that what changes behind the reader is in the log after it.
    ///
    /// - Throws: what the store answered.
    public func copy(
        from position: CopyPosition,
        bytesMax: Int,
        recordsMax: Int,
        _ store: any Store
    ) throws(StoreError) -> (bequest: Bequest, next: CopyPosition?) {
        let prefix =
            position.isOfTokens ? PartitionKeys.tokens(self.id) : PartitionKeys.prefix(self.id)
        var records: [Bequest.Record] = []
        var bytes = 0
        var next = position
        next.after = nil
        try store.scan(
            position.isOfTokens ? .transaction : .item,
            from: position.after.map { $0 + [0] } ?? prefix,
            to: PartitionKeys.end(self.id),
            reverse: false
        ) { key, value in
            records.append(.init(key: Array(key[prefix.count...]), value: Array(value)))
            bytes += key.count + value.count
            guard bytes >= bytesMax || records.count >= recordsMax else { return true }
            next.after = Array(key)
            return false
        }
        var bequest = Bequest(Portion(parent: self.id, range: self.range, upTo: 0))
        if position.isOfTokens { bequest.tokens = records } else { bequest.items = records }
        guard next.after == nil else { return (bequest, next) }
        next.isOfTokens = true
        return (bequest, position.isOfTokens ? nil : next)
    }

    /// What a collector has read; with the entry that closed the partition goes all else.
    public func bequest(of collector: BequestCollector) -> Bequest {
        var bequest = Bequest(Portion(parent: self.id, range: self.range, upTo: collector.read))
        bequest.items = collector.items
        bequest.tokens = collector.tokens
        guard let handover = self.handover, handover.closedAt == collector.read else {
            return bequest
        }
        bequest.portion.legacy = Legacy(
            newest: self.newest,
            keepsTombstones: self.keepsTombstones,
            inbound: self.inbound,
            fences: self.fences,
            regions: handover.regions,
            indexes: self.indexes,
            shard: self.streams.all.last { $0.end == handover.closedAt },
            readers: self.readers,
            catalog: self.streams.catalog,
            entries: self.streams.offset + collector.read,
            archiving: self.archiving.id == nil ? nil : self.archiving
        )
        return bequest
    }
}
