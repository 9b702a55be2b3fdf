import DataModel
import GlobalReplication
public import PartitionStore
public import Primitives
import Raft

/// A reader of a partition's changes for which changes can be listed and delivered.
public enum FeedDestination: Hashable, Sendable {
    case region(RegionID)
    /// A global index, and the log entry that started it in this partition.
    case index(name: String, start: UInt64)
    case stream
}

/// Lists the changes that a destination lacks, and lets chosen ones through a pause.
extension PartitionReplica {
    /// The destinations that follow the log, which excludes those in a backfill.
    ///
    /// A stream lacks nothing unless it is paused.
    public var destinations: [FeedDestination] {
        self.feed.regions.filter { $0.backfill == nil }.map { .region($0.region) }
            + self.feed.indexes.filter { $0.phase == .following }.map(\.destination)
            + (self.feed.streamHold?.position == nil ? [] : [.stream])
    }

    /// The destinations that still receive the items which existed before them.
    public var backfilling: [FeedDestination] {
        self.feed.regions.filter { $0.backfill != nil }.map { .region($0.region) }
            + self.feed.indexes.filter { $0.phase != .following }.map(\.destination)
    }

    /// Returns the changes in some log entries that a destination lacks, in log order.
    ///
    /// It stops after the entry that reaches `limit` changes or uses up the `budget` of bytes.
    public func pendingChanges(
        for destination: FeedDestination,
        in entries: ClosedRange<UInt64> = 0...UInt64.max,
        limit: Int,
        budget: inout Int
    ) throws(StoreError) -> (changes: [LoggedChange], isComplete: Bool) {
        guard let first = self.firstPendingEntry(for: destination) else { return ([], true) }
        let from = max(first, entries.lowerBound)
        guard from <= entries.upperBound else { return ([], true) }
        var found: [LoggedChange] = []
        let isComplete = try self.scanLoggedChanges(from: from, budget: &budget) { entry, changes in
            found += changes.filter { self.isChangePending($0, for: destination) == true }
            guard found.count < limit, entry < entries.upperBound else { return nil }
            // Early deliveries can fill most of the log behind a paused item.
            guard case .region(let region) = destination, let last = changes.last?.totals?.after,
                let run = self.findReplicator(for: region)?.early.delivered.findRange(
                    containing: last.changes
                )
            else { return entry + 1 }
            return max(entry + 1, run.lastEntry)
        }
        return (found, isComplete)
    }

    private func findReplicator(for region: RegionID) -> RegionReplicator? {
        self.feed.regions.first { $0.region == region && $0.backfill == nil }
    }

    private func firstPendingEntry(for destination: FeedDestination) -> UInt64? {
        switch destination {
        case .region(let region):
            self.findReplicator(for: region).map { $0.stream.acknowledged.index + 1 }
        case .index: self.feed.indexes.first { $0.destination == destination }.map { $0.read + 1 }
        case .stream:
            // The log before the first shard may be compacted.
            self.feed.streamHold?.position.flatMap { hidden in
                self.partition.streamedFrom.map { max(hidden.entry, $0 + 1) }
            }
        }
    }

    /// Whether a destination is to get a change and has not applied it; nil if it is gone.
    public func isChangePending(_ change: LoggedChange, for destination: FeedDestination) -> Bool? {
        switch destination {
        case .region(let region):
            guard let reader = self.findReplicator(for: region) else { return nil }
            guard let ordinal = change.totals?.after.changes else { return false }
            return ordinal > reader.stream.acknowledged.totals.changes
                && reader.early.delivered.findRange(containing: ordinal) == nil
        case .index:
            return self.feed.indexes.first { $0.destination == destination }
                .map { change.position.entry > $0.read && change.affectsIndex($0.definition) }
        case .stream:
            guard let hidden = self.feed.streamHold?.position else { return false }
            return change.isStreamed && change.position >= hidden
        }
    }

    /// Lets changes that a destination lacks through its pause; repeating this has no effect.
    ///
    /// An index or a stream also gets all earlier changes.
    public func releasePausedChanges(
        _ changes: [LoggedChange],
        to destination: FeedDestination,
        _ turn: inout EventLoopContext
    ) {
        guard let last = changes.map(\.position).max() else { return }
        switch destination {
        case .region(let region): self.releasePausedChanges(changes, to: region, &turn)
        case .index:
            guard
                let index = self.feed.indexes.firstIndex(where: { $0.destination == destination }),
                self.feed.indexes[index].released < last.entry
            else { return }
            self.feed.indexes[index].released = last.entry
            self.feed.indexes[index].blockedAt = nil
            turn.scheduler.markDirty(self)
        case .stream:
            guard let hidden = self.feed.streamHold?.position, hidden <= last else { return }
            self.feed.streamHold?.position = last.next
            self.applyStreamPause(&turn)
        }
    }

    private func releasePausedChanges(
        _ changes: [LoggedChange],
        to region: RegionID,
        _ turn: inout EventLoopContext
    ) {
        // Replication without an encryption key is impossible, not paused.
        guard
            !turn.peers.keylessTables.contains(
                TableReplicationPause(of: self.subscribers.table, to: region)
            ),
            let index = self.feed.regions.firstIndex(where: { $0.region == region })
        else { return }
        for change in changes {
            // The ordered stream has already sent the changes that it has read.
            guard let ordinal = change.totals?.after.changes,
                ordinal > self.feed.regions[index].stream.read.totals.changes,
                self.feed.regions[index].early.isUnsent(ordinal),
                self.feed.regions[index].early.batches.count < RaftGroupLimits.earlyBatchesQueued
            else { continue }
            self.feed.regions[index].early.enqueue(change, &turn.random)
            turn.scheduler.markDirty(self)
        }
    }
}

extension GlobalIndexUpdater {
    fileprivate var destination: FeedDestination {
        .index(name: self.definition.name, start: self.start)
    }
}
