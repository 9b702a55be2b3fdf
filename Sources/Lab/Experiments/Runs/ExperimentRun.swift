import CommandKit
import ControlAPI
import DNSFailover
import EventLoop
import ExperimentMetrics
import Functions
import JSON
import Journeys
import LabKit
import OperatingSystem
import Primitives
import ServiceRouting
import Services
import Topology
import UserText

/// Runs an experiment on a real cluster, and leaves a record to measure.
///
/// A step begins at its time, or at a request that the gateway holds for it.
///
/// ```
/// prepare ─▶ wait for the first request ─▶ steps ─▶ all healed ─▶ converged ─▶ verify ─▶ stop
///                                            └──────── Ctrl-C ────────┘
/// ```
@MainLoop final class ExperimentRun {
    let plan: ExperimentPlan
    let directory: RunDirectory
    let loop: EventLoop
    let cluster: TestClusterHandle
    let progress: RunProgress
    var events = ExperimentRunEvents()
    var live: LiveTrafficMonitor
    var program: ManagedChildProcess? {
        didSet { self.program?.onExit = { [changes] in changes.notify() } }
    }
    /// Notified at each event that a caller of ``sleepAndPollTraffic(until:)`` may wait for.
    let changes: ChangeNotifier
    /// The latest time at which the history was growing fast.
    var historyBusyAt: Nanoseconds = 0
    /// The setup commands, whose background processes keep running until the end.
    var setups: [ManagedChildProcess] = []
    var load: LoadGenerator?
    var application: RunningApplication?
    var deployment: FunctionDeployment?
    var adapters: RunAdapters?
    /// The tables' usage during the measured period, as JSON.
    private(set) var trafficUsage: [UInt8]?
    /// Whether `--hold` is waiting for Ctrl-C.
    var isHolding = false
    /// The time of the first fault that the user injected during the hold.
    var manualFaultAt: Nanoseconds?
    private(set) var probe: ServiceProbe?
    var journeys: JourneyPlayer?
    var outside: [OutsideServer] = []
    let steps: StepExecutor
    private let barriers: GatewayRequestPauser
    let runbook: TableStepExecutor
    let capacity: CapacityMonitor
    /// The number of step chains and related tasks that are still running.
    private var inFlight = 0
    /// The expected end of the last step, measured from the first request.
    private var plannedEnd: Nanoseconds
    let functions: WorkloadStreamTriggers
    private(set) lazy var verdict = LiveVerdictPublisher(
        self.plan,
        self.cluster,
        of: self.directory,
        on: self.loop,
        attempts: { [unowned self] in self.load?.attempts },
        takeEvents: { [unowned self] in self.currentEvents },
        takeSnapshot: { [unowned self] in self.makeProgressSnapshot() }
    )
    private(set) var state = LiveVerdictPublisher.State.preparing
    /// Whether measurement is complete and the run only waits for the program to exit.
    var isMeasured = false
    var isEnded = false
    var isInterrupted: Bool { self.events.isInterrupted }

    init(
        _ plan: ExperimentPlan,
        _ directory: RunDirectory,
        _ cluster: TestClusterHandle,
        _ progress: RunProgress,
        on loop: EventLoop
    ) {
        self.plan = plan
        self.directory = directory
        self.cluster = cluster
        self.progress = progress
        self.loop = loop
        self.changes = ChangeNotifier(on: loop)
        self.live = LiveTrafficMonitor(cluster.records[0], since: .max)
        self.runbook = TableStepExecutor(cluster, file: directory.tablesInUse, plan.time, on: loop)
        self.steps = StepExecutor(plan, cluster, progress, self.runbook, on: loop)
        self.barriers = GatewayRequestPauser(cluster, on: loop)
        self.capacity = CapacityMonitor(cluster)
        self.plannedEnd = plan.end
        self.functions = WorkloadStreamTriggers(cluster: cluster)
        self.steps.onSurge = { [unowned self] in self.startSurge($0) }
        self.events.observation.primary = plan.scenario?.primary
        self.events.observation.limitedSubjects = plan.expectations.map(\.subject)
        self.events.notes = plan.scenario?.notes ?? []
        progress.resetLogTimer()
    }

    /// The clock at the program's first request; now, before there was one.
    var origin: Nanoseconds { self.events.firstRequest ?? self.loop.now }

    func run() async throws(ClusterError) -> ExperimentRunEvents {
        let signals = self.handleSignals()
        self.verdict.onRejection = { [progress] in
            progress.log(
                "another run is using this cluster: each run also measures the other's requests"
            )
        }
        self.verdict.onDowntimeExceeded = { [changes] in changes.notify() }
        self.verdict.startPublishing()
        defer {
            self.verdict.stopPublishing()
            for signal in signals { signal.cancel() }
        }
        await self.capacity.beginSetup()
        try await self.prepareCluster()
        // Health checks have been failing while their table was missing.
        if self.plan.isRouted, let table = self.plan.topology.routing?.table {
            self.progress.log("health checks read \(table)")
            try await self.cluster.awaitHealthChecks()
        }
        try await self.startApplication()
        await self.capacity.beginMeasurement(hasWritten: !self.plan.hasLoad || !self.setups.isEmpty)
        await self.cluster.startTrafficMeasurement()
        let triggers = await TriggerDrain(self.cluster)
        self.deployment?.messages.startSchedules()
        try await self.startTrafficAndAwaitOrigin()
        self.state = .running
        self.startOperator()
        if self.events.firstRequest != nil { await self.runSteps() }
        // Without any request, the barriers are still being removed.
        while self.inFlight > 0 { await self.sleepAndPollTraffic() }
        if self.plan.isHeld { await self.holdUntilInterrupt() }
        self.state = .settling
        await self.healAndStopTraffic()
        await self.drain(triggers)
        await self.drainMessages { await self.drain(triggers) }
        await self.steps.stopPrograms()
        if self.plan.outlastsMeasurement {
            await self.endMeasurement()
        } else {
            await self.stopSetups()
            // Include the writes of the commands' background processes.
            await self.awaitFinalReplication()
        }
        self.events.throttling = await self.capacity.endMeasurement()
        await self.runbook.scanTableAfterRun()
        if self.plan.isRouted, self.plan.router == nil {
            self.events.routes = await self.cluster.routeChanges()
            self.events.globalEndpoint = await self.cluster.globalEndpointSettings()
        }
        if self.barriers.failure != nil { self.events.hasStalled = true }
        self.trafficUsage = await self.cluster.fetchTrafficUsage()
        await self.collectResults()
        await self.sweepExpiredItems(awaiting: triggers)
        let recheck = await self.runRecheck(awaiting: triggers)
        if let verify = self.plan.verify { self.events.verify = await self.runVerify(verify) }
        await self.drainLateMessages(awaiting: triggers)
        let stoppedAt = self.loop.now
        await self.stopApplication()
        await self.checkLossesDuringVerify(until: stoppedAt, ignoring: recheck)
        await self.stopSetups()
        return self.events
    }

    /// Turns Ctrl-C into an orderly end, until the caller cancels the result.
    func handleSignals() -> [SignalSubscription] {
        InheritedProcessState.stopSignals.compactMap { number in
            try? self.loop.onSignal(number) { self.handleInterrupt() }
        }
    }

    private func handleInterrupt() {
        self.changes.notify()
        guard !self.isHolding else {
            self.isHolding = false
            return self.progress.log("healing faults and writing the report")
        }
        // Measurement is complete, so an interrupt only stops the wait for the program.
        guard !self.isMeasured || self.isEnded else {
            self.isEnded = true
            return
        }
        guard !self.isInterrupted else {
            // The cluster and the services end with this process.
            self.steps.killPrograms()
            self.program?.kill()
            self.directory.discard()
            exit(130)
        }
        self.events.isInterrupted = true
        self.runbook.isStopped = true
        self.progress.log(
            "interrupted: healing faults and writing the report; press Ctrl-C again to stop now"
        )
        MainLoop.startTask {
            await self.steps.stopPrograms()
            // Without any measured request, the program has no reason to continue.
            if self.events.firstRequest == nil { await self.program?.stop() }
        }
    }

    // MARK: Traffic

    /// Whether the steps count from the first successful call of the probe or through the router.
    private var startsAtFirstCall: Bool { self.plan.probe != nil || self.plan.router != nil }

    private func startTrafficAndAwaitOrigin() async throws(ClusterError) {
        let requestsBefore = await self.cluster.requestCount()
        let deliveriesBefore = self.deliveryCount
        try await self.startTrafficAndWaitingSteps()
        if !self.startsAtFirstCall { await self.waitForFirstRequest(or: deliveriesBefore + 1) }
        if self.program?.end != nil, !self.isInterrupted, !self.startsAtFirstCall,
            self.deliveryCount == deliveriesBefore,
            await self.cluster.hasNoRequests(since: requestsBefore)
        {
            self.progress.console.warnOfNoRequests()
        }
    }

    /// Starts the traffic, and the steps that wait for its requests.
    private func startTrafficAndWaitingSteps() async throws(ClusterError) {
        guard !self.isInterrupted else { return }
        let heads = self.plan.steps.indices.compactMap { index in
            self.plan.steps[index].barrier.map { (index: index, barrier: $0) }
        }
        let groups = Dictionary(grouping: heads, by: \.barrier.request).sorted { $0.key < $1.key }
        let router = self.application?.router
        if let plan = self.plan.probe {
            if self.application == nil, let port = plan.port, hasListener(port: port) {
                self.progress.log("port \(port) is already in use; the probe will call that server")
            }
            try self.startTraffic()
            guard await self.startProbe(router.map { plan.resolved(routerPort: $0.port) } ?? plan)
            else { return }
        } else if let router {
            try self.startTraffic()
            if self.plan.journey == nil, await !self.awaitFirstRoutedSuccess(of: router) { return }
        }
        if let router, let journey = self.plan.journey {
            guard await self.startJourneys(journey, through: router) else { return }
        }
        try await self.barriers.start(groups.map { $0.value[0].barrier })
        do throws(ClusterError) {
            if !self.startsAtFirstCall { try self.startTraffic() }
        } catch {
            for group in groups { await self.barriers.release(request: group.key) }
            throw error
        }
        for (request, heads) in groups {
            self.startBackgroundTask { await self.runSteps(heads.map(\.index), atRequest: request) }
        }
    }

    private func startTraffic() throws(ClusterError) {
        self.live = LiveTrafficMonitor(self.cluster.records[0], since: self.loop.now)
        self.historyBusyAt = self.loop.now
        switch self.plan.traffic {
        case .program(let line):
            self.progress.log("program: \(line)")
            self.program = try self.startShell(line, isClient: true)
        case .command(let arguments):
            self.progress.log("program: \(arguments.joined(separator: " "))")
            self.program = try ManagedChildProcess(
                arguments,
                isLine: false,
                isSupervised: true,
                in: Files.currentDirectory,
                self.environment.program,
                output: self.progress.programOutput,
                on: self.loop
            )
        case .load(let load):
            self.progress.log("load: \(load.text)")
            if !self.plan.cachedRegions.isEmpty {
                self.progress.log(
                    "the load uses caches: the rates below count only requests that reach "
                        + "the tables"
                )
            }
            let generator = try LoadGenerator(
                load,
                self.cluster.state,
                cachedIn: self.plan.cachedRegions,
                through: self.plan.isRouted ? self.cluster.state.globalPort : nil,
                policy: self.plan.customerPolicy,
                on: self.loop
            )
            self.load = generator
            self.steps.load = generator
            self.runbook.onUse = { generator.setTables($0) }
            generator.start()
            self.followGlobalEndpoint(with: generator)
        case nil where self.startsAtFirstCall: break
        case nil where self.application != nil || self.plan.verify != nil && self.cluster.isOwn:
            self.progress.log("no program: the steps count from now")
            self.events.firstRequest = self.loop.now
        case nil: self.progress.log("no program: measuring all clients of the cluster")
        }
    }

    /// Waits for the probe's first success, from which the steps count, and starts its schedule.
    private func startProbe(_ plan: ProbeSettings) async -> Bool {
        let lines = self.environment.program.lines
        let directory = plan.directory ?? self.plan.directory
        let probe = ServiceProbe(plan, environment: lines, directory: directory, on: self.loop)
        self.probe = probe
        self.progress.log(
            "probe: \(TextEscaper.escapeForTerminal(plan.text)), \(plan.callsPerSecond)/s"
        )
        let begun = self.loop.now
        var reportedAt = begun
        while !self.isInterrupted {
            let start = self.loop.now
            guard let failure = await probe.probeWithoutRecording() else {
                self.events.firstRequest = start
                probe.start(peakFactor: self.plan.peakSurgeFactor)
                return true
            }
            let end = self.program?.end.map { "the program ended (\($0.text)) before it" }
            if failure.isPermanent || end != nil || self.loop.now > begun + plan.wait
                || self.cluster.isGone
            {
                self.events.probeProblem =
                    "the probe never succeeded, so no fault was injected: \(end ?? failure.text)"
                    + (failure.advice.map { " (\($0))" } ?? "")
                return false
            }
            if self.loop.now > reportedAt + .seconds(5) {
                reportedAt = self.loop.now
                self.progress.log("waiting for the probe to succeed: \(failure.text)")
            }
            await self.loop.sleep(milliseconds: 200)
        }
        return false
    }

    private var deliveryCount: Int { self.deployment?.messages.deliveryCount ?? 0 }

    /// Waits until the program uses an item, or functions have got this number of messages.
    private func waitForFirstRequest(or deliveries: Int) async {
        let timeout: Nanoseconds = .seconds(10)
        let deadline = self.plan.isHeld ? .max : self.loop.now + Self.firstCallTimeout
        var reportedAt = self.loop.now
        while !self.isInterrupted, self.events.firstRequest == nil {
            self.live.poll()
            if let first = self.live.firstRequest {
                self.events.firstRequest = first
                return
            }
            guard self.deliveryCount < deliveries else {
                self.events.firstRequest = self.loop.now
                return
            }
            if self.application != nil, self.program?.end != nil || self.loop.now > deadline {
                await self.loop.sleep(milliseconds: LiveVerdictPublisher.recordingDelay / 1_000_000)
                self.live.poll()
                guard self.live.firstRequest ?? self.events.firstRequest == nil,
                    self.deliveryCount < deliveries
                else { continue }
                self.events.probeProblem =
                    "the program itself read and wrote no item, so no fault was injected; if it "
                    + "calls a service, add a router or a probe"
                return
            }
            if self.program?.end != nil || self.cluster.isGone { return }
            if self.loop.now > reportedAt + timeout {
                reportedAt = self.loop.now
                self.progress.log("waiting for the program to read or write an item")
            }
            await self.loop.sleep(milliseconds: 20)
        }
    }

    // MARK: Steps

    /// How long commands may go on when every fault should be over.
    private static let commandNanoseconds: Nanoseconds = .seconds(60)

    private var deadline: Nanoseconds { self.origin + self.plannedEnd + Self.commandNanoseconds }

    /// How long before its start a fault is sent, so that the supervisor can start it on time.
    private static let faultLead: Nanoseconds = .milliseconds(250)

    private static func stepDispatchTime(of step: ExperimentPlan.Step, due: Nanoseconds)
        -> Nanoseconds
    {
        step.isFault ? due - min(due, self.faultLead) : due
    }

    /// Runs work beside the steps; ``runSteps()`` waits for it.
    private func startBackgroundTask(_ work: @escaping @MainLoop () async -> Void) {
        self.inFlight += 1
        MainLoop.startTask {
            await work()
            self.inFlight -= 1
            self.changes.notify()
        }
    }

    private func runSteps() async {
        let (steps, origin) = (self.plan.steps, self.origin)
        if self.plan.scenario != nil, steps.isEmpty {
            let period = AppliedScenario.controlPeriod
            self.events.observation.controlPeriod = HistoryInterval(
                origin + period.lowerBound,
                origin + period.upperBound
            )
            _ = await self.wait(until: origin + period.upperBound)
        }
        let heads = steps.indices.filter { steps[$0].pause == nil && steps[$0].request == nil }.map
        {
            (time: Self.stepDispatchTime(of: steps[$0], due: origin + steps[$0].at), index: $0)
        }
        for (time, index) in heads.sorted(by: <) {
            guard await self.wait(until: time) else { break }
            self.steps.substituteBusiestRegion(
                inStep: index,
                with: self.live.busiest ?? self.cluster.state.regions[0].name
            )
            self.startBackgroundTask {
                let end = await self.beginStep(index, due: origin + steps[index].at)
                await self.runDependentSteps(after: index, end: end)
            }
        }
        while self.inFlight > 0 {
            await self.sleepAndPollTraffic()
            if self.loop.now > self.deadline { await self.steps.stopPrograms() }
            // A template may go on for hours.
            if self.isInterrupted || self.program?.end != nil { self.steps.stopFISExperiments() }
        }
        // Wait for timed faults to expire; those that commands injected share the commands'
        // deadline.
        while !self.isInterrupted {
            let isInTime = self.loop.now < self.deadline
            guard await self.steps.hasActiveFaults(including: { $0.remainingMs != nil && isInTime })
            else {
                return
            }
            await self.sleepAndPollTraffic(until: self.steps.nextFaultCheck)
        }
    }

    /// How long a step waits for its request while no other arrives, unless the program is awaited.
    private static let idleMax: Nanoseconds = .seconds(60)

    /// Runs the steps that begin at one request, in the order of the file, and then releases it.
    private func runSteps(_ heads: [Int], atRequest request: UInt64) async {
        var isIdle: Bool {
            !self.plan.waitsForProgram && self.events.firstRequest != nil
                && self.loop.now > self.barriers.countedAt + Self.idleMax
        }
        while !self.barriers.hasReached(request: request), self.barriers.failure == nil,
            !self.isInterrupted, self.events.probeProblem == nil,
            self.program?.end == nil, !isIdle
        {
            await self.loop.sleep(milliseconds: GatewayRequestPauser.pollMilliseconds)
        }
        guard self.barriers.hasReached(request: request), !self.isInterrupted else {
            return await self.skipSteps(heads, atRequest: request)
        }
        self.live.poll()
        // The history does not have a request that is held.
        self.events.firstRequest =
            self.events.firstRequest ?? self.live.firstRequest ?? self.loop.now
        for index in heads {
            let step = self.plan.steps[index]
            if let barrier = step.barrier { self.barriers.updateBarrier(barrier) }
            self.steps.substituteBusiestRegion(
                inStep: index,
                with: self.barriers.status.busiest ?? ""
            )
            self.plannedEnd = max(self.plannedEnd, self.loop.now - self.origin + step.duration)
            let end = await self.beginStep(index, due: self.loop.now)
            self.startBackgroundTask { await self.runDependentSteps(after: index, end: end) }
        }
        await self.barriers.release(request: request)
        // The request may have passed before its steps took effect.
        if let failure = self.barriers.failure { self.steps.skipStep(heads[0], because: failure) }
    }

    private func skipSteps(_ heads: [Int], atRequest request: UInt64) async {
        await self.barriers.release(request: request)
        let status = self.barriers.status
        let count = DisplayFormat.pluralize(Int(status.requests), "item request")
        let reason = "request \(request) was never reached: clients sent only \(count)"
        for index in heads {
            self.steps.substituteBusiestRegion(
                inStep: index,
                with: status.busiest ?? "(the busiest region)"
            )
            guard !self.isInterrupted else { continue }
            self.steps.skipStep(index, because: self.barriers.failure ?? reason)
            await self.runDependentSteps(after: index, end: self.loop.now)
        }
    }

    /// Runs the steps that follow one with `after`; a failure skips the rest.
    private func runDependentSteps(after first: Int, end firstEnd: Nanoseconds) async {
        let steps = self.plan.steps
        var end = firstEnd
        for index in steps.indices.dropFirst(first + 1) {
            guard let pause = steps[index].pause else { return }
            var hasFailed: Bool { self.steps.results[first..<index].contains { $0.problem != nil } }
            let due = end + pause
            if !hasFailed {
                self.plannedEnd = max(self.plannedEnd, due - self.origin + steps[index].duration)
                guard await self.wait(until: Self.stepDispatchTime(of: steps[index], due: due))
                else {
                    return
                }
            }
            if hasFailed {
                self.steps.skipStep(index)
            } else {
                end = await self.beginStep(index, due: due)
            }
        }
    }

    /// Begins a step and returns its end, which for a timed fault does not depend on its probes.
    ///
    /// A fault that begins at a request has taken effect when this returns.
    private func beginStep(_ index: Int, due: Nanoseconds) async -> Nanoseconds {
        let step = self.plan.steps[index]
        if step.table == nil { self.capacity.noteFirstFault() }
        guard step.isFault, step.duration > 0 || step.lostRegion != nil else {
            await self.runStep(step, index: index, due: due)
            return self.loop.now
        }
        let end = due + step.duration
        self.startBackgroundTask {
            await self.runStep(step, index: index, due: due)
            if step.request != nil || step.selectsRequests { await self.endFault(index, at: end) }
        }
        guard step.barrier != nil else { return end }
        await self.steps.awaitFaultActive(of: index, sentAt: due)
        return self.loop.now + step.duration
    }

    /// Ends a fault that depends on requests: on time, or when the rest of it would show nothing.
    private func endFault(_ index: Int, at end: Nanoseconds) async {
        guard self.steps.results[index].fault != nil else { return }
        var reason: String?
        while self.loop.now < end, reason == nil, !self.isInterrupted, !self.cluster.isGone {
            await self.sleepAndPollTraffic(until: end)
            if self.program?.end != nil {
                reason = "the program has ended"
            } else if self.plan.healsAtLimit, self.verdict.isDowntimeExceeded {
                reason = "the limits on downtime were exceeded"
            }
        }
        if let reason { self.progress.log("healing early: \(reason)") }
        guard reason != nil || self.plan.steps[index].selectsRequests else { return }
        await self.steps.endFault(index, because: reason)
    }

    private func runStep(_ step: ExperimentPlan.Step, index: Int, due: Nanoseconds) async {
        let announce = {
            self.progress.logStep(self.steps.results[index].step, at: self.loop.now - self.origin)
        }
        let now = self.loop.now
        if due > now {
            self.loop.startTimer(afterNanoseconds: due - now, announce)
        } else {
            announce()
        }
        await self.steps.executeStep(index, due: due, origin: self.origin) {
            (line) throws(ClusterError) in
            try self.startShell(line)
        }
        if let problem = self.steps.results[index].problem {
            self.progress.log("✗ \(step.text): \(problem)")
        }
    }

    /// Waits until a time; returns false if the run ends first.
    private func wait(until time: Nanoseconds) async -> Bool {
        while self.loop.now < time {
            guard !self.isInterrupted, self.program?.end == nil else { return false }
            await self.sleepAndPollTraffic(until: time)
        }
        return !self.isInterrupted
    }
}
