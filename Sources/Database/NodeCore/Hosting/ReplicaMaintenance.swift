import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// The periodic work of partitions: change feeds, index readers and TTL.
enum ReplicaMaintenance {
    /// Runs the timers of replication, shared logs, indexes, streams and archives.
    static func runChangeFeedTimers(_ context: inout NodeContext) {
        if context.turn.scheduler.takeDueRelease(now: context.turn.now) {
            for case let group? in context.groups.partitions {
                group.releaseDelayedChanges(&context.turn)
            }
        }
        if context.timers.isPeriodicWorkDue(everySlots: 25) {
            context.groups.runReplicationTimers(&context.turn)
        }
        if context.features.hasStrongTables, context.timers.isPeriodicWorkDue(everySlots: 2) {
            // A voter runs its timers when it is flushed.
            for case let group? in context.groups.partitions where group.needsVoterFlush {
                context.turn.scheduler.markDirty(group)
            }
        }
        guard context.timers.isPeriodicWorkDue(everySlots: 5) else { return }
        if context.timers.isPeriodicWorkDue(everySlots: 25) {
            self.reconcileIndexReaders(&context)
            context.groups.enforceStreamRetention(
                bytesMax: context.settings.streamBytesMax,
                &context.turn
            )
        }
        for case let group? in context.groups.partitions {
            group.scheduleIndexUpdates(&context.turn)
        }
        if context.features.hasBackups {
            ArchiveController.advanceArchiveWatermarks(context.groups, &context.turn)
        }
    }

    /// The maximum number of partitions whose TTL sweeps advance in one step.
    private static let expirySlotsMax = 32

    /// Advances the TTL sweeps of the partitions that this node leads.
    static func sweepExpiredItems(_ context: inout NodeContext) {
        guard context.timers.isPeriodicWorkDue(everySlots: 5) else { return }
        let isImmediate = context.settings.isImmediate
        Self.sweepPartitionsWithTTL(&context) { group, attribute, turn in
            // A sweep must not race with a test that writes an expired item and reads it back.
            if isImmediate { group.deferFirstTTLSweep(&turn) }
            return group.sweepExpiredItems(by: attribute, keepsRecentWrites: isImmediate, &turn)
        }
    }

    static func advanceTTLSweep(_ request: TTLSweepRequest, _ context: inout NodeContext) {
        Self.sweepPartitionsWithTTL(&context) { $0.advanceTTLSweep(request, by: $1, &$2) }
    }

    /// Calls `sweep`, which returns whether it had work, with each replica and its TTL attribute.
    private static func sweepPartitionsWithTTL(
        _ context: inout NodeContext,
        _ sweep: (PartitionReplica, [UInt8], inout EventLoopContext) -> Bool
    ) {
        // Without a catalog leader, this node cannot know that TTL is still enabled.
        guard context.isReady else { return }
        var left = Self.expirySlotsMax
        // Iterate by index to avoid copying thousands of tables without TTL.
        for position in context.catalog.tables.indices
        where left > 0 && context.catalog.tables[position].options.timeToLive?.status == .enabled {
            let table = context.catalog.tables[position]
            guard let attribute = table.options.timeToLive?.attribute,
                table.isServing(in: context.settings.region)
            else { continue }
            for partition in context.catalog.partitions(of: table.id) where left > 0 {
                guard let group = context.groups[partition: partition.id] else { continue }
                if sweep(group, attribute, &context.turn) { left -= 1 }
            }
            context.admission.usage.recordTTLDeletions(
                context.turn.takeExpiredItemCount(),
                of: table.id
            )
        }
    }

    /// Makes local leaders feed exactly the indexes that the catalog lists.
    private static func reconcileIndexReaders(_ context: inout NodeContext) {
        for position in context.catalog.tables.indices
        where !context.catalog.tables[position].options.globals.isEmpty {
            for partition in context.catalog.raftGroups(of: context.catalog.tables[position].id) {
                context.groups[partition: partition.id]?.reconcileIndexReaders(&context.turn)
            }
        }
    }
}
