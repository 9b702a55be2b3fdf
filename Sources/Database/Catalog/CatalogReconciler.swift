import DynamoAPI
public import GlobalReplication
import Placement
public import Primitives

/// Drives tables toward their desired state on the catalog's leader.
///
/// Partitions, indexes and other regions repeatedly report their progress. Each pass examines the
/// unfinished tables and returns at most one catalog command per table, plus records to send to
/// other regions. All state is soft: a new leader rebuilds it from the reports.
public struct CatalogReconciler {
    public enum ReconcileAction: Equatable {
        case propose(CatalogCommand)
        /// Sends a region this region's copy of a table.
        case sendRecord(RegionID, TableRecord)
    }

    /// A part of a table or index in a transitional state.
    struct StatusTransition: Hashable {
        enum StatusKind: UInt8, CaseIterable { case table, index, timeToLive, capacity, archive }

        var id: TableID
        var part: StatusKind
    }

    let region: RegionID
    /// Regions that are not in the cluster any more.
    public var formerRegions: [RegionID]
    /// The time that tables and indexes spend in transitional states.
    public var delay: Nanoseconds
    /// The retention period of a disabled stream.
    public var streamRetention: Nanoseconds
    public var time = TimeScale.real
    /// The denied tables, or nil until the operator's setting arrives.
    var denied: ReplicationDeniedTables?
    /// Global tables that are without their key here.
    var keylessTables: [TableID] = []
    /// The time without injected clock skew, used for denials and streams.
    private(set) var unskewedTime = WallTime(nanoseconds: 0)
    private(set) var now = Instant.zero
    private var wall = WallTime(nanoseconds: 0)

    /// The versions of global tables that other regions have confirmed.
    var confirmations = ConfirmedTableVersions()
    /// The readiness of tables and indexes being created.
    var readiness = PartitionReadiness()
    /// Partition progress on joining or leaving regions and on starting streams and exports.
    private var reports: [TableID: [PartitionProgressReport]] = [:]
    /// The start time of each transition.
    private var transitionStarts: [StatusTransition: Instant] = [:]

    public init(
        region: RegionID,
        formerRegions: [RegionID],
        delay: Nanoseconds,
        streamRetention: Nanoseconds
    ) {
        self.region = region
        self.formerRegions = formerRegions
        self.delay = delay
        self.streamRetention = streamRetention
    }

    public mutating func setTime(now: Instant, wall: WallTime, unskewed: WallTime? = nil) {
        self.now = now
        self.unskewedTime = unskewed ?? wall
        self.wall = wall
    }

    // MARK: Reports

    /// The tables and indexes for which the reconciler holds state.
    public var trackedTables: Set<TableID> {
        Set(self.readiness.tables).union(self.reports.keys)
            .union(self.transitionStarts.keys.map(\.id)).union(self.confirmations.tables)
    }

    /// Drops all state of a removed table or index.
    public mutating func removeTableState(of id: TableID) {
        self.confirmations.removeTable(id)
        self.reports[id] = nil
        self.readiness.removeTable(id)
        for part in StatusTransition.StatusKind.allCases {
            self.clearTransitionTimer(id, part: part)
        }
    }

    public mutating func recordProgressReport(_ report: PartitionProgressReport, of table: TableID)
    {
        guard self.reports[table]?.contains(report) != true else { return }
        self.reports[table, default: []].append(report)
    }

    /// Whether this node received a report while it led the catalog.
    public func hasProgressReport(_ report: PartitionProgressReport, of table: TableID) -> Bool {
        self.reports[table]?.contains(report) == true
    }

    /// Records that a partition is ready for a table or global index.
    ///
    /// - Returns: whether this was not yet known.
    public mutating func recordPartitionReady(_ partition: PartitionID, for id: TableID) -> Bool {
        self.readiness.recordReady(partition, for: id, now: self.now)
    }

    /// Records a node's report that its replica of a partition cannot yield a leader.
    public mutating func recordReplicaLost(
        _ partition: PartitionID,
        of id: TableID,
        by node: NodeID
    ) {
        self.readiness.recordReplicaLost(partition, of: id, by: node, now: self.now)
    }

    /// Records that another region has a version of a table.
    public mutating func recordConfirmedVersion(
        _ version: VersionVector,
        digest: UInt64,
        of table: TableRecord,
        in region: RegionID
    ) {
        // If the same version has different content there, keep resending until the records
        // converge (``TableRecord/merged(with:)``).
        guard version != table.global?.version || digest == table.sharedDigest else { return }
        self.confirmations.recordConfirmation(version, of: table.id, in: region)
    }

    /// Whether every other replica has confirmed this version of the table's global state.
    public func isConfirmedByAllRegions(_ table: TableRecord) -> Bool {
        guard let global = table.global else { return true }
        let informed = self.confirmations.confirmingRegions(atLeast: global.version, of: table.id)
        return global.replicas.allSatisfy {
            $0.region == self.region || informed.contains($0.region)
        }
    }

    /// Returns the regions for which every partition of the table has reported `progress`.
    func regionsReachingMilestone(
        _ progress: PartitionProgressReport.Milestone,
        of table: TableID,
        global: GlobalTableState,
        in catalog: Catalog
    ) -> [RegionID] {
        let reports = self.reports[table] ?? []
        var partitions = catalog.partitions(of: table)
        if progress == .passedOn {
            // Do not wait for lost partitions.
            partitions = catalog.servingAndRetiredPartitions(of: table).filter {
                !self.readiness.isPermanentlyLost(table, partition: $0, now: self.now)
            }
        }
        let boundary = progress == .passedOn ? global.drainCutoffTimestamp(of: self.region) : nil
        return global.destinations.filter { replica in
            partitions.allSatisfy { partition in
                let drained = boundary.map {
                    PartitionProgressReport(partition.id, drainedTo: replica, at: $0)
                }
                return reports.contains(
                    drained ?? PartitionProgressReport(progress, partition.id, replica)
                )
            }
        }.map(\.region)
    }

    // MARK: Transitions

    /// Whether any table or index waits for the control plane's delay.
    public var hasTimers: Bool { !self.transitionStarts.isEmpty }

    /// Whether a transition has lasted for the configured delay.
    ///
    /// An index takes twice as long: DynamoDB allocates it while the table is UPDATING and
    /// backfills it afterwards.
    mutating func isStatusTransitionDue(_ id: TableID, part: StatusTransition.StatusKind) -> Bool {
        let delay =
            part == .archive ? Self.archiveTimeout : part == .index ? 2 * self.delay : self.delay
        guard delay > 0 else { return true }
        let transition = StatusTransition(id: id, part: part)
        guard let since = self.transitionStarts[transition] else {
            self.transitionStarts[transition] = self.now
            return false
        }
        return self.now.since(since) >= delay
    }

    /// The longest time that an unavailable backup store can delay a table's deletion.
    private static let archiveTimeout: Nanoseconds = .seconds(10)

    /// Whether a table that is being deleted has been so for long enough, and is archived.
    private mutating func canRemoveTable(_ table: TableRecord, in catalog: Catalog) -> Bool {
        let isDue = self.isStatusTransitionDue(table.id, part: .table)
        guard table.isDeletionAwaitingBackup(in: self.region) else { return isDue }
        let writers = catalog.servingAndRetiredPartitions(of: table.id)
        let isArchived = self.haveAllPartitionsReported(
            .archived,
            of: table.id,
            at: table.createdAt,
            by: writers
        )
        return (isArchived || self.isStatusTransitionDue(table.id, part: .archive)) && isDue
    }

    /// Whether the table and its indexes are fully loaded.
    private func isBulkLoadComplete(_ table: TableRecord, in catalog: Catalog) -> Bool {
        guard let load = table.options.load else { return true }
        let partitions = catalog.partitions(of: table.id)
        return load.isFilled
            && self.haveAllPartitionsReported(
                .indexed,
                of: table.id,
                at: table.createdAt,
                by: partitions
            )
    }

    /// Whether all `partitions` have reported `progress` for the operation that began at `time`.
    private func haveAllPartitionsReported(
        _ progress: PartitionProgressReport.Milestone,
        of table: TableID,
        at time: WallTime,
        by partitions: [PlacedPartition]
    ) -> Bool {
        let reports = self.reports[table] ?? []
        return partitions.allSatisfy {
            reports.contains(PartitionProgressReport(progress, $0.id, in: self.region, at: time))
        }
    }

    private mutating func clearTransitionTimer(_ id: TableID, part: StatusTransition.StatusKind) {
        if !self.transitionStarts.isEmpty {
            self.transitionStarts[StatusTransition(id: id, part: part)] = nil
        }
    }

    /// Clears the reports and timers of completed transitions, so that later ones start from zero.
    public mutating func tableDidChange(_ table: TableRecord) {
        if table.global?.status(of: self.region) != .deleting {
            // Reports from a cancelled removal must not count toward a later one.
            self.reports[table.id]?.removeAll { $0.progress == .passedOn }
        }
        if !table.isStrong { self.reports[table.id]?.removeAll { $0.progress == .occupied } }
        if !table.isDeletionAwaitingBackup(in: self.region) {
            self.reports[table.id]?.removeAll { $0.progress == .archived }
            self.clearTransitionTimer(table.id, part: .archive)
        }
        if !table.awaitsShards {
            self.reports[table.id]?.removeAll {
                $0.progress == .exported || $0.progress == .streamed
            }
        }
        guard !self.transitionStarts.isEmpty else { return }
        if table.status == .active { self.clearTransitionTimer(table.id, part: .table) }
        switch table.options.timeToLive?.status {
        case .enabled, .disabled, nil: self.clearTransitionTimer(table.id, part: .timeToLive)
        case .enabling, .disabling: break
        }
        for index in table.options.globals where index.status == .active {
            self.clearTransitionTimer(index.id, part: .index)
        }
        for holder in table.capacityOwners where table[holder].state.former == nil {
            self.clearTransitionTimer(table.tableOrIndexID(of: holder), part: .capacity)
        }
    }

    // MARK: Reconciliation

    /// Returns the next steps for all tables that are not in their desired state.
    public mutating func reconcile(_ catalog: Catalog, onlyGlobalTables: Bool = false)
        -> [ReconcileAction]
    {
        var steps: [ReconcileAction] = []
        // This loop skips thousands of tables, so avoid copying their records.
        for position in catalog.tables.indices
        where catalog.tables[position].global != nil
            || !onlyGlobalTables && catalog.tables[position].isInTransition
        {
            let id = catalog.tables[position].id
            let version = catalog.tables[position].version
            guard !self.confirmations.isReconciled(id, at: version) else { continue }
            steps += self.nextReconcileActions(for: catalog.tables[position], in: catalog)
        }
        guard !onlyGlobalTables else { return steps }
        for table in catalog.deletedTables
        where table.disabledStreams(at: self.unskewedTime, retention: self.streamRetention).isEmpty
        {
            steps.append(.propose(.removeSealed(table.id)))
        }
        return steps
    }

    /// Returns one table's next steps, which include at most one catalog command.
    public mutating func nextReconcileActions(for table: TableRecord, in catalog: Catalog)
        -> [ReconcileAction]
    {
        if table.status == .deleting, !table.isGlobal {
            return self.canRemoveTable(table, in: catalog)
                ? [.propose(self.makeDeleteCommand(for: table))] : []
        }
        let lost = self.newTablesWithoutQuorum(of: table, in: catalog)
        guard lost.isEmpty else {
            return [.propose(.recreatePartitions(table.id, lost: lost, version: table.version))]
        }
        var next = table
        self.completeCreation(of: &next, in: catalog)
        self.completeIndexChanges(of: &next, in: catalog)
        self.completeDueStatusTransitions(of: &next)
        self.activateReadyStreams(of: &next, in: catalog)
        guard let global = table.global else {
            return next == table ? [] : [.propose(self.makeChangeCommand(from: table, to: next))]
        }
        if self.endStrongConsistencyIfNeeded(&next, global: global)
            || self.rejoinOrDropRegion(&next, global: global, in: catalog)
        {
            return [.propose(self.makeChangeCommand(from: table, to: next))]
        }
        if let command = self.reconcileReplicationDenial(of: table, global: global) {
            return [.propose(command)]
        }
        if let command = self.reconcileDisassociation(of: table, global: global, in: catalog) {
            return [.propose(command)]
        }
        let informed = self.confirmations.confirmingRegions(atLeast: global.version, of: table.id)
        var steps = self.planTableRecordBroadcast(for: table, global: global, informed: informed)
        let step = global.nextMembershipStep(
            in: self.region,
            informed: informed,
            filled: self.regionsReachingMilestone(
                .filled,
                of: table.id,
                global: global,
                in: catalog
            ),
            complete: self.regionsReachingMilestone(
                .passedOn,
                of: table.id,
                global: global,
                in: catalog
            ),
            isReady: next.status != .creating
                && self.allPartitionsHaveLeaders(of: table, in: catalog)
                && self.areIndexesCaughtUp(of: table, global: global, in: catalog)
        )
        switch step {
        case .wait:
            if next == table, !table.isInTransition,
                global.isConverged(in: self.region, confirmedBy: informed)
            {
                self.reports[table.id] = nil
                self.confirmations.markReconciled(table)
            }
        case .leave:
            return steps
                + (self.canRemoveTable(table, in: catalog)
                    ? [.propose(self.makeDeleteCommand(for: table))] : [])
        case .change(let changed): next.global = changed
        }
        if next != table { steps.append(.propose(self.makeChangeCommand(from: table, to: next))) }
        return steps
    }

    /// Activates a new table and its global indexes once it is created and loaded.
    private mutating func completeCreation(of table: inout TableRecord, in catalog: Catalog) {
        guard table.status == .creating, self.isCreationComplete(table, in: catalog),
            self.isBulkLoadComplete(table, in: catalog)
        else { return }
        table.status = .active
        table.options.load = nil
        for slot in table.options.globals.indices
        where table.options.globals[slot].status == .creating {
            table.options.globals[slot].status = .active
        }
    }

    /// Returns the steps that send a table's record to the regions that still need it.
    private func planTableRecordBroadcast(
        for table: TableRecord,
        global: GlobalTableState,
        informed: [RegionID]
    ) -> [ReconcileAction] {
        // Keep sending to a leaving or denied replica until it reports that it has left. Keep
        // sending to the backfill source too: a late message may have reported this replica as
        // absent.
        let source = global.pendingBackfillSource(of: self.region)
        return global.replicas.filter {
            $0.region != self.region
                && (!informed.contains($0.region) || $0.status == .deleting
                    || $0.deniedSince != nil || $0.disassociation != nil || $0.region == source)
        }.map { ReconcileAction.sendRecord($0.region, table) }
    }

    func makeDeleteCommand(for table: TableRecord) -> CatalogCommand {
        .deleteTable(table.id, version: table.version, at: self.unskewedTime)
    }

    func makeChangeCommand(from table: TableRecord, to next: TableRecord) -> CatalogCommand {
        .changeTable(next.timestampingChangedSettings(from: table, by: self.region, at: self.wall))
    }

    /// Ends strong consistency if only this region remains or the table turns out to have items.
    ///
    /// - Returns: whether `next` changed.
    private func endStrongConsistencyIfNeeded(_ next: inout TableRecord, global: GlobalTableState)
        -> Bool
    {
        guard global.strong != nil, next.isServing(in: self.region) else { return false }
        if global.replicas.count == 1 {
            next.global = nil
            return true
        }
        let isOccupied = self.reports[next.id]?.contains {
            $0.progress == .occupied && $0.joined.time == global.id.sharedLog
        }
        guard isOccupied == true, !global.isOnlyRemainingReplica(self.region) else { return false }
        next.global?.removeAllReplicas(except: self.region)
        return true
    }

    /// Returns the command that removes the other regions after the shared log named this one the
    /// survivor.
    ///
    /// Nothing else removes regions from a strong table that has served.
    public func makeRemoveOtherRegionsCommand(
        of table: TableRecord,
        by report: PartitionProgressReport
    ) -> CatalogCommand? {
        guard let global = table.global, table.isStrong,
            !global.isOnlyRemainingReplica(self.region),
            report.joined.time == global.id.sharedLog
        else { return nil }
        var next = table
        next.global?.removeAllReplicas(except: self.region)
        return self.makeChangeCommand(from: table, to: next)
    }

    /// Makes a region rejoin, or drops a former region, and returns whether it did either.
    private mutating func rejoinOrDropRegion(
        _ next: inout TableRecord,
        global: GlobalTableState,
        in catalog: Catalog
    ) -> Bool {
        // A region removed from the cluster never reports that it has left.
        guard !self.formerRegions.contains(where: { global[$0] != nil }),
            !global.hasLostBackfillSource(self.region, among: self.formerRegions)
        else {
            next.global?.removeFormerRegions(self.formerRegions, in: self.region, at: self.wall)
            return true
        }
        if next.needsNewBackfill(in: self.region) {
            next.global?.restartBackfill(of: self.region, by: self.region, at: self.wall)
            return true
        }
        guard let region = self.regionWithStuckBackfill(of: next.id, global: global, in: catalog)
        else { return false }
        next.global?.restartBackfill(
            of: region,
            by: self.region,
            at: self.wall,
            avoiding: self.region
        )
        return true
    }

    /// Completes the due transitions of a table's status, capacity and time to live.
    private mutating func completeDueStatusTransitions(of table: inout TableRecord) {
        if table.status == .updating, self.isStatusTransitionDue(table.id, part: .table) {
            table.status = .active
        }
        for holder in table.capacityOwners where table[holder].state.former != nil {
            guard self.isStatusTransitionDue(table.tableOrIndexID(of: holder), part: .capacity),
                table.status != .updating
            else {
                continue
            }
            table[holder].state.former = nil
        }
        switch table.options.timeToLive?.status {
        case .enabling where self.isStatusTransitionDue(table.id, part: .timeToLive):
            table.options.timeToLive?.status = .enabled
        case .disabling where self.isStatusTransitionDue(table.id, part: .timeToLive):
            table.options.timeToLive = nil
        case .enabling, .disabling, .enabled, .disabled, nil: break
        }
    }

    /// Activates a stream or Kinesis export once every partition records its writes for it.
    private func activateReadyStreams(of table: inout TableRecord, in catalog: Catalog) {
        let (id, partitions) = (table.id, catalog.partitions(of: table.id))
        func allPartitionsReported(
            _ progress: PartitionProgressReport.Milestone,
            since time: WallTime
        ) -> Bool {
            self.haveAllPartitionsReported(progress, of: id, at: time, by: partitions)
        }
        if table.openingStream.map({ allPartitionsReported(.streamed, since: $0.enabledAt) })
            != false
        {
            table.options.isStreamOpening = false
        }
        if let slot = table.options.kinesis.firstIndex(where: { $0.status == .enabling }),
            allPartitionsReported(.exported, since: table.options.kinesis[slot].enabledAt)
        {
            table.options.kinesis[slot].status = .active
        }
    }

    /// Activates or removes the indexes whose transitions are due.
    private mutating func completeIndexChanges(of table: inout TableRecord, in catalog: Catalog) {
        guard table.status != .creating, table.status != .deleting else { return }
        for index in table.options.globals {
            switch index.status {
            case .active: continue
            case .creating where !self.isIndexBackfilled(index, of: table, in: catalog): continue
            case .creating, .updating, .deleting: break
            }
            guard self.isStatusTransitionDue(index.id, part: .index),
                let slot = table.options.globals.firstIndex(where: { $0.id == index.id })
            else { continue }
            if index.status == .deleting {
                table.options.globals.remove(at: slot)
            } else {
                table.options.globals[slot].status = .active
            }
        }
    }
}
