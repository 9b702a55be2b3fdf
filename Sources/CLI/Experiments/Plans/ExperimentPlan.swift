public import ControlAPI
public import ExperimentMetrics
public import Primitives
import Topology

/// An experiment as a file says it: a cluster, its use, what breaks when, and what is expected.
public struct ExperimentPlan: Sendable {
    /// What uses the cluster.
    public enum Traffic: Equatable, Sendable {
        /// A line for a shell, as the file has it.
        case program(String)
        /// The words behind `--`.
        case command([String])
        case load(LoadPlan)
    }

    public struct Step: Equatable, Sendable {
        public enum Action: Equatable, Sendable {
            /// Nil for a fault that an FIS template started, or that a report records.
            case fault(FaultRequest?)
            /// A line for a shell.
            case run
            /// Its faults become steps of their own as they come.
            case template(TemplateFile)
            case table(TableStep)
            /// The load's clients that ask one region ask another one from now on.
            case failOver(from: String, to: String)
            /// A routing control of the global endpoint is switched.
            case route(region: String, isOn: Bool)
            /// Lets pending changes through a pause.
            case deliver(DeliverRequest)
        }

        /// The time after the first request, or after ``request``; with a ``pause``, the earliest.
        public var at: Nanoseconds
        /// As it was written.
        public var text: String
        public var action: Action
        /// How long a fault lasts; zero for what is over at once, and for a lost region.
        public var duration: Nanoseconds = 0
        /// It follows the step before it, so long after that one's end; nil when it has a time.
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

        /// The region that the step takes down for good.
        var lostRegion: String? {
            guard case .regionDown(let outage) = self.fault?.spec, self.duration == 0 else {
                return nil
            }
            return outage.region
        }

        var table: TableStep? { if case .table(let step) = self.action { step } else { nil } }

        var failover: (from: String, to: String)? {
            if case .failOver(let from, let to) = self.action { (from, to) } else { nil }
        }

        /// What a file calls steps of its kind.
        var word: String {
            switch self.action {
            case .fault: "fault"
            case .run, .template: "run"
            case .table, .failOver, .route, .deliver: "do"
            }
        }
    }

    /// Names its runs.
    public var name: String
    public var title: String
    /// Where the file's own paths begin.
    var directory: String
    var topology: Topology
    /// The topology's text: a run keeps a copy.
    var topologyText: [UInt8]
    /// Files that describe tables.
    var tables: [String] = []
    /// Of the table of a load, and of ``tables``; nil where nobody says, which is eventual.
    var consistency: Consistency.Choice?
    /// The region that only votes when tables are strong.
    var witness: String?
    /// A line for a shell that makes ready; it is not judged.
    var setup: String?
    public var traffic: Traffic?
    var probe: ProbePlan?
    /// The replication delay that the file or the command line put in place of the topology's.
    var chosenReplication: ReplicationDelay?
    /// The run does not end before its program.
    var waitsForProgram = false
    /// Whether faults are healed as soon as every limit on downtime has been exceeded.
    var healsAtLimit = false
    /// Whether `--immediate` was given; the topology can also turn immediate mode on.
    var isImmediate = false
    /// Whether programs get dummy AWS credentials instead of the user's.
    var isIsolated = false
    public var steps: [Step] = []
    var alarms: [PlannedAlarm] = []
    public var expectations: [Expectation] = []
    /// More of them, each for one kind of table.
    var expectationsByKind: [Consistency: [Expectation]] = [:]

    var time: TimeScale { self.topology.tables.time }

    /// Whether the run starts any of the user's programs.
    var runsPrograms: Bool {
        switch self.traffic {
        case .program, .command: true
        case .load, nil: self.setup != nil || self.steps.contains { $0.action == .run }
        }
    }

    var hasLoad: Bool { if case .load = self.traffic { true } else { false } }

    /// The regions that never come back.
    var lostRegions: [String] { self.steps.compactMap(\.lostRegion) }

    /// The largest limit on the RTO; nil without one.
    var recoveryLimit: Nanoseconds? {
        self.expectations.filter { $0.subject.figure == .rto }.map(\.limit).max()
    }

    /// When the last fault is over.
    public var end: Nanoseconds { self.steps.map { $0.at + $0.duration }.max() ?? 0 }

    /// When a step is expected after the first request, if requests come at the load's rate.
    func expectedTime(of step: Step) -> Nanoseconds {
        guard let request = step.request, case .load(let load) = self.traffic else {
            return step.at
        }
        return step.at + .seconds(request - 1) / UInt64(max(1, load.total))
    }

    /// The regions in which a load goes through a cache.
    var cachedRegions: [String] { self.topology.regions.filter { $0.dax != nil }.map(\.name) }

    /// Whether clients go through a global endpoint.
    var isRouted: Bool { self.topology.routing != nil }

    /// Whether it matters what functions of triggers got.
    var asksForDeliveries: Bool {
        self.expectations.contains { $0.subject.figure == .deliveredTwice }
    }
}

/// Requests that Atoll makes itself, at rates that do not depend on the answers.
public struct LoadPlan: Equatable, Sendable {
    enum Items: String, CaseIterable {
        /// Each region's clients write their own, again and again.
        case own
        /// Clients of all regions write the same.
        case shared
        /// Each write makes one, as orders do: so no later write mends what is wrong with it.
        case new
    }

    /// Requests a second, by the region that is asked.
    var rates: [(region: String, perSecond: Int)]
    /// In hundredths.
    var reads = 50
    /// Reads say `ConsistentRead`.
    var readsStrongly = false
    /// Requests that open a connection of their own, likewise.
    var reconnects = 0
    var items = Items.own
    /// How many items are shared; nil for one for each request of a second.
    var keys: Int?
    /// The regions whose clients write, wherever they have gone; nil for all.
    var writers: [String]?
    /// The regions whose streams call a function with what is written.
    var triggers: [String] = []
    var table = LoadGenerator.table
    /// More tables of its shape, which nobody uses.
    var idleTables: [String] = []

    /// Requests a second, over all regions.
    var total: Int { self.rates.reduce(0) { $0 + $1.perSecond } }

    /// How many items the clients of a region use: each is asked for about once a second.
    func itemCount(of region: String) -> Int {
        if self.items == .shared { return self.keys ?? self.total }
        return self.rates.first { $0.region == region }?.perSecond ?? 0
    }

    public static func == (lhs: LoadPlan, rhs: LoadPlan) -> Bool {
        lhs.rates.elementsEqual(rhs.rates, by: ==) && lhs.reads == rhs.reads
            && lhs.items == rhs.items && lhs.triggers == rhs.triggers
            && lhs.readsStrongly == rhs.readsStrongly && lhs.reconnects == rhs.reconnects
            && lhs.keys == rhs.keys && lhs.writers == rhs.writers
            && lhs.table == rhs.table && lhs.idleTables == rhs.idleTables
    }
}

/// Bounds of experiment files.
enum PlanLimits {
    static let stepsMax = 1_000
    /// Of every other list.
    static let listMax = 100
    /// The latest begin of a step, and the longest fault.
    static let timeMax: Nanoseconds = .seconds(86_400)
    /// The latest request at which a step can begin.
    static let requestMax: UInt64 = 10_000_000
    static let rateMax = 5_000
    /// How long a run waits for a recovery after its last step: at least, and at most.
    static let recoveryWait: ClosedRange<Nanoseconds> = .seconds(15)...Nanoseconds.seconds(60)
    /// Of a table that a step reads whole.
    static let itemsMax = 200_000
}
