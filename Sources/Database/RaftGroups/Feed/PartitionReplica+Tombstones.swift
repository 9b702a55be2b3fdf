public import GlobalReplication
import PartitionStore
public import Primitives

/// Collects a global table's tombstones once no delayed write can resurrect their items.
extension PartitionReplica {
    /// Scans the next slice of the partition for tombstones older than `before`.
    public func sweepTombstones(
        before: UInt64,
        every period: Nanoseconds,
        _ turn: inout EventLoopContext
    ) {
        // The period may have become shorter.
        self.tombstoneSweep.nextAt = min(self.tombstoneSweep.nextAt, turn.now + period)
        guard self.partition.tombstoneCount > 0, self.isReadyLeader,
            self.tombstoneSweep.nextAt <= turn.now, !self.subscribers.hasLeavingRegion,
            self.acceptsWrites,
            !self.lineage.awaitsRegions,
            self.horizon == nil || self.pollTombstonePurgeBarrier(&turn)
        else { return }
        let partition = self.partition
        do throws(StoreError) {
            let found = try partition.tombstonesToCollect(
                before: min(before, self.horizon?.time ?? before),
                after: self.tombstoneSweep.after,
                turn.store
            )
            if let proposal = found.proposal {
                // Query other regions only once an old tombstone is found.
                guard self.horizon != nil || turn.settings.bug == .tombstoneDroppedByAge else {
                    self.horizon = TombstonePurgeBarrier(
                        time: before,
                        changes: partition.totals.changes,
                        query: turn.random.next()
                    )
                    return
                }
                guard (try? self.propose(proposal, &turn)) != nil else { return }
                self.tombstonesCollectedAt = turn.now
            }
            self.tombstoneSweep.after = found.next
            if found.next == nil {
                self.tombstoneSweep.nextAt = turn.now + period
                self.horizon = nil
            }
        } catch {
            turn.failure = error
        }
    }

    /// Allows for the collections of former leaders and of parents, whose times are not stored.
    func assumeTombstonesCollected(until now: Instant) {
        let hasHeldItems = self.partition.newestTimestamp != .zero
        if hasHeldItems { self.tombstonesCollectedAt = now }
    }

    /// Returns whether a backfill chunk may hold an item whose tombstone has been collected.
    ///
    /// A frozen node can delay a chunk for any time, and a chunk has no ordinals that show its age.
    /// A collection waits until no region is backfilling (``localChangeCount(for:_:)``), so a chunk
    /// that was sent after it is safe. If an earlier one is still needed, its sender repeats it.
    public func isOutdatedBackfill(_ batch: ChangeBatch) -> Bool {
        // The last release sends no time.
        batch.copiesItems && batch.sentAt > .zero && batch.sentAt < self.tombstonesCollectedAt
    }

    /// Returns whether the horizon is reached, and queries the regions that have not confirmed it.
    private func pollTombstonePurgeBarrier(_ turn: inout EventLoopContext) -> Bool {
        precondition(!self.subscribers.hasLeavingRegion, "tombstones stay while a region leaves")
        precondition(!self.lineage.awaitsRegions, "tombstones stay while a parent replicates")
        guard let horizon = self.horizon else { return false }
        let (inbound, range) = (self.partition.inbound, self.partition.range)
        let awaited = self.feed.regions.indices.filter {
            !horizon.hasReceivedAllWrites(from: self.feed.regions[$0], in: range, cursors: inbound)
        }
        guard !awaited.isEmpty, horizon.nextQueryAt <= turn.now else { return awaited.isEmpty }
        self.horizon?.nextQueryAt = turn.now + RaftGroupTiming.horizonRetry
        let query = ChangeBatch(
            source: turn.settings.region,
            epoch: self.id.number,
            range: range,
            extent: .query,
            changes: []
        )
        for index in awaited {
            let reader = self.feed.regions[index]
            // Pick any node, because the last known leader may be down.
            guard horizon.canRequestChangeCount(reader), !reader.stream.isPaused,
                let node = turn.peers.randomConnectedNode(in: reader.region, &turn.random)
            else { continue }
            self.emitChangeBatch(query, regionIndex: index, to: node, chunk: horizon.query, &turn)
        }
        return false
    }

    /// Returns the number of local changes for a region's horizon query.
    ///
    /// It returns nil while changes outside that count may still be in flight to the region.
    public func localChangeCount(for region: RegionID, _ turn: EventLoopContext) -> UInt64? {
        guard self.hasLeaderLease(turn.peers, now: turn.now), !self.lineage.awaitsRegions,
            self.feed.regions.contains(where: { $0.region == region && $0.backfill == nil })
        else { return nil }
        return self.partition.pending.totals.changes
    }
}
