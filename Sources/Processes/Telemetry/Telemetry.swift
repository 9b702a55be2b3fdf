import ClusterFiles
public import ClusterProcesses
public import CommandKit
public import ControlAPI
public import Dashboard
import EventLoop
import FaultModel
import Primitives
import Topology

/// Polls the processes of a cluster, and owns what is measured: lag, conflicts, replicas and usage.
@MainLoop public final class Telemetry {
    public let processes: ClusterProcessManager
    public let replication: ReplicationMonitor
    public let clockSkews: ClockSkewStore
    public let conflicts: ConflictCollector
    public let replicas: ReplicaHealthMonitor
    public let usage: UsageCollector
    let totals: TotalsStore
    public private(set) lazy var caches = self.makeCacheMonitor()
    private(set) lazy var trafficMonitor = self.makeTrafficMonitor()
    var configuredLags: [RegionPair: ConfiguredLagHistory] = [:]
    /// Receives the cache events that are too frequent for the log.
    public var onCacheEvent: (TimelineEvent.Kind, String) -> Void = { _, _ in }

    public init(_ processes: ClusterProcessManager) {
        let (cluster, loop) = (processes.cluster, processes.cluster.loop)
        self.processes = processes
        self.replication = ReplicationMonitor(processes.nodes, cluster.http, on: loop)
        self.replication.onRepartition = { cluster.logEvent($0, .table) }
        self.clockSkews = ClockSkewStore(
            regions: processes.members.map(\.region),
            path: cluster.directory.clockSkewFile
        )
        self.conflicts = ConflictCollector(
            ConflictLogFetcher(self.replication, cluster.http),
            self.clockSkews,
            path: cluster.directory.conflictNumbers
        )
        self.replicas = ReplicaHealthMonitor(processes.nodes, on: loop) {
            await processes.pollNodes(NodeAPI.copies, request: $0, timeoutMilliseconds: 1_000)
        }
        self.usage = UsageCollector(cluster.http, on: loop, gatewayPort: cluster.ports.gateway) {
            processes.nodes
        }
        let totals = TotalsStore(path: cluster.directory.totalsFile)
        self.totals = totals
        self.replication.onPoll = { totals.update(from: $0) }
        self.usage.onResponse = { totals.record($0, of: $1.name, in: $1.region) }
        self.usage.addObserver { _ in totals.saveIfChanged() }
    }

    public var cluster: ClusterContext { self.processes.cluster }
    public var partitions: PartitionAdminController {
        PartitionAdminController(processes: self.processes)
    }
    public var cacheController: DaxCacheController { DaxCacheController(telemetry: self) }

    /// Lists the latest conflicts, and names the recording that can explain them.
    public func latestWriteConflicts(_ request: SupervisorAPI.ConflictsRequest)
        async throws(APIError)
        -> SupervisorAPI.WriteConflictList
    {
        let limit = max(1, min(request.limit ?? 50, 100_000))
        var cursor: (at: UInt64, number: Int)?
        if let text = request.cursor { cursor = try ConflictCollector.parseCursor(text) }
        var report = await self.conflicts.latestConflicts(
            max: limit,
            table: request.table,
            before: cursor
        )
        report.recording = self.cluster.options.recording?.clients
        return report
    }

    /// Collects usage and cache counters until the cluster stops.
    public func start() {
        self.trafficMonitor.start()
        self.caches.run { self.cluster.isStopping }
        self.usage.run { self.cluster.isStopping }
    }

    /// Loads the totals of the cluster's earlier runs, unless a snapshot has replaced its data.
    public func loadTotals(isAfterSnapshotLoad: Bool) {
        guard let lags = self.totals.open(discarding: isAfterSnapshotLoad) else {
            return self.cluster.logEvent(
                "cannot read \(self.cluster.directory.totalsFile): the totals of transactions, "
                    + "triggers and lag omit earlier runs"
            )
        }
        // Nodes on other hosts outlive the supervisor, and still report their own samples.
        guard self.processes.hosts == nil else { return }
        self.usage.lags.restore(lags, now: self.cluster.loop.now, wallTime: LocalTimeFormat.now)
    }

    /// Collects the nodes' last counts before they stop, and saves the totals.
    public func saveTotals() async {
        await self.usage.collectUsageNow(includingHotKeys: false)
        let now = self.cluster.loop.now
        self.totals.close(
            lags: self.usage.lags.savedEntries(now: now, wallTime: LocalTimeFormat.now)
        )
    }

    /// Polls the current members from now on.
    public func applyTopology() {
        self.replication.nodes = self.processes.nodes
        self.replicas.nodes = self.processes.nodes
        self.clockSkews.updateNodes(regions: self.processes.members.map(\.region))
    }

    private func makeTrafficMonitor() -> BillableTrafficMonitor {
        BillableTrafficMonitor(on: self.cluster.loop, self.usage, self.caches) {
            [cluster = self.cluster] in
            cluster.topology.tables.capacity ?? .real
        }
    }

    private func makeCacheMonitor() -> DaxCacheMonitor {
        let processes = self.processes
        return DaxCacheMonitor(on: self.cluster.loop) {
            await processes.dax.fetchClusterStatuses()
        } nodePorts: { region in
            processes.nodes.filter { $0.region == region && $0.shouldRespond }.map(\.port)
        } logEvent: { [unowned self] kind, text in
            if kind == .node {
                self.cluster.logEvent(text, kind)
            } else {
                self.onCacheEvent(kind, text)
            }
        }
    }
}
