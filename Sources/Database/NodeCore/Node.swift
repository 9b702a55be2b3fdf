import Catalog
import GlobalReplication
public import Journaling
public import PartitionStore
import Placement
public import Primitives
import RaftGroups
import Throttling

/// One node of the cluster: a pure state machine over a ``NodeStorage``.
///
/// The same inputs produce the same effects on any host. The node routes operations to partitions,
/// hosts Raft replicas of the region's catalog and of its assigned partitions, sends committed
/// changes to other regions, and applies theirs. See ``NodeSideEffect`` for the contract of a turn.
///
/// The node is a dispatcher. Each stored property below is a component that owns its state and
/// gets the ``NodeContext`` as a parameter. Components return what must happen next, such as a
/// ``RequestRoutingAction``, and the node passes that on.
///
/// Never copy a node. Unlike ``NodeEventLoop`` it is not `~Copyable`, because tracking its many
/// fields through every method would add three minutes to each build.
public struct Node {
    var context: NodeContext

    /// Table operations and the reconciliation of tables, replicas, splits and merges.
    var tables: CatalogController
    /// Creation and restoration of the local replicas.
    var replicas = ReplicaHost()
    var snapshots: SnapshotTransfers
    /// Heartbeats and joins.
    var membership: MembershipController
    /// Moves replicas between the region's nodes.
    var rebalancer = RebalanceController()
    /// Splits partitions that are hot or large.
    var autoSplit = AutoSplitController()
    /// Changes to and from other regions.
    var replicator = GlobalReplicator()
    /// Requests on MRSC tables.
    var strong = MRSCRequestController()
    /// The local parts of batches, scans and transactions.
    var workExecutor = PartitionRequestExecutor()
    /// Stream readers that invoke functions.
    var triggers: TriggerController
    var indexBarrier = WritesAwaitingIndexes()
    var staleReads = StaleReadTracker()
    var deliveryController = PausedChangeReleaser()

    /// Restores the node from storage.
    ///
    /// With empty storage, incarnation 1 bootstraps a new region.
    public init(settings: NodeSettings, storage: NodeStorage, now: Instant) throws(StoreError) {
        let turn = EventLoopContext(
            RaftGroupSettings(settings),
            storage,
            ClusterPeers(
                localNode: settings.id,
                regions: settings.layout.members.map(\.region),
                now: now,
                bug: settings.bug
            ),
            HybridClock(
                mode: settings.usesHybridClock ? .hybrid : .wall,
                region: settings.region,
                unskewedOrigin: settings.exactClockZero,
                bug: settings.bug
            ),
            SplitMix64(seed: settings.seed)
        )
        var numbers = SplitMix64(seed: ~settings.seed)
        let requests = InFlightRequests(firstGeneration: UInt32(truncatingIfNeeded: numbers.next()))
        self.snapshots = SnapshotTransfers(
            firstGeneration: UInt32(truncatingIfNeeded: numbers.next())
        )
        let timers = NodeTimers(lead: numbers.next(below: FailoverTiming.tick), now: now)
        self.triggers = TriggerController(
            region: settings.regionName,
            recordsDeliveries: settings.recordsApplies
        )
        self.context = NodeContext(
            settings: settings,
            turn: turn,
            catalog: CatalogStorage.emptyCatalog(settings),
            requests: requests,
            admission: AdmissionController(settings, now: now),
            timers: timers
        )
        self.membership = MembershipController(boot: max(1, now.nanoseconds))
        self.tables = CatalogController(settings)
        self.context.outbox.updateMembers(settings.layout)
        if settings.incarnation > 0 {
            self.context.identity = ReplicaID(node: settings.id, incarnation: settings.incarnation)
            try self.replicas.restoreGroups(&self.context)
        }
        for table in self.context.catalog.tables + self.context.catalog.deletedTables {
            self.context.features.recordFeatures(of: table)
        }
        self.context.updateLivenessMembers()
    }

    /// A fatal storage error, on which the host stops the node.
    public var storeFailure: StoreError? { self.context.turn.failure }

    /// The exact clock's time at monotonic time zero, as last reported by the host.
    public var exactClockZero: UInt64? { self.context.turn.clocks.hybrid.unskewedOrigin }

    /// The time of the latest event without injected clock skew.
    public var unskewedTime: WallTime { self.context.turn.clocks.unskewed }

    /// Processes one event; see ``NodeSideEffect`` for what the host does with the effects.
    public mutating func step(
        _ event: NodeEvent,
        now: Instant,
        wall: WallTime,
        into effects: inout [NodeSideEffect]
    ) {
        self.context.turn.updateClocks(now: now, wall: wall)
        self.tables.reconciler.setTime(now: now, wall: wall, unskewed: self.unskewedTime)
        self.context.outbox.beginCollectingEffects(&effects)
        if self.replicas.catalogWasReplaced { self.reconcileAfterCatalogSnapshot() }
        self.dispatchEvent(event)
        self.context.outbox.endCollectingEffects(&effects)
    }

    /// Ends a turn: queues the batched messages and adds all durable state to the store's batch.
    public mutating func endEventLoopTurn(
        now: Instant,
        wall: WallTime,
        into effects: inout [NodeSideEffect]
    ) {
        self.context.turn.updateClocks(now: now, wall: wall)
        self.tables.reconciler.setTime(now: now, wall: wall, unskewed: self.unskewedTime)
        self.context.outbox.beginCollectingEffects(&effects)
        if self.context.settings.isImmediate || self.hasHeldResponses {
            self.flushAndSendHeldResponses()
        }
        // Flushing can apply entries of single-replica groups, which can give others an input.
        while let group = self.context.turn.scheduler.nextReplicaToFlush() {
            self.flushReplica(group)
        }
        if self.context.admission.usage.needsTableNameResolution(
            catalogVersion: self.context.catalog.version
        ) {
            self.context.admission.usage.resolveTableNames(self.context.catalog)
        }
        if self.context.admission.capacity.hasUrgentUpdate { self.context.sendCapacityUpdates() }
        self.context.outbox.endCollectingEffects(&effects)
    }

    /// Serves the strongly consistent reads that waited for the turn's commit.
    mutating func serveReadsAwaitingCommit(now: Instant, into effects: inout [NodeSideEffect]) {
        self.context.turn.updateClocks(now: now, wall: self.context.turn.wall)
        self.context.outbox.beginCollectingEffects(&effects)
        for action in self.strong.takeUnblockedReads() { self.performMRSCAction(action, nil) }
        self.context.outbox.endCollectingEffects(&effects)
    }

    /// Applies the settings that can change at run time.
    mutating func applySettings(_ updated: NodeSettings) {
        self.context.settings.partitionsPerTable = updated.partitionsPerTable
        self.context.settings.readsFromLeader = updated.readsFromLeader
        self.context.settings.isImmediate = updated.isImmediate
        self.context.settings.controlPlaneDelay = updated.controlPlaneDelay
        self.context.settings.replicationDelay = updated.replicationDelay
        self.context.settings.expiryPeriod = updated.expiryPeriod
        self.context.settings.expiresInAnyRegion = updated.expiresInAnyRegion
        self.context.settings.distances = updated.distances
        self.context.settings.shardLimits = updated.shardLimits
        self.context.settings.splitLimits = updated.splitLimits
        self.context.settings.capacity = updated.capacity
        self.context.admission.capacity.setCapacityScale(updated.capacity)
        self.context.settings.streamBytesMax = updated.streamBytesMax
        self.context.settings.timeScale = updated.timeScale
        self.tables.applySettings(updated)
        self.context.turn.settings.batchesUnderLoad = !updated.isImmediate
        self.context.turn.settings.readsFromFollowers = updated.readsFromFollowers
        self.context.turn.settings.replicationDelay = updated.replicationDelay
        self.context.turn.settings.expiryPeriod = updated.expiryPeriod
        self.context.turn.settings.expiresInAnyRegion = updated.expiresInAnyRegion
        self.context.turn.settings.distances = updated.distances
        self.context.turn.settings.tracesWrites = updated.tracesWrites
        self.context.turn.settings.timestampLagMax = updated.timeScale.timestampLagMax
        // The byte limit is omitted because each replica's share is recomputed periodically.
        self.context.turn.settings.shardLimits.ageMax = updated.shardLimits.ageMax
        self.context.turn.settings.shardLimits.keptFor = updated.shardLimits.keptFor
    }

    /// Notifies the node that the turn's batch is durable and visible in the store.
    public mutating func storeDidCommit() {
        self.context.turn.scheduler.notifyStoreCommitted()
        if !self.replicas.erased.isEmpty { self.replicas.erased = [] }
        if !self.context.turn.scheduler.installed.isEmpty {
            self.replicas.finishSnapshotInstalls(&self.context)
        }
    }
}

extension RaftGroupSettings {
    init(_ settings: NodeSettings) {
        self.init(region: settings.region)
        self.usesHybridClock = settings.usesHybridClock
        self.batchesUnderLoad = !settings.isImmediate
        self.batchingThreshold = settings.batchingThreshold
        self.readsFromFollowers = settings.readsFromFollowers
        self.logRetained = settings.logRetained
        self.unarchivedBytesMax = settings.unarchivedBytesMax
        self.timestampLagMax = settings.timeScale.timestampLagMax
        self.indexBackfillRecords = settings.indexBackfillRecords
        self.pageRecords = settings.pageRecords
        self.shippedBytesMax = settings.shippedBytesMax
        self.replicationDelay = settings.replicationDelay
        self.expiryPeriod = settings.expiryPeriod
        self.expiresInAnyRegion = settings.expiresInAnyRegion
        self.distances = settings.distances
        self.shardLimits = settings.shardLimits
        self.recordsSweeps = settings.recordsSweeps
        self.recordsApplies = settings.recordsApplies
        self.tracesWrites = settings.tracesWrites
        self.bug = settings.bug
    }
}
