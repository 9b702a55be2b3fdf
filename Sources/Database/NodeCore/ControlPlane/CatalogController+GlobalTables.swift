import Catalog
import DynamoAPI
import GlobalReplication
import Placement
import Primitives
import RaftGroups

/// Synchronizes global table definitions between the catalogs of several regions.
///
/// Each catalog leader resends its copy of a table until every region confirms that version, so an
/// outage only delays convergence. The receiver merges the copy with its own
/// (``GlobalTableState``). Messages carry the ``GlobalTableID``, so a delayed one cannot affect a
/// newer table of the same name.
extension CatalogController {
    /// Checks whether the region of a new replica already has a table of that name.
    ///
    /// A timeout causes one retry, because the region may be electing a leader.
    func checkRemoteTableExists(
        _ caller: CatalogRequest,
        in region: RegionID,
        until last: Instant? = nil,
        _ context: inout NodeContext
    ) -> RequestRoutingAction {
        guard let node = context.turn.peers.randomConnectedNode(in: region, &context.turn.random)
        else {
            return .fail(self.regionUnreachableError(of: region, context))
        }
        let until = last ?? context.turn.now + NodeLimits.forwardTimeout
        let deadline = last ?? context.turn.now + NodeLimits.nameCheckTimeout
        let call = context.requests.registerPeerCall(
            node,
            .checkName(caller, region, until: until),
            until: deadline
        )
        let own = context.settings.id
        let notice = GlobalTableSyncRequest.checkName(call: call, from: own, table: caller.table)
        context.outbox.send(.globalTable(notice), to: node)
        return .wait
    }

    func regionUnreachableError(of region: RegionID, _ context: NodeContext) -> ServiceError {
        let name = context.settings.layout.name(of: region)
        return ServiceError(
            .internalServer,
            "Internal server error: region \(name) does not respond, so no replica was added there"
        )
    }

    mutating func handleSyncRequest(
        _ notice: GlobalTableSyncRequest,
        isRepeated: Bool = false,
        _ context: inout NodeContext
    ) {
        guard context.leadsCatalog(now: context.turn.now) else {
            // Forward to the known leader. If that is the wrong node, the sender retries.
            if let leader = context.catalogLeader, leader != context.settings.id {
                context.outbox.send(.globalTable(notice), to: leader)
            }
            return
        }
        switch notice {
        case .checkName(let call, let from, let name):
            let exists = context.catalog.tablePosition(named: name) != nil
            let response = GlobalTableSyncResponse.nameChecked(call: call, exists: exists)
            context.outbox.send(.globalTableResponse(response), to: from)
        case .confirmReplica(let call, let from, let name, let id):
            let record = context.catalog.table(named: name, globalID: id)?.shared.encoded
            let response = GlobalTableSyncResponse.present(call: call, record: record)
            context.outbox.send(.globalTableResponse(response), to: from)
        case .state(let from, let bytes):
            // The forwarding node may have a newer layout. The sender will retry.
            guard context.outbox.isClusterMember(from) else { return }
            guard let record = TableRecord(bytes), let global = record.global else { return }
            if context.settings.isImmediate, !isRepeated {
                self.cacheSyncRequest(notice, of: record.name, from: from, &context)
            }
            if let table = context.catalog.table(named: record.name, globalID: global.id) {
                // A deleted regional table must not regain replicas. The sender retries.
                guard table.status != .deleting || table.isGlobal else { return }
                self.mergeRemoteTable(record, global, from: from, into: table, &context)
            } else {
                self.handleUnknownTable(record, global, from: from, &context)
            }
        }
    }

    /// Merges another region's copy of a table into the local one.
    private mutating func mergeRemoteTable(
        _ record: TableRecord,
        _ global: GlobalTableState,
        from node: NodeID,
        into table: TableRecord,
        _ context: inout NodeContext
    ) {
        let region = context.settings.layout.member(node).region
        switch self.reconciler.mergeRemoteRecord(
            record,
            global: global,
            from: region,
            into: table,
            catalog: context.catalog,
            layout: context.settings.layout
        ) {
        case .propose(let command): context.proposeToCatalog(command, .internalChange)
        case .sendRecord(let record):
            let notice = GlobalTableSyncRequest.state(
                from: context.settings.id,
                record: record.encoded
            )
            context.outbox.send(.globalTable(notice), to: node)
        case .confirm(let version, let digest):
            let response = GlobalTableSyncResponse.confirmed(
                table: table.name,
                global.id,
                context.settings.region,
                version,
                digest: digest
            )
            context.outbox.send(.globalTableResponse(response), to: node)
        }
    }

    /// Handles another region's copy of a table that does not exist here.
    ///
    /// The copy may predate the replica's deletion, so a new replica is created only after the
    /// region that added it confirms (or the sender's region, if that one was removed). For any
    /// other replica, the sender is notified that it is absent.
    private func handleUnknownTable(
        _ record: TableRecord,
        _ global: GlobalTableState,
        from node: NodeID,
        _ context: inout NodeContext
    ) {
        guard let replica = global[context.settings.region] else { return }
        let isFree =
            context.catalog.tablePosition(named: record.name) == nil
            || record.isWitness(in: context.settings.region)
        guard isFree, replica.status == .creating, !replica.isBackfilled else {
            let response = GlobalTableSyncResponse.absent(
                table: record.name,
                global.id,
                context.settings.region,
                listed: global.lastChangeTimestamp(of: .replica(replica.region))
            )
            context.outbox.send(.globalTableResponse(response), to: node)
            return
        }
        if context.settings.bug == .replicaUnasked {
            let copy = record.newReplicaRecord(in: context.catalog, at: context.turn.wall)
            context.proposeToCatalog(.createTable(copy), .internalChange)
            return
        }
        let layout = context.settings.layout
        let sourceRegion =
            layout.former.contains(replica.backfillSource)
            ? layout.member(node).region : replica.backfillSource
        guard self.pendingConfirmReplicaCalls(about: global.id, context).isEmpty,
            let source = context.turn.peers.randomConnectedNode(
                in: sourceRegion,
                &context.turn.random
            )
        else { return }
        let deadline = context.turn.now + NodeLimits.forwardTimeout
        let call = context.requests.registerPeerCall(
            source,
            .confirmReplica(global.id),
            until: deadline
        )
        let query = GlobalTableSyncRequest.confirmReplica(
            call: call,
            from: context.settings.id,
            table: record.name,
            global.id
        )
        context.outbox.send(.globalTable(query), to: source)
    }

    private func pendingConfirmReplicaCalls(about id: GlobalTableID, _ context: NodeContext)
        -> [UInt64]
    {
        context.requests.calls.ids { call in
            if case .confirmReplica(id) = call.kind { true } else { false }
        }
    }

    /// Cancels queries about a newly created replica, so that a late response cannot recreate it.
    func cancelConfirmReplicaCalls(of table: TableRecord, _ context: inout NodeContext) {
        guard let global = table.global else { return }
        for call in self.pendingConfirmReplicaCalls(about: global.id, context) {
            context.requests.calls.remove(call)
        }
    }

    /// Handles another region's response, and returns the next step of a request that awaited it.
    mutating func handleSyncResponse(
        _ response: GlobalTableSyncResponse,
        _ context: inout NodeContext
    ) -> (RequestRoutingAction, CatalogRequest)? {
        if context.settings.isImmediate {
            context.timers.beginEagerReconcile(now: context.turn.now)
        }
        switch response {
        case .nameChecked(let call, let exists):
            guard
                case .checkName(let caller, let region, _)? = context.requests.calls.remove(call)?
                    .kind
            else { return nil }
            guard !exists else { return (.fail(.replicaExists(caller.table)), caller) }
            // Evaluate the request again, because the table may have changed.
            let action = self.executeTableOperation(
                caller.operation,
                caller.origin,
                retryUntil: caller.retryUntil,
                free: caller.regionsWithFreeName + [region],
                &context
            )
            return (action, caller)
        case .present(let call, let bytes):
            guard case .confirmReplica(let id)? = context.requests.calls.remove(call)?.kind,
                let record = bytes.flatMap({ TableRecord($0) }), record.global?.id == id,
                let replica = record.global?[context.settings.region],
                replica.status == .creating, !replica.isBackfilled
            else { return nil }
            let copy = record.newReplicaRecord(in: context.catalog, at: context.turn.wall)
            context.proposeToCatalog(.createTable(copy), .internalChange)
        case .confirmed(let name, let id, let region, let version, let digest):
            self.reconciler.handleVersionAck(
                version,
                digest: digest,
                of: name,
                id: id,
                in: region,
                catalog: context.catalog
            )
        case .absent(let name, let id, let region, let listed):
            let command = self.reconciler.removeAbsentReplica(
                region,
                listed: listed,
                from: name,
                id: id,
                catalog: context.catalog
            )
            if let command { context.proposeToCatalog(command, .internalChange) }
        }
        return nil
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
