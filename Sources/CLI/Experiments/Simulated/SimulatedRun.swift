import CommandKit
import ControlAPI
import ExperimentMetrics
import FaultModel
import History
import Primitives
import SimCommands
import Simulation
import TemporaryClusters
import Topology

/// Runs an experiment in virtual time: the same file, the same figures, a seed for each run.
struct SimulatedRun {
    let plan: ExperimentPlan
    private let load: LoadPlan
    private let cluster: ClusterPlan
    private let restores: SimulatedRestores
    /// Valid for every seed unless a step begins at a request.
    private let timed: Timed

    /// The parts of a scenario that depend on the times of the steps.
    private struct Timed {
        let plan: ExperimentPlan
        /// The faults of each step.
        let faults: [[PlannedFault]]
        let caches: SimulatedCaches
        let routes: RoutePlan?
        /// How long the clients send requests.
        let duration: Nanoseconds

        init(_ plan: ExperimentPlan, _ load: LoadPlan) throws(FaultError) {
            self.plan = plan
            let lossAftermath = plan.simulatedRecoveryWait + SimulatedLoss.margin(of: plan)
            self.duration =
                plan.end + (plan.lostRegions.isEmpty ? SimulatedRun.aftermath : lossAftermath)
            var steps = plan.steps
            for index in steps.indices where steps[index].lostRegion != nil {
                steps[index].duration = self.duration - steps[index].at
            }
            self.faults = try SimulatedFaults(plan, load).planned(steps)
            self.caches = try SimulatedCaches(plan, load)
            self.routes = try RoutePlan(plan, load)
        }
    }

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
        let end = plan.steps.map { plan.expectedTime(of: $0) + $0.duration }.max() ?? 0
        try Self.checkSize(duration: end, rate: UInt64(load.total))
        self.plan = plan
        self.load = load
        var cluster = ClusterPlan(plan.topology)
        if plan.isImmediate { cluster.isImmediate = true }
        self.cluster = cluster
        do throws(FaultError) {
            for step in plan.steps where step.request != nil {
                guard step.table == nil, plan.cachedRegions.isEmpty else {
                    throw .notSimulated(
                        "\"\(step.text)\": a simulated step cannot count requests if it is a table "
                            + "step, or if the load uses caches"
                    )
                }
            }
            self.timed = try Timed(plan, load)
            self.restores = try SimulatedRestores(plan, of: load.table)
            if load.items == .new { throw .notSimulated("a load of new items is not simulated") }
        } catch {
            throw ClusterError(error.message, hint: error.hint)
        }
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

    private var countsRequests: Bool { self.plan.steps.contains { $0.request != nil } }

    private var workload: WorkloadPlan {
        let names = self.plan.topology.regions.map(\.name)
        var workload = WorkloadPlan(regions: self.load.regionsByShare.compactMap(names.firstIndex))
        // Requests must reach the gateway in the order in which they are counted.
        if self.countsRequests { workload.wayMax = 0 }
        workload.rate = UInt64(self.load.total)
        workload.hotPercent = 0
        workload.hasHomes = self.load.items != .shared
        // With homes, each region has its share of them.
        workload.keys = self.load.keys ?? self.load.total
        workload.writers = self.load.writers?.compactMap { name in
            self.plan.topology.regions.firstIndex { $0.name == name }
        }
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
        return workload
    }

    /// Gives each step that begins at a request the time at which this seed sends that request.
    private func timed(seed: UInt64) -> Timed {
        guard self.countsRequests else { return self.timed }
        let traffic = Scenario(seed: seed, plan: self.cluster, workload: self.workload, duration: 0)
        var plan = self.plan
        var times: [UInt64: Nanoseconds] = [1: 0]
        for (index, step) in plan.steps.enumerated() {
            guard let request = step.request else { continue }
            // A fault precedes a request of the same instant, except for the first request.
            let time = times[request] ?? traffic.time(ofRequest: request)
            times[request] = time
            plan.steps[index].at += time
        }
        guard let timed = try? Timed(plan, self.load) else {
            preconditionFailure("the validity of steps does not depend on their times")
        }
        return timed
    }

    func scenario(seed: UInt64) -> Scenario {
        let timed = self.timed(seed: seed)
        var scenario = Scenario(
            seed: seed,
            plan: self.cluster,
            workload: self.workload,
            duration: timed.duration
        )
        scenario.workload.failovers = timed.caches.failovers
        scenario.faults = timed.faults.flatMap { $0 }
        if self.plan.isStrong {
            let regions = self.plan.topology.regions
            scenario.strong = StrongPlan(
                witness: regions.firstIndex { $0.name == self.plan.witness }
            )
        }
        scenario.caches = timed.caches.plan
        scenario.routes = timed.routes
        scenario.backups = self.restores.backups
        for step in self.plan.steps {
            guard let work = step.table, let rule = work.watched else { continue }
            let table = work.table == self.load.table ? nil : work.table
            scenario.watch = PlannedWatch(at: step.at, rule, table: table, in: work.region)
        }
        return scenario
    }

    // MARK: What came of it

    private static func results(of timed: Timed, _ report: Simulation.Report) -> [StepResult] {
        var first = 0
        return zip(timed.plan.steps, timed.faults).map { step, faults in
            let places = first..<first + faults.count
            first = places.upperBound
            let begin = report.clientsBegan.nanoseconds + step.at
            let end = begin + SimulatedFaults.duration(of: step)
            var result = StepResult(step: step, begunAt: begin, endedAt: end)
            if step.lostRegion != nil { result.endedAt = nil }
            let effects = places.reduce(0) { $0 + (report.faultEffects[$1] ?? 0) }
            if step.selectsRequests { result.note(hits: effects, lack: nil) }
            if case .deliver = step.action { result.note(delivered: Int(effects)) }
            if step.fault?.spec.leader != nil, !places.allSatisfy(report.begunFaults.contains) {
                result.problem = "the key had no leader"
            }
            return result
        }
    }

    /// What a run did and showed; nil when the cluster itself went wrong, which is no figure.
    func result(of report: Simulation.Report) -> (events: RunEvents, measures: Measures)? {
        guard report.failures.isEmpty, let history = report.history else { return nil }
        let began = report.clientsBegan.nanoseconds
        let timed = self.timed(seed: report.seed)
        let cut = began + timed.duration
        let loss =
            self.plan.lostRegions.isEmpty
            ? nil : SimulatedLoss(trafficEnd: cut - SimulatedLoss.margin(of: self.plan), cut: cut)
        var log = RunLog(host: .simulation)
        for event in loss?.events(of: history) ?? history.events {
            guard (try? log.add(event, history.names)) != nil else { return nil }
        }
        var events = RunEvents()
        events.firstRequest = began
        if let loss {
            events.observation.lostRegions = self.plan.lostRegions
            (events.observation.ending, events.observation.until) = (.complete, loss.trafficEnd)
        }
        events.steps = Self.results(of: timed, report)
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
        let outages = timed.plan.steps.filter(\.isFault).map { step in
            let begin = began + step.at
            let end = step.lostRegion == nil ? begin + SimulatedFaults.duration(of: step) : nil
            return Outage(name: "", text: step.text, from: begin, until: end)
        }
        let measures = Measures(
            log,
            history.names,
            attempts: report.routes?.attempts(log.attempts)
                .filter { $0.start < loss?.trafficEnd ?? .max },
            outages: outages,
            findings: events.findings,
            caches: timed.caches.log(of: report, log, history.names),
            routes: report.routes.map { RouteChange.all(of: $0.events) },
            observation: events.observation,
            since: began
        )
        return (events, self.plan.withAlarms(measures))
    }
}
