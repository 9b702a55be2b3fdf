import Catalog
import DynamoAPI
import GlobalReplication
import Journaling
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Creates and restores the Raft replicas that the catalog places on this node.
struct ReplicaHost {
    /// Buffered Raft messages for groups that the local catalog does not list yet.
    var earlyMessages: [BufferedRaftMessage] = []
    /// Whether a snapshot replaced the catalog and the local partitions are not yet updated.
    var catalogWasReplaced = false
    /// Groups that this turn has erased; until it is committed the store still shows them.
    var erased: [PartitionID] = []
    var catalogCopies = CatalogCopySchedule()

    /// Restores all replicas from the store, or creates the catalog's replica if the store is
    /// empty.
    mutating func restoreGroups(_ context: inout NodeContext) throws(StoreError) {
        guard let identity = context.identity else { return }
        guard RaftGroupStorage(.catalog, context.turn.storage).metadata != nil else {
            // A later node or incarnation learns the membership from the catalog leader.
            let isInitialMember = context.settings.layout.member(identity.node).isInitialMember
            let isFirst = isInitialMember && identity.incarnation == 1
            _ = self.createReplica(
                .catalog,
                members: isFirst ? DesiredMembership(ofCatalog: context.catalog).members : .none,
                &context
            )
            return
        }
        try CatalogStorage.restoreCatalogCopy(&context)
        _ = try self.restoreGroup(.catalog, as: identity, &context)
        for (partition, _) in context.catalog.placedPartitions {
            guard let replica = context.localReplicaID(of: partition.id) else { continue }
            if RaftGroupStorage(partition.id, context.turn.storage).metadata != nil {
                _ = try self.restoreGroup(partition.id, as: replica, &context)
            } else {
                // The command was applied, but the turn that created the replica was not committed.
                // Bootstrapping again is equivalent to replaying it.
                _ = self.bootstrapPartition(partition, &context)
            }
        }
        // The process may have died right after installing a catalog snapshot.
        self.catalogWasReplaced = context.turn.storage.journal.groups.contains {
            context.groups[$0] == nil
        }
    }

    /// Reads one replica back from the store; it must not be hosted yet.
    private func restoreGroup(
        _ id: PartitionID,
        as identity: ReplicaID,
        _ context: inout NodeContext
    ) throws(StoreError) -> RaftGroupReplica? {
        let stored = RaftGroupStorage(id, context.turn.storage)
        guard stored.metadata?.isInstalling != true else {
            // A snapshot was interrupted: the replica restarts empty but keeps its vote.
            stored.eraseKeepingVote()
            return self.createAndRegisterReplica(
                stored,
                identity,
                stored.voteOnlyState,
                PartitionLoader.emptyPartition(id, context),
                &context
            )
        }
        if id == .catalog {
            let (applied, saved) = try CatalogStorage.restoreCatalog(stored, &context)
            let replica = try stored.restoreRaftState(applied: applied)
            let group = self.createAndRegisterReplica(stored, identity, replica, nil, &context)
            context.groups.catalog?.didRestoreCheckpoint(through: saved)
            return group
        }
        let partition = try PartitionLoader.restorePartition(stored, context)
        let replica = try stored.restoreRaftState(applied: LogIndex(partition?.appliedIndex ?? 0))
        return self.createAndRegisterReplica(stored, identity, replica, partition, &context)
    }

    /// Creates and hosts a replica; `partition` is nil for the catalog and for a removed partition.
    private func createAndRegisterReplica(
        _ stored: RaftGroupStorage,
        _ identity: ReplicaID,
        _ restored: RestoredRaftState,
        _ partition: Partition?,
        _ context: inout NodeContext
    ) -> RaftGroupReplica {
        let group: RaftGroupReplica
        if let partition {
            let replica = PartitionReplica(stored, identity, restored, partition, &context.turn)
            replica.setInitialSubscribers(
                PartitionLoader.changeFeedSubscribers(of: replica.tableOrIndex, context)
            )
            replica.setLineage(SplitMergeLineage(of: replica.id, context.catalog))
            context.features.recordFeatures(of: replica)
            group = replica
        } else if stored.id == .catalog {
            group = CatalogReplica(stored, identity, restored, &context.turn)
        } else {
            group = RaftGroupReplica(stored, identity, restored, &context.turn)
        }
        context.groups.insert(group, &context.turn)
        return group
    }

    /// Creates a replica with an empty log, or restores it if the store has any of its state.
    ///
    /// A replica must never forget its vote or acknowledged entries, even if the catalog forgot the
    /// replica.
    mutating func createReplica(
        _ id: PartitionID,
        members: Configuration,
        _ context: inout NodeContext
    ) -> RaftGroupReplica? {
        guard let identity = context.localReplicaID(of: id), !self.erased.contains(id) else {
            return nil
        }
        let stored = RaftGroupStorage(id, context.turn.storage)
        do throws(StoreError) {
            if stored.metadata != nil { return try self.restoreGroup(id, as: identity, &context) }
        } catch {
            context.turn.failure = error
            return nil
        }
        let group = self.createAndRegisterReplica(
            stored,
            identity,
            .initial(members),
            PartitionLoader.emptyPartition(id, context),
            &context
        )
        group.bootstrap(with: members)
        return group
    }

    /// Returns the local replica that a message addresses.
    ///
    /// If the catalog assigns it here but it does not exist yet, it is created without members and
    /// learns them from its leader.
    mutating func findOrCreateReplica(
        _ id: PartitionID,
        as name: ReplicaID,
        _ context: inout NodeContext
    ) -> RaftGroupReplica? {
        if let group = context.groups[id] { return group.replica == name ? group : nil }
        return context.localReplicaID(of: id) == name
            ? self.createReplica(id, members: .none, &context) : nil
    }

    /// Creates a new partition's replica if this node is one of its initial members.
    ///
    /// Any other node waits for the group's leader to add it.
    mutating func bootstrapPartition(_ partition: PlacedPartition, _ context: inout NodeContext)
        -> RaftGroupReplica?
    {
        guard let identity = context.identity, partition.replicas.contains(identity),
            context.groups[partition.id] == nil
        else { return nil }
        let initialMembers = context.catalog.initialMembers(of: partition)
        guard initialMembers.contains(identity) else { return nil }
        return self.createReplica(
            partition.id,
            members: Configuration(voters: initialMembers),
            &context
        )
    }

    /// Notifies a group's leader that its table was deleted.
    ///
    /// The leader may be cut off from the catalog leader while its node-level lease stays valid. It
    /// would then serve requests meant for a new table of the same name.
    func sendTableDeletedReport(for group: RaftGroupReplica, _ context: inout NodeContext) {
        guard let leader = group.followedLeader?.node, leader != context.settings.id else { return }
        context.outbox.send(.partitionEnded(group.id), to: leader)
    }

    /// Reloads the groups whose snapshot has ended, as at startup; call it after the commit.
    mutating func finishSnapshotInstalls(_ context: inout NodeContext) {
        let installed = context.turn.scheduler.takeReplicasToReload()
        for id in installed {
            guard let former = context.groups.remove(id) else { continue }
            do throws(StoreError) {
                try self.restoreGroup(id, as: former.replica, &context)?.inheritLeaseState(
                    from: former
                )
            } catch {
                context.turn.failure = error
            }
        }
        if installed.contains(.catalog) { self.catalogWasReplaced = true }
        // Create the assigned replicas that do not exist yet.
        for partition in context.catalog.hostedTableIDs.flatMap(context.catalog.raftGroups(of:)) {
            _ = self.bootstrapPartition(partition, &context)
        }
    }

    func refreshPartitionLineage(of home: TableID, _ context: inout NodeContext) {
        for partition in context.catalog.raftGroups(of: home) {
            let group = context.groups[partition: partition.id]
            group?.updateLineage(
                SplitMergeLineage(of: partition.id, context.catalog),
                &context.turn
            )
        }
    }

    /// Updates the consumers of a table's partitions after the table was changed or sealed.
    func refreshFeedSubscribers(of id: TableID, _ context: inout NodeContext) {
        guard let table = context.catalog.liveOrDeletedTable(id) else { return }
        context.features.recordFeatures(of: table)
        let readers = PartitionLoader.changeFeedSubscribers(of: id, context)
        for partition in context.catalog.raftGroups(of: id) {
            guard let group = context.groups[partition: partition.id] else { continue }
            group.updateSubscribers(readers, &context.turn)
            if group.awaitsSeal { self.sendTableDeletedReport(for: group, &context) }
        }
    }
}
