import GlobalConsensus
import GlobalReplication
import Journaling
import PartitionStore
public import Primitives
import Raft

/// A partition's changes on their way into the vault.
///
/// The leader raises the watermark by a log entry now and then, which also puts on record how far
/// the vault is, and writes a block once that entry is applied.
extension PartitionReplica {
    // MARK: Who reads

    /// Makes the partition's own record, and the reader, what the catalog wants.
    func openArchive(_ turn: inout Turn) {
        guard self.serves, !self.isSealed, self.partition.isLeading
        else { return self.feed.archive = nil }
        let partition = self.partition
        let wanted = self.readers.archive
        let version = self.readers.version
        if let proposal = partition.proposal(archive: wanted?.id, catalog: version, turn.clocks) {
            _ = try? self.propose(proposal, &turn)
        }
        guard let id = partition.archiving.id, id == self.partition.pending.archiving.id,
            let cursor = partition.unarchivedAfter
        else { return self.feed.archive = nil }
        var reader = self.feed.archive ?? ArchiveReader(id: id, stored: cursor)
        if reader.id != id { reader = ArchiveReader(id: id, stored: cursor) }
        reader.endsAt = wanted?.isEnding == true ? reader.endsAt ?? turn.clocks.exact : nil
        if let end = reader.endsAt { reader.wanted = max(reader.wanted, end) }
        self.feed.archive = reader
    }

    /// Whether ``tendArchive(_:)`` may have anything to do.
    public var isArchived: Bool {
        self.readers.archive != nil || self.partition.archiving.id != nil
    }

    // MARK: The watermark

    /// Raises the watermark if it is time, or somebody waits; asked some times a second.
    public func tendArchive(wanted: WallTime? = nil, _ turn: inout Turn) {
        self.openArchive(&turn)
        guard var reader = self.feed.archive else { return }
        let partition = self.partition
        if let wanted { reader.wanted = max(reader.wanted, wanted) }
        let record = partition.pending.archiving
        var watermark = partition.nextWatermark(
            turn.clocks,
            leadingSince: self.leadsSince ?? turn.now
        )
        var isDue = reader.isDue(hasChanges: record.latest > record.watermark, now: turn.now)
        if let closedAt = partition.handover?.closedAt {
            isDue = reader.stored >= closedAt && record.cursor < closedAt
        } else if self.needsArchiveFence(isEnding: reader.endsAt != nil) {
            let fenced = self.seat?.archiveFence.passedAt ?? record.watermark
            watermark = max(record.watermark, min(watermark, fenced))
            if isDue, watermark == record.watermark { self.submitArchiveFence(&turn) }
            // A region that lags for long must still record its cursor, or its log would grow.
            isDue =
                watermark > record.watermark || reader.raised == nil
                || reader.stored >= record.cursor + GroupLimits.archiveBlockEntries
        } else {
            isDue = isDue && (watermark > record.watermark || reader.raised == nil)
        }
        let command = ArchiveCommand.reached(watermark, cursor: reader.stored)
        if isDue, let index = try? self.propose(partition.proposal(command), &turn) {
            reader.raised = (index.value, watermark, turn.now)
        }
        self.feed.archive = reader
        if reader.stored < partition.appliedIndex { turn.schedule.markDirty(self) }
    }

    /// Whether the watermark must wait for an ``ArchiveFence``.
    ///
    /// The deletion of a replica does not wait for a shared log that has ended or has no quorum.
    private func needsArchiveFence(isEnding: Bool) -> Bool {
        self.isStrong && (!isEnding || self.takesSubmissions && !self.archiveLacksQuorum)
    }

    private func submitArchiveFence(_ turn: inout Turn) {
        // A transfer of leadership waits until the voter has no requests.
        guard let seat = self.seat, !seat.isOver, seat.successor == nil else { return }
        seat.archiveFence.submit(to: &seat.voter, at: turn.clocks.exact, now: turn.now)
        turn.schedule.markDirty(self)
    }

    // MARK: Writing

    /// Has the next block written, if there is enough for one, or a watermark to be told.
    public func feedArchive(_ turn: inout Turn) {
        guard self.feed.archive != nil, self.feed.archive!.flight == nil else { return }
        let closedAt = self.partition.handover?.closedAt
        let last = closedAt ?? self.raft.appliedIndex.value
        let (stored, raised) = (self.feed.archive!.stored, self.feed.archive!.raised?.index ?? 0)
        guard stored < last, self.feed.archive!.failure?.retryAt ?? .zero <= turn.now,
            closedAt != nil || stored < raised && raised <= last
                || last - stored >= GroupLimits.archiveBlockEntries
        else { return }
        do throws(StoreError) {
            try self.writeBlock(through: last, &turn)
        } catch {
            turn.failure = error
        }
    }

    private func writeBlock(through last: UInt64, _ turn: inout Turn) throws(StoreError) {
        guard var reader = self.feed.archive else { return }
        var file = reader.nextFile(of: self.id, term: self.raft.term.value, now: turn.now)
        var block = ArchiveBlock(
            of: self.partition,
            after: reader.stored,
            watermark: reader.watermark
        )
        try self.feed.read(
            from: reader.stored + 1,
            through: LogIndex(last),
            bytesMax: GroupLimits.archiveBlockBytes,
            self.stored.log
        ) { (index, payload) throws(StoreError) in
            try block.take(payload, at: index)
            return index < last && block.bodyBytes < GroupLimits.archiveBlockBytes
        }
        // The log does not show the turn's own entries; the next turn goes on.
        guard block.header.last > reader.stored else { return turn.schedule.lookAgain(self) }
        let write = ArchiveWrite(
            archive: reader.id,
            file: file.name,
            isFirst: file.bytes == 0,
            bytes: block.encoded,
            sequence: turn.nextBatch()
        )
        file.bytes += write.bytes.count
        reader.file = file
        if turn.settings.bug == .archiveCursorEarly { reader.stored = block.header.last }
        reader.flight = .init(
            sequence: write.sequence,
            last: block.header.last,
            watermark: block.header.watermark
        )
        self.feed.archive = reader
        turn.ask(.archive(write))
    }

    /// The vault has taken a block, or says why not.
    public func archived(_ sequence: UInt64, failure: String?, _ turn: inout Turn) {
        guard var reader = self.feed.archive, let flight = reader.flight,
            flight.sequence == sequence
        else { return }
        reader.flight = nil
        reader.failure = failure.map { ($0, turn.now + GroupTiming.archiveRetry) }
        if failure == nil {
            reader.stored = flight.last
            reader.watermark = flight.watermark
        } else {
            // Half of the block may be there.
            reader.file = nil
            // The log must not grow for ever. Restores see the gap, and a new copy ends it.
            let last = self.partition.handover?.closedAt ?? self.raft.appliedIndex.value
            let behind = (last - reader.stored) * UInt64(max(1, self.entryBytes))
            if behind > turn.settings.unarchivedBytesMax { reader.stored = last }
        }
        self.feed.archive = reader
        self.feed.trim()
        turn.schedule.markDirty(self)
    }

    // MARK: Questions

    /// Of a table that is being deleted: the vault has all that was written to it here.
    public var hasArchivedAll: Bool {
        guard self.partition.unarchivedAfter != nil else { return true }
        guard let reader = self.feed.archive, let end = reader.endsAt else { return false }
        return reader.watermark >= end
    }

    /// Whether the watermark has stopped because this region cannot confirm that it is up to date.
    public var archiveLacksQuorum: Bool { self.seat?.archiveFence.isRejected == true }

    /// Why the vault does not take what this leader has for it.
    public var archiveFailure: String? { self.feed.archive?.failure?.text }
}
