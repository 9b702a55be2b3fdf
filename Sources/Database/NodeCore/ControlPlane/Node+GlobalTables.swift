import Catalog
import DynamoAPI
import GlobalReplication
import Placement
import Primitives
import RaftGroups

/// Synchronizes global table definitions between the catalogs of several regions.
///
/// Each catalog leader resends its copy of a table until every region confirms that version, so an
/// outage only delays convergence. The receiver merges the copy with its own (``GlobalState``).
/// Messages carry the ``GlobalTableID``, so a delayed one cannot affect a newer table of the same
/// name.
extension Node {
    // MARK: Adding a replica

    /// Checks whether the region of a new replica already has a table of that name.
    ///
    /// A timeout causes one retry, because the region may be electing a leader.
    mutating func checkTableExists(
        _ caller: CatalogRequest,
        in region: RegionID,
        until last: Instant? = nil
    ) {
        guard let node = self.turn.peers.randomConnectedNode(in: region, &self.turn.random) else {
            return self.fail(caller.origin, self.unreachableError(of: region))
        }
        let until = last ?? self.turn.now + NodeLimits.forwardTimeout
        let deadline = last ?? self.turn.now + NodeLimits.nameCheckTimeout
        let call = self.requests.registerCall(node, .checkName(caller, region, until: until), until: deadline)
        let own = self.settings.id
        let notice = GlobalTableSyncRequest.checkName(call: call, from: own, table: caller.table)
        self.outbox.send(.globalTable(notice), to: node)
    }

    func unreachableError(of region: RegionID) -> ServiceError {
        let name = self.settings.layout.name(of: region)
        return ServiceError(
            .internalServer,
            "Internal server error: region \(name) does not respond, so no replica was added there"
        )
    }

    // MARK: Notices from other regions

    mutating func receive(_ notice: GlobalTableSyncRequest, isRepeated: Bool = false) {
        guard self.leadsCatalog(now: self.turn.now) else {
            // Forward to the known leader. If that is the wrong node, the sender retries.
            if let leader = self.catalogLeader, leader != self.settings.id {
                self.outbox.send(.globalTable(notice), to: leader)
            }
            return
        }
        switch notice {
        case .checkName(let call, let from, let name):
            let exists = self.catalog.position(named: name) != nil
            let response = GlobalTableSyncResponse.nameChecked(call: call, exists: exists)
            self.outbox.send(.globalTableResponse(response), to: from)
        case .confirmReplica(let call, let from, let name, let id):
            let record = self.catalog.table(named: name, id)?.shared.encoded
            let response = GlobalTableSyncResponse.present(call: call, record: record)
            self.outbox.send(.globalTableResponse(response), to: from)
        case .state(let from, let bytes):
            // The forwarding node may have a newer layout. The sender will retry.
            guard self.outbox.isMember(from) else { return }
            guard let record = TableRecord(bytes), let global = record.global else { return }
            if self.settings.isImmediate, !isRepeated {
                self.cacheNotice(notice, of: record.name, from: from)
            }
            if let table = self.catalog.table(named: record.name, global.id) {
                self.mergeRemoteTable(record, global, from: from, into: table)
            } else {
                self.handleUnknownTable(record, global, from: from)
            }
        }
    }

    /// Merges another region's copy of a table into the local one.
    private mutating func mergeRemoteTable(
        _ record: TableRecord,
        _ global: GlobalState,
        from node: NodeID,
        into table: TableRecord
    ) {
        let region = self.settings.layout.member(node).region
        switch self.reconciler.merge(record, global, from: region, into: table, self.catalog) {
        case .propose(let command): self.proposeToCatalog(command, .internalChange)
        case .sendRecord(let record):
            let notice = GlobalTableSyncRequest.state(from: self.settings.id, record: record.encoded)
            self.outbox.send(.globalTable(notice), to: node)
        case .confirm(let version, let digest):
            let response = GlobalTableSyncResponse.confirmed(
                table: table.name,
                global.id,
                self.settings.region,
                version,
                digest: digest
            )
            self.outbox.send(.globalTableResponse(response), to: node)
        }
    }

    /// Handles another region's copy of a table that does not exist here.
    ///
    /// The copy may predate the replica's deletion, so a new replica is created only after the
    /// region that added it confirms (or the sender's region, if that one was removed). For any
    /// other replica, the sender is notified that it is absent.
    private mutating func handleUnknownTable(_ record: TableRecord, _ global: GlobalState, from node: NodeID)
    {
        guard let replica = global[self.settings.region] else { return }
        let isFree =
            self.catalog.position(named: record.name) == nil
            || record.isWitness(in: self.settings.region)
        guard isFree, replica.status == .creating, !replica.isBackfilled else {
            let response = GlobalTableSyncResponse.absent(
                table: record.name,
                global.id,
                self.settings.region,
                listed: global.timestamp(of: .replica(replica.region))
            )
            self.outbox.send(.globalTableResponse(response), to: node)
            return
        }
        if self.settings.bug == .replicaUnasked {
            let copy = record.newReplicaRecord(in: self.catalog, at: self.turn.wall)
            return self.proposeToCatalog(.createTable(copy), .internalChange)
        }
        let layout = self.settings.layout
        let sourceRegion =
            layout.former.contains(replica.backfillSource) ? layout.member(node).region : replica.backfillSource
        guard self.pendingQueries(about: global.id).isEmpty,
            let source = self.turn.peers.randomConnectedNode(in: sourceRegion, &self.turn.random)
        else { return }
        let deadline = self.turn.now + NodeLimits.forwardTimeout
        let call = self.requests.registerCall(source, .confirmReplica(global.id), until: deadline)
        let query = GlobalTableSyncRequest.confirmReplica(
            call: call,
            from: self.settings.id,
            table: record.name,
            global.id
        )
        self.outbox.send(.globalTable(query), to: source)
    }

    private func pendingQueries(about id: GlobalTableID) -> [UInt64] {
        self.requests.calls.ids { call in
            if case .confirmReplica(id) = call.kind { true } else { false }
        }
    }

    /// Cancels queries about a newly created replica, so that a late response cannot recreate it.
    mutating func cancelQueries(of table: TableRecord) {
        guard let global = table.global else { return }
        for call in self.pendingQueries(about: global.id) { self.requests.calls.remove(call) }
    }

    // MARK: Responses

    mutating func receive(_ response: GlobalTableSyncResponse) {
        if self.settings.isImmediate { self.timers.beginEagerPeriod(now: self.turn.now) }
        switch response {
        case .nameChecked(let call, let exists):
            guard case .checkName(let caller, let region, _)? = self.requests.calls.remove(call)?.kind
            else {
                return
            }
            guard !exists else { return self.fail(caller.origin, .replicaExists(caller.table)) }
            // Evaluate the request again, because the table may have changed.
            self.executeTableOperation(
                caller.operation,
                caller.origin,
                retryUntil: caller.retryUntil,
                free: caller.free + [region]
            )
        case .present(let call, let bytes):
            guard case .confirmReplica(let id)? = self.requests.calls.remove(call)?.kind,
                let record = bytes.flatMap({ TableRecord($0) }), record.global?.id == id,
                let replica = record.global?[self.settings.region],
                replica.status == .creating, !replica.isBackfilled
            else { return }
            let copy = record.newReplicaRecord(in: self.catalog, at: self.turn.wall)
            self.proposeToCatalog(.createTable(copy), .internalChange)
        case .confirmed(let name, let id, let region, let version, let digest):
            self.reconciler.handleConfirmation(version, digest: digest, of: name, id, in: region, self.catalog)
        case .absent(let name, let id, let region, let listed):
            let command = self.reconciler.handleWithdrawal(
                region,
                listed: listed,
                from: name,
                id,
                self.catalog
            )
            if let command { self.proposeToCatalog(command, .internalChange) }
        }
    }

    // MARK: Reconciliation

    /// Reports local progress and, on the catalog leader, takes one step toward the desired state.
    mutating func reconcile() {
        if !self.keys.isIdle {
            self.keys.pauseKeylessReplicas(self.keyController, &self.reconciler, self.groups, &self.turn)
        }
        self.reportProgress()
        self.reportIndexProgress()
        for report in ArchiveController.reports(self.catalog, self.groups, self.turn) {
            self.sendToCatalogLeader(report)
        }
        let reports = RepartitionReporter.reports(self.catalog, self.groups, self.triggers, &self.turn)
        for report in reports { self.sendToCatalogLeader(.lineage(report)) }
        if self.features.hasStrongTables {
            for report in DissolveController.reports(self.catalog, self.groups) {
                self.sendToCatalogLeader(report)
            }
            self.finishDissolves()
            self.requestSurvivors()
        }
        guard self.leadsCatalog(now: self.turn.now) else { return }
        let (now, wall) = (self.turn.now, self.turn.wall)
        for command in self.repartitions.reconcile(self.catalog, now: now, wall: wall) {
            self.proposeToCatalog(.lineage(command), .internalChange)
        }
        self.reconciler.unskewedTime = self.turn.clocks.unskewed
        self.execute(self.reconciler.reconcile(self.catalog))
        for command in self.rebalancer.reconcile(self.catalog, self.settings.layout, self.groups, self.turn)
        {
            self.proposeToCatalog(.ring(command), .internalChange)
        }
    }

    mutating func execute(_ steps: [CatalogReconciler.Step]) {
        for step in steps {
            switch step {
            case .propose(let command): self.proposeToCatalog(command, .internalChange)
            case .sendRecord(let region, let table):
                let node = self.turn.peers.randomConnectedNode(in: region, &self.turn.random)
                guard let node else { continue }
                let record = table.shared.encoded
                let notice = GlobalTableSyncRequest.state(from: self.settings.id, record: record)
                self.outbox.send(.globalTable(notice), to: node)
            }
        }
    }

    // MARK: Progress of partitions

    mutating func handleReport(_ report: PartitionReport, of id: TableID) {
        guard let table = self.catalog.table(id) else { return }
        guard report.progress == .survives else { return self.reconciler.recordReport(report, of: id) }
        if let command = self.reconciler.soleSurvivorCommand(of: table, by: report) {
            self.proposeToCatalog(command, .internalChange)
        }
    }

    /// A partition is ready for the table or global index `id`.
    mutating func handlePartitionReady(_ id: TableID, _ partition: PartitionID) {
        let table = self.catalog.table(id)
        guard table != nil || self.catalog.index(id) != nil else { return }
        let isNew = self.reconciler.recordReady(partition, for: id)
        if isNew, let table, table.status == .creating, self.leadsCatalog(now: self.turn.now) {
            self.execute(self.reconciler.nextSteps(for: table, in: self.catalog))
        }
    }
}

extension TableRecord {
    /// As another region sent it.
    init?(_ bytes: [UInt8]) {
        var reader = ByteReader(bytes)
        guard let record = try? TableRecord(decoding: &reader) else { return nil }
        self = record
    }
}
