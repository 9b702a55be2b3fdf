import CommandKit
import ControlAPI
import ExperimentMetrics
import FaultModel
import History
import LabKit
import Overload
import Primitives
import Simulation
import Topology

/// Runs an experiment in virtual time from a seed, with the same file and metrics as a real run.
struct SimulatedRun {
    let plan: ExperimentPlan
    private let load: GeneratedLoadPlan
    private let cluster: ClusterPlan
    private let restores: SimulatedRestoreSteps
    /// Valid for every seed unless a step begins at a request.
    private let schedule: StepSchedule

    /// The parts of a scenario that depend on the times of the steps.
    private struct StepSchedule {
        let plan: ExperimentPlan
        /// The faults of each step.
        let faults: [[PlannedFault]]
        let caches: SimulatedCaches
        let routes: GlobalEndpointPlan?
        /// How long the clients send requests.
        let duration: Nanoseconds

        init(_ plan: ExperimentPlan, _ load: GeneratedLoadPlan) throws(FaultError) {
            self.plan = plan
            let lossAftermath =
                plan.simulatedRecoveryWait + SimulatedRegionLoss.replicationGracePeriod(for: plan)
            self.duration =
                plan.end
                + (plan.lostRegions.isEmpty ? SimulatedRun.trafficAfterHeal : lossAftermath)
            var steps = plan.steps
            for index in steps.indices where steps[index].lostRegion != nil {
                steps[index].duration = self.duration - steps[index].at
            }
            self.faults = try SimulatedFaultTranslator(plan, load).translateSteps(steps)
            self.caches = try SimulatedCaches(plan, load)
            self.routes = try GlobalEndpointPlan(plan, load)
        }
    }

    /// How long clients go on once everything is healed.
    private static let trafficAfterHeal: Nanoseconds = .seconds(3)
    /// The same limit as for `atoll sim --for`.
    private static let hoursMax: UInt64 = 720
    /// A run keeps its whole history in memory, at about 3 KB per request.
    private static let requestsMax: UInt64 = 20_000_000

    /// Prepares a run, and throws if any part of the experiment cannot be simulated.
    init(_ plan: ExperimentPlan) throws(ClusterError) {
        guard case .load(let load) = plan.traffic else {
            throw ClusterError(
                "only the built-in load can be simulated, but this experiment has a program",
                hint: "Write load: {\(plan.topology.regions[0].name): 200/s} in place of program."
            )
        }
        if let step = plan.steps.first(where: { $0.kindName == "run" }) {
            throw ClusterError(
                "a simulated cluster cannot run \"\(step.text)\"",
                hint: "Omit --simulate, or remove the step."
            )
        }
        let end = plan.steps.map { plan.estimatedStartTime(of: $0) + $0.duration }.max() ?? 0
        try Self.checkSimulationLimits(duration: end, rate: UInt64(load.total))
        self.plan = plan
        self.load = load
        var cluster = ClusterPlan(plan.topology)
        if plan.isImmediate { cluster.isImmediate = true }
        self.cluster = cluster
        do throws(FaultError) {
            for step in plan.steps where step.request != nil {
                guard !plan.modelsLoad else {
                    throw .notSimulated(
                        "\"\(step.text)\": a simulated step cannot count requests under load"
                    )
                }
                guard step.table == nil, plan.cachedRegions.isEmpty else {
                    throw .notSimulated(
                        "\"\(step.text)\": a simulated step cannot count requests if it is a table "
                            + "step, or if the load uses caches"
                    )
                }
            }
            self.schedule = try StepSchedule(plan, load)
            self.restores = try SimulatedRestoreSteps(plan, of: load.table)
            if load.items == .new { throw .notSimulated("a load of new items is not simulated") }
        } catch {
            throw ClusterError(error.message, hint: error.hint)
        }
    }

    private static func checkSimulationLimits(duration: Nanoseconds, rate: UInt64)
        throws(ClusterError)
    {
        let length = DisplayFormat.longDuration(duration)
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
                "\(length) at \(rate)/s is \(DisplayFormat.groupThousands(requests)) requests, "
                    + "but a simulation "
                    + "can hold at most \(DisplayFormat.groupThousands(self.requestsMax))",
                hint: "Lower the load, shorten the steps, or speed up long timeouts: --time x1000"
            )
        }
    }

    private var countsRequests: Bool { self.plan.steps.contains { $0.request != nil } }

    private var workload: WorkloadPlan {
        let names = self.plan.topology.regions.map(\.name)
        var workload = WorkloadPlan(regions: self.load.regionsByShare.compactMap(names.firstIndex))
        // Requests must reach the gateway in the order in which they are counted.
        if self.countsRequests { workload.latencyMax = 0 }
        workload.rate = UInt64(self.load.total)
        workload.hotPercent = 0
        workload.keysHaveHomeRegions = self.load.items != .shared
        // With home regions, the keys are divided among the regions.
        workload.keys = self.load.totalItemCount
        workload.writers = self.load.writers?.compactMap { name in
            self.plan.topology.regions.firstIndex { $0.name == name }
        }
        workload.timeout = ClientAttempt.timeout
        // The load is an open loop, so no request may wait for a free client.
        workload.clientsPerRegion = Int(Double(workload.rate) * self.plan.peakCallFactor) * 2 + 10
        workload.mix = WorkloadPlan.OperationMix(
            put: UInt64(100 - self.load.reads),
            eventualGet: UInt64(self.load.reads)
        )
        if self.load.readsStrongly { swap(&workload.mix.strongGet, &workload.mix.eventualGet) }
        if !self.load.triggers.isEmpty {
            let regions = self.plan.topology.regions.map(\.name)
            var stream = SimulatedTableConfig.Stream(
                hasOldImages: true,
                shardAge: .seconds(3_600),
                keptFor: nil
            )
            stream.triggerRegions = self.load.triggers.compactMap { regions.firstIndex(of: $0) }
            workload.table.stream = stream
        }
        return workload
    }

    /// Gives each step that begins at a request the time at which this seed sends that request.
    private func makeStepSchedule(seed: UInt64) -> StepSchedule {
        guard self.countsRequests else { return self.schedule }
        let traffic = Scenario(seed: seed, plan: self.cluster, workload: self.workload, duration: 0)
        var plan = self.plan
        var times: [UInt64: Nanoseconds] = [1: 0]
        for (index, step) in plan.steps.enumerated() {
            guard let request = step.request else { continue }
            // A fault precedes a request of the same instant, except for the first request.
            let time = times[request] ?? traffic.sendTime(ofRequest: request)
            times[request] = time
            plan.steps[index].at += time
        }
        guard let schedule = try? StepSchedule(plan, self.load) else {
            preconditionFailure("the validity of steps does not depend on their times")
        }
        return schedule
    }

    func makeScenario(seed: UInt64) -> Scenario {
        let schedule = self.makeStepSchedule(seed: seed)
        var scenario = Scenario(
            seed: seed,
            plan: self.cluster,
            workload: self.workload,
            duration: schedule.duration
        )
        scenario.workload.failovers = schedule.caches.failovers
        scenario.faults = schedule.faults.flatMap { $0 }
        scenario.encodeFramesIfBandwidthIsLimited()
        if self.plan.isStrong {
            let regions = self.plan.topology.regions
            scenario.strong = MRSCTablePlan(
                witness: regions.firstIndex { $0.name == self.plan.witness }
            )
        }
        scenario.caches = schedule.caches.plan
        scenario.globalEndpoint = schedule.routes
        scenario.customers = CustomerPlan(schedule.plan, self.load)
        if self.plan.production.rate != nil {
            scenario.capacity = self.plan.topology.tables.capacity
        }
        scenario.backups = self.restores.backups
        for step in self.plan.steps {
            guard let work = step.table, let rule = work.watched else { continue }
            let table = work.table == self.load.table ? nil : work.table
            scenario.timeoutProbe = TimeoutExpiryProbePlan(
                at: step.at,
                rule,
                table: table,
                in: work.region
            )
        }
        return scenario
    }

    // MARK: Results

    private static func stepResults(of schedule: StepSchedule, report: Simulation.SimulationReport)
        -> [StepResult]
    {
        var first = 0
        return zip(schedule.plan.steps, schedule.faults).map { step, faults in
            let indexes = first..<first + faults.count
            first = indexes.upperBound
            let begin = report.clientsBegan.nanoseconds + step.at
            let end = begin + SimulatedFaultTranslator.duration(of: step)
            var result = StepResult(step: step, begunAt: begin, endedAt: end)
            if step.lostRegion != nil { result.endedAt = nil }
            let effects = indexes.reduce(0) { $0 + (report.faultEffects[$1] ?? 0) }
            if step.selectsRequests { result.recordFaultHits(effects, reasonIfNone: nil) }
            if case .deliver = step.action { result.recordDeliveredChanges(count: Int(effects)) }
            if step.fault?.spec.leader != nil, !indexes.allSatisfy(report.begunFaults.contains) {
                result.problem = "the key had no leader"
            }
            return result
        }
    }

    /// Returns a run's events and metrics; nil if the simulated cluster failed an internal check.
    func measureResults(of report: Simulation.SimulationReport) -> (
        events: ExperimentRunEvents, measures: RunMeasurements
    )? {
        guard report.failures.isEmpty, let history = report.history else { return nil }
        let began = report.clientsBegan.nanoseconds
        let schedule = self.makeStepSchedule(seed: report.seed)
        let cut = began + schedule.duration
        let loss =
            self.plan.lostRegions.isEmpty
            ? nil
            : SimulatedRegionLoss(
                trafficEnd: cut - SimulatedRegionLoss.replicationGracePeriod(for: self.plan),
                cut: cut
            )
        var log = ExperimentRunLog(host: .simulation)
        for event in loss?.eventsWithoutLateRequests(of: history) ?? history.events {
            guard (try? log.addEvent(event, names: history.names)) != nil else { return nil }
        }
        var events = ExperimentRunEvents()
        events.firstRequest = began
        events.observation.readsFromFollowers = !self.cluster.isImmediate
        if let loss {
            events.observation.lostRegions = self.plan.lostRegions
            (events.observation.ending, events.observation.until) = (.complete, loss.trafficEnd)
        }
        events.observation.load = report.customers?.log
        events.steps = Self.stepResults(of: schedule, report: report)
        self.restores.recordOutcomes(report.restores, into: &events)
        if let (outcome, end) = report.timeoutProbeResult,
            let index = self.plan.steps.firstIndex(where: { $0.table?.watched != nil })
        {
            events.steps[index].endedAt = end.nanoseconds
            do throws(ClusterError) {
                events.steps[index].outcome = try events.findings.record(
                    outcome,
                    timeScale: self.plan.time
                )
            } catch {
                events.steps[index].problem = error.message
            }
        }
        let attempts =
            report.customers?.attempts.map(ClientAttempt.init)
            ?? report.routes?.assignAttemptsToHomeRegions(log.attempts)
        let measures = RunMeasurements(
            log,
            history.names,
            attempts: attempts?.filter { $0.start < loss?.trafficEnd ?? .max },
            outages: schedule.plan.simulatedOutages(faults: schedule.faults, report: report),
            tableStepResults: events.findings,
            caches: schedule.caches.makeCacheLog(from: report, history: log, names: history.names),
            routes: report.routes.map { RouteChange.fromRouterEvents(from: $0.events) },
            observation: events.observation,
            since: began
        )
        return (events, self.plan.addingAlarmResults(to: measures))
    }
}
