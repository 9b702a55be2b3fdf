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
    public enum Step: Equatable {
        case propose(CatalogCommand)
        /// Sends a region this region's copy of a table.
        case sendRecord(RegionID, TableRecord)
    }

    /// A part of a table or index in a transitional state.
    struct Transition: Hashable {
        enum Part: UInt8, CaseIterable { case table, index, timeToLive, capacity, archive }

        var id: TableID
        var part: Part
    }

    let region: RegionID
    /// Regions that are not in the cluster any more.
    public var former: [RegionID]
    /// The time that tables and indexes spend in transitional states.
    public var delay: Nanoseconds
    /// The retention period of a disabled stream.
    public var streamsKeptFor: Nanoseconds
    public var time = TimeScale.real
    /// The denied tables, or nil until the operator's setting arrives.
    var denied: DeniedTables?
    /// Global tables that are without their key here.
    var keyless: [TableID] = []
    /// The time without injected clock skew, used for denials.
    public var unskewedTime = WallTime(nanoseconds: 0)
    private(set) var now = Instant.zero
    private var wall = WallTime(nanoseconds: 0)

    /// The versions of global tables that other regions have confirmed.
    var confirmations = ConfirmedVersions()
    /// The readiness of tables and indexes being created.
    var readiness = PartitionReadiness()
    /// Partition progress on joining or leaving regions and on starting streams and exports.
    private var reports: [TableID: [PartitionReport]] = [:]
    /// The start time of each transition.
    private var transitionStarts: [Transition: Instant] = [:]

    public init(
        region: RegionID,
        former: [RegionID],
        delay: Nanoseconds,
        streamsKeptFor: Nanoseconds
    ) {
        self.region = region
        self.former = former
        self.delay = delay
        self.streamsKeptFor = streamsKeptFor
    }

    public mutating func setTime(now: Instant, wall: WallTime) {
        self.now = now
        self.wall = wall
    }

    // MARK: Reports

    /// The tables and indexes of which this remembers something.
    public var trackedTables: Set<TableID> {
        Set(self.readiness.tables).union(self.reports.keys)
            .union(self.transitionStarts.keys.map(\.id)).union(self.confirmations.tables)
    }

    /// Drops all state of a removed table or index.
    public mutating func forget(_ id: TableID) {
        self.confirmations.forget(id)
        self.reports[id] = nil
        self.readiness.forget(id)
        for part in Transition.Part.allCases { self.endTransition(id, part) }
    }

    public mutating func recordReport(_ report: PartitionReport, of table: TableID) {
        guard self.reports[table]?.contains(report) != true else { return }
        self.reports[table, default: []].append(report)
    }

    /// Whether this node received a report while it led the catalog.
    public func hasReport(_ report: PartitionReport, of table: TableID) -> Bool {
        self.reports[table]?.contains(report) == true
    }

    /// Records that a partition is ready for a table or global index.
    ///
    /// - Returns: whether this was not yet known.
    public mutating func recordReady(_ partition: PartitionID, for id: TableID) -> Bool {
        self.readiness.recordReady(partition, for: id, now: self.now)
    }

    /// Records a node's report that its replica of a partition cannot yield a leader.
    public mutating func recordLost(_ partition: PartitionID, of id: TableID, by node: NodeID) {
        self.readiness.recordLost(partition, of: id, by: node, now: self.now)
    }

    /// Another region has a version of a table.
    public mutating func recordVersion(
        _ version: VersionVector,
        digest: UInt64,
        of table: TableRecord,
        in region: RegionID
    ) {
        // If the same version has different content there, keep resending until the records
        // converge (``TableRecord/merged(with:)``).
        guard version != table.global?.version || digest == table.sharedDigest else { return }
        self.confirmations.record(version, of: table.id, in: region)
    }

    /// Whether every other replica has confirmed this version of the table's global state.
    public func isKnownEverywhere(_ table: TableRecord) -> Bool {
        guard let global = table.global else { return true }
        let informed = self.confirmations.regions(with: global.version, of: table.id)
        return global.replicas.allSatisfy {
            $0.region == self.region || informed.contains($0.region)
        }
    }

    /// Returns the regions for which every partition of the table has reported `progress`.
    func regions(
        _ progress: PartitionReport.Progress,
        of table: TableID,
        _ global: GlobalState,
        _ catalog: Catalog
    ) -> [RegionID] {
        let reports = self.reports[table] ?? []
        var partitions = catalog.partitions(of: table)
        if progress == .passedOn {
            // Do not wait for lost partitions.
            partitions = catalog.partitionsWithWrites(of: table).filter {
                !self.readiness.isPermanentlyLost(table, $0, now: self.now)
            }
        }
        let boundary = progress == .passedOn ? global.drainBoundary(of: self.region) : nil
        return global.destinations.filter { replica in
            partitions.allSatisfy { partition in
                let drained = boundary.map {
                    PartitionReport(partition.id, drainedTo: replica, at: $0)
                }
                return reports.contains(drained ?? PartitionReport(progress, partition.id, replica))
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
    mutating func isDue(_ id: TableID, _ part: Transition.Part) -> Bool {
        let delay =
            part == .archive ? Self.archiveTimeout : part == .index ? 2 * self.delay : self.delay
        guard delay > 0 else { return true }
        let transition = Transition(id: id, part: part)
        guard let since = self.transitionStarts[transition] else {
            self.transitionStarts[transition] = self.now
            return false
        }
        return self.now.since(since) >= delay
    }

    /// The longest time that an unavailable backup store can delay a table's deletion.
    private static let archiveTimeout: Nanoseconds = .seconds(10)

    /// Whether a table that is being deleted has been so for long enough, and is archived.
    private mutating func canRemove(_ table: TableRecord, _ catalog: Catalog) -> Bool {
        let isDue = self.isDue(table.id, .table)
        guard table.awaitsArchive(in: self.region) else { return isDue }
        let writers = catalog.partitionsWithWrites(of: table.id)
        let isArchived = self.isReported(.archived, of: table.id, at: table.createdAt, by: writers)
        return (isArchived || self.isDue(table.id, .archive)) && isDue
    }

    /// Whether the table and its indexes are fully loaded.
    private func isLoaded(_ table: TableRecord, _ catalog: Catalog) -> Bool {
        guard let load = table.options.load else { return true }
        let partitions = catalog.partitions(of: table.id)
        return load.isFilled
            && self.isReported(.indexed, of: table.id, at: table.createdAt, by: partitions)
    }

    /// Whether all `partitions` have reported `progress` for the operation that began at `time`.
    private func isReported(
        _ progress: PartitionReport.Progress,
        of table: TableID,
        at time: WallTime,
        by partitions: [PlacedPartition]
    ) -> Bool {
        let reports = self.reports[table] ?? []
        return partitions.allSatisfy {
            reports.contains(PartitionReport(progress, $0.id, in: self.region, at: time))
        }
    }

    private mutating func endTransition(_ id: TableID, _ part: Transition.Part) {
        if !self.transitionStarts.isEmpty { self.transitionStarts[Transition(id: id, part: part)] = nil }
    }

    /// Clears the reports and timers of completed transitions, so that later ones start from zero.
    public mutating func tableDidChange(_ table: TableRecord) {
        if table.global?.status(of: self.region) != .deleting {
            // Reports from a cancelled removal must not count toward a later one.
            self.reports[table.id]?.removeAll { $0.progress == .passedOn }
        }
        if !table.isStrong { self.reports[table.id]?.removeAll { $0.progress == .occupied } }
        if !table.awaitsArchive(in: self.region) {
            self.reports[table.id]?.removeAll { $0.progress == .archived }
            self.endTransition(table.id, .archive)
        }
        if !table.awaitsShards {
            self.reports[table.id]?.removeAll {
                $0.progress == .exported || $0.progress == .streamed
            }
        }
        guard !self.transitionStarts.isEmpty else { return }
        if table.status == .active { self.endTransition(table.id, .table) }
        switch table.options.timeToLive?.status {
        case .enabled, .disabled, nil: self.endTransition(table.id, .timeToLive)
        case .enabling, .disabling: break
        }
        for index in table.options.globals where index.status == .active {
            self.endTransition(index.id, .index)
        }
        for holder in table.capacityOwners where table[holder].state.former == nil {
            self.endTransition(table.id(of: holder), .capacity)
        }
    }

    // MARK: Reconciliation

    /// Returns the next steps for all tables that are not in their desired state.
    public mutating func reconcile(_ catalog: Catalog, onlyGlobalTables: Bool = false) -> [Step] {
        var steps: [Step] = []
        // This loop skips thousands of tables, so avoid copying their records.
        for position in catalog.tables.indices
        where catalog.tables[position].global != nil
            || !onlyGlobalTables && catalog.tables[position].isInTransition
        {
            let id = catalog.tables[position].id
            let version = catalog.tables[position].version
            guard !self.confirmations.isReconciled(id, at: version) else { continue }
            steps += self.nextSteps(for: catalog.tables[position], in: catalog)
        }
        guard !onlyGlobalTables else { return steps }
        for table in catalog.sealedTables
        where table.formerStreams(at: self.wall, keptFor: self.streamsKeptFor).isEmpty {
            steps.append(.propose(.removeSealed(table.id)))
        }
        return steps
    }

    /// Moves one table on, by one change at most.
    public mutating func nextSteps(for table: TableRecord, in catalog: Catalog) -> [Step] {
        if table.status == .deleting, !table.isGlobal {
            return self.canRemove(table, catalog) ? [.propose(self.deleteCommand(for: table))] : []
        }
        let lost = self.lostDuringCreation(of: table, catalog)
        guard lost.isEmpty else {
            return [.propose(.recreatePartitions(table.id, lost: lost, version: table.version))]
        }
        var next = table
        if table.status == .creating, self.isCreationComplete(table, catalog), self.isLoaded(table, catalog) {
            next.status = .active
            next.options.load = nil
            for slot in next.options.globals.indices
            where next.options.globals[slot].status == .creating {
                next.options.globals[slot].status = .active
            }
        }
        self.advanceIndexes(of: &next, catalog)
        self.advanceOptions(of: &next)
        self.advanceShards(of: &next, catalog)
        guard let global = table.global else {
            return next == table ? [] : [.propose(self.changeCommand(table, to: next))]
        }
        if self.endStrongIfNeeded(&next, global) || self.rejoinIfNeeded(&next, global, catalog) {
            return [.propose(self.changeCommand(table, to: next))]
        }
        if let command = self.reconcileDenial(of: table, global) { return [.propose(command)] }
        if let command = self.reconcileDisassociation(of: table, global, catalog) {
            return [.propose(command)]
        }
        let informed = self.confirmations.regions(with: global.version, of: table.id)
        // Keep sending to a leaving or denied replica until it reports that it has left. Keep
        // sending to the backfill source too: a late message may have reported this replica as
        // absent.
        let source = global.pendingBackfillSource(of: self.region)
        var steps = global.replicas.filter {
            $0.region != self.region
                && (!informed.contains($0.region) || $0.status == .deleting
                    || $0.deniedSince != nil || $0.disassociation != nil || $0.region == source)
        }.map { Step.sendRecord($0.region, table) }
        let step = global.nextStep(
            in: self.region,
            informed: informed,
            filled: self.regions(.filled, of: table.id, global, catalog),
            complete: self.regions(.passedOn, of: table.id, global, catalog),
            isReady: next.status != .creating && self.hasLeaders(table, catalog)
                && self.isIndexed(table, global, catalog)
        )
        switch step {
        case .wait:
            if next == table, !table.isInTransition,
                global.isConverged(in: self.region, informed: informed)
            {
                self.reports[table.id] = nil
                self.confirmations.markReconciled(table)
            }
        case .leave:
            return steps
                + (self.canRemove(table, catalog) ? [.propose(self.deleteCommand(for: table))] : [])
        case .change(let changed): next.global = changed
        }
        if next != table { steps.append(.propose(self.changeCommand(table, to: next))) }
        return steps
    }

    func deleteCommand(for table: TableRecord) -> CatalogCommand {
        .deleteTable(table.id, version: table.version, at: self.wall)
    }

    func changeCommand(_ table: TableRecord, to next: TableRecord) -> CatalogCommand {
        .changeTable(next.timestamped(asChangeOf: table, by: self.region, at: self.wall))
    }

    /// Whether a strong table is left to this region alone, or cannot become one after all.
    private func endStrongIfNeeded(_ next: inout TableRecord, _ global: GlobalState) -> Bool {
        guard global.strong != nil, next.serves(in: self.region) else { return false }
        if global.replicas.count == 1 {
            next.global = nil
            return true
        }
        let isOccupied = self.reports[next.id]?.contains {
            $0.progress == .occupied && $0.joined.time == global.id.sharedLog
        }
        guard isOccupied == true, !global.isSoleSurvivor(self.region) else { return false }
        next.global?.removeAllReplicas(except: self.region)
        return true
    }

    /// Returns the command that removes the other regions after the shared log named this one the
    /// survivor.
    ///
    /// Nothing else removes regions from a strong table that has served.
    public func soleSurvivorCommand(of table: TableRecord, by report: PartitionReport) -> CatalogCommand? {
        guard let global = table.global, table.isStrong, !global.isSoleSurvivor(self.region),
            report.joined.time == global.id.sharedLog
        else { return nil }
        var next = table
        next.global?.removeAllReplicas(except: self.region)
        return self.changeCommand(table, to: next)
    }

    /// Makes a region rejoin, or drops a former region, and returns whether it did either.
    private mutating func rejoinIfNeeded(
        _ next: inout TableRecord,
        _ global: GlobalState,
        _ catalog: Catalog
    ) -> Bool {
        // A region removed from the cluster never reports that it has left.
        guard !self.former.contains(where: { global[$0] != nil }),
            !global.isOrphaned(self.region, by: self.former)
        else {
            next.global?.removeFormerRegions(self.former, in: self.region, at: self.wall)
            return true
        }
        if next.mustRejoin(in: self.region) {
            next.global?.rejoin(self.region, by: self.region, at: self.wall)
            return true
        }
        guard let region = self.regionNeedingNewSource(of: next.id, global, catalog) else { return false }
        next.global?.rejoin(region, by: self.region, at: self.wall, avoiding: self.region)
        return true
    }

    /// Completes the due transitions of a table's status, capacity and time to live.
    private mutating func advanceOptions(of table: inout TableRecord) {
        if table.status == .updating, self.isDue(table.id, .table) { table.status = .active }
        for holder in table.capacityOwners where table[holder].state.former != nil {
            guard self.isDue(table.id(of: holder), .capacity), table.status != .updating else {
                continue
            }
            table[holder].state.former = nil
        }
        switch table.options.timeToLive?.status {
        case .enabling where self.isDue(table.id, .timeToLive):
            table.options.timeToLive?.status = .enabled
        case .disabling where self.isDue(table.id, .timeToLive): table.options.timeToLive = nil
        case .enabling, .disabling, .enabled, .disabled, nil: break
        }
    }

    /// A stream or an export has begun once no partition can take a write and leave it out.
    private func advanceShards(of table: inout TableRecord, _ catalog: Catalog) {
        let (id, partitions) = (table.id, catalog.partitions(of: table.id))
        func isKept(_ progress: PartitionReport.Progress, since time: WallTime) -> Bool {
            self.isReported(progress, of: id, at: time, by: partitions)
        }
        if table.openingStream.map({ isKept(.streamed, since: $0.enabledAt) }) != false {
            table.options.isStreamOpening = false
        }
        if let slot = table.options.kinesis.firstIndex(where: { $0.status == .enabling }),
            isKept(.exported, since: table.options.kinesis[slot].enabledAt)
        {
            table.options.kinesis[slot].status = .active
        }
    }

    /// Activates or removes the indexes whose transitions are due.
    private mutating func advanceIndexes(of table: inout TableRecord, _ catalog: Catalog) {
        guard table.status != .creating, table.status != .deleting else { return }
        for index in table.options.globals {
            switch index.status {
            case .active: continue
            case .creating where !self.isBackfilled(index, of: table, catalog): continue
            case .creating, .updating, .deleting: break
            }
            guard self.isDue(index.id, .index),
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
