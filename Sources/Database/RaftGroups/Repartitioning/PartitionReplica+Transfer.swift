import GlobalReplication
public import PartitionStore
import Placement
public import Primitives
import Raft

/// Transfers a partition to its children during a split or merge.
///
/// The leader copies the records, streams the log, closes the partition, and sends the remaining
/// changes.
extension PartitionReplica {
    // MARK: Catalog state

    /// Sets the lineage without opening readers, as a new replica requires.
    public func setLineage(_ lineage: SplitMergeLineage) {
        self.lineage = lineage
        self.isRepartitioning = !lineage.children.isEmpty || lineage.isFilling || lineage.isRetired
    }

    public func updateLineage(_ lineage: SplitMergeLineage, _ turn: inout EventLoopContext) {
        self.setLineage(lineage)
        guard self.isReadyLeader else { return }
        self.openChangeFeedReaders(&turn)
        turn.scheduler.markDirty(self)
    }

    /// Whether indexes and regions have all changes, according to the catalog or the partition's
    /// log.
    var isFullyConsumed: Bool {
        self.lineage.isFullyDelivered || self.partition.transfer?.isEmptied == true
    }

    /// Starts or stops the transfer, and updates its record in the log, to match the catalog.
    func reconcileChildTransfer(_ turn: inout EventLoopContext) {
        guard self.isReadyLeader, !self.isSealed, self.partition.isLeading
        else { return self.feed.transfer = nil }
        let partition = self.partition
        if let command = self.nextTransferCommand(partition) {
            _ = try? self.propose(partition.makeTransferProposal(command), &turn)
        }
        guard let transfer = partition.transfer, transfer.repartition == self.lineage.repartition,
            partition.pending.transfer?.start == transfer.start
        else { return self.feed.transfer = nil }
        guard self.feed.transfer?.start != transfer.start else { return }
        self.feed.transfer = ChildPartitionTransfer(transfer, now: turn.now)
    }

    /// Proposes the last entry of a split or merge again, in case the log rejected it.
    public func resumeChildTransfer(_ turn: inout EventLoopContext) {
        if self.partition.transfer?.isEmptied == false { self.reconcileChildTransfer(&turn) }
    }

    private func nextTransferCommand(_ partition: Partition) -> PartitionTransferCommand? {
        let record = partition.pending.transfer
        switch partition.pending.stage {
        case .inheriting: return nil
        case .closed:
            return self.lineage.isFullyDelivered && record?.isEmptied == false ? .emptied : nil
        case .open:
            guard record?.repartition != self.lineage.repartition,
                self.lineage.catalogVersion >= record?.catalog ?? 0
            else { return nil }
            return self.lineage.repartition.map { .began($0, catalog: self.lineage.catalogVersion) }
                ?? .abandoned
        }
    }

    // MARK: Sending

    /// Takes the leader's next step in a split or merge.
    public func transferToChildren(_ turn: inout EventLoopContext) {
        guard self.isReadyLeader else { return }
        let stage = self.partition.stage
        if self.readersStage != stage {
            self.openChangeFeedReaders(&turn)
        } else {
            self.reconcileChildTransfer(&turn)
        }
        guard let reader = self.feed.transfer, reader.phase != .transferred else { return }
        turn.scheduler.flushLater(self)
        if reader.inFlight == nil {
            self.closeParentOrSaveCursor(reader, &turn)
            do throws(StoreError) { try self.prepareTransferBatch(reader, &turn) } catch {
                turn.failure = error
            }
        }
        guard let flight = self.feed.transfer?.inFlight, flight.retryAt <= turn.now else { return }
        self.feed.transfer?.inFlight?.retryAt = turn.now + RaftGroupTiming.indexRetry
        for (number, part) in flight.parts.enumerated() where part.state == .stalled {
            let origin = FeedBatchPartID(
                source: self.id,
                index: nil,
                sequence: flight.sequence,
                part: number
            )
            turn.emitOutput(.feed(origin, .transfer(part.batch), part.child, self))
        }
    }

    /// Closes the partition if it is ready, or else records the transfer's cursor.
    ///
    /// The children must have just responded, because the keys are unavailable from the close until
    /// they have the remaining changes.
    private func closeParentOrSaveCursor(
        _ reader: ChildPartitionTransfer,
        _ turn: inout EventLoopContext
    ) {
        precondition(reader.inFlight == nil, "a parent closes or checkpoints between batches")
        guard reader.phase == .following, self.partition.pending.stage == .open else { return }
        let isResponsive =
            reader.acknowledgedAt.map { turn.now.since($0) <= RaftGroupTiming.transferInterval }
            == true
        if self.lineage.isClosing, reader.isCaughtUp, isResponsive,
            self.proposeIdempotencyTokens(&turn),
            let closing = self.partition.makeClosePartitionProposal(
                cursor: reader.read,
                now: turn.shardTime
            )
        {
            _ = try? self.propose(closing, &turn)
            return
        }
        let isDue = turn.now.since(reader.recordedAt) >= RaftGroupTiming.indexRecord
        guard reader.recorded.map({ isDue && reader.read > $0 + 1 }) ?? true,
            (try? self.propose(
                self.partition.makeTransferProposal(.moved(upTo: reader.read)),
                &turn
            )) != nil
        else { return }
        self.feed.transfer?.recorded = reader.read
        self.feed.transfer?.recordedAt = turn.now
    }

    /// Reads the next batch.
    ///
    /// An empty batch is sent too, as a heartbeat to the children.
    private func prepareTransferBatch(
        _ reader: ChildPartitionTransfer,
        _ turn: inout EventLoopContext
    ) throws(StoreError) {
        precondition(self.feed.transfer?.inFlight == nil, "a transfer has one batch in flight")
        precondition(reader.phase != .transferred, "no batch follows the final state")
        precondition(!self.lineage.children.isEmpty, "a transfer has a child to receive it")
        guard
            self.partition.stage == .closed
                || self.partition.pending.stage == .open && reader.pausedUntil <= turn.now
        else { return }
        let partition = self.partition
        let batch: PartitionTransferBatch
        var next = ChildPartitionTransfer.Phase.following
        if case .copying(let position) = reader.phase {
            guard partition.storeCursor.index >= reader.start else { return }
            let part = try partition.nextCopyChunk(
                from: position,
                bytesMax: RaftGroupLimits.transferBatchBytes * turn.copySpeedup,
                recordsMax: turn.settings.indexBackfillRecords,
                turn.store
            )
            batch = part.transferBatch
            if let position = part.next { next = .copying(position) }
        } else {
            batch = try self.readChangesToTransfer(after: reader.read, partition)
            // This turn's entries become readable in the next turn.
            guard batch.upTo > reader.read || self.feed.transfer?.isCaughtUp == true else { return }
            if batch.isLast { next = .transferred }
        }
        self.feed.transfer?.inFlight = ChildPartitionTransfer.InFlightBatch(
            sequence: turn.nextBatchNumber(),
            phase: next,
            read: max(reader.read, batch.upTo),
            parts: self.lineage.children.map {
                .init(child: $0.id, batch: batch.filtered(toRange: $0.range))
            }
        )
    }

    private func readChangesToTransfer(after read: UInt64, _ partition: Partition)
        throws(StoreError) -> PartitionTransferBatch
    {
        let last = partition.transfer?.closedAt ?? self.raft.appliedIndex.value
        var collector = TransferChangeCollector(
            self.id,
            after: read,
            bytesMax: RaftGroupLimits.batchBytes
        )
        if read < last {
            try self.feed.readEntries(
                from: read + 1,
                through: LogIndex(last),
                bytesMax: RaftGroupLimits.batchBytes,
                self.stored.log
            ) { (index, payload) throws(StoreError) in
                try collector.collectLogEntry(payload, at: index)
                return !collector.isFull && index < last
            }
        }
        precondition(
            collector.lastReadIndex <= max(read, last),
            "a transfer stops at its last entry"
        )
        self.feed.transfer?.isCaughtUp = collector.lastReadIndex == last
        return partition.makeTransferBatch(from: collector)
    }

    // MARK: Responses

    /// Records the state of one child's part of the batch in flight.
    func setChildDeliveryState(_ state: FeedDeliveryState, of origin: FeedBatchPartID) {
        guard let flight = self.feed.transfer?.inFlight, flight.sequence == origin.sequence,
            flight.parts.indices.contains(origin.part)
        else { return }
        self.feed.transfer?.inFlight?.parts[origin.part].state = state
    }

    func handleChildBatchResult(
        _ origin: FeedBatchPartID,
        isApplied isIn: Bool,
        _ turn: inout EventLoopContext
    ) {
        self.setChildDeliveryState(isIn ? .done : .stalled, of: origin)
        guard var reader = self.feed.transfer, let flight = reader.inFlight,
            flight.parts.allSatisfy({ $0.state == .done })
        else { return }
        precondition(flight.read >= reader.read, "the transfer cursor never moves back")
        precondition(
            flight.phase != .transferred || reader.phase == .following,
            "a transfer follows the log before it completes"
        )
        // A lagging transfer must not pause, or it would never catch up.
        let wasCopying = reader.phase != .following
        let rests = wasCopying || reader.isCaughtUp
        reader.pausedUntil = rests ? turn.now + RaftGroupTiming.transferInterval : .zero
        reader.inFlight = nil
        reader.phase = flight.phase
        reader.read = flight.read
        if turn.settings.bug == .copyMissesChanges, wasCopying {
            reader.read = self.raft.appliedIndex.value
        }
        reader.recordAcknowledgement(
            behind: self.raft.appliedIndex.value - reader.read,
            now: turn.now
        )
        self.feed.transfer = reader
        turn.scheduler.markDirty(self)
        // Requests are blocked during the final steps, so report them immediately.
        let progress = self.transferProgress(now: turn.now)?.1
        guard progress != reader.reported else { return }
        self.feed.transfer?.reported = progress
        turn.emitOutput(.transferProgressed(self))
    }

    /// Evaluates a batch that this child received from its parent.
    public func evaluateTransferBatch(_ batch: PartitionTransferBatch, _ turn: EventLoopContext)
        throws(StoreError) -> IncomingBatchEvaluation
    {
        try self.partition.evaluateTransferBatch(batch, store: turn.store)
    }

    // MARK: Progress

    /// Returns the transfer's progress, or nil if there is no transfer or it is stalled.
    public func transferProgress(now: Instant) -> (repartition: PartitionID, ChildTransferProgress)?
    {
        guard let reader = self.feed.transfer else { return nil }
        if reader.phase == .transferred { return (reader.repartition, .transferred) }
        guard let progressedAt = reader.progressedAt,
            now.since(progressedAt) <= RaftGroupTiming.childTimeout
        else {
            return nil
        }
        guard reader.isCaughtUp else { return (reader.repartition, .copying) }
        guard self.abandonedTransactions(now: now).isEmpty else { return nil }
        let isFree = self.partition.hasNoIntents || self.raft.bug == .splitForgetsMark
        let isDrained = self.lineage.isDraining && isFree
        return (reader.repartition, isDrained ? .drained : .caughtUp)
    }

    /// Whether the partition is closed and every index has all its changes.
    public var areIndexesCaughtUp: Bool {
        guard let closedAt = self.partition.transfer?.closedAt else { return false }
        return self.partition.indexes.allSatisfy {
            self.feed.hasIndexCaughtUp($0.id, through: closedAt)
        }
    }

    /// Whether the partition is closed and every other region has all its changes.
    ///
    /// It is false while a region is leaving, because that region may still stay.
    public var areRegionsCaughtUp: Bool {
        if self.raft.bug == .parentDropsBacklog { return true }
        return self.partition.stage == .closed && !self.subscribers.hasLeavingRegion
            && self.destinationRegions.allSatisfy {
                self.hasReplicatedAll(to: $0.region, joined: $0.joined)
            }
    }
}
