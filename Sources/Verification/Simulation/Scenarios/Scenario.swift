public import Checkers
import History
import NodeCore
public import Primitives
import RaftGroups

/// Everything that one run is made of: the same scenario gives the same run, event by event.
public struct Scenario: Equatable, Sendable {
    public var seed: UInt64
    public var plan: ClusterPlan
    public var workload: WorkloadPlan
    public var faults: [PlannedFault] = []
    /// The length of the phase in which clients run under faults.
    public var duration: Nanoseconds
    /// The time that the cluster has to serve and converge after faults stop.
    public var livenessTimeout: Nanoseconds = .seconds(60)
    /// Entries that logs keep for followers that lag; small, so that snapshots happen.
    public var logRetained: UInt64 = RaftGroupLimits.logRetained
    /// The concurrent writes in 250 ms at which a leader batches; zero makes it always batch.
    public var batchingThreshold = RaftGroupLimits.batchingThreshold
    /// Whether power may be lost with what was not synced.
    public var losesPower = false
    /// Whether a power cut and a repair replace the liveness and convergence phases.
    public var endsWithPowerCut = false
    /// A second table that is repeatedly created and deleted.
    public var churn: TableChurnPlan?
    /// Transfers between accounts, in tables of their own.
    public var bank: BankWorkloadPlan?
    /// Whether clients write and search vectors, in a table of their own.
    public var hasVectors = false
    /// Whether ``TableLifecycleWorkload`` runs.
    public var hasTableLifecycle = false
    /// Operators split and merge partitions.
    public var repartitions: RepartitionWorkloadPlan?
    /// The fraction of DynamoDB's capacity that tables have while faults are injected.
    public var capacity: CapacityScaleFactor?
    /// The backups and point-in-time restores.
    public var backups: BackupPlan?
    /// The caches that clients use.
    public var caches: CachePlan?
    /// A long timeout whose effect the run waits for.
    public var timeoutProbe: TimeoutExpiryProbePlan?
    /// The table is strongly consistent over the cluster's three regions.
    public var strong: MRSCTablePlan?
    /// Replicas that operators disassociate from the clients' table.
    public var disassociations: [PlannedDisassociation] = []
    /// The global endpoint that clients use.
    public var globalEndpoint: GlobalEndpointPlan?
    /// The queues, retries and surges of an experiment's load.
    public var customers: CustomerPlan?

    public init(seed: UInt64, plan: ClusterPlan, workload: WorkloadPlan, duration: Nanoseconds) {
        self.seed = seed
        self.plan = plan
        self.workload = workload
        self.duration = duration
    }
}

extension Scenario {
    /// The seeds of the run's independent random generators.
    var seeds: (world: UInt64, workload: UInt64, run: UInt64) {
        var root = SplitMix64(seed: self.seed)
        return (root.next(), root.next(), root.next())
    }
}

/// The options for checking and observing a run.
///
/// Only `bug` and `keepsHistory` change what happens.
public struct SimulationOptions: Sendable {
    /// A bug to inject into the core.
    public var bug: InjectedBug?
    /// Whether to check invariants after every turn, which is several times slower.
    public var checksInvariants = false
    /// Keeps the history of operations and of what replicas applied.
    public var keepsHistory = true
    /// Only these checks of the history are made; nil for all.
    public var checks: [ConsistencyCheck]?
    /// Whether to stop after the fault phase, without healing or checking liveness and convergence.
    public var endsWithFaults = false
    /// The options for adding a ``RunRecording`` to the report, or nil for none.
    public var sampling: RunSamplingOptions?
    /// Receives a line for every event.
    public var trace: (@Sendable (TraceLine) -> Void)?
    /// Receives the virtual time since the clients started, every few thousand events.
    ///
    /// Returning false ends the run with a failure.
    public var progress: (@Sendable (Nanoseconds) -> Bool)?

    public init() {}
}
