import DataModel
import GlobalReplication
import PartitionStore
import Primitives
import Raft

/// Copies a partition's items to a region that cannot catch up from the log.
extension PartitionReplica {
    /// Starts a full backfill, for example after the region lost changes that it had acknowledged.
    func restartWithBackfill(_ index: Int, _ turn: inout EventLoopContext) {
        precondition(self.raft.isLeader, "only a leader starts a backfill")
        let start = self.partition.storeCursor
        self.feed.regions[index].stream.restart(from: start)
        self.feed.regions[index].remoteProgress = KeyRangeWatermarks()
        let early = exchange(&self.feed.regions[index].early, with: OutOfOrderChanges())
        self.feed.regions[index].early.isUnrecorded = early.isUnrecorded || !early.delivered.isEmpty
        self.applyKeyPauses(index, turn)
        self.feed.regions[index].backfill = RegionBackfill(
            besides: [],
            start: start,
            firstChunk: turn.random.next() >> 1
        )
        turn.scheduler.markDirty(self)
    }

    func sendBackfill(_ index: Int, _ turn: inout EventLoopContext) {
        guard var backfill = self.feed.regions[index].backfill,
            !self.feed.regions[index].stream.isPaused,
            backfill.inFlight == nil || backfill.retryAt <= turn.now
        else { return }
        guard let ledAt = self.latestTimeWithLease(turn) else { return }
        guard self.partition.keepsTombstonesCommitted else {
            // Retried until the log accepts it.
            if let proposal = self.partition.tombstoneProposal {
                _ = try? self.propose(proposal, &turn)
            }
            return
        }
        if backfill.inFlight?.isOnLink != true, !self.hasSendWindowSpace(index, &turn) { return }
        if backfill.inFlight == nil {
            do throws(StoreError) {
                backfill.inFlight = try self.readBackfillChunk(of: backfill, turn)
            } catch {
                turn.failure = error
                return
            }
            backfill.timeout = RaftGroupTiming.backfillRetry
        } else if backfill.retryAt > .zero {
            self.rotateDestinationNode(index, &turn)
            backfill.timeout = min(2 * backfill.timeout, RaftGroupTiming.backfillRetryMax)
        }
        guard var batch = backfill.inFlight?.batch,
            let node = self.chooseDestinationNode(for: index, &turn)
        else { return }
        backfill.retryAt = turn.now + backfill.timeout
        backfill.inFlight?.isOnLink = true
        self.feed.regions[index].backfill = backfill
        batch.sentAt = ledAt
        self.emitChangeBatch(
            batch,
            regionIndex: index,
            to: node,
            chunk: backfill.chunk,
            &turn
        )
    }

    /// Returns a recent time at which this replica certainly led, if there is one.
    ///
    /// A chunk carries that time, because a replaced leader still has items whose tombstones the
    /// region may have collected since.
    private func latestTimeWithLease(_ turn: EventLoopContext) -> Instant? {
        if self.hasLeaderLease(turn.peers, now: turn.now) { return turn.now }
        let nanoseconds = turn.now.since(Instant.zero + RaftGroupTiming.backfillLease)
        // Zero would mean that the chunk has no time.
        let recently = Instant(nanoseconds: max(nanoseconds, 1))
        return self.hasLeaderLease(turn.peers, now: recently) ? recently : nil
    }

    private func readBackfillChunk(
        of backfill: RegionBackfill,
        _ turn: EventLoopContext
    ) throws(StoreError) -> RegionBackfill.Chunk {
        precondition(backfill.inFlight == nil, "one backfill chunk is in flight at a time")
        precondition(
            self.partition.keepsTombstonesCommitted,
            "deletions leave tombstones before a backfill reads items"
        )
        let read = try self.partition.readBackfillChunk(
            after: backfill.after,
            bytesMax: RaftGroupLimits.batchBytes,
            excluding: backfill.excludedRegions,
            store: turn.store
        )
        let extent: ChangeBatch.ChangeSequenceRange =
            read.next == nil ? .backfilled(upTo: backfill.start.totals.changes) : .backfill
        return RegionBackfill.Chunk(
            batch: ChangeBatch(
                source: turn.settings.region,
                epoch: self.id.number,
                range: self.partition.range,
                extent: extent,
                changes: read.changes
            ),
            next: read.next,
            bytes: read.changes.reduce(0) { $0 + $1.size }
        )
    }

    func advanceBackfill(_ index: Int, _ turn: inout EventLoopContext) {
        guard var backfill = self.feed.regions[index].backfill,
            let sent = backfill.inFlight
        else { return }
        if let next = sent.next {
            backfill.after = next
            backfill.chunk += 1
            backfill.inFlight = nil
            self.feed.regions[index].backfill = backfill
            return
        }
        // Record the cursor, so that a new leader resumes here and the replica can become active.
        let record = self.feed.regions[index].makeOutboundCursor(backfill.start)
        let proposal = self.partition.makeReplicationCursorProposal(record)
        guard (try? self.propose(proposal, &turn)) != nil else { return }
        self.feed.regions[index].backfill = nil
        self.feed.regions[index].stream.restart(from: backfill.start)
    }
}
