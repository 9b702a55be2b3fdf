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
/// changes to other regions, and applies theirs. See ``Effect`` for the contract of a turn.
///
/// Never copy a node. Unlike ``NodeLoop`` it is not `~Copyable`, because tracking its many fields
/// through every method would add three minutes to each build.
public struct Node {
    public internal(set) var settings: NodeSettings
    /// This node's incarnation; nil while a node that lost its disk waits for a new one.
    var identity: ReplicaID?
    /// Identifies this run of the process.
    let boot: UInt64
    /// The context that all local replicas share: storage, clocks, peers and randomness.
    var turn: Turn
    var groups = GroupTable()
    var outbox = Outbox()
    var catalog: Catalog
    /// Drives tables toward their desired state while this node leads the catalog.
    var reconciler: CatalogReconciler
    /// Moves replicas between the region's nodes.
    var rebalancer = RebalanceController()
    /// Drives splits and merges while this node leads the catalog.
    var repartitions: RepartitionReconciler

    var requests: InFlightRequests
    var staleReads = StaleReads()
    var exchanged = EagerTableSync()
    var outgoingSnapshots: SlotTable<OutgoingSnapshot>
    var triggers: TriggerController
    var admission: AdmissionController
    var strong = StrongRequestController()
    var dissolves = DissolveController()
    var autoSplit = AutoSplitController()
    var timers: NodeTimers
    var drain = LeadershipDrain()
    var keys = KMSKeyMonitor()
    /// Buffered Raft messages for groups that the local catalog does not list yet.
    var earlyMessages: [EarlyMessage] = []
    /// Whether a snapshot replaced the catalog and the local partitions are not yet updated.
    var catalogWasReplaced = false
    public internal(set) var features = UsedFeatures()
    /// Groups that this turn has erased; until it is committed the store still shows them.
    var erased: [PartitionID] = []

    /// Restores the node from storage.
    ///
    /// With empty storage, incarnation 1 bootstraps a new region.
    public init(settings: NodeSettings, storage: NodeStorage, now: Instant) throws(StoreError) {
        self.settings = settings
        self.turn = Turn(
            GroupSettings(settings),
            storage,
            Peers(
                own: settings.id,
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
        self.requests = InFlightRequests(firstGeneration: UInt32(truncatingIfNeeded: numbers.next()))
        self.outgoingSnapshots = SlotTable(
            firstGeneration: UInt32(truncatingIfNeeded: numbers.next())
        )
        self.timers = NodeTimers(lead: numbers.below(NodeTiming.tick), now: now)
        self.triggers = TriggerController(
            region: settings.regionName,
            recordsDeliveries: settings.recordsApplies
        )
        self.admission = AdmissionController(settings, now: now)
        self.boot = max(1, now.nanoseconds)
        self.catalog = Self.emptyCatalog(settings)
        self.reconciler = CatalogReconciler(
            region: settings.region,
            former: settings.layout.former,
            delay: settings.controlPlaneDelay,
            streamsKeptFor: settings.shards.keptFor
        )
        self.reconciler.time = settings.time
        self.outbox.updateMembers(settings.layout)
        self.repartitions = RepartitionReconciler(conflictsKeptFor: settings.shards.keptFor)
        if settings.incarnation > 0 {
            self.identity = ReplicaID(node: settings.id, incarnation: settings.incarnation)
            try self.restoreGroups()
        }
        for table in self.catalog.tables + self.catalog.sealedTables { self.features.recordUse(table) }
        self.updateStableMembers()
    }

    /// A fatal storage error, on which the host stops the node.
    public var storeFailure: StoreError? { self.turn.failure }

    /// The exact clock's time at monotonic time zero, as last reported by the host.
    public var exactClockZero: UInt64? { self.turn.clocks.hybrid.unskewedOrigin }

    /// Processes one event; see ``Effect`` for what the host does with the effects.
    public mutating func step(
        _ event: Event,
        now: Instant,
        wall: WallTime,
        into effects: inout [Effect]
    ) {
        self.turn.begin(now: now, wall: wall)
        self.reconciler.setTime(now: now, wall: wall)
        self.outbox.begin(&effects)
        if self.catalogWasReplaced { self.reconcileAfterCatalogSnapshot() }
        self.dispatch(event)
        self.outbox.end(&effects)
    }

    /// Ends a turn: queues the batched messages and adds all durable state to the store's batch.
    public mutating func endTurn(now: Instant, wall: WallTime, into effects: inout [Effect]) {
        self.turn.begin(now: now, wall: wall)
        self.reconciler.setTime(now: now, wall: wall)
        self.outbox.begin(&effects)
        if self.settings.isImmediate || self.requests.hasHeldResponses { self.flushAndRelease() }
        // Flushing can apply entries of single-replica groups, which can give others an input.
        while let group = self.turn.schedule.next() { self.flush(group) }
        if self.admission.usage.isBehind(catalogVersion: self.catalog.version) {
            self.admission.usage.resolveNames(self.catalog)
        }
        if self.admission.capacity.hasUrgentUpdate { self.sendCapacityUpdates() }
        self.outbox.end(&effects)
    }

    /// Serves the strongly consistent reads that waited for the turn's commit.
    mutating func serveFencedReads(now: Instant, into effects: inout [Effect]) {
        self.turn.begin(now: now, wall: self.turn.wall)
        self.outbox.begin(&effects)
        for action in self.strong.takeFencedReads() { self.performStrongAction(action, nil) }
        self.outbox.end(&effects)
    }

    mutating func sendCapacityUpdates() {
        self.admission.capacity.sendUpdates(owner: self.catalogLeader, self.catalog, self.turn, &self.outbox)
    }

    mutating func handleCapacityUpdate(_ update: CapacityUpdate, from sender: NodeID) {
        let (owner, now) = (self.catalogLeader, self.turn.now)
        self.admission.capacity.receive(update, from: sender, owner: owner, self.catalog, now: now)
    }

    /// Applies the settings that can change at run time.
    mutating func applySettings(_ updated: NodeSettings) {
        self.settings.partitionsPerTable = updated.partitionsPerTable
        self.settings.readsFromLeader = updated.readsFromLeader
        self.settings.isImmediate = updated.isImmediate
        self.settings.controlPlaneDelay = updated.controlPlaneDelay
        self.settings.replicationDelay = updated.replicationDelay
        self.settings.expiryPeriod = updated.expiryPeriod
        self.settings.shards = updated.shards
        self.settings.splits = updated.splits
        self.settings.capacity = updated.capacity
        self.admission.capacity.setScale(updated.capacity)
        self.settings.streamBytesMax = updated.streamBytesMax
        self.settings.time = updated.time
        self.reconciler.time = updated.time
        self.reconciler.delay = updated.controlPlaneDelay
        self.reconciler.streamsKeptFor = updated.shards.keptFor
        self.repartitions.conflictsKeptFor = updated.shards.keptFor
        self.turn.settings.replicationDelay = updated.replicationDelay
        self.turn.settings.expiryPeriod = updated.expiryPeriod
        // The byte limit is omitted because each replica's share is recomputed periodically.
        self.turn.settings.shards.ageMax = updated.shards.ageMax
        self.turn.settings.shards.keptFor = updated.shards.keptFor
    }

    /// Notifies the node that the turn's batch is durable and visible in the store.
    public mutating func turnCommitted() {
        self.turn.schedule.committed()
        if !self.erased.isEmpty { self.erased = [] }
        if !self.turn.schedule.installed.isEmpty { self.finishInstalling() }
    }
}

extension GroupSettings {
    init(_ settings: NodeSettings) {
        self.init(region: settings.region)
        self.usesHybridClock = settings.usesHybridClock
        self.logRetained = settings.logRetained
        self.unarchivedBytesMax = settings.unarchivedBytesMax
        self.indexBackfillRecords = settings.indexBackfillRecords
        self.pageRecords = settings.pageRecords
        self.shippedBytesMax = settings.shippedBytesMax
        self.replicationDelay = settings.replicationDelay
        self.expiryPeriod = settings.expiryPeriod
        self.shards = settings.shards
        self.recordsSweeps = settings.recordsSweeps
        self.bug = settings.bug
    }
}
