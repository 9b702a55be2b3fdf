import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Executes table operations and drives tables toward their desired state.
///
/// It proposes commands only while this node leads the catalog. A new leader rebuilds this state
/// from the catalog and from the reports that the partitions repeat.
struct CatalogController {
    var reconciler: CatalogReconciler
    /// Drives splits and merges.
    private var repartitions: RepartitionReconciler
    var dissolves = MRSCTeardownController()
    var keys = KMSKeyMonitor()
    var eagerSync = GlobalTableSyncCache()
    /// Table operations that wait for other nodes or for the completion of a change.
    var tableWaits: [WaitingTableRequest] = []
    /// The polls of waiting requests and of tables that are being deleted.
    var polls = SlotMap<TablePoll>()
    var removalPolls: [TableID: UInt64] = [:]
    /// The last reported contents of the partitions of each table.
    var remoteContents: [TableID: (at: Instant, partitions: [PartitionID: PartitionContents])] = [:]

    init(_ settings: NodeSettings) {
        self.reconciler = CatalogReconciler(
            region: settings.region,
            formerRegions: settings.layout.former,
            delay: settings.controlPlaneDelay,
            streamRetention: settings.shardLimits.keptFor
        )
        self.reconciler.time = settings.timeScale
        self.repartitions = RepartitionReconciler(conflictsKeptFor: settings.shardLimits.keptFor)
    }

    mutating func applySettings(_ updated: NodeSettings) {
        self.reconciler.time = updated.timeScale
        self.reconciler.delay = updated.controlPlaneDelay
        self.reconciler.streamRetention = updated.shardLimits.keptFor
        self.repartitions.conflictsKeptFor = updated.shardLimits.keptFor
    }

    /// The tables and indexes for which this node holds state outside the catalog.
    func trackedTables(_ context: NodeContext) -> Set<TableID> {
        self.reconciler.trackedTables.union(context.turn.inboundLag.entries.map(\.table))
            .union(context.turn.indexLag.entries.map(\.id))
            .union(context.requests.transactions.tables.map(\.id))
            .union(self.removalPolls.keys).union(self.remoteContents.keys)
    }

    /// Removes the in-memory state of a deleted table or index.
    mutating func removeTableState(_ id: TableID, _ context: inout NodeContext) {
        self.reconciler.removeTableState(of: id)
        self.cancelRemovalPoll(of: id)
        self.remoteContents[id] = nil
        context.turn.inboundLag.removeTable(id)
        context.turn.indexLag.removeIndex(id)
        context.requests.transactions.removeTable(id)
    }

    mutating func executeReconcileActions(
        _ steps: [CatalogReconciler.ReconcileAction],
        _ context: inout NodeContext
    ) {
        for step in steps {
            switch step {
            case .propose(.deleteTable(let id, _, _)) where !self.confirmRemoval(of: id, &context):
                continue
            case .propose(let command): context.proposeToCatalog(command, .internalChange)
            case .sendRecord(let region, let table):
                let node = context.turn.peers.randomConnectedNode(in: region, &context.turn.random)
                guard let node else { continue }
                let record = table.shared.encoded
                let notice = GlobalTableSyncRequest.state(from: context.settings.id, record: record)
                context.outbox.send(.globalTable(notice), to: node)
            }
        }
    }

    /// Proposes the next commands for splits, merges and tables, on the catalog's leader.
    mutating func reconcileTables(_ context: inout NodeContext) {
        let (now, wall) = (context.turn.now, context.turn.wall)
        for command in self.repartitions.reconcile(context.catalog, now: now, wall: wall) {
            context.proposeToCatalog(.lineage(command), .internalChange)
        }
        self.executeReconcileActions(self.reconciler.reconcile(context.catalog), &context)
    }

    /// Pauses the replication of replicas whose KMS key is unusable.
    mutating func checkKMSKeys(_ context: inout NodeContext) {
        if !self.keys.isIdle {
            self.keys.pauseReplicasWithoutKMSKey(
                self.makeKMSKeyService(context),
                &self.reconciler,
                context.groups,
                &context.turn
            )
        }
    }

    mutating func handleProgressReport(
        _ report: PartitionProgressReport,
        of id: TableID,
        _ context: inout NodeContext
    ) {
        guard let table = context.catalog.table(id) else { return }
        guard report.progress == .survives else {
            return self.reconciler.recordProgressReport(report, of: id)
        }
        if let command = self.reconciler.makeRemoveOtherRegionsCommand(of: table, by: report) {
            context.proposeToCatalog(command, .internalChange)
        }
    }

    /// A partition is ready for the table or global index `id`.
    mutating func handlePartitionReady(
        _ id: TableID,
        _ partition: PartitionID,
        _ context: inout NodeContext
    ) {
        let table = context.catalog.table(id)
        guard table != nil || context.catalog.findGlobalIndex(id) != nil else { return }
        let isNew = self.reconciler.recordPartitionReady(partition, for: id)
        if isNew, let table, table.status == .creating, context.leadsCatalog(now: context.turn.now)
        {
            self.executeReconcileActions(
                self.reconciler.nextReconcileActions(for: table, in: context.catalog),
                &context
            )
        }
    }

    mutating func handleParentPartitionReport(
        _ report: ParentPartitionReport,
        _ context: inout NodeContext
    ) {
        let (now, wall) = (context.turn.now, context.turn.wall)
        guard context.catalogLeader == context.settings.id,
            let command = self.repartitions.handleReport(
                report,
                catalog: context.catalog,
                now: now,
                wall: wall
            )
        else { return }
        context.proposeToCatalog(.lineage(command), .internalChange)
    }

    /// Proposes a split or merge; the catalog shows whether it has started.
    func proposeRepartition(
        _ reshaping: RepartitionPlan,
        cause: Repartition.Cause,
        _ context: inout NodeContext
    ) {
        let command = CatalogCommand.lineage(.begin(reshaping, cause, at: context.turn.wall))
        context.proposeToCatalog(command, .internalChange)
    }

    /// Whether the control plane, TTL, triggers or backups have timers that need every round.
    mutating func needsPeriodicTicks(_ context: inout NodeContext) -> Bool {
        if context.identity == nil || !context.isReady || !self.keys.isIdle { return true }
        if context.features.hasBackups || self.reconciler.hasTimers { return true }
        if !context.catalog.deletedTables.isEmpty || !context.catalog.unsettled.isEmpty {
            return true
        }
        for position in context.catalog.tables.indices
        where context.catalog.tables[position].options.timeToLive != nil
            || context.catalog.tables[position].hasStreamReaders
            || context.catalog.tables[position].status != .active
        {
            return true
        }
        return false
    }
}
