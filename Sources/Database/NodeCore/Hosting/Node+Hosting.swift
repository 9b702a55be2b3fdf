import Catalog
import DynamoAPI
import GlobalReplication
import Journaling
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Creates, restores and drops the replicas that a node hosts.
extension Node {
    /// Restores all replicas from the store, or creates the catalog's replica if the store is
    /// empty.
    mutating func restoreGroups() throws(StoreError) {
        guard let identity = self.identity else { return }
        guard StoredGroup(.catalog, self.turn.storage).metadata != nil else {
            // A later node or incarnation learns the membership from the catalog leader.
            let isInitialMember = self.settings.layout.member(identity.node).isInitialMember
            let isFirst = isInitialMember && identity.incarnation == 1
            _ = self.createReplica(.catalog, members: isFirst ? DesiredMembership(ofCatalog: self.catalog).members : .none)
            return
        }
        try self.restorePreservedCatalog()
        _ = try self.restoreGroup(.catalog, as: identity)
        for (partition, _) in self.catalog.placed {
            guard let replica = self.ownReplica(of: partition.id) else { continue }
            if StoredGroup(partition.id, self.turn.storage).metadata != nil {
                _ = try self.restoreGroup(partition.id, as: replica)
            } else {
                // The command was applied, but the turn that created the replica was not committed.
                // Bootstrapping again is equivalent to replaying it.
                _ = self.bootstrapPartition(partition)
            }
        }
        // The process may have died right after installing a catalog snapshot.
        self.catalogWasReplaced = self.turn.storage.journal.groups.contains { self.groups[$0] == nil }
    }

    /// Returns the ID of the group's replica that the catalog assigns to this node, if any.
    func ownReplica(of id: PartitionID) -> ReplicaID? {
        self.identity.flatMap { self.catalog.replica(of: id, on: $0) }
    }

    /// Reads one replica back from the store; it must not be hosted yet.
    private mutating func restoreGroup(
        _ id: PartitionID,
        as identity: ReplicaID
    ) throws(StoreError) -> GroupReplica? {
        let stored = StoredGroup(id, self.turn.storage)
        guard stored.metadata?.isInstalling != true else {
            // A snapshot was interrupted: the replica restarts empty but keeps its vote.
            stored.eraseKeepingVote()
            return self.hostReplica(stored, identity, stored.voteOnlyState, self.emptyPartition(id))
        }
        if id == .catalog {
            let (applied, saved) = try self.restoreCatalog(stored)
            let replica = try stored.restoreRaftState(applied: applied)
            let group = self.hostReplica(stored, identity, replica, nil)
            self.groups.catalog?.restored(savedThrough: saved)
            return group
        }
        let partition = try self.restorePartition(stored)
        let replica = try stored.restoreRaftState(applied: LogIndex(partition?.appliedIndex ?? 0))
        return self.hostReplica(stored, identity, replica, partition)
    }

    /// Creates and hosts a replica; `partition` is nil for the catalog and for a removed partition.
    private mutating func hostReplica(
        _ stored: StoredGroup,
        _ identity: ReplicaID,
        _ restored: RestoredRaftState,
        _ partition: Partition?
    ) -> GroupReplica {
        let group: GroupReplica
        if let partition {
            let replica = PartitionReplica(stored, identity, restored, partition, &self.turn)
            replica.setInitialReaders(self.subscribers(of: replica.home))
            replica.setLineage(ReplicaLineage(of: replica.id, self.catalog))
            self.features.recordUse(replica)
            group = replica
        } else if stored.id == .catalog {
            group = CatalogReplica(stored, identity, restored, &self.turn)
        } else {
            group = GroupReplica(stored, identity, restored, &self.turn)
        }
        self.groups.insert(group, &self.turn)
        return group
    }

    // MARK: Creating replicas

    /// Creates a replica with an empty log, or restores it if the store has any of its state.
    ///
    /// A replica must never forget its vote or acknowledged entries, even if the catalog forgot the
    /// replica.
    mutating func createReplica(_ id: PartitionID, members: Configuration) -> GroupReplica? {
        guard let identity = self.ownReplica(of: id), !self.erased.contains(id) else { return nil }
        let stored = StoredGroup(id, self.turn.storage)
        do throws(StoreError) {
            if stored.metadata != nil { return try self.restoreGroup(id, as: identity) }
        } catch {
            self.turn.failure = error
            return nil
        }
        let group = self.hostReplica(stored, identity, .fresh(members), self.emptyPartition(id))
        group.bootstrap(with: members)
        return group
    }

    /// Returns the local replica that a message addresses.
    ///
    /// If the catalog assigns it here but it does not exist yet, it is created without members and
    /// learns them from its leader.
    mutating func findOrCreateReplica(_ id: PartitionID, as name: ReplicaID) -> GroupReplica? {
        if let group = self.groups[id] { return group.replica == name ? group : nil }
        return self.ownReplica(of: id) == name ? self.createReplica(id, members: .none) : nil
    }

    /// Creates a new partition's replica if this node is one of its initial members.
    ///
    /// Any other node waits for the group's leader to add it.
    mutating func bootstrapPartition(_ partition: PlacedPartition) -> GroupReplica? {
        guard let identity = self.identity, partition.replicas.contains(identity),
            self.groups[partition.id] == nil
        else { return nil }
        let initialMembers = self.catalog.initialMembers(of: partition)
        guard initialMembers.contains(identity) else { return nil }
        return self.createReplica(partition.id, members: Configuration(voters: initialMembers))
    }

    mutating func bootstrapPartitions(of id: TableID) {
        self.bootstrapPartitions(self.catalog.partitions(of: id))
    }

    mutating func bootstrapPartitions(_ partitions: [PlacedPartition]) {
        for partition in partitions {
            guard let group = self.bootstrapPartition(partition) else { continue }
            // The preferred leader need not wait: a fresh group has no leader to disturb.
            if partition.preferredLeader == self.identity {
                group.campaign(&self.turn)
                self.finishStep(of: group)
            }
        }
    }

    /// Removes a group and all that the store holds of it.
    mutating func dropReplica(_ id: PartitionID) {
        guard self.turn.storage.journal.metadata(of: id) != nil || self.groups[id] != nil else {
            return
        }
        self.cancelSnapshots(of: id)
        StoredGroup(id, self.turn.storage).erase()
        self.erased.append(id)
        guard let group = self.groups.remove(id) else { return }
        // A partition that has only moved continues on other nodes.
        if self.catalog.placement(of: id) == nil { self.sendPartitionEnded(for: group) }
        group.failWaiters(&self.turn)
        self.executeOutputs(of: group)
    }

    /// Drops the local replica if the catalog no longer assigns it to this node under the same ID.
    mutating func reconcilePlacement(of id: PartitionID) {
        self.requests.leaderHints.remove(id)
        guard let wanted = self.ownReplica(of: id) else { return self.dropReplica(id) }
        if let group = self.groups[id], group.replica != wanted { self.dropReplica(id) }
    }

    /// Notifies a group's leader that its table was deleted.
    ///
    /// The leader may be cut off from the catalog leader while its node-level lease stays valid. It
    /// would then serve requests meant for a new table of the same name.
    private mutating func sendPartitionEnded(for group: GroupReplica) {
        guard let leader = group.followedLeader?.node, leader != self.settings.id else { return }
        self.outbox.send(.partitionEnded(group.id), to: leader)
    }

    /// Handles a follower's report that a partition's table was deleted.
    mutating func handlePartitionEnded(_ id: PartitionID) {
        guard let group = self.groups[partition: id], self.catalog.map.partition(id) != nil,
            self.settings.bug != .endUnheard
        else { return }
        group.markTableDeleted(&self.turn)
        self.executeOutputs(of: group)
    }

    // MARK: After a snapshot

    /// Reloads the groups whose snapshot has ended, as at startup; call it after the commit.
    mutating func finishInstalling() {
        let installed = self.turn.schedule.takeInstalled()
        for id in installed {
            guard let former = self.groups.remove(id) else { continue }
            do throws(StoreError) {
                try self.restoreGroup(id, as: former.replica)?.inheritState(from: former)
            } catch {
                self.turn.failure = error
            }
        }
        if installed.contains(.catalog) { self.catalogWasReplaced = true }
        // Create the assigned replicas that do not exist yet.
        for partition in self.catalog.hosted.flatMap(self.catalog.raftGroups(of:)) {
            _ = self.bootstrapPartition(partition)
        }
    }

    /// Updates the local groups after a catalog snapshot skipped over table deletions and changes.
    mutating func reconcileAfterCatalogSnapshot() {
        self.catalogWasReplaced = false
        // Include stored groups left behind by a process that died right after a snapshot.
        let stored = self.turn.storage.journal.groups
        let hosted = self.groups.slots.compactMap { $0?.id }
        for id in Set(stored).union(hosted).sorted(by: { $0.number < $1.number })
        where id != .catalog {
            self.reconcilePlacement(of: id)
        }
        self.updateStableMembers()
        for table in self.catalog.sealedTables + self.catalog.tables { self.refreshSubscribers(of: table.id) }
        for home in self.catalog.hosted { self.refreshLineage(of: home) }
        for table in self.catalog.tables { self.reconciler.tableDidChange(table) }
        for id in self.trackedTables.subtracting(self.catalog.tableAndIndexIDs) { self.removeTableState(id) }
    }

    // MARK: Table metadata for replicas

    /// Returns the metadata that the partitions of a table or global index need.
    private func descriptor(_ id: TableID) -> TableDescriptor? {
        var descriptor: TableDescriptor
        if let table = self.catalog.liveOrSealedTable(id) {
            descriptor = TableDescriptor(
                id: table.id,
                name: table.name,
                schema: table.schema,
                isGlobal: table.isGlobal && !table.isStrong,
                locals: table.options.locals
            )
        } else if let (table, index) = self.catalog.index(id) {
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
        descriptor.collectionBytesMax = self.settings.collectionBytesMax
        return descriptor
    }

    /// Returns an empty partition, or nil for the catalog group and for unknown IDs.
    private func emptyPartition(_ id: PartitionID) -> Partition? {
        guard let home = self.catalog.tableID(of: id), let descriptor = self.descriptor(home),
            let placed = self.catalog.placement(of: id)
        else { return nil }
        var partition = Partition(
            id: id,
            descriptor: descriptor,
            range: placed.range,
            region: self.settings.region,
            isChild: placed.generation > 0
        )
        self.applyTestSettings(to: &partition, of: home)
        return partition
    }

    /// Loads a partition from the store, or returns nil if the catalog does not list it.
    private func restorePartition(_ stored: StoredGroup) throws(StoreError) -> Partition? {
        let id = stored.id
        guard let home = self.catalog.tableID(of: id), let descriptor = self.descriptor(home),
            let placed = self.catalog.placement(of: id)
        else { return nil }
        var partition = try Partition.restored(
            id: id,
            descriptor: descriptor,
            range: placed.range,
            region: self.settings.region,
            isChild: placed.generation > 0,
            from: self.turn.store
        )
        try self.replay(stored, &partition)
        self.applyTestSettings(to: &partition, of: home)
        return partition
    }

    /// Replays the log entries that the item store had not persisted.
    private func replay(
        _ stored: StoredGroup,
        _ partition: inout Partition
    ) throws(StoreError) {
        let store = self.turn.store
        try stored.replay(after: LogIndex(partition.appliedIndex)) { entry throws(StoreError) in
            if entry.kind == .command {
                _ = try partition.apply(entry.payload, at: entry.index.value, store)
            } else {
                partition.skipEntry(entry.index.value)
            }
        }
        partition.persistMeta(into: store)
        try self.turn.storage.commitReplayed()
        partition.turnCommitted()
    }

    /// Passes the injected bug and the history recording settings to a partition.
    private func applyTestSettings(to partition: inout Partition, of table: TableID) {
        partition.bug = self.settings.bug
        guard self.settings.recordsApplies else { return }
        let initialMembers = self.catalog.initialPartitions(of: table)
        partition.recordApplies(initialPartitions: initialMembers, isHybrid: self.settings.usesHybridClock)
    }

    /// Returns the consumers of a table's changes; an index has none.
    func subscribers(of id: TableID) -> FeedSubscribers {
        var readers = FeedSubscribers()
        readers.version = self.catalog.version
        guard let table = self.catalog.liveOrSealedTable(id) else { return readers }
        readers.isSealed = self.catalog.table(id) == nil
        let own = self.settings.region
        readers.table = table.name
        readers.quorum = .init(table, in: own)
        // An MRSC table needs no asynchronous replication, because all regions share its log.
        readers.isGlobal = table.isGlobal && !table.isStrong
        let others = (table.global?.replicas ?? []).filter { $0.region != own && !table.isStrong }
        readers.hasLeavingRegion = others.contains { $0.status == .deleting || $0.disassociation != nil }
        readers.isLeaving = table.global?.status(of: own) == .deleting
        readers.regions = others.filter { $0.status != .deleting }.map {
            .init(
                ReplicaMembership($0.region, since: $0.joined),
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
            .init(id: $0.id, isEnding: table.awaitsArchive(in: own))
        }
        readers.triggers = table.streamReaders.map(\.number)
        return readers
    }

    /// Updates the local groups after a step of a split or merge.
    mutating func applyToGroups(_ change: Catalog.LineageChange) {
        for id in change.dropped { self.dropReplica(id) }
        self.bootstrapPartitions(change.created.compactMap { self.catalog.map.partition($0) })
        self.refreshLineage(of: change.table)
    }

    mutating func refreshLineage(of home: TableID) {
        for partition in self.catalog.raftGroups(of: home) {
            let group = self.groups[partition: partition.id]
            group?.updateLineage(ReplicaLineage(of: partition.id, self.catalog), &self.turn)
        }
    }

    /// Updates the consumers of a table's partitions after the table was changed or sealed.
    mutating func refreshSubscribers(of id: TableID) {
        guard let table = self.catalog.liveOrSealedTable(id) else { return }
        self.features.recordUse(table)
        let readers = self.subscribers(of: id)
        for partition in self.catalog.raftGroups(of: id) {
            guard let group = self.groups[partition: partition.id] else { continue }
            group.updateReaders(readers, &self.turn)
            if group.awaitsSeal { self.sendPartitionEnded(for: group) }
        }
    }
}
