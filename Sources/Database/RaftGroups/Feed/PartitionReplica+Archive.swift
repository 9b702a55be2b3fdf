import GlobalConsensus
import GlobalReplication
import Journaling
import PartitionStore
public import Primitives
import Raft

/// Archives a partition's changes to the backup store.
///
/// The leader periodically proposes an entry that raises the watermark and records the archive's
/// cursor. It writes a block once that entry is applied.
extension PartitionReplica {
    // MARK: Setup

    /// Starts or stops archiving, and updates its record in the log, to match the catalog.
    func reconcileArchiver(_ turn: inout Turn) {
        guard self.isReadyLeader, !self.isSealed, self.partition.isLeading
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
        var reader = self.feed.archive ?? LogArchiver(id: id, stored: cursor)
        if reader.id != id { reader = LogArchiver(id: id, stored: cursor) }
        reader.endsAt = wanted?.isEnding == true ? reader.endsAt ?? turn.clocks.unskewed : nil
        if let end = reader.endsAt { reader.requested = max(reader.requested, end) }
        self.feed.archive = reader
    }

    /// Whether the catalog or the partition's own state has an archive.
    public var isArchived: Bool {
        self.readers.archive != nil || self.partition.archiving.id != nil
    }

    // MARK: The watermark

    /// Raises the watermark if that is due or requested; called several times per second.
    public func advanceWatermark(requested wanted: WallTime? = nil, _ turn: inout Turn) {
        self.reconcileArchiver(&turn)
        guard var reader = self.feed.archive else { return }
        let partition = self.partition
        if let wanted { reader.requested = max(reader.requested, wanted) }
        let record = partition.pending.archiving
        var watermark = partition.nextWatermark(
            turn.clocks,
            leadingSince: self.leadsSince ?? turn.now
        )
        var isDue = reader.isDue(hasChanges: record.latest > record.watermark, now: turn.now)
        if let closedAt = partition.transfer?.closedAt {
            isDue = reader.stored >= closedAt && record.cursor < closedAt
        } else if self.needsArchiveFence(isEnding: reader.endsAt != nil) {
            let fenced = self.voterSession?.archiveFence.passedAt ?? record.watermark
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
        self.isStrong && (!isEnding || self.acceptsSubmissions && !self.archiveLacksQuorum)
    }

    private func submitArchiveFence(_ turn: inout Turn) {
        precondition(self.isStrong, "only a strong table needs an archive fence")
        // A transfer of leadership waits until the voter has no requests.
        guard let session = self.voterSession, !session.isOver, session.successor == nil else { return }
        session.archiveFence.submit(to: &session.voter, at: turn.clocks.unskewed, now: turn.now)
        turn.schedule.markDirty(self)
    }

    // MARK: Writing

    /// Writes the next block if enough entries wait or a new watermark was applied.
    public func feedArchive(_ turn: inout Turn) {
        guard self.feed.archive != nil, self.feed.archive!.inFlight == nil else { return }
        let closedAt = self.partition.transfer?.closedAt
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
        precondition(reader.inFlight == nil, "one archive block is in flight at a time")
        precondition(reader.stored < last, "a block starts at an unarchived entry")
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
            try block.append(payload, at: index)
            return index < last && block.bodyBytes < GroupLimits.archiveBlockBytes
        }
        // This turn's entries become readable in the next turn.
        guard block.header.last > reader.stored else { return turn.schedule.flushLater(self) }
        precondition(block.header.last <= last, "a block ends within the requested entries")
        let write = ArchiveWrite(
            archive: reader.id,
            file: file.name,
            isFirst: file.bytes == 0,
            bytes: block.encoded,
            sequence: turn.nextBatchNumber()
        )
        file.bytes += write.bytes.count
        reader.file = file
        if turn.settings.bug == .archiveCursorEarly { reader.stored = block.header.last }
        reader.inFlight = .init(
            sequence: write.sequence,
            last: block.header.last,
            watermark: block.header.watermark
        )
        self.feed.archive = reader
        turn.emit(.archive(write))
    }

    /// Handles the backup store's result for a block.
    public func handleArchiveWritten(_ sequence: UInt64, failure: String?, _ turn: inout Turn) {
        guard var reader = self.feed.archive, let flight = reader.inFlight,
            flight.sequence == sequence
        else { return }
        reader.inFlight = nil
        reader.failure = failure.map { ($0, turn.now + GroupTiming.archiveRetry) }
        if failure == nil {
            precondition(flight.last >= reader.stored, "the archive cursor never moves back")
            precondition(flight.watermark >= reader.watermark, "the watermark never moves back")
            reader.stored = flight.last
            reader.watermark = flight.watermark
        } else {
            // The file may end in a torn block, so start a new one.
            reader.file = nil
            // Skip ahead to bound the log. Restores detect the gap, and a new full copy closes it.
            let last = self.partition.transfer?.closedAt ?? self.raft.appliedIndex.value
            let behind = (last - reader.stored) * UInt64(max(1, self.entryBytes))
            if behind > turn.settings.unarchivedBytesMax { reader.stored = last }
        }
        self.feed.archive = reader
        self.feed.trim()
        turn.schedule.markDirty(self)
    }

    // MARK: State

    /// Whether all local writes of a table that is being deleted are archived.
    public var hasArchivedAll: Bool {
        guard self.partition.unarchivedAfter != nil else { return true }
        guard let reader = self.feed.archive, let end = reader.endsAt else { return false }
        return reader.watermark >= end
    }

    /// Whether the watermark has stopped because this region cannot confirm that it is up to date.
    public var archiveLacksQuorum: Bool { self.voterSession?.archiveFence.isRejected == true }

    /// The error of this leader's last archive write, if it failed.
    public var archiveFailure: String? { self.feed.archive?.failure?.text }
}
