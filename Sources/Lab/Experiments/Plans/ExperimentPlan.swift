public import ControlAPI
public import ExperimentMetrics
import Functions
import Journeys
import Overload
public import Primitives
import RunReports
import ServiceRouting
import Services
import TableTemplates
import Topology

/// An experiment: a cluster, its traffic, a schedule of faults, and expectations.
public struct ExperimentPlan: Sendable {
    /// The source of the cluster's requests.
    public enum WorkloadSource: Equatable, Sendable {
        /// A shell command from the experiment file.
        case program(String)
        /// The arguments after `--`.
        case command([String])
        case load(GeneratedLoadPlan)
    }

    public struct Step: Equatable, Sendable {
        public enum Action: Equatable, Sendable {
            /// Nil for a fault that an FIS template started, or that a report records.
            case fault(FaultRequest?)
            /// A line for a shell.
            case run
            /// An FIS template, whose faults are recorded as separate steps when they start.
            case template(FISTemplateFile)
            case table(TableOperationStep)
            /// Moves the load's clients from one region to another.
            case failOver(from: String, to: String)
            /// A routing control of the global endpoint is switched.
            case route(region: String, isOn: Bool)
            /// Lets pending changes through a pause.
            case deliver(DeliverChangesRequest)
            /// Multiplies the rate of the customers for the step's duration.
            case surge(factor: Double)
        }

        /// The time after the first request, or after ``request``; with a ``pause``, the earliest.
        public var at: Nanoseconds
        /// The step as it was written.
        public var text: String
        public var action: Action
        /// The fault's duration; zero for an instant action or a permanently lost region.
        public var duration: Nanoseconds = 0
        /// The delay after the previous step's end; nil if the step has its own time.
        public var pause: Nanoseconds?
        /// The item request, counted from 1, at which this step or the first of its chain begins.
        public var request: UInt64?

        var fault: FaultRequest? { if case .fault(let fault) = self.action { fault } else { nil } }

        /// Whether the step is a fault that must hit a request to have any effect.
        var selectsRequests: Bool {
            switch self.fault?.spec {
            case .request: true
            case .endpoint(let options): options.selector != nil
            default: false
            }
        }

        var isFault: Bool { if case .fault = self.action { true } else { false } }

        /// The region that the step takes down permanently.
        var lostRegion: String? {
            guard case .regionDown(let outage) = self.fault?.spec, self.duration == 0 else {
                return nil
            }
            return outage.region
        }

        var table: TableOperationStep? {
            if case .table(let step) = self.action { step } else { nil }
        }

        var failover: (from: String, to: String)? {
            if case .failOver(let from, let to) = self.action { (from, to) } else { nil }
        }

        /// The key that introduces this kind of step in a file.
        var kindName: String {
            switch self.action {
            case .fault: "fault"
            case .run, .template: "run"
            case .table, .failOver, .route, .deliver, .surge: "do"
            }
        }
    }

    /// The user's audit, which runs once the regions have converged.
    struct VerifyCommand: Equatable, Sendable {
        var command: String
        var timeout: Nanoseconds = .seconds(60)
    }

    /// The prefix of the names of its runs.
    public var name: String
    public var title: String
    /// The base directory for the file's relative paths.
    public internal(set) var directory: String
    var topology: Topology
    /// The topology's text: a run keeps a copy.
    var topologyText: [UInt8]
    /// Files that describe tables.
    public internal(set) var tables: [String] = []
    /// Whether an unreadable part of ``tables`` is a note instead of an error.
    var skipsUnreadable = false
    /// The tables that the experiment defines by their keys.
    var tableSketches: [TableSketch] = []
    var replicaPolicy = ReplicaPolicy.auto
    /// Whether the load uses tables that an FIS template names, but whose replicas are unknown.
    var loadsTemplateTables = false
    /// The consistency mode of the load's table and of ``tables``; nil defaults to eventual.
    var consistency: TableConsistencyMode.OptionValue?
    /// The region that only votes when tables are strong.
    var witness: String?
    /// A shell command that prepares the run and is not measured.
    var setup: String?
    var services: [ServiceSettings] = []
    var outside: [OutsideSettings] = []
    var router: RouterSettings?
    var failoverOperator: OperatorSettings?
    /// A shell command that runs once the services are up, and is not measured.
    var afterStart: String?
    var verify: VerifyCommand?
    /// The values of the file's `parameters`, after `--set`.
    public internal(set) var parameters: [String: String] = [:]
    var disclosure = PlanDisclosure()
    /// The values for the parameters of CloudFormation templates.
    var templateParameters: [String: String] = [:]
    /// The entries of `ignore`, each of which accepts settings that Atoll does not apply.
    var ignoredSettings: [String] = []
    /// The services that consist of Lambda functions, with the contents of their templates.
    var functionServices: [FunctionService] = []
    /// The names of the tables in those templates.
    var deployedTables = DeployedTables()
    /// The project's file, if the default experiment takes its cluster from one.
    public internal(set) var projectPath: String?
    /// Whether the run continues after its steps until Ctrl-C.
    public var isHeld = false
    /// Whether the run's cluster keeps its data after the run.
    public var keepsCluster = false
    var clock: RunReport.Clock?
    /// The names of `--set`, of `nodes` and `rate`, whose values the file leaves to Atoll.
    var openSettings: Set<String> = []
    /// Why the run keeps real time, although it was asked to skip the waiting.
    var voidClockReason: String?
    public var traffic: WorkloadSource?
    var probe: ProbeSettings?
    var journey: JourneySettings?
    var production = ProductionSettings()
    /// The settings that the file or the command line put in place of the topology's.
    var choices = TopologyChoices()
    /// Whether the run waits for its program to exit.
    var waitsForProgram = false
    /// Whether faults are healed as soon as every limit on downtime has been exceeded.
    var healsAtLimit = false
    /// Whether `--immediate` was given; the topology can also turn immediate mode on.
    var isImmediate = false
    /// Whether commands get the user's AWS credentials, and may reach AWS.
    var keepsCredentials = false
    public var steps: [Step] = []
    var alarms: [ReplicationLatencyAlarm] = []
    public var expectations: [Expectation] = []
    /// Additional expectations for each consistency mode.
    var expectationsByKind: [TableConsistencyMode: [Expectation]] = [:]
    var scenario: AppliedScenario?
    /// Whether the expectations are those that the file gives for its scenario.
    var hasScenarioExpectations = false
    /// The names under the file's `scenarios` that are not standard.
    var scenariosWithExpectations: [String] = []
    /// Those of them that are not standard.
    public var customScenarioNames: [String] {
        self.scenariosWithExpectations.filter { !ScenarioCatalog.standardNames.contains($0) }
    }

    var expectationsOfAllModes: [Expectation] {
        self.expectations + self.expectationsByKind.values.joined()
    }

    var time: TimeScale { self.topology.tables.time }

    /// Whether the run starts any of the user's programs.
    public var runsPrograms: Bool {
        switch self.traffic {
        case .program, .command: true
        case .load, nil:
            self.setup != nil || self.outlastsMeasurement
                || self.steps.contains { $0.action == .run }
        }
    }

    var hasLoad: Bool { if case .load = self.traffic { true } else { false } }

    /// The regions that never come back.
    var lostRegions: [String] { self.steps.compactMap(\.lostRegion) }

    /// The largest limit on the RTO; nil without one.
    var recoveryLimit: Nanoseconds? {
        self.expectations.filter { $0.subject.metric == .rto }.map(\.limit).max()
    }

    /// When the last fault is over.
    public var end: Nanoseconds { self.steps.map { $0.at + $0.duration }.max() ?? 0 }

    /// When a step is expected after the first request, if requests come at the load's rate.
    func estimatedStartTime(of step: Step) -> Nanoseconds {
        guard let request = step.request, case .load(let load) = self.traffic else {
            return step.at
        }
        return step.at + .seconds(request - 1) / UInt64(max(1, load.total))
    }

    /// The regions in which a load goes through a cache.
    var cachedRegions: [String] { self.topology.regions.filter { $0.dax != nil }.map(\.name) }

    /// Whether clients go through a global endpoint.
    var isRouted: Bool { self.topology.routing != nil }
}

/// An open-loop load that Atoll generates at fixed rates.
public struct GeneratedLoadPlan: Equatable, Sendable {
    enum KeyDistribution: String, CaseIterable {
        /// Each region's clients repeatedly write their own items.
        case own
        /// The clients of all regions write the same items.
        case shared
        /// Each write creates an item, so no later write can mask its loss.
        case new
    }

    /// The requests per second for each region.
    var rates: [(region: String, perSecond: Int)]
    /// The percentage of requests that are reads.
    var reads = 50
    /// Whether reads set `ConsistentRead`.
    var readsStrongly = false
    /// The percentage of requests that open a new connection.
    var reconnects = 0
    var items = KeyDistribution.own
    /// The number of shared items; nil uses the total request rate.
    var keys: Int?
    /// The home regions of the clients that write, even after a failover; nil for all.
    var writers: [String]?
    /// The regions whose streams call a function with what is written.
    var triggers: [String] = []
    /// Nil for the default: the SDKs' rules in an experiment about load, and otherwise none.
    var retries: CustomerPolicy.Retries?
    var retryBudget: Double?
    var capacity: CapacitySettings?
    /// The factor by which the default number of items grows, because each stands for many.
    var itemMultiplier = 1
    var table = LoadGenerator.table
    /// Additional tables with the same schema and no traffic.
    var idleTables: [String] = []
    /// The definitions of the load's tables that come from a stack.
    var definitions: [TableCreationPlan] = []

    /// Requests a second, over all regions.
    var total: Int { self.rates.reduce(0) { $0 + $1.perSecond } }

    /// Returns the number of items that a region's clients use, each about once per second by
    /// default.
    func itemCount(of region: String) -> Int {
        if self.items == .shared { return self.totalItemCount }
        return (self.rates.first { $0.region == region }?.perSecond ?? 0) * self.itemMultiplier
    }

    var totalItemCount: Int { self.keys ?? self.total * self.itemMultiplier }

    public static func == (lhs: GeneratedLoadPlan, rhs: GeneratedLoadPlan) -> Bool {
        lhs.rates.elementsEqual(rhs.rates, by: ==) && lhs.reads == rhs.reads
            && lhs.items == rhs.items && lhs.triggers == rhs.triggers
            && lhs.readsStrongly == rhs.readsStrongly && lhs.reconnects == rhs.reconnects
            && lhs.keys == rhs.keys && lhs.writers == rhs.writers
            && lhs.table == rhs.table && lhs.idleTables == rhs.idleTables
            && lhs.definitions == rhs.definitions && lhs.retries == rhs.retries
            && lhs.retryBudget == rhs.retryBudget && lhs.capacity == rhs.capacity
            && lhs.itemMultiplier == rhs.itemMultiplier
    }
}

/// Bounds of experiment files.
enum ExperimentLimits {
    static let stepsMax = 1_000
    /// The length limit of all other lists.
    static let listMax = 100
    /// The latest begin of a step, and the longest fault.
    static let timeMax: Nanoseconds = .seconds(86_400)
    /// The latest request at which a step can begin.
    static let requestMax: UInt64 = 10_000_000
    static let rateMax = 5_000
    /// How long a run waits for a recovery after its last step: at least, and at most.
    static let recoveryWait: ClosedRange<Nanoseconds> = .seconds(15)...Nanoseconds.seconds(60)
    /// The item limit of a table that a step reads in full.
    static let itemsMax = 200_000
}
