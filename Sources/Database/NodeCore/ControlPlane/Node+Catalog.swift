import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Proposes and applies catalog commands, and keeps the local groups in line with the catalog.
extension Node {
    /// Finishes a client's table change and starts the next queued one.
    ///
    /// A change that had no effect because another overtook it is retried first.
    private mutating func finishTableChange(_ request: CatalogRequest, isOvertaken: Bool) {
        let waiting = self.context.requests.changes.finishChange(of: request.table)
        let next = (isOvertaken ? [request] : []) + waiting
        for index in next.indices {
            self.performRouteAction(
                self.tables.retryTableChange(next[index], &self.context),
                for: next[index]
            )
            if self.context.requests.changes.isInFlight(for: request.table) {
                return self.context.requests.changes.enqueue(
                    next[(index + 1)...],
                    of: request.table
                )
            }
        }
    }

    /// Fails a change that the log rejected or dropped, and parks the changes queued behind it.
    mutating func rejectCatalogChange(_ waiter: CatalogChangeRequester) {
        guard case .client(let request) = waiter else { return }
        self.failRequest(request.origin, with: .internalServer)
        for next in self.context.requests.changes.finishChange(of: request.table) {
            self.performRouteAction(.park, for: next)
        }
    }

    /// Applies committed entries of the catalog's log.
    mutating func applyCatalogEntries(_ entries: [CatalogLogEntry], of group: CatalogReplica) {
        guard let last = entries.last?.entry.index else { return }
        let map = self.context.catalog.map.version
        let ended = entries.compactMap { self.applyCatalogEntry($0) }
        // Checkpoint periodically, so that a restart replays only later entries.
        if group.needsCheckpoint, last.value >= self.context.catalog.version {
            group.saveCheckpoint(self.context.catalog.encoded, through: last)
        }
        if self.context.settings.isImmediate {
            self.context.timers.beginEagerReconcile(now: self.context.turn.now)
        }
        self.finishMRSCTeardowns()
        self.deliverBufferedRaftMessages()
        self.resumeRequestsAwaitingCatalog()
        if self.context.catalog.map.version != map {
            // Requests that reached a closed partition can now be routed to its children.
            self.retryCoordinators()
            self.retryOperationsAwaitingLeader()
            self.replicator.retryHeldBatches(&self.context)
        }
        for (request, isOvertaken) in ended {
            self.finishTableChange(request, isOvertaken: isOvertaken)
        }
        guard group.isHosted else { return }
        group.markApplied(through: last, &self.context.turn)
        self.executeReplicaOutputs(of: group)
    }

    /// Applies one entry of the catalog's log.
    ///
    /// - Returns: The client request that proposed it, and whether another change overtook it.
    mutating func applyCatalogEntry(_ entry: CatalogLogEntry) -> (
        CatalogRequest, isOvertaken: Bool
    )? {
        var request: CatalogRequest?
        if let ticket = entry.ticket,
            case .catalog(.client(let client))? = self.context.requests.pending.remove(
                ticket.number
            )
        {
            request = client
        }
        // After an interrupted snapshot, the log starts over and the catalog is ahead of it.
        guard entry.entry.kind == .command, entry.entry.index.value > self.context.catalog.version
        else {
            return request.map { ($0, true) }
        }
        guard let command = try? CatalogCommand(decoding: entry.entry.payload) else {
            // Skipping the entry would make this copy of the catalog diverge.
            self.context.turn.failure = .newerFormat(
                "entry \(entry.entry.index.value) of the catalog"
            )
            return request.map { ($0, true) }
        }
        let change = self.context.catalog.apply(command, at: entry.entry.index.value)
        self.updateRaftGroups(after: change)
        guard let request else { return nil }
        if case .stale = change { return (request, true) }
        self.performRouteAction(
            self.tables.respondToTableChange(of: request, after: change, &self.context),
            for: request
        )
        return (request, false)
    }

    /// Updates the local groups after a catalog change.
    private mutating func updateRaftGroups(after change: Catalog.CommandResult) {
        switch change {
        case .none, .tableExists, .noSuchTable, .stale, .nodeReplaced:
            break
        case .created(let id):
            guard let table = self.context.catalog.table(id) else { return }
            self.context.features.recordFeatures(of: table)
            self.tables.cancelConfirmReplicaCalls(of: table, &self.context)
            for id in [id] + table.options.globals.map(\.id) {
                self.bootstrapPartitions(self.context.catalog.partitions(of: id))
            }
        case .changed(let change): self.updateRaftGroups(after: change)
        case .ring(let partitions):
            self.context.updateLivenessMembers()
            for partition in partitions { self.reconcilePlacement(of: partition) }
        case .repartitioned(let change): self.updateRaftGroups(after: change)
        case .deleted(let record, let partitions):
            for partition in partitions { self.dropReplica(partition) }
            for id in [record.id] + record.options.globals.map(\.id) {
                self.tables.removeTableState(id, &self.context)
            }
            // A sealed table keeps its partitions.
            self.replicas.refreshFeedSubscribers(of: record.id, &self.context)
            self.replicas.refreshPartitionLineage(of: record.id, &self.context)
        case .sealedTableRemoved(let partitions):
            for partition in partitions { self.dropReplica(partition) }
        }
    }

    private mutating func updateRaftGroups(after change: Catalog.TableChange) {
        for partition in change.partitions { self.dropReplica(partition) }
        for id in change.dropped { self.tables.removeTableState(id, &self.context) }
        for id in change.added { self.bootstrapPartitions(self.context.catalog.partitions(of: id)) }
        self.replicas.refreshFeedSubscribers(of: change.table, &self.context)
        if let table = self.context.catalog.table(change.table) {
            self.tables.reconciler.tableDidChange(table)
        }
    }

    /// Sends a message to the catalog leader, which may be this node.
    mutating func sendToCatalogLeader(_ message: Message) {
        guard let leader = self.context.catalogLeader else { return }
        if leader == self.context.settings.id {
            self.receive(message, from: leader)
        } else {
            self.context.outbox.send(message, to: leader)
        }
    }

    /// Reports local progress and, on the catalog leader, takes one step toward the desired state.
    mutating func reconcileCatalog() {
        self.context.updateCatalogLease()
        if self.context.catalogLease.leadsSince == nil { self.tables.cancelRemovalPolls() }
        self.tables.checkKMSKeys(&self.context)
        for report in PartitionProgressReporter.tableProgressReports(self.context)
            + PartitionProgressReporter.indexReadyReports(self.context)
        { self.sendToCatalogLeader(report) }
        for report in ArchiveController.makeProgressReports(
            self.context.catalog,
            self.context.groups,
            self.context.turn
        ) {
            self.sendToCatalogLeader(report)
        }
        let reports = RepartitionReporter.makeProgressReports(
            self.context.catalog,
            self.context.groups,
            self.triggers,
            &self.context.turn
        )
        for report in reports { self.sendToCatalogLeader(.lineage(report)) }
        if self.context.features.hasStrongTables {
            for report in MRSCTeardownController.makeSurvivingRegionReports(
                self.context.catalog,
                self.context.groups
            ) {
                self.sendToCatalogLeader(report)
            }
            self.finishMRSCTeardowns()
            self.tables.startMRSCTeardownProposals(&self.context)
        }
        guard self.context.leadsCatalog(now: self.context.turn.now) else { return }
        self.tables.reconcileTables(&self.context)
        for command in self.rebalancer.planRebalanceCommands(
            self.context.catalog,
            self.context.settings.layout,
            self.context.groups,
            self.context.turn
        ) {
            self.context.proposeToCatalog(.ring(command), .internalChange)
        }
    }

    /// Responds to dissolve requests that are decided or have timed out.
    private mutating func finishMRSCTeardowns() {
        for (request, outcome) in self.tables.dissolves.takeFinishedRequests(
            self.context.catalog,
            now: self.context.turn.now
        ) {
            switch outcome {
            case .survives(let table):
                self.performRouteAction(
                    self.tables.respondToTableChange(of: request, changing: table, &self.context),
                    for: request
                )
            case .overtaken:
                self.performRouteAction(.park, for: request)
            case .undecided: self.failRequest(request.origin, with: .noSurvivor)
            }
        }
    }
}
