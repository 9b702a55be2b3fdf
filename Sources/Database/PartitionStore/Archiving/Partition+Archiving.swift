public import GlobalReplication
public import Primitives

/// What a partition's leader decides about its archive, and what entries leave there.
extension Partition {
    /// What goes into the log for a proposal: with its moment, if it changes what is archived.
    public mutating func payload(of proposal: Proposal, _ clocks: borrowing Clocks) -> [UInt8] {
        guard self.pending.archiving.id != nil, !proposal.changes.isEmpty,
            Command.changesItems(proposal.payload)
        else { return proposal.payload }
        let decidedAt = self.bug == .partsCountApart ? nil : proposal.decidedAt
        let moment = self.pending.archiving.issue(now: clocks.exact, decidedAt: decidedAt)
        return Command.dated(proposal.payload, moment)
    }

    /// Returns the proposal with an earlier restore time, which never precedes that of the last.
    ///
    /// An MRSC write may be acknowledged in one region long before another region applies it.
    public func backdated(_ proposal: Proposal, to time: WallTime) -> Proposal {
        var proposal = proposal
        proposal.decidedAt = max(time, self.pending.archiving.latest)
        return proposal
    }

    public func proposal(_ command: ArchiveCommand) -> Proposal {
        Proposal(payload: Command.archive(command).encoded, archive: command)
    }

    /// The command that makes the archive the one that a version of the catalog has; nil when it
    /// is, or will be.
    public func proposal(archive wanted: UInt64?, catalog: UInt64, _ clocks: Clocks) -> Proposal? {
        precondition(self.isLeading, "only a leader decides")
        let present = self.pending.archiving
        guard present.id != wanted, catalog >= present.catalog else { return nil }
        // Heirs get theirs from their parents, and those begin none once they are closed.
        let id = self.pending.stage == .open ? wanted : nil
        guard self.pending.stage != .inheriting, id != present.id else { return nil }
        return self.proposal(.switched(id, catalog: catalog, at: clocks.exact))
    }

    /// How far the watermark can be raised now, by a leader that has been one since an instant.
    ///
    /// A transaction that has marks here may have been decided at any moment since they were set.
    /// The instants of another leader's marks may be from before the machine was started, and how
    /// old one is from before it slept the monotonic clock does not tell.
    public func nextWatermark(_ clocks: Clocks, leadingSince: Instant) -> WallTime {
        let present = self.pending.archiving.watermark
        guard self.pending.stage == .open else { return present }
        let first = max(leadingSince, clocks.hybrid.exactSince)
        var age: Nanoseconds = 0
        for prepared in self.pending.marks.transactions where self.bug != .watermarkPassesMarks {
            guard (first...max(first, clocks.now)).contains(prepared.since) else {
                return present
            }
            age = max(age, clocks.now.since(prepared.since) + 1)
        }
        let now = clocks.exact.nanoseconds
        return max(present, WallTime(nanoseconds: now - min(now, age)))
    }

    /// The entry behind which the vault still needs the log; nil when it needs none of it.
    public var unarchivedAfter: UInt64? {
        guard self.archiving.id != nil else { return nil }
        let cursor = self.archiving.cursor
        return cursor < self.handover?.closedAt ?? .max ? cursor : nil
    }
}

/// A partition as a copy of its node's store has it.
public struct CopiedPartition: Equatable, Sendable {
    public var id: PartitionID
    public var range: KeyRange
    /// Its items are as of this log entry.
    public var index: UInt64
    public var itemCount: UInt64
    public var sizeBytes: UInt64
    public var archiving: Archiving

    /// Nil unless the store has all its keys, and it is archived.
    ///
    /// - Throws: what the store answered.
    public init?(_ id: PartitionID, in store: any ReadableStore) throws(StoreError) {
        let stage = try store.get(.meta, PartitionKeys.meta(id, .succession))?.first
        guard stage == nil || stage == Partition.Stage.open.rawValue,
            var core = try store.get(.meta, PartitionKeys.meta(id, .core)).map({ ByteReader($0) }),
            let record = try store.get(.meta, PartitionKeys.meta(id, .archiving))
        else { return nil }
        do throws(DecodingError) {
            var reader = ByteReader(record)
            self.id = id
            self.range = try KeyRange(from: &reader)
            self.archiving = try Archiving(from: &reader)
            self.index = try core.varint()
            self.itemCount = try core.varint()
            self.sizeBytes = try core.varint()
        } catch {
            throw .corrupt("the records of partition \(id.number)")
        }
        guard self.archiving.id != nil else { return nil }
    }

    public func encode(into writer: inout ByteWriter) {
        writer.partition(self.id)
        self.range.encode(into: &writer)
        writer.varint(self.index)
        writer.varint(self.itemCount)
        writer.varint(self.sizeBytes)
        self.archiving.encode(into: &writer)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.id = try reader.partition()
        self.range = try KeyRange(from: &reader)
        self.index = try reader.varint()
        self.itemCount = try reader.varint()
        self.sizeBytes = try reader.varint()
        self.archiving = try Archiving(from: &reader)
    }
}
