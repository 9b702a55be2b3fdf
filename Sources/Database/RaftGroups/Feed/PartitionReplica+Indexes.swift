import DataModel
import GlobalReplication
import PartitionStore
public import Placement
public import Primitives
import Raft

/// Sends a partition's changes to the global indexes of its table.
extension PartitionReplica {
    // MARK: Readers

    /// Starts and stops index maintenance on the leader to match the catalog.
    public func reconcileIndexReaders(_ turn: inout EventLoopContext) {
        guard self.isReadyLeader else { return }
        let partition = self.partition
        let wanted = self.subscribers.indexes
        guard !self.isFullyConsumed else { return self.feed.indexes = [] }
        guard !wanted.isEmpty || !partition.indexes.isEmpty else { return }
        for index in partition.indexes {
            if wanted.contains(where: { $0.id == index.id }) {
                if !self.feed.indexes.contains(where: { $0.id == index.id }) {
                    let applied = self.raft.appliedIndex.value
                    self.feed.indexes.append(
                        GlobalIndexUpdater(index, applied: applied, now: turn.now)
                    )
                    turn.scheduler.markDirty(self)
                }
            } else if partition.maintainsIndex(index.id),
                self.subscribers.version >= index.id.version
            {
                // The catalog is new enough to prove that the index was deleted.
                self.feed.indexes.removeAll { $0.id == index.id }
                _ = try? self.propose(partition.makeDropIndexProposal(index.id), &turn)
            }
        }
        self.applyIndexPauses(&turn)
        for index in wanted where !index.isLeaving && !partition.maintainsIndex(index.id) {
            let proposal = partition.makeStartIndexProposal(
                index.id,
                definition: index.definition,
                isAdded: index.isAdded
            )
            guard (try? self.propose(proposal, &turn)) != nil else { return }
        }
    }

    private func findIndexUpdater(for index: TableID) -> Int? {
        self.feed.indexes.firstIndex { $0.id == index }
    }

    // MARK: Sending

    /// Returns the indexes for which to call `sendIndexUpdates` and then `recordIndexCursor`.
    public func indexesToUpdate(_ turn: inout EventLoopContext) -> [TableID] {
        guard !self.partition.indexes.isEmpty, self.raft.isLeader, self.isReadyLeader else {
            return []
        }
        func hasAllIndexUpdaters(_ partition: inout Partition) -> Bool {
            partition.allIndexesHaveUpdaters { id in self.feed.indexes.contains { $0.id == id } }
        }
        if !hasAllIndexUpdaters(&self.partition) { self.reconcileIndexReaders(&turn) }
        return self.feed.indexes.map(\.id)
    }

    /// Sends an index its next batch, or resends the parts that found no leader.
    public func sendIndexUpdates(_ id: TableID, _ map: PartitionMap, _ turn: inout EventLoopContext)
    {
        guard let slot = self.findIndexUpdater(for: id) else { return }
        // Changes of an item must not overtake those that an ancestor still has.
        guard !self.lineage.awaitsIndexes || turn.settings.bug == .heirOvertakesIndex else {
            return self.recordIndexBacklogArrival(slot, now: turn.now)
        }
        if let flight = self.feed.indexes[slot].inFlight,
            flight.parts.contains(where: { $0.state == .stalled && !map.isServing($0.partition) })
        {
            // The index was repartitioned, so rebuild the batch as a new leader would.
            turn.indexLimiter.releaseBatch(flight.sequence)
            self.feed.indexes[slot].inFlight = nil
        }
        if self.feed.indexes[slot].inFlight == nil {
            do throws(StoreError) {
                try self.prepareIndexBatch(slot, map, &turn)
            } catch {
                turn.failure = error
                return
            }
        }
        self.recordIndexBacklogArrival(slot, now: turn.now)
        guard let flight = self.feed.indexes[slot].inFlight,
            flight.parts.contains(where: { $0.state == .stalled })
        else { return }
        // Retry on the next tick.
        turn.scheduler.flushLater(self)
        guard flight.retryAt <= turn.now,
            flight.isAdmitted
                || turn.indexLimiter.tryAdmitBatch(
                    flight.sequence,
                    bytes: flight.bytes,
                    now: turn.now
                )
        else { return }
        self.feed.indexes[slot].inFlight!.isAdmitted = true
        self.feed.indexes[slot].inFlight!.retryAt = turn.now + flight.retryDelay
        self.feed.indexes[slot].inFlight!.retryDelay =
            min(2 * flight.retryDelay, RaftGroupTiming.indexRetryMax)
        for (number, part) in flight.parts.enumerated() where part.state == .stalled {
            let origin = FeedBatchPartID(
                source: self.id,
                index: id,
                sequence: flight.sequence,
                part: number
            )
            turn.emitOutput(.feed(origin, .index(part.batch), part.partition, self))
        }
    }

    private func recordIndexBacklogArrival(_ slot: Int, now: Instant) {
        let read = self.feed.indexes[slot].inFlight?.upTo ?? self.feed.indexes[slot].read
        guard self.feed.indexes[slot].phase == .following else { return }
        self.feed.indexes[slot].unread
            .recordLogProgress(read: read, last: self.raft.appliedIndex.value, now: now)
    }

    func setIndexDeliveryState(
        _ state: FeedDeliveryState,
        of origin: FeedBatchPartID,
        index: TableID
    ) {
        guard let slot = self.findIndexUpdater(for: index),
            let flight = self.feed.indexes[slot].inFlight, flight.sequence == origin.sequence,
            flight.parts.indices.contains(origin.part)
        else { return }
        self.feed.indexes[slot].inFlight!.parts[origin.part].state = state
    }

    func handleIndexUpdateResult(
        _ origin: FeedBatchPartID,
        of index: TableID,
        isApplied isIn: Bool,
        _ turn: inout EventLoopContext
    ) {
        guard let slot = self.findIndexUpdater(for: index),
            self.feed.indexes[slot].inFlight?.sequence == origin.sequence
        else { return }
        self.setIndexDeliveryState(isIn ? .done : .stalled, of: origin, index: index)
        if self.feed.indexes[slot].inFlight!.parts.allSatisfy({ $0.state == .done }) {
            self.completeIndexBatch(slot, &turn)
        }
        turn.scheduler.markDirty(self)
    }

    // MARK: Reading

    /// Reads an index's next batch, if there is one.
    private func prepareIndexBatch(_ slot: Int, _ map: PartitionMap, _ turn: inout EventLoopContext)
        throws(StoreError)
    {
        let reader = self.feed.indexes[slot]
        let partition = self.partition
        switch reader.phase {
        case .following: try self.prepareIndexChanges(slot, map, &turn)
        case .backfilling(let after):
            guard partition.storeCursor.index >= reader.start else { return }
            let part = try partition.readIndexBackfillChunk(
                reader.definition,
                after: after,
                bytesMax: RaftGroupLimits.batchBytes,
                recordsMax: turn.settings.indexBackfillRecords,
                turn.store
            )
            self.startIndexBatch(slot, part.changes, .backfill, next: part.next, map, &turn)
        case .closing:
            let extent = IndexUpdateBatch.BackfillOrLogChanges.changes(upTo: reader.start)
            let range = partition.range
            let parts = (map.partitions(of: reader.id) ?? []).map { partition in
                GlobalIndexUpdater.InFlightBatch.PartitionBatch(
                    partition: partition.id,
                    batch: IndexUpdateBatch(
                        source: self.id,
                        range: range,
                        extent: extent,
                        changes: []
                    )
                )
            }
            self.startIndexBatch(slot, parts, upTo: reader.start, next: nil, &turn)
        case .closed:
            let skips = turn.settings.bug == .indexBackfillSkips
            let read = skips ? partition.storeCursor.index : reader.start
            let proposal = partition.makeIndexCursorProposal(for: reader.id, upTo: read)
            guard (try? self.propose(proposal, &turn)) != nil else { return }
            precondition(reader.inFlight == nil, "a backfill ends with no batch in flight")
            self.feed.indexes[slot].phase = .following
            self.feed.indexes[slot].read = read
            self.feed.indexes[slot].recorded = read
            self.feed.indexes[slot].catchUpTarget = self.raft.appliedIndex.value
        }
    }

    private func prepareIndexChanges(
        _ slot: Int,
        _ map: PartitionMap,
        _ turn: inout EventLoopContext
    ) throws(StoreError) {
        precondition(
            self.feed.indexes[slot].phase == .following,
            "an index follows the log only after its backfill"
        )
        let applied = self.raft.appliedIndex
        let read = self.feed.indexes[slot].read
        guard read < applied.value, self.feed.indexes[slot].blockedAt != read + 1 else { return }
        var collector = IndexChangeCollector(
            self.feed.indexes[slot].definition,
            self.partition.descriptor.schema,
            after: read,
            bytesMax: RaftGroupLimits.batchBytes
        )
        collector.bug = turn.settings.bug
        collector.receivedAt = self.feed.indexes[slot].unread.oldest ?? turn.now
        var inherited = 0
        var blockedAt: UInt64?
        try self.feed.readEntries(
            from: read + 1,
            through: applied,
            bytesMax: RaftGroupLimits.batchBytes,
            self.stored.log
        ) { (index, payload) throws(StoreError) in
            if self.feed.indexes[slot].isPaused,
                try self.isBlockedByIndexPause(payload, at: index, slot: slot)
            {
                blockedAt = index
                return false
            }
            try collector.collectLogEntry(payload, at: index)
            if index <= self.feed.indexes[slot].inheritedThrough {
                inherited = collector.committedAt.count
            }
            return !collector.isFull
        }
        precondition(
            collector.lastReadIndex <= applied.value,
            "an index receives only applied entries"
        )
        precondition(
            blockedAt == nil || blockedAt == collector.lastReadIndex + 1,
            "a paused index stops right before the held entry"
        )
        self.feed.indexes[slot].blockedAt = blockedAt
        guard collector.lastReadIndex > read else { return }
        let changes = collector.changes
        guard !changes.isEmpty else {
            self.feed.indexes[slot].read = collector.lastReadIndex
            if collector.lastReadIndex < applied.value { turn.scheduler.flushLater(self) }
            return
        }
        self.startIndexBatch(
            slot,
            changes,
            .changes(upTo: collector.lastReadIndex),
            next: nil,
            map,
            &turn
        )
        self.feed.indexes[slot].inFlight?.committedAt = Array(collector.committedAt[inherited...])
        self.feed.indexes[slot].inFlight?.hasInheritedWrites = inherited > 0
    }

    /// Whether a paused index must wait before an entry.
    private func isBlockedByIndexPause(_ payload: [UInt8]?, at entry: UInt64, slot: Int)
        throws(StoreError)
        -> Bool
    {
        precondition(self.feed.indexes[slot].isPaused, "only a paused index holds entries")
        guard let payload, entry > self.feed.indexes[slot].released else { return false }
        return try LoggedChange.decodeAll(in: payload, at: entry)
            .contains { $0.affectsIndex(self.feed.indexes[slot].definition) }
    }

    /// Splits changes by index partition and makes them the batch in flight.
    private func startIndexBatch(
        _ slot: Int,
        _ changes: [IndexChange],
        _ extent: IndexUpdateBatch.BackfillOrLogChanges,
        next: ItemKey?,
        _ map: PartitionMap,
        _ turn: inout EventLoopContext
    ) {
        precondition(
            (extent == .backfill) == (self.feed.indexes[slot].phase != .following),
            "the kind of a batch matches the phase of its index"
        )
        var parts: [GlobalIndexUpdater.InFlightBatch.PartitionBatch] = []
        let (index, range) = (self.feed.indexes[slot].id, self.partition.range)
        for change in changes {
            guard let partition = map.partition(of: index, holding: change.key) else {
                return
            }
            if let known = parts.firstIndex(where: { $0.partition == partition.id }) {
                parts[known].batch.changes.append(change)
            } else {
                let batch = IndexUpdateBatch(
                    source: self.id,
                    range: range,
                    extent: extent,
                    changes: [change]
                )
                parts.append(.init(partition: partition.id, batch: batch))
            }
        }
        var upTo: UInt64 = 0
        if case .changes(let index) = extent { upTo = index }
        self.startIndexBatch(slot, parts, upTo: upTo, next: next, &turn)
    }

    private func startIndexBatch(
        _ slot: Int,
        _ parts: [GlobalIndexUpdater.InFlightBatch.PartitionBatch],
        upTo: UInt64,
        next: ItemKey?,
        _ turn: inout EventLoopContext
    ) {
        precondition(self.feed.indexes[slot].inFlight == nil, "an index has one batch in flight")
        precondition(self.feed.indexes[slot].phase != .closed, "a closed backfill sends nothing")
        self.feed.indexes[slot].inFlight = .init(
            sequence: turn.nextBatchNumber(),
            upTo: upTo,
            next: next,
            committedAt: [],
            parts: parts
        )
        guard parts.isEmpty else { return }
        // This backfill batch has no entries. Read the next one on the next tick, to bound the work
        // per turn.
        self.completeIndexBatch(slot, &turn)
        turn.scheduler.flushLater(self)
    }

    /// Advances an index's cursor or phase after all parts of its batch were applied.
    private func completeIndexBatch(_ slot: Int, _ turn: inout EventLoopContext) {
        guard let flight = self.feed.indexes[slot].inFlight else { return }
        self.feed.indexes[slot].inFlight = nil
        turn.indexLimiter.releaseBatch(flight.sequence)
        switch self.feed.indexes[slot].phase {
        case .backfilling:
            precondition(flight.upTo == 0, "a backfill batch covers no log entries")
            self.feed.indexes[slot].phase =
                flight.next.map { .backfilling(after: $0) } ?? .closing
        case .closing: self.feed.indexes[slot].phase = .closed
        case .closed: break
        case .following:
            precondition(flight.upTo > self.feed.indexes[slot].read, "a batch advances the cursor")
            self.feed.indexes[slot].read = flight.upTo
            self.feed.indexes[slot].unrecorded += 1
            let id = self.feed.indexes[slot].id
            turn.indexLag.recordApplied(to: id, committedAt: flight.committedAt, now: turn.now)
            if flight.hasInheritedWrites { turn.indexLag.latestGap = turn.now }
        }
    }

    /// Proposes an index's cursor, from which the log is retained.
    public func recordIndexCursor(
        _ id: TableID,
        isUrgent: Bool = false,
        _ turn: inout EventLoopContext
    ) {
        guard let slot = self.findIndexUpdater(for: id) else { return }
        let reader = self.feed.indexes[slot]
        let isOld = isUrgent || turn.now.since(reader.recordedAt) >= RaftGroupTiming.indexRecord
        let isFar =
            reader.read - min(reader.recorded, reader.read) >= turn.settings.logRetained / 4
        guard reader.phase == .following, reader.read > reader.recorded,
            isFar || isOld && reader.unrecorded > 0
        else { return }
        var reached = reader.read
        if turn.settings.bug == .indexRecordedEarly, let flight = reader.inFlight {
            reached = flight.upTo
        }
        let proposal = self.partition.makeIndexCursorProposal(for: id, upTo: reached)
        guard (try? self.propose(proposal, &turn)) != nil else { return }
        self.feed.indexes[slot].recorded = reader.read
        self.feed.indexes[slot].recordedAt = turn.now
        self.feed.indexes[slot].unrecorded = 0
    }

    /// Evicts the cached entries that every reader has read.
    public func trimChangeFeedCache() { self.feed.trimCache() }

    /// Schedules a flush if any index has pending work.
    public func scheduleIndexUpdates(_ turn: inout EventLoopContext) {
        guard !self.feed.indexes.isEmpty else { return }
        let applied = self.raft.appliedIndex.value
        if self.feed.indexes.contains(where: { $0.hasPendingWork(applied: applied) }) {
            turn.scheduler.markDirty(self)
        }
    }

    // MARK: Progress

    /// Returns whether the indexes contain the items that a new table replica loaded into this
    /// partition.
    public func hasIndexedInitialLoad(_ indexes: [TableID]) -> Bool {
        let goal = self.backfilledAt ?? self.raft.appliedIndex.value
        self.backfilledAt = goal
        return indexes.allSatisfy {
            self.feed.hasIndexCaughtUp($0, through: goal) || self.isIndexPaused($0)
        }
    }

    /// Whether an index has its backfill, and the writes that were applied during the backfill.
    public func isIndexCaughtUp(_ index: TableID) -> Bool {
        guard let slot = self.findIndexUpdater(for: index) else { return false }
        return self.feed.hasIndexCaughtUp(index, through: self.feed.indexes[slot].catchUpTarget)
            || self.isIndexPaused(index)
    }

    /// Whether an index has its backfill and is paused, so that nothing may wait for it.
    private func isIndexPaused(_ index: TableID) -> Bool {
        self.feed.indexes.contains { $0.id == index && $0.isPaused && $0.phase == .following }
    }

    /// Whether the global indexes are known to contain the log up to and including `entry`.
    ///
    /// An index that is being backfilled does not count, because clients cannot read it yet.
    /// Neither does a paused one.
    public func indexesHaveApplied(through entry: UInt64) -> Bool {
        guard !self.isFullyConsumed else { return true }
        return self.partition.indexes.allSatisfy { index in
            guard let slot = self.findIndexUpdater(for: index.id) else {
                return !index.isBackfilled || index.cursor >= entry
            }
            return self.feed.indexes[slot].phase != .following
                || self.feed.indexes[slot].read >= entry || self.feed.indexes[slot].isPaused
        }
    }

    /// The last applied entry, unless the global indexes already contain it.
    public var lastUnindexedEntry: UInt64? {
        let applied = self.raft.appliedIndex.value
        return self.indexesHaveApplied(through: applied) ? nil : applied
    }

    /// The progress of each index.
    public var indexProgress: [IndexProgress] {
        let applied = self.raft.appliedIndex.value
        return self.feed.indexes.map { reader in
            let phase =
                switch reader.phase {
                case .backfilling: "is backfilled"
                case .closing, .closed: "is about to follow"
                case .following: "follows"
                }
            return IndexProgress(
                id: reader.id,
                backlogEntries: applied - min(applied, reader.read),
                oldest: reader.inFlight?.committedAt.first,
                isBackfilling: reader.phase != .following,
                backfilledTo: reader.backfilledTo,
                isDrained: reader.phase == .following && reader.inFlight == nil
                    && reader.read == applied,
                text: "\(reader.definition.name) \(phase) from \(reader.start), read \(reader.read)"
                    + (reader.inFlight == nil ? "" : ", a batch in flight")
            )
        }
    }

    // MARK: At the index

    /// Returns whether this index replica has applied its backfill, and caches the result.
    ///
    /// An index becomes active once its leaders have the backfill. A lagging replica must not serve
    /// reads, because it would omit items that have always existed.
    public func refreshIsIndexBackfilled(isExpected: Bool) -> Bool {
        self.holdsBackfill = !isExpected || self.partition.hasBackfill
        return self.holdsBackfill
    }
}
