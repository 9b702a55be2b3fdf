import CommandKit
import ControlAPI
import DNSFailover
import EventLoop
import ExperimentMetrics
import Glibc
import JSON
import Primitives
import TableTemplates
import TemporaryClusters
import Topology
import UserText

/// Runs an experiment on a real cluster, and leaves a record to measure.
///
/// A step begins at its time, or at a request that the gateway holds for it.
///
/// ```
/// prepare ─▶ wait for the first request ─▶ steps ─▶ all healed ─▶ converged ─▶ stop
///                                            └──────── Ctrl-C ────────┘
/// ```
@MainLoop final class ExperimentRun {
    let plan: ExperimentPlan
    let directory: RunDirectory
    let loop: EventLoop
    let cluster: RunCluster
    let progress: RunProgress
    var events = RunEvents()
    var live: LiveTraffic
    var program: RunProgram?
    /// What they leave in the background, such as a function behind a port, serves until the end.
    private var setups: [RunProgram] = []
    var load: LoadGenerator?
    private(set) var probe: Probe?
    let steps: StepTaker
    private let barriers: StepBarriers
    private let runbook: Runbook
    /// Steps that have begun, and that have not ended with all that follow them.
    private var underWay = 0
    /// From the first request: when the last step should be over, as far as that is known.
    private var plannedEnd: Nanoseconds
    private let functions: LoadFunctions
    private(set) lazy var verdict = LiveVerdict(
        self.plan,
        self.cluster,
        of: self.directory,
        on: self.loop,
        attempts: { [unowned self] in self.load?.attempts },
        look: { [unowned self] in self.glance() }
    )
    private var state = LiveVerdict.State.preparing
    /// All that is to be measured has happened; only the program is not at its end.
    var isMeasured = false
    var isEnded = false
    var isInterrupted: Bool { self.events.isInterrupted }

    init(
        _ plan: ExperimentPlan,
        _ directory: RunDirectory,
        _ cluster: RunCluster,
        _ progress: RunProgress,
        on loop: EventLoop
    ) {
        self.plan = plan
        self.directory = directory
        self.cluster = cluster
        self.progress = progress
        self.loop = loop
        self.live = LiveTraffic(cluster.records[0], since: .max)
        self.runbook = Runbook(cluster, file: directory.tablesInUse, plan.time, on: loop)
        self.steps = StepTaker(plan, cluster, progress, self.runbook, on: loop)
        self.barriers = StepBarriers(cluster, on: loop)
        self.plannedEnd = plan.end
        self.functions = LoadFunctions(cluster: cluster, loop: loop)
        progress.begin()
    }

    /// The clock at the program's first request; now, before there was one.
    private var origin: Nanoseconds { self.events.firstRequest ?? self.loop.now }

    func run() async throws(ClusterError) -> RunEvents {
        let signals = Inheritance.stopSignals.compactMap { number in
            try? self.loop.onSignal(number) { self.interrupt() }
        }
        self.verdict.onRefusal = { [progress] in
            progress.say(
                "another run is using this cluster: each run also measures the other's requests"
            )
        }
        self.verdict.begin()
        defer {
            self.verdict.end()
            for signal in signals { signal.cancel() }
        }
        try await self.prepare()
        // They have failed for as long as their table was missing.
        if self.plan.isRouted, let table = self.plan.topology.routing?.table {
            self.progress.say("health checks read \(table)")
            try await self.cluster.awaitChecks()
        }
        await self.cluster.beginTraffic()
        let requestsBefore = await self.cluster.requestCount()
        try await self.startTrafficAndBarriers()
        if self.probe == nil { await self.waitForFirstRequest() }
        if self.program?.end != nil, !self.isInterrupted, self.probe == nil,
            await self.cluster.isUnused(since: requestsBefore)
        {
            self.progress.console.warnOfNoRequests()
        }
        self.state = .running
        if self.events.firstRequest != nil { await self.takeSteps() }
        // Without any request, the barriers are still being removed.
        while self.underWay > 0 { await self.pause() }
        self.state = .settling
        await self.healAndStopTraffic()
        if self.plan.asksForDeliveries {
            await self.awaitLastWrites()
            self.progress.say("waiting for trigger functions to receive every change")
            self.events.undelivered = await self.functions.wait()
        }
        await self.steps.stopPrograms()
        for setup in self.setups { await setup.stop() }
        // Also of what commands had left running.
        await self.awaitLastWrites()
        await self.runbook.inspect()
        if self.plan.isRouted { self.events.routes = await self.cluster.routes() }
        self.events.findings = self.runbook.findings
        self.events.observation.lostRegions = self.steps.lostRegions
        if self.events.firstRequest != nil { self.events.steps = self.steps.results }
        return self.events
    }

    /// How things stand, for whoever watches the cluster's page.
    func glance() -> LiveVerdict.Glance {
        var glance = LiveVerdict.Glance(state: self.state, events: self.events)
        glance.events.findings = self.runbook.findings
        glance.events.observation.probe = self.probe?.calls
        glance.events.observation.lostRegions = self.steps.lostRegions
        if let load = self.load { glance.events.caches = load.caches }
        let faults = self.steps.results.filter {
            $0.step.isFault || $0.step.table?.action == .spoil
        }
        glance.faultAt = faults.compactMap(\.begunAt).min()
        guard self.events.firstRequest != nil else { return glance }
        glance.unserved = self.live.failing(at: self.loop.now)
        glance.waiting = self.live.waiting(at: self.loop.now)
        return glance
    }

    private func interrupt() {
        // Nothing is missing any more: who has seen enough gets the verdict.
        guard !self.isMeasured || self.isEnded else {
            self.isEnded = true
            return
        }
        guard !self.isInterrupted else {
            // The cluster ends with this process.
            self.steps.killPrograms()
            self.program?.kill()
            try? Files.remove(self.directory.path)
            exit(130)
        }
        self.events.isInterrupted = true
        self.runbook.isStopped = true
        self.progress.say(
            "interrupted: healing faults and writing the report; press Ctrl-C again to stop now"
        )
        MainLoop.start {
            await self.steps.stopPrograms()
            // What is not measured yet has nothing to go on for.
            if self.events.firstRequest == nil { await self.program?.stop() }
        }
    }

    // MARK: Before

    /// Made anew for each command: the setup may have changed keys.
    private var environment: RunEnvironment {
        RunEnvironment(self.plan, self.cluster, self.directory)
    }

    private func prepare() async throws(ClusterError) {
        if self.plan.isRouted, self.cluster.state.globalPort == nil {
            throw ClusterError(
                "the experiment needs a global endpoint, but \(self.cluster.state.name) has none",
                hint: "Omit --cluster, or start the cluster with one: atoll up --global-endpoint on"
            )
        }
        if self.environment.isKeyLacking {
            self.progress.say(
                "programs use root credentials: the environment has no access key for this cluster"
            )
        }
        if self.plan.runsPrograms, let source = self.environment.realCredentialSource {
            self.progress.console.warnOfRealCredentials(from: source)
        }
        try self.runbook.use([])
        let maker = TableMaker(self.cluster.state, on: self.loop)
        if case .load(let load) = self.plan.traffic {
            let names = [load.table] + load.idleTables
            let regions = self.cluster.state.regions.map(\.name)
            try await maker.make(names.map { self.plan.shaped(load.table($0, in: regions)) })
            for region in try await self.functions.missing(load.triggers) {
                try await self.setUp(LoadFunctions.command(in: region))
            }
        }
        for file in self.plan.tables {
            let path = file.hasPrefix("/") ? file : self.plan.directory + "/" + file
            for line in try await maker.make(from: path, shaped: self.plan.shaped) {
                self.progress.say(line)
            }
        }
        guard let setup = self.plan.setup else { return }
        self.progress.say("setup: \(setup)")
        try await self.setUp(setup)
    }

    private func setUp(_ line: String) async throws(ClusterError) {
        let program = try self.shell(line)
        self.program = program
        self.setups.append(program)
        let end = await program.ended()
        self.program = nil
        guard end == .status(0) else {
            throw ClusterError(
                "the setup failed (\(end.text)): \(line)",
                hint: "No fault was injected. Fix the setup command and run again."
            )
        }
    }

    private func shell(_ line: String, isClient: Bool = false) throws(ClusterError) -> RunProgram {
        try RunProgram(
            [line],
            isLine: true,
            in: self.plan.directory,
            isClient ? self.environment.program : self.environment.commands,
            output: self.progress.programOutput,
            on: self.loop
        )
    }

    /// Starts the traffic, and the steps that wait for its requests.
    private func startTrafficAndBarriers() async throws(ClusterError) {
        let heads = self.plan.steps.indices.compactMap { index in
            self.plan.steps[index].barrier.map { (index: index, barrier: $0) }
        }
        let groups = Dictionary(grouping: heads, by: \.barrier.request).sorted { $0.key < $1.key }
        if let plan = self.plan.probe {
            if let port = plan.port, isHeld(port: port) {
                self.progress.say("port \(port) is already in use; the probe will call that server")
            }
            try self.startTraffic()
            guard await self.startProbe(plan) else { return }
        }
        try await self.barriers.start(groups.map { $0.value[0].barrier })
        do throws(ClusterError) {
            if self.probe == nil { try self.startTraffic() }
        } catch {
            for group in groups { await self.barriers.release(group.key) }
            throw error
        }
        for (request, heads) in groups {
            self.startConcurrently { await self.takeSteps(heads.map(\.index), at: request) }
        }
    }

    private func startTraffic() throws(ClusterError) {
        self.live = LiveTraffic(self.cluster.records[0], since: self.loop.now)
        switch self.plan.traffic {
        case .program(let line):
            self.progress.say("program: \(line)")
            self.program = try self.shell(line, isClient: true)
        case .command(let words):
            self.progress.say("program: \(words.joined(separator: " "))")
            self.program = try RunProgram(
                words,
                isLine: false,
                in: Files.currentDirectory,
                self.environment.program,
                output: self.progress.programOutput,
                on: self.loop
            )
        case .load(let load):
            self.progress.say("load: \(load.text)")
            if !self.plan.cachedRegions.isEmpty {
                self.progress.say(
                    "the load uses caches: the rates below count only requests that reach "
                        + "the tables"
                )
            }
            let generator = try LoadGenerator(
                load,
                self.cluster.state,
                cachedIn: self.plan.cachedRegions,
                through: self.plan.isRouted ? self.cluster.state.globalPort : nil,
                on: self.loop
            )
            self.load = generator
            self.steps.load = generator
            self.runbook.onUse = { generator.use($0) }
            generator.start()
        case nil where self.plan.probe != nil: break
        case nil: self.progress.say("no program: measuring all clients of the cluster")
        }
    }

    /// Waits for the probe's first success, from which the steps count, and starts its schedule.
    private func startProbe(_ plan: ProbePlan) async -> Bool {
        let lines = self.environment.program.lines
        let directory = plan.directory ?? self.plan.directory
        let probe = Probe(plan, environment: lines, directory: directory, on: self.loop)
        self.probe = probe
        self.progress.say("probe: \(Escape.terminal(plan.text)), \(plan.callsPerSecond)/s")
        let begun = self.loop.now
        var saidAt = begun
        while !self.isInterrupted {
            let start = self.loop.now
            guard let failure = await probe.tryOnce() else {
                self.events.firstRequest = start
                probe.start()
                return true
            }
            let end = self.program?.end.map { "the program ended (\($0.text)) before it" }
            if failure.isPermanent || end != nil || self.loop.now > begun + plan.wait
                || self.cluster.isGone
            {
                self.events.probeProblem =
                    "the probe never succeeded, so no fault was injected: \(end ?? failure.text)"
                return false
            }
            if self.loop.now > saidAt + .seconds(5) {
                saidAt = self.loop.now
                self.progress.say("waiting for the probe to succeed: \(failure.text)")
            }
            await self.loop.sleep(milliseconds: 200)
        }
        return false
    }

    private func waitForFirstRequest() async {
        let patience: Nanoseconds = .seconds(10)
        var saidAt = self.loop.now
        while !self.isInterrupted, self.events.firstRequest == nil {
            self.live.look()
            if let first = self.live.firstRequest {
                self.events.firstRequest = first
                return
            }
            if self.program?.end != nil || self.cluster.isGone { return }
            if self.loop.now > saidAt + patience {
                saidAt = self.loop.now
                self.progress.say("waiting for the program's first request on an item")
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

    private static func sendTime(of step: ExperimentPlan.Step, due: Nanoseconds) -> Nanoseconds {
        step.isFault ? due - min(due, self.faultLead) : due
    }

    /// Runs work beside the steps; ``takeSteps()`` waits for it.
    private func startConcurrently(_ work: @escaping @MainLoop () async -> Void) {
        self.underWay += 1
        MainLoop.start {
            await work()
            self.underWay -= 1
        }
    }

    private func takeSteps() async {
        let (steps, origin) = (self.plan.steps, self.origin)
        let heads = steps.indices.filter { steps[$0].pause == nil && steps[$0].request == nil }.map
        {
            (time: Self.sendTime(of: steps[$0], due: origin + steps[$0].at), index: $0)
        }
        for (time, index) in heads.sorted(by: <) {
            guard await self.wait(until: time) else { break }
            self.steps.name(index, busiest: self.live.busiest ?? self.cluster.state.regions[0].name)
            self.startConcurrently {
                let end = await self.begin(index, due: origin + steps[index].at)
                await self.takeChain(after: index, end: end)
            }
        }
        while self.underWay > 0 {
            await self.pause()
            if self.loop.now > self.deadline { await self.steps.stopPrograms() }
            // A template may go on for hours.
            if self.isInterrupted || self.program?.end != nil { self.steps.stopTemplates() }
        }
        // Faults end by themselves; those that commands have made get as long as the commands.
        while !self.isInterrupted {
            let isInTime = self.loop.now < self.deadline
            guard await self.steps.isBroken(or: { $0.remainingMs != nil && isInTime }) else {
                return
            }
            await self.pause()
        }
    }

    /// How long a step waits for its request while no other arrives, unless the program is awaited.
    private static let idleMax: Nanoseconds = .seconds(60)

    /// Takes the steps that begin at one request, in the order of the file, and then releases it.
    private func takeSteps(_ heads: [Int], at request: UInt64) async {
        var isIdle: Bool {
            !self.plan.waitsForProgram && self.events.firstRequest != nil
                && self.loop.now > self.barriers.countedAt + Self.idleMax
        }
        while !self.barriers.isReached(request), self.barriers.failure == nil, !self.isInterrupted,
            self.program?.end == nil, !isIdle
        {
            await self.loop.sleep(milliseconds: StepBarriers.pollMilliseconds)
        }
        guard self.barriers.isReached(request), !self.isInterrupted else {
            return await self.skipSteps(heads, at: request)
        }
        self.live.look()
        // The history does not have a request that is held.
        self.events.firstRequest =
            self.events.firstRequest ?? self.live.firstRequest ?? self.loop.now
        for index in heads {
            let step = self.plan.steps[index]
            if let barrier = step.barrier { self.barriers.update(barrier) }
            self.steps.name(index, busiest: self.barriers.status.busiest ?? "")
            self.plannedEnd = max(self.plannedEnd, self.loop.now - self.origin + step.duration)
            let end = await self.begin(index, due: self.loop.now)
            self.startConcurrently { await self.takeChain(after: index, end: end) }
        }
        await self.barriers.release(request)
        // The request may have passed before its steps took effect.
        if let failure = self.barriers.failure { self.steps.skip(heads[0], because: failure) }
    }

    private func skipSteps(_ heads: [Int], at request: UInt64) async {
        await self.barriers.release(request)
        let status = self.barriers.status
        let count = Figures.count(Int(status.requests), "item request")
        let reason = "request \(request) was never reached: clients sent only \(count)"
        for index in heads {
            self.steps.name(index, busiest: status.busiest ?? "(the busiest region)")
            guard !self.isInterrupted else { continue }
            self.steps.skip(index, because: self.barriers.failure ?? reason)
            await self.takeChain(after: index, end: self.loop.now)
        }
    }

    /// Takes the steps that follow one with `after`; a failure skips the rest.
    private func takeChain(after first: Int, end firstEnd: Nanoseconds) async {
        let steps = self.plan.steps
        var end = firstEnd
        for index in steps.indices.dropFirst(first + 1) {
            guard let pause = steps[index].pause else { return }
            var hasFailed: Bool { self.steps.results[first..<index].contains { $0.problem != nil } }
            let due = end + pause
            if !hasFailed {
                self.plannedEnd = max(self.plannedEnd, due - self.origin + steps[index].duration)
                guard await self.wait(until: Self.sendTime(of: steps[index], due: due)) else {
                    return
                }
            }
            if hasFailed { self.steps.skip(index) } else { end = await self.begin(index, due: due) }
        }
    }

    /// Begins a step and returns its end, which for a timed fault does not depend on its probes.
    ///
    /// A fault that begins at a request has taken effect when this returns.
    private func begin(_ index: Int, due: Nanoseconds) async -> Nanoseconds {
        let step = self.plan.steps[index]
        guard step.isFault, step.duration > 0 || step.lostRegion != nil else {
            await self.take(step, index, due: due)
            return self.loop.now
        }
        let end = due + step.duration
        self.startConcurrently {
            await self.take(step, index, due: due)
            if step.request != nil || step.selectsRequests { await self.endFault(index, at: end) }
        }
        guard step.barrier != nil else { return end }
        await self.steps.awaitEffect(of: index, sentAt: due)
        return self.loop.now + step.duration
    }

    /// Ends a fault that depends on requests: on time, or when the rest of it would show nothing.
    private func endFault(_ index: Int, at end: Nanoseconds) async {
        guard self.steps.results[index].fault != nil else { return }
        var reason: String?
        while self.loop.now < end, reason == nil, !self.isInterrupted, !self.cluster.isGone {
            await self.pause(until: end)
            if self.program?.end != nil {
                reason = "the program has ended"
            } else if self.plan.healsAtLimit, self.verdict.isDowntimeExceeded {
                reason = "the limits on downtime were exceeded"
            }
        }
        if let reason { self.progress.say("healing early: \(reason)") }
        guard reason != nil || self.plan.steps[index].selectsRequests else { return }
        await self.steps.end(index, because: reason)
    }

    private func take(_ step: ExperimentPlan.Step, _ index: Int, due: Nanoseconds) async {
        let announce = {
            self.progress.step(self.steps.results[index].step, at: self.loop.now - self.origin)
        }
        let now = self.loop.now
        if due > now { self.loop.timer(afterNanoseconds: due - now, announce) } else { announce() }
        await self.steps.take(index, due: due, origin: self.origin) {
            (line) throws(ClusterError) in
            try self.shell(line)
        }
        if let problem = self.steps.results[index].problem {
            self.progress.say("✗ \(step.text): \(problem)")
        }
    }

    /// False when the run is over before.
    private func wait(until time: Nanoseconds) async -> Bool {
        while self.loop.now < time {
            guard !self.isInterrupted, self.program?.end == nil else { return false }
            await self.pause(until: time)
        }
        return !self.isInterrupted
    }

    /// Passes some time, in which the progress is told.
    func pause(until time: Nanoseconds = .max) async {
        let rest = time == .max ? 100 : min(100, (time - min(time, self.loop.now)) / 1_000_000 + 1)
        await self.loop.sleep(milliseconds: rest)
        if self.events.programEndedAt == nil, self.program?.end != nil {
            self.events.programEndedAt = self.loop.now
        }
        self.live.look()
        self.progress.glance(at: self.loop.now - min(self.loop.now, self.origin)) {
            self.live.glance(at: self.loop.now)
        }
    }
}
