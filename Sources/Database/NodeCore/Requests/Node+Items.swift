import Catalog
import DataModel
import DynamoAPI
import Expressions
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups
import Throttling

/// Routes and executes GetItem, PutItem, UpdateItem and DeleteItem.
///
/// A write is validated and forwarded to its partition's leader. The leader admits it, evaluates
/// it, proposes the result to Raft, and responds once the entry is applied. Writes to an MRSC table
/// go through the shared log instead.
extension Node {
    mutating func routeItemOperation(_ operation: Operation, _ origin: Origin, retryUntil: Instant)
    {
        do throws(ServiceError) {
            let plan = try ItemPlan(operation)
            guard
                let table = self.catalog.layout(ofTable: plan.table)
            else { return self.confirmMissing(operation, origin, retryUntil) }
            guard plan.tableID == nil || plan.tableID == table.id else {
                throw .requestedResourceNotFound
            }
            let key = try plan.itemKey(table.schema)
            try plan.validate(against: table)
            guard let partition = self.catalog.map.partitionID(of: table.id, holding: key.bytes)
            else {
                return self.confirmMissing(operation, origin, retryUntil)
            }
            let needsLeader = plan.needsLeader
            let group =
                plan.isRead ? self.readableReplica(of: partition, isConsistent: needsLeader) : self.writableReplica(of: partition)
            guard let group else {
                let node = self.catalog.map.partition(partition).flatMap { self.forwardingTarget(for: $0) }
                return self.forward(operation, origin, to: node, retryUntil: retryUntil)
            }
            if needsLeader, group.isStrong,
                !plan.isRead || self.strong.needsFence(forReadOf: group, self.settings.bug)
            {
                return self.submitToSharedLog(.operation(operation, origin, retryUntil: retryUntil), group)
            }
            guard try self.execute(plan, key: key, on: group, for: origin) else {
                // Retry once this leader has a lease or another leader is elected.
                return self.forward(operation, origin, to: nil, retryUntil: retryUntil)
            }
        } catch {
            self.fail(origin, error)
        }
    }

    /// Executes a read or write on a local replica.
    ///
    /// - Returns: False if the replica cannot confirm that its state is current.
    private mutating func execute(
        _ plan: ItemPlan,
        key: ItemKey,
        on group: PartitionReplica,
        for origin: Origin
    ) throws(ServiceError) -> Bool {
        guard case .get(let isConsistent, let projection) = plan.action else {
            return try self.executeWrite(plan, key: key, on: group, for: origin)
        }
        try self.executeGet(plan, key: key, isConsistent: isConsistent, projection: projection, on: group, for: origin)
        return true
    }

    // MARK: Reads

    private mutating func executeGet(
        _ plan: ItemPlan,
        key: ItemKey,
        isConsistent: Bool,
        projection: ProjectionExpression?,
        on group: PartitionReplica,
        for origin: Origin
    ) throws(ServiceError) {
        try self.admission.admit(.read, at: key, group, self.catalog, now: self.turn.now)
        let record: ItemRecord?
        do throws(StoreError) {
            record = try group.readRecord(key, &self.turn)
        } catch {
            throw self.recordStoreFailure(error)
        }
        let halfUnits = Capacity.readHalfUnits(bytes: record?.size ?? 0, isConsistent: isConsistent)
        self.admission.charge(.read, halfUnits: halfUnits, at: key, group, now: self.turn.now)
        self.respond(to: origin, with: plan.getResponse(for: record, projection: projection, halfUnits: halfUnits))
    }

    mutating func readPage(_ read: RangeRead, _ group: PartitionReplica) throws(ServiceError)
        -> Page
    {
        do throws(StoreError) {
            return try group.readPage(read, &self.turn)
        } catch {
            throw self.recordStoreFailure(error)
        }
    }

    /// Records a storage error and returns the error for the client.
    ///
    /// The node stops after this turn, so that a healthy replica becomes leader.
    mutating func recordStoreFailure(_ error: StoreError) -> ServiceError {
        self.turn.failure = error
        return .internalServer
    }

    // MARK: Writes

    /// Evaluates a write on the leader and proposes its result.
    ///
    /// Most writes become a log entry, which commits only if this replica is still the leader. An
    /// outcome without an entry (a failed condition, a delete of a missing item, an error) is in
    /// effect a strongly consistent read, so it requires the leader lease.
    ///
    /// - Returns: False if the lease was required but not held. No response is sent in that case.
    private mutating func executeWrite(
        _ plan: ItemPlan,
        key: ItemKey,
        on group: PartitionReplica,
        for origin: Origin
    )
        throws(ServiceError) -> Bool
    {
        try self.admission.admit(.write, at: key, group, self.catalog, now: self.turn.now)
        let hasLease = group.hasLeaderLease(self.turn.peers, now: self.turn.now)
        let decision: WriteEvaluation
        do throws(WriteError) {
            decision = try group.evaluate(WriteRequest(plan, key), &self.turn)
        } catch {
            if case .store(let error) = error { throw self.recordStoreFailure(error) }
            guard hasLease else { return false }
            if case .held = error {
                self.requests.transactions.count(group.home) { $0.conflicts += 1 }
            }
            throw ServiceError(error, plan)
        }
        switch decision {
        case .proposal(let proposal, let outcome):
            self.chargeWrite(bytes: outcome.chargedSize, indexes: outcome.indexUnits, at: key, on: group)
            let index = try self.propose(proposal, to: group)
            if self.settings.bug == .throttledWriteHappens {
                try self.admission.admit(.write, at: key, group, self.catalog, now: self.turn.now)
            }
            let response = self.response(to: plan, outcome)
            let note = plan.versionNote(of: outcome)
            if self.settings.bug == .acknowledgedBeforeCommit {
                self.succeed(origin, response, note: note)
                return true
            }
            self.respondWhenApplied(index, in: group, with: .success(origin, response, note))
        case .unchanged(let outcome, let dependsOn):
            guard hasLease else { return false }
            self.chargeWrite(bytes: outcome.chargedSize, indexes: outcome.indexUnits, at: key, on: group)
            let response = self.response(to: plan, outcome)
            let note = plan.versionNote(of: outcome)
            if let dependsOn {
                group.addLeaseWaiter(at: dependsOn, self.ticket(for: .success(origin, response, note)))
            } else {
                self.acknowledge(.success(origin, response, note), of: group)
            }
        case .conditionFailed(let item, let timestamp, let dependsOn):
            guard hasLease else { return false }
            // A failed condition is charged by the size of the existing item.
            self.chargeWrite(bytes: item?.size ?? 0, indexes: [], at: key, on: group)
            let error = plan.conditionFailure(item: item, timestamp: timestamp)
            guard let dependsOn, self.settings.bug != .refusedBeforeCommit else { throw error }
            group.addLeaseWaiter(at: dependsOn, self.ticket(for: .rejection(origin, error)))
        case .rejected(let error, let dependsOn):
            guard hasLease else { return false }
            self.chargeWrite(bytes: 0, indexes: [], at: key, on: group)
            let rejection = ServiceError(error, plan)
            group.addLeaseWaiter(at: dependsOn, self.ticket(for: .rejection(origin, rejection)))
        }
        return true
    }

    private mutating func chargeWrite(
        bytes: Int,
        indexes: [IndexUnits],
        at key: ItemKey,
        on group: PartitionReplica
    ) {
        let (halfUnits, now) = (Capacity.writeHalfUnits(bytes: bytes), self.turn.now)
        self.admission.chargeWrite(halfUnits: halfUnits, indexes, at: key, group, self.catalog, now: now)
    }

    private func response(to plan: ItemPlan, _ outcome: WriteOutcome) -> OperationResponse {
        var response = plan.response(to: outcome)
        if plan.returnsCollectionSize { response.collection = self.collectionSize(plan, outcome) }
        return .itemChanged(response)
    }

    private func collectionSize(_ plan: ItemPlan, _ outcome: WriteOutcome) -> ItemCollectionSize? {
        guard let bytes = outcome.collectionBytes,
            let table = self.catalog.table(named: plan.table)
        else { return nil }
        let key = plan.key.projected([table.schema.partitionKey.name])
        return ItemCollectionSize(key: key, bytes: bytes)
    }

    /// Routes a batch of restored or imported items to its partition's leader.
    mutating func routeBulkLoad(
        _ request: LoadItemsRequest,
        _ operation: Operation,
        _ origin: Origin,
        _ retryUntil: Instant
    ) throws(ServiceError) {
        guard let table = self.catalog.table(named: request.table.name),
            table.isBeingLoaded || self.settings.bug == .lateLoadOverwrites,
            table.resourceID(in: self.settings.regionName).text == request.table.id,
            let slice = try BulkLoadSlice(request, table, self.catalog.map)
        else { return self.confirmMissing(operation, origin, retryUntil) }
        guard let group = self.writableReplica(of: slice.partition.id),
            table.options.globals.allSatisfy({ group.partition.maintainsIndex($0.id) })
        else {
            let node = self.forwardingTarget(for: slice.partition)
            return self.forward(operation, origin, to: node, retryUntil: retryUntil)
        }
        let proposal: Proposal?
        do throws(StoreError) {
            proposal = try group.evaluate(loading: slice.items, &self.turn)
        } catch {
            throw self.recordStoreFailure(error)
        }
        guard let proposal else { throw .requestedResourceNotFound }
        let placing = self.catalog.placementVersion(of: table.id)
        let response = OperationResponse.loaded(slice.items.count, placing: placing)
        self.respondWhenApplied(try self.propose(proposal, to: group), in: group, with: .success(origin, response, nil))
    }

    /// Appends a proposal to a replica's log, converting a failure to a client error.
    mutating func propose(
        _ proposal: Proposal,
        to group: PartitionReplica
    ) throws(ServiceError) -> LogIndex {
        do throws(ProposalError) {
            return try group.propose(proposal, &self.turn)
        } catch {
            throw ServiceError(error)
        }
    }
}

extension WriteOutcome {
    /// The size by which the write's capacity is charged.
    fileprivate var chargedSize: Int { self.billedBytes ?? max(self.oldSize, self.newSize) }
}

extension WriteCost {
    init(_ outcome: WriteOutcome) {
        self.init(
            units: Capacity.writeHalfUnits(bytes: outcome.chargedSize) / 2,
            indexes: outcome.indexUnits,
            collection: outcome.collectionBytes
        )
    }
}

extension WriteRequest {
    init(_ plan: ItemPlan, _ key: ItemKey) {
        let action: Action
        switch plan.action {
        case .put(let item): action = .put(item)
        case .update(let update): action = .update(update, key: plan.key)
        case .delete: action = .delete
        case .get: preconditionFailure("a read is no write")
        }
        self.init(
            key: key,
            action: action,
            condition: plan.condition,
            returnsOld: plan.returnValues == .allOld || plan.returnValues == .updatedOld
                || plan.returnsVersions
        )
    }
}

extension ItemPlan {
    /// Builds the response to a GetItem that found `record`.
    @inline(__always)
    func getResponse(for record: ItemRecord?, projection: ProjectionExpression?, halfUnits: Int)
        -> OperationOutcome
    {
        let item = record?.item
        var response = GetItemResponse(item: item)
        if let projection, let item { response.item = projection.apply(to: item) }
        if self.capacity != .none {
            response.consumed = Capacity.consumed(
                self.capacity,
                table: self.table,
                halfUnits: halfUnits
            )
        }
        return .success(
            self.isStatement ? .statement(.page(StatementPage(response))) : .getItem(response),
            self.returnsVersions ? ItemVersionInfo(timestamp: record?.timestamp, write: item?.writeID) : nil
        )
    }

    /// Returns the attributes for `UPDATED_OLD` or `UPDATED_NEW`, or nil if the item has none of
    /// them.
    func updatedPart(of item: Item) -> Item? {
        guard case .update(let update?) = self.action else { return nil }
        let part = update.updatedAttributes(of: item)
        return part.isEmpty ? nil : part
    }

    func response(to outcome: WriteOutcome) -> ItemChangedResponse {
        let attributes: Item?
        switch self.returnValues {
        case .none: attributes = nil
        case .allOld: attributes = outcome.old
        case .allNew: attributes = outcome.new
        case .updatedOld: attributes = outcome.old.flatMap { self.updatedPart(of: $0) }
        case .updatedNew: attributes = outcome.new.flatMap { self.updatedPart(of: $0) }
        }
        var response = ItemChangedResponse(attributes: attributes)
        if self.capacity != .none {
            response.consumed = Capacity.consumedByWrite(
                self.capacity,
                table: self.table,
                halfUnits: Capacity.writeHalfUnits(bytes: outcome.chargedSize),
                outcome.indexUnits
            )
        }
        return response
    }

    /// Builds the error for a write whose condition failed on `item`.
    func conditionFailure(item: Item?, timestamp: HybridTimestamp?) -> ServiceError {
        var error = ServiceError.conditionFailed(
            item: self.returnsItemOnConditionFailure ? item : nil
        )
        if self.returnsVersions {
            error.version = ItemVersionInfo(previousTimestamp: timestamp, previousWrite: item?.writeID)
        }
        return error
    }

    /// Returns the old and new versions of the item, if the client requested them.
    func versionNote(of outcome: WriteOutcome) -> ItemVersionInfo? {
        guard self.returnsVersions else { return nil }
        return ItemVersionInfo(
            timestamp: outcome.timestamp,
            write: outcome.new?.writeID,
            previousTimestamp: outcome.previousTimestamp,
            previousWrite: outcome.old?.writeID
        )
    }
}

extension ServiceError {
    init(_ error: ProposalError) {
        switch error {
        case .backlogFull:
            self.init(.throttling, "Too many writes are waiting to be replicated; try again")
        case .payloadTooLarge, .notLeader, .transferring, .configurationPending,
            .configurationInvalid, .learnerBehind, .notVoter:
            self = .internalServer
        }
    }

    init(_ error: WriteError, _ plan: ItemPlan) {
        // DynamoDB words this error differently for a put and for an update.
        if case .itemTooLarge = error, case .put = plan.action {
            self = .itemTooLarge
        } else {
            self.init(error)
        }
    }

    init(_ error: WriteError) {
        switch error {
        case .expression(let error): self = .validation(error.message)
        case .itemTooLarge:
            self = .validation("Item size to update has exceeded the maximum allowed size")
        case .itemTooDeep:
            self = .validation("Nesting Levels have exceeded supported limits")
        case .indexKey(let violation, let isUpdate):
            self = .invalidIndexKey(violation, isComputed: isUpdate, isUpdate: isUpdate)
        case .collectionTooLarge: self = .collectionTooLarge
        case .held, .writeTooOld: self = .transactionConflict
        case .tooManyIntents:
            self = ServiceError(.throttling, "Too many transactions are in progress; try again")
        case .shareTooLarge:
            self = .validation("The items that the transaction writes are too large together")
        case .store: self = .internalServer
        }
    }
}
