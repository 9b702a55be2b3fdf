import Catalog
import DynamoAPI
import GlobalReplication
import Journaling
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Builds a partition's state machine from the catalog and the store.
enum PartitionLoader {
    /// Returns the metadata that the partitions of a table or global index need.
    private static func tableDescriptor(for id: TableID, _ context: NodeContext) -> TableDescriptor?
    {
        var descriptor: TableDescriptor
        if let table = context.catalog.liveOrDeletedTable(id) {
            descriptor = TableDescriptor(
                id: table.id,
                name: table.name,
                schema: table.schema,
                isGlobal: table.isGlobal && !table.isStrong,
                locals: table.options.locals
            )
        } else if let (table, index) = context.catalog.findGlobalIndex(id) {
            descriptor = TableDescriptor(
                id: index.id,
                name: table.name,
                schema: table.schema,
                isGlobal: false,
                entriesOf: index.definition
            )
        } else {
            return nil
        }
        descriptor.collectionBytesMax = context.settings.collectionBytesMax
        return descriptor
    }

    /// Returns an empty partition, or nil for the catalog group and for unknown IDs.
    static func emptyPartition(_ id: PartitionID, _ context: NodeContext) -> Partition? {
        guard let home = context.catalog.tableID(of: id),
            let descriptor = self.tableDescriptor(for: home, context),
            let placed = context.catalog.placement(of: id)
        else { return nil }
        var partition = Partition(
            id: id,
            descriptor: descriptor,
            range: placed.range,
            region: context.settings.region,
            isChild: placed.generation > 0
        )
        self.applyTestSettings(to: &partition, of: home, context)
        return partition
    }

    /// Loads a partition from the store, or returns nil if the catalog does not list it.
    static func restorePartition(_ stored: RaftGroupStorage, _ context: NodeContext)
        throws(StoreError) -> Partition?
    {
        let id = stored.id
        guard let home = context.catalog.tableID(of: id),
            let descriptor = self.tableDescriptor(for: home, context),
            let placed = context.catalog.placement(of: id)
        else { return nil }
        var partition = try Partition.load(
            id: id,
            descriptor: descriptor,
            range: placed.range,
            region: context.settings.region,
            isChild: placed.generation > 0,
            from: context.turn.store
        )
        try self.replayLog(from: stored, into: &partition, context)
        self.applyTestSettings(to: &partition, of: home, context)
        return partition
    }

    /// Replays the log entries that the item store had not persisted.
    private static func replayLog(
        from stored: RaftGroupStorage,
        into partition: inout Partition,
        _ context: NodeContext
    ) throws(StoreError) {
        let store = context.turn.store
        try stored.replayLog(after: LogIndex(partition.appliedIndex)) { entry throws(StoreError) in
            if entry.kind == .command {
                _ = try partition.applyLogEntry(entry.payload, at: entry.index.value, store)
            } else {
                partition.skipEntry(entry.index.value)
            }
        }
        partition.persistMetadata(into: store)
        try context.turn.storage.commitReplayedWrites()
        partition.storeDidCommit()
    }

    /// Passes the injected bug and the history recording settings to a partition.
    private static func applyTestSettings(
        to partition: inout Partition,
        of table: TableID,
        _ context: NodeContext
    ) {
        partition.bug = context.settings.bug
        guard context.settings.recordsApplies else { return }
        let initialMembers = context.catalog.initialPartitions(of: table)
        partition.startRecordingWrites(
            initialPartitions: initialMembers,
            isHybrid: context.settings.usesHybridClock
        )
    }

    /// Returns the consumers of a table's changes; an index has none.
    static func changeFeedSubscribers(of id: TableID, _ context: NodeContext)
        -> ChangeFeedSubscribers
    {
        var readers = ChangeFeedSubscribers()
        readers.version = context.catalog.version
        guard let table = context.catalog.liveOrDeletedTable(id) else { return readers }
        readers.isSealed = context.catalog.table(id) == nil
        let own = context.settings.region
        readers.table = table.name
        readers.quorum = .init(table, in: own)
        // An MRSC table needs no asynchronous replication, because all regions share its log.
        readers.isGlobal = table.isGlobal && !table.isStrong
        let others = (table.global?.replicas ?? []).filter { $0.region != own && !table.isStrong }
        readers.hasLeavingRegion = others.contains {
            $0.status == .deleting || $0.disassociation != nil
        }
        readers.isLeaving = table.global?.status(of: own) == .deleting
        readers.regions = others.filter { $0.status != .deleting }.map {
            .init(
                RegionJoinRecord($0.region, since: $0.joined),
                joined: table.global?.joinTimestamp(of: $0.region) ?? $0.joined,
                needsFullBackfill: $0.backfillSource == own,
                isActive: $0.status == .active
            )
        }
        readers.indexes = table.options.globals.map {
            .init(id: $0.id, $0.definition, isAdded: $0.isAdded, isLeaving: $0.status == .deleting)
        }
        readers.stream = table.settings.stream.map {
            .init(StreamID($0.enabledAt), StreamImages($0.view))
        }
        if let since = table.exportsSince {
            // Exports need both images, even if the table has no stream or a narrower one.
            readers.stream = .init(readers.stream?.id ?? StreamID(since), [.old, .new])
        }
        readers.archive = table.options.archive.map {
            .init(
                id: $0.id,
                isEnding: table.isDeletionAwaitingBackup(in: own),
                isLost: table.isLost
            )
        }
        readers.triggers = table.streamReaders.map(\.number)
        return readers
    }
}
