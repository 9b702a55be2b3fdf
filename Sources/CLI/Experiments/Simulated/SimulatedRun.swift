import CommandKit
import ExperimentMetrics
import FaultModel
import History
import Primitives
import SimCommands
import Simulation
import Topology

/// Runs an experiment in virtual time: the same file, the same figures, a seed for each run.
struct SimulatedRun {
    let plan: ExperimentPlan
    private let load: LoadPlan
    private let cluster: ClusterPlan
    private let faults: [PlannedFault]
    private let restores: SimulatedRestores
    private let caches: SimulatedCaches
    private let routes: RoutePlan?

    /// How long clients go on once everything is healed.
    private static let aftermath: Nanoseconds = .seconds(3)
    /// The same limit as for `atoll sim --for`.
    private static let hoursMax: UInt64 = 720
    /// A run keeps its whole history in memory, at about 3 KB per request.
    private static let requestsMax: UInt64 = 20_000_000

    /// - Throws: what of the file cannot be simulated.
    init(_ plan: ExperimentPlan) throws(ClusterError) {
        guard case .load(let load) = plan.traffic else {
            throw ClusterError(
                "only the built-in load can be simulated, but this experiment has a program",
                hint: "Write load: {\(plan.topology.regions[0].name): 200/s} in place of program."
            )
        }
        if let step = plan.steps.first(where: { $0.word == "run" }) {
            throw ClusterError(
                "a simulated cluster cannot run \"\(step.text)\"",
                hint: "Omit --simulate, or remove the step."
            )
        }
        try Self.checkSize(duration: plan.end, rate: UInt64(load.total))
        self.plan = plan
        self.load = load
        var cluster = ClusterPlan(plan.topology)
        if plan.isImmediate { cluster.isImmediate = true }
        self.cluster = cluster
        let simulated = SimulatedFaults(plan.topology)
        var faults: [PlannedFault] = []
        do throws(FaultError) {
            for step in plan.steps { faults += try simulated.planned(step) }
            self.restores = try SimulatedRestores(plan, of: load.table)
            self.caches = try SimulatedCaches(plan, load)
            self.routes = try RoutePlan(plan, load)
            if load.items == .new { throw .notSimulated("a load of new items is not simulated") }
        } catch {
            throw ClusterError(error.message, hint: error.hint)
        }
        self.faults = faults
    }

    private static func checkSize(duration: Nanoseconds, rate: UInt64) throws(ClusterError) {
        let length = Figures.longDuration(duration)
        guard duration <= .seconds(self.hoursMax * 3_600) else {
            throw ClusterError(
                "the experiment lasts \(length), but a simulation can last at most "
                    + "\(self.hoursMax)h",
                hint: "Shorten its steps, or speed up long timeouts: --time x1000"
            )
        }
        let requests = duration / .seconds(1) * rate
        guard requests <= self.requestsMax else {
            throw ClusterError(
                "\(length) at \(rate)/s is \(Figures.grouped(requests)) requests, but a simulation "
                    + "can hold at most \(Figures.grouped(self.requestsMax))",
                hint: "Lower the load, shorten the steps, or speed up long timeouts: --time x1000"
            )
        }
    }

    func scenario(seed: UInt64) -> Scenario {
        let ranks = self.load.rates.map { rate in
            (self.plan.topology.regions.firstIndex { $0.name == rate.region } ?? 0, rate.perSecond)
        }
        // A region stands there as often as its share is.
        let unit = ranks.map(\.1).reduce(0, Self.greatestCommonDivisor)
        let regions = ranks.flatMap { [Int](repeating: $0.0, count: $0.1 / max(1, unit)) }
        var workload = WorkloadPlan(regions: regions)
        workload.rate = UInt64(self.load.total)
        workload.hotPercent = 0
        workload.hasHomes = self.load.items != .shared
        // With homes, each region has its share of them.
        workload.keys = self.load.keys ?? self.load.total
        workload.writers = self.load.writers?.compactMap { name in
            self.plan.topology.regions.firstIndex { $0.name == name }
        }
        workload.failovers = self.caches.failovers
        workload.timeout = Attempt.patience
        // An open loop: nobody waits for a free client.
        workload.clientsPerRegion = Int(workload.rate) * 2 + 10
        workload.mix = WorkloadPlan.Mix(
            put: UInt64(100 - self.load.reads),
            eventualGet: UInt64(self.load.reads)
        )
        if self.load.readsStrongly { swap(&workload.mix.strongGet, &workload.mix.eventualGet) }
        if !self.load.triggers.isEmpty {
            let regions = self.plan.topology.regions.map(\.name)
            var stream = TablePlan.Stream(
                showsFormer: true,
                shardAge: .seconds(3_600),
                keptFor: nil
            )
            stream.callers = self.load.triggers.compactMap { regions.firstIndex(of: $0) }
            workload.table.stream = stream
        }
        var scenario = Scenario(
            seed: seed,
            plan: self.cluster,
            workload: workload,
            duration: self.plan.end + Self.aftermath
        )
        scenario.faults = self.faults
        if self.plan.isStrong {
            let regions = self.plan.topology.regions
            scenario.strong = StrongPlan(
                witness: regions.firstIndex { $0.name == self.plan.witness }
            )
        }
        scenario.caches = self.caches.plan
        scenario.routes = self.routes
        scenario.backups = self.restores.backups
        for step in self.plan.steps {
            guard let work = step.table, let rule = work.watched else { continue }
            let table = work.table == self.load.table ? nil : work.table
            scenario.watch = PlannedWatch(at: step.at, rule, table: table, in: work.region)
        }
        return scenario
    }

    private static func greatestCommonDivisor(_ a: Int, _ b: Int) -> Int {
        b == 0 ? a : self.greatestCommonDivisor(b, a % b)
    }

    // MARK: What came of it

    /// What a run did and showed; nil when the cluster itself went wrong, which is no figure.
    func result(of report: Simulation.Report) -> (events: RunEvents, measures: Measures)? {
        guard report.failures.isEmpty, let history = report.history else { return nil }
        var log = RunLog(host: .simulation)
        for event in history.events {
            guard (try? log.add(event, history.names)) != nil else { return nil }
        }
        let began = report.clientsBegan.nanoseconds
        var events = RunEvents()
        events.firstRequest = began
        events.steps = self.plan.steps.map { step in
            StepResult(
                step: step,
                begunAt: began + step.at,
                endedAt: began + step.at + SimulatedFaults.duration(of: step)
            )
        }
        self.restores.tell(report.restores, to: &events)
        if let (outcome, end) = report.watched,
            let place = self.plan.steps.firstIndex(where: { $0.table?.watched != nil })
        {
            events.steps[place].endedAt = end.nanoseconds
            do throws(ClusterError) {
                events.steps[place].outcome = try events.findings.note(outcome, self.plan.time)
            } catch {
                events.steps[place].problem = error.message
            }
        }
        // As the steps have them: one of them may be many faults of the simulation.
        let outages = self.plan.steps.filter(\.isFault).map { step in
            let begin = began + step.at
            let end = begin + SimulatedFaults.duration(of: step)
            return Outage(name: "", text: step.text, from: begin, until: end)
        }
        let measures = Measures(
            log,
            history.names,
            attempts: report.routes?.attempts(log.attempts),
            outages: outages,
            findings: events.findings,
            caches: self.caches.log(of: report, log, history.names),
            routes: report.routes.map { RouteChange.all(of: $0.events) },
            since: began
        )
        return (events, self.plan.withAlarms(measures))
    }
}
