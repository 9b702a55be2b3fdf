public import Catalog
import DataModel
import DynamoAPI
import PartitionStore
import Placement
public import Primitives
import Raft
import RaftGroups

/// Proposes and applies catalog commands, and keeps the local groups in line with the catalog.
extension Node {
    /// The node that leads the region's catalog, as far as this node knows.
    public var catalogLeader: NodeID? { self.groups[.catalog]?.leader?.node }

    /// Returns whether this node can act for the catalog without consulting its followers.
    func leadsCatalog(now: Instant) -> Bool {
        self.groups[.catalog]?.hasLeaderLease(self.turn.peers, now: now) ?? false
    }

    /// The version of the local copy of the catalog.
    public var catalogVersion: UInt64 { self.catalog.version }

    /// A table as this node's copy of the catalog has it.
    public func table(named name: String) -> TableRecord? { self.catalog.table(named: name) }

    /// Returns the table, possibly deleted, whose stream a partition holds.
    public func table(streamedBy partition: PartitionID) -> TableRecord? {
        self.catalog.table(streamedBy: partition)
    }

    /// Whether this node knows the catalog's leader.
    public var isReady: Bool { self.catalogLeader != nil }

    mutating func proposeToCatalog(_ command: CatalogCommand, _ waiter: CatalogWaiter) {
        guard let group = self.groups.catalog else { return self.reject(waiter) }
        if case .internalChange = waiter, group.waiterCount >= NodeLimits.catalogChangesMax {
            // The next reconciliation retries the change, so do not add it to a long queue.
            return
        }
        let ticket = self.ticket(for: .catalog(waiter))
        do throws(ProposalError) {
            try group.propose(command.encoded, ticket, &self.turn)
        } catch {
            self.requests.pending.remove(ticket.number)
            self.reject(waiter)
        }
    }

    /// Finishes a client's table change and starts the next queued one.
    ///
    /// A change that had no effect because another overtook it is retried first.
    private mutating func finishTableChange(_ request: CatalogRequest, isOvertaken: Bool) {
        let waiting = self.requests.changes.end(of: request.table)
        let next = (isOvertaken ? [request] : []) + waiting
        for index in next.indices {
            self.retryTableChange(next[index])
            if self.requests.changes.isInFlight(for: request.table) {
                return self.requests.changes.enqueue(next[(index + 1)...], of: request.table)
            }
        }
    }

    private mutating func retryTableChange(_ request: CatalogRequest) {
        guard request.retryUntil > self.turn.now else {
            let text = "Too many changes of table \(request.table) at once; try again"
            return self.fail(request.origin, ServiceError(.throttling, text))
        }
        self.route(.table(request.operation), request.origin, retryUntil: request.retryUntil)
    }

    /// Fails a change that the log rejected or dropped, and parks the changes queued behind it.
    mutating func reject(_ waiter: CatalogWaiter) {
        guard case .client(let request) = waiter else { return }
        self.fail(request.origin, .internalServer)
        for next in self.requests.changes.end(of: request.table) {
            self.park(.table(next.operation), next.origin, next.retryUntil)
        }
    }

    /// Applies committed entries of the catalog's log.
    mutating func apply(_ entries: [CatalogEntry], of group: CatalogReplica) {
        guard let last = entries.last?.entry.index else { return }
        let map = self.catalog.map.version
        let ended = entries.compactMap { self.apply($0) }
        // Checkpoint periodically, so that a restart replays only later entries.
        if group.needsCheckpoint, last.value >= self.catalog.version {
            group.saveCheckpoint(self.catalog.encoded, through: last)
        }
        if self.settings.isImmediate { self.timers.beginEagerPeriod(now: self.turn.now) }
        self.finishDissolves()
        self.deliverEarlyMessages()
        self.resumeFencedRequests()
        if self.catalog.map.version != map {
            // Requests that reached a closed partition can now be routed to its children.
            self.retryCoordinators()
            self.retryParked()
            self.retryHeldBatches()
        }
        for (request, isOvertaken) in ended {
            self.finishTableChange(request, isOvertaken: isOvertaken)
        }
        guard group.isHosted else { return }
        group.markApplied(through: last, &self.turn)
        self.executeOutputs(of: group)
    }

    /// Applies one entry of the catalog's log.
    ///
    /// - Returns: The client request that proposed it, and whether another change overtook it.
    private mutating func apply(_ entry: CatalogEntry) -> (CatalogRequest, isOvertaken: Bool)? {
        var request: CatalogRequest?
        if let ticket = entry.ticket,
            case .catalog(.client(let client))? = self.requests.pending.remove(ticket.number)
        {
            request = client
        }
        // After an interrupted snapshot, the log starts over and the catalog is ahead of it.
        guard entry.entry.kind == .command, entry.entry.index.value > self.catalog.version else {
            return request.map { ($0, true) }
        }
        guard let command = try? CatalogCommand(decoding: entry.entry.payload) else {
            // Skipping the entry would make this copy of the catalog diverge.
            self.turn.failure = .newerFormat("entry \(entry.entry.index.value) of the catalog")
            return request.map { ($0, true) }
        }
        let change = self.catalog.apply(command, at: entry.entry.index.value)
        self.applyToGroups(change)
        guard let request else { return nil }
        if case .stale = change { return (request, true) }
        self.respond(to: request, after: change)
        return (request, false)
    }

    private mutating func respond(to request: CatalogRequest, after change: Catalog.Change) {
        switch change {
        case .tableExists:
            self.fail(request.origin, .tableAlreadyExists(request.table))
        case .noSuchTable, .none, .nodeReplaced, .ring, .repartitioned, .stale, .sealedTableRemoved:
            self.fail(request.origin, .tableNotFound(request.table))
        case .deleted(var record, _):
            record.status = .deleting
            self.succeed(request.origin, .tableChanged(self.description(of: record)))
        case .created(let id): self.respond(to: request, tableID: id)
        case .changed(let change): self.respond(to: request, tableID: change.table)
        }
    }

    private mutating func respond(to request: CatalogRequest, tableID id: TableID) {
        if let table = self.catalog.table(id) {
            self.respond(to: request, changing: table)
        } else if let response = request.response {
            self.succeed(request.origin, response)
        }
    }

    /// Updates the local groups after a catalog change.
    private mutating func applyToGroups(_ change: Catalog.Change) {
        switch change {
        case .none, .tableExists, .noSuchTable, .stale, .nodeReplaced:
            break
        case .created(let id):
            guard let table = self.catalog.table(id) else { return }
            self.features.recordUse(table)
            self.cancelQueries(of: table)
            for id in [id] + table.options.globals.map(\.id) { self.bootstrapPartitions(of: id) }
        case .changed(let change): self.applyToGroups(change)
        case .ring(let partitions):
            self.updateStableMembers()
            for partition in partitions { self.reconcilePlacement(of: partition) }
        case .repartitioned(let change): self.applyToGroups(change)
        case .deleted(let record, let partitions):
            for partition in partitions { self.dropReplica(partition) }
            for id in [record.id] + record.options.globals.map(\.id) { self.removeTableState(id) }
            // A sealed table keeps its partitions.
            self.refreshSubscribers(of: record.id)
            self.refreshLineage(of: record.id)
        case .sealedTableRemoved(let partitions):
            for partition in partitions { self.dropReplica(partition) }
        }
    }

    private mutating func applyToGroups(_ change: Catalog.TableChange) {
        for partition in change.partitions { self.dropReplica(partition) }
        for id in change.dropped { self.removeTableState(id) }
        for id in change.added { self.bootstrapPartitions(of: id) }
        self.refreshSubscribers(of: change.table)
        if let table = self.catalog.table(change.table) { self.reconciler.tableDidChange(table) }
    }

    /// The tables and indexes for which this node holds state outside the catalog.
    var trackedTables: Set<TableID> {
        self.reconciler.trackedTables.union(self.turn.inboundLag.entries.map(\.table))
            .union(self.turn.indexLag.entries.map(\.id))
            .union(self.requests.transactions.tables.map(\.id))
    }

    /// Removes the in-memory state of a deleted table or index.
    mutating func removeTableState(_ id: TableID) {
        self.reconciler.forget(id)
        self.turn.inboundLag.remove(id)
        self.turn.indexLag.remove(id)
        self.requests.transactions.remove(id)
    }

    // MARK: Readiness

    /// Sends a message to the catalog leader, which may be this node.
    mutating func sendToCatalogLeader(_ message: Message) {
        guard let leader = self.catalogLeader else { return }
        if leader == self.settings.id {
            self.receive(message, from: leader)
        } else {
            self.outbox.send(message, to: leader)
        }
    }

    /// Reports a serving leader while its table is being created or backfills another region.
    mutating func reportReady(_ group: PartitionReplica) {
        guard self.catalog.table(group.home)?.needsReadinessReports(in: self.settings.region) == true
        else { return }
        self.sendToCatalogLeader(.partitionReady(group.home, group.id))
    }

    /// Resends partition progress, in case the catalog has a new leader.
    mutating func reportProgress() {
        guard self.catalogLeader != nil else { return }
        for position in self.catalog.unsettled {
            let table = self.catalog.tables[position]
            let own = table.global?[self.settings.region]
            let isLeaving = own?.status == .deleting || own?.disassociation != nil
            for partition in self.catalog.partitionsWithWrites(of: table.id) {
                if isLeaving, self.isUnrecoverable(partition) {
                    self.sendToCatalogLeader(.partitionLost(table.id, partition.id))
                }
                guard let group = self.groups[partition: partition.id], group.isReadyLeader else {
                    continue
                }
                // An isolated leader still considers itself the leader.
                if group.hasLeaderLease(self.turn.peers, now: self.turn.now) {
                    self.reportReady(group)
                }
                for report in self.progressReports(of: table, group) + self.shardReports(of: table, group) {
                    self.sendToCatalogLeader(.partitionReport(table.id, report))
                }
            }
        }
    }

    /// Returns whether a partition assigned to this node cannot elect a leader, by local knowledge.
    ///
    /// Either the local replica is missing, or the group has lost a majority of its members.
    private func isUnrecoverable(_ partition: PlacedPartition) -> Bool {
        guard self.ownReplica(of: partition.id) != nil else { return false }
        guard let group = self.groups[partition.id] else { return true }
        let voters = group.members.voters
        return voters.count(where: self.catalog.isCurrent) <= voters.count / 2
    }

    /// Returns a local leader's replication progress toward joining regions, or toward all regions
    /// while this one leaves the table.
    private func progressReports(of table: TableRecord, _ group: PartitionReplica) -> [PartitionReport] {
        let replicas = table.global?.destinations ?? []
        var reports = replicas.filter {
            $0.status == .creating && !$0.isBackfilled
                && (group.hasBackfilled($0.region, joined: $0.joined)
                    || group.hasQuorumContact(with: $0.region, now: self.turn.now))
        }.map { PartitionReport(.filled, group.id, $0) }
        if let since = table.global?.id.createdAt, group.isOccupied {
            reports.append(
                PartitionReport(.occupied, group.id, in: self.settings.region, at: since)
            )
        }
        // A new replica waits for its initial indexes, but not for those added later.
        let indexes = table.options.globals.filter { !$0.isAdded && $0.status != .deleting }
        if let own = replicas.first(where: { $0.region == self.settings.region }),
            own.status == .creating, own.isBackfilled,
            group.hasIndexed(indexes.map(\.id))
        {
            reports.append(PartitionReport(.indexed, group.id, own))
        }
        // An isolated leader does not know which writes its successor has accepted.
        if table.global?.status(of: self.settings.region) == .deleting,
            group.hasLeaderLease(self.turn.peers, now: self.turn.now)
        {
            reports += replicas.filter {
                group.hasReplicatedAll(to: $0.region, joined: $0.joined) || group.hasEndedLog(in: $0.region)
            }.map {
                PartitionReport(.passedOn, group.id, $0)
            }
        }
        if let boundary = table.global?.drainBoundary(of: self.settings.region),
            group.hasLeaderLease(self.turn.peers, now: self.turn.now)
        {
            reports += replicas.filter { group.hasDrained(to: $0.region, $0.joined, at: boundary) }
                .map { PartitionReport(group.id, drainedTo: $0, at: boundary) }
        }
        return reports
    }

    /// Returns reports that a local leader retains changes for a new stream or export.
    private func shardReports(of table: TableRecord, _ group: PartitionReplica) -> [PartitionReport]
    {
        guard group.hasDesiredStream else { return [] }
        let own = self.settings.region
        var reports: [PartitionReport] = []
        if let stream = table.openingStream {
            reports.append(PartitionReport(.streamed, group.id, in: own, at: stream.enabledAt))
        }
        if let export = table.beginningExport, group.checkpoint(of: export.number) != nil {
            reports.append(PartitionReport(.exported, group.id, in: own, at: export.enabledAt))
        }
        return reports
    }
}
