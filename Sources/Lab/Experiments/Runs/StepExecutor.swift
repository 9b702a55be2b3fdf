import CommandKit
import ControlAPI
import EventLoop
import FaultModel
import Functions
import JSON
import LabKit
import Overload
import Primitives
import RequestFaults
import Services

/// Executes the steps of a run and heals their faults.
///
/// It tracks the run's own faults and commands, so that on a shared cluster it waits for and ends
/// only those.
@MainLoop final class StepExecutor {
    private let cluster: TestClusterHandle
    private let targets: FaultTargetResolver
    private let progress: RunProgress
    private let runbook: TableStepExecutor
    private let loop: EventLoop
    private(set) var results: [StepResult]
    private var programs: [ManagedChildProcess] = []
    private var templates: [FISTemplateRun] = []
    private var faults: [String] = []
    /// The faults that take a region down permanently; they are not among ``faults``.
    private var losses: [(id: String, region: String)] = []
    /// The number of consecutive requests to which the cluster did not respond.
    private var silentCount = 0
    /// The reason that the cluster stopped responding, if it has.
    private(set) var clusterFailure: String?

    /// The time at which to repeat ``hasActiveFaults(including:)``, as of its latest call.
    ///
    /// A timed fault needs only one check a second before its end, in case it is healed early.
    private(set) var nextFaultCheck: Nanoseconds = 0

    /// The generated load; nil if a program supplies the traffic.
    var load: LoadGenerator?
    var onSurge: (ArrivalSchedule.Surge) -> Void = { _ in }
    /// The operator, who also executes the steps that switch a region.
    var failoverOperator: FailoverOperator?
    /// The part of `duplicate-delivery` that the run applies itself; nil without services.
    var duplicator: MessageDuplicator?

    private static let silentMax = 5
    private static let faultCheckInterval: Nanoseconds = .milliseconds(100)
    /// How long a fault that the run heals itself would outlast a run that is killed.
    private static let graceMilliseconds: UInt64 = 10_000
    nonisolated static let noLoadMessage =
        "fail-over moves only the built-in load; use a run step to redirect a program"

    init(
        _ plan: ExperimentPlan,
        _ cluster: TestClusterHandle,
        _ progress: RunProgress,
        _ runbook: TableStepExecutor,
        on loop: EventLoop
    ) {
        self.results = plan.steps.map { StepResult(step: $0) }
        self.targets = plan.faultTargets
        self.cluster = cluster
        self.progress = progress
        self.runbook = runbook
        self.loop = loop
    }

    /// Replaces the placeholder for the busiest region in a step.
    func substituteBusiestRegion(inStep index: Int, with busiest: String) {
        var step = self.results[index].step
        guard var request = step.fault, case .regionDown(var outage) = request.spec,
            outage.region == ExperimentPlan.busiest
        else { return }
        outage.region = busiest
        request.spec = .regionDown(outage)
        step.action = .fault(request)
        step.text = ExperimentPlan.substituteBusiestRegion(busiest, in: step.text)
        self.results[index].step = step
    }

    /// Records why a step is not taken.
    func skipStep(_ index: Int, because reason: String = "skipped: an earlier step failed") {
        self.results[index].problem = reason
    }

    /// Executes one step; a fault is sent ahead, and the supervisor starts it at `due`.
    ///
    /// `start` runs a command of the file.
    func executeStep(
        _ index: Int,
        due: Nanoseconds,
        origin: Nanoseconds,
        start: (String) throws(ClusterError) -> ManagedChildProcess
    ) async {
        let step = self.results[index].step
        self.results[index].begunAt = max(due, self.loop.now)
        if step.request != nil { self.results[index].step.at = due - min(due, origin) }
        do throws(ClusterError) {
            switch step.action {
            case .fault(nil): preconditionFailure("a planned fault has a request")
            case .fault(let request?): try await self.injectFault(request, step: index, due: due)
            case .deliver(let request):
                let count = try await self.cluster.callControlAPI(SupervisorAPI.deliver, request)
                    .count
                self.results[index].recordDeliveredChanges(count: count)
            case .run:
                let program = try start(step.text)
                self.programs.append(program)
                let end = await program.waitForExit()
                // A command that was stopped has not finished its work, even if it exits cleanly.
                let result = program.wasSignalled ? .stopped : end
                if result != .status(0) { self.results[index].problem = result.text }
            case .template(let file):
                let run = FISTemplateRun(file, self.cluster, self.progress, on: self.loop)
                self.templates.append(run)
                let outcome = try await run.run { self.recordFISFault($1, of: $0, origin: origin) }
                self.results[index].finding = outcome.finding
                self.results[index].problem = outcome.problem
                self.results[index].omissions = outcome.omissions
                self.results[index].notes = outcome.notes
            case .failOver(let from, let to):
                guard let load = self.load else { throw ClusterError(Self.noLoadMessage, hint: "") }
                try load.failOver(from: from, to: to)
            case .surge(let factor): await self.surge(by: factor, for: step.duration)
            case .route(let region, let isOn) where self.failoverOperator != nil:
                let outcome = await self.failoverOperator?.switchRegion(region, isOn: isOn)
                self.results[index].outcome = outcome
            case .route(let region, let isOn):
                let request = RegionRoutingToggle { ($0.region, $0.on) = (region, isOn) }
                try await self.cluster.callControlAPI(SupervisorAPI.switchRoute, request)
            case .table(let work):
                let start = self.loop.now
                let outcome = try await self.runbook.execute(work, origin: origin)
                self.results[index].outcome = outcome
                self.progress.logOutcome(
                    outcome,
                    took: self.loop.now - start,
                    at: self.loop.now - origin
                )
            }
        } catch {
            self.results[index].problem = error.message
        }
        self.results[index].endedAt = self.loop.now
    }

    private func surge(by factor: Double, for duration: Nanoseconds) async {
        let period = self.loop.now..<self.loop.now + duration
        self.onSurge(.init(period, factor: factor))
        while self.loop.now < period.upperBound, !self.runbook.isStopped {
            await self.loop.sleep(
                until: min(period.upperBound, self.loop.nextTick(every: .seconds(1)))
            )
        }
    }

    private func injectFault(_ request: FaultRequest, step index: Int, due: Nanoseconds)
        async throws(ClusterError)
    {
        let step = self.results[index].step
        var request = request
        if step.barrier == nil { request.timing.atNs = due }
        if step.selectsRequests {
            // Only the response to a heal has the final count of hits, so `endFault` heals it.
            request.timing.forMs = step.duration / 1_000_000 + Self.graceMilliseconds
            request.timing.isUnscaled = true
        }
        // A program's request waits for its step, which therefore cannot be late. Generated load
        // counts that wait as latency.
        let isTimed = step.barrier == nil || self.load != nil
        if isTimed { self.results[index].dueAt = due }
        let fault: FaultStatus
        if case .request(let options) = request.spec,
            RequestFaultEffect(rawValue: options.effect) == .duplicateDelivery
        {
            self.duplicator?.start(step: index, selecting: options.selector, at: due)
        }
        do {
            fault = try await self.cluster.callControlAPI(SupervisorAPI.injectFault, request)
        } catch {
            _ = self.duplicator?.end(step: index)
            throw error
        }
        if isTimed { self.results[index].startDelay = fault.startDelayMs.map { .milliseconds($0) } }
        self.results[index].fault = fault.id
        self.results[index].proof = JSONValue(encoding: fault.measurements)
        switch request.spec {
        case .endpoint(let outage) where outage.connectTimeout,
            .regionDown(let outage) where outage.connectTimeout:
            let note =
                "--connect-timeout applied only to the own port of \(outage.region). The shared "
                + "port and the endpoints of services accepted connections."
            if !self.results.contains(where: { $0.notes == [note] }) {
                self.results[index].notes = [note]
            }
        default: break
        }
        guard let region = step.lostRegion else { return self.faults.append(fault.id) }
        self.losses.append((fault.id, region))
    }

    /// The regions that have been taken down permanently so far.
    var lostRegions: [String] { self.losses.map(\.region) }

    /// Brings the lost regions back, for the other users of a cluster that outlives the run.
    func restoreLostRegions() async { await self.healFaults(self.losses.map(\.id)) }

    private func isRegionLoss(_ fault: FaultStatus) -> Bool {
        self.losses.contains { $0.id == fault.id }
    }

    /// Returns when every process has confirmed a step's fault, or its injection has ended.
    ///
    /// The injection itself also waits for the fault's probes, which can take seconds.
    func awaitFaultActive(of index: Int, sentAt start: Nanoseconds) async {
        guard let request = self.results[index].step.fault else { return }
        // Only the supervisor knows which node a title names as the leader.
        let title = request.spec.leader == nil ? try? Fault(request.spec, self.targets).title : nil
        while self.results[index].endedAt == nil {
            await self.loop.sleep(milliseconds: GatewayRequestPauser.pollMilliseconds)
            let list = try? await self.cluster.callControlAPI(
                SupervisorAPI.faults,
                timeoutMilliseconds: 5_000
            )
            let elapsed = (self.loop.now - start) / 1_000_000
            let isActive = list?.faults.contains {
                $0.kind == request.kind.rawValue && $0.title == title ?? $0.title
                    && $0.ageMs <= elapsed && $0.startDelayMs != nil
            }
            if isActive == true { return }
        }
    }

    /// Heals the fault of a step, and records its hits; `reason` says why that is early.
    func endFault(_ index: Int, because reason: String?) async {
        guard let id = self.results[index].fault else { return }
        let duplicates = self.duplicator?.end(step: index) ?? 0
        self.results[index].hasDuplicatedMessages = duplicates > 0
        // Healing a fault that has already ended fails.
        let report = try? await self.cluster
            .callControlAPI(SupervisorAPI.heal, .init { $0.id = id }, timeoutMilliseconds: 180_000)
        if self.results[index].step.selectsRequests {
            let hits = report?.healed.first?.requests
            self.results[index].recordFaultHits(
                duplicates > 0 ? duplicates + (hits?.hitCount ?? 0) : hits?.hitCount,
                reasonIfNone: hits?.unknown ?? hits?.skipReason
            )
        }
        guard let reason, report != nil else { return }
        self.results[index].outcome = [self.results[index].outcome, "healed early: \(reason)"]
            .compactMap { $0 }.joined(separator: "; ")
    }

    /// Records the fault of a template's action as a step.
    private func recordFISFault(
        _ fault: FaultStartedByFISAction,
        of action: String,
        origin: Nanoseconds
    ) {
        let (id, now) = (fault.id, self.loop.now)
        let text = "\(fault.title) (\(action))"
        let step = ExperimentPlan.Step(at: now - origin, text: text, action: .fault(nil))
        self.progress.logStep(step, at: step.at)
        self.faults.append(id)
        let proof = JSONValue(encoding: fault.measurements)
        self.results.append(StepResult(step: step, begunAt: now, proof: proof, fault: id))
    }

    /// Stops the experiments of templates; their steps end when these have healed all.
    func stopFISExperiments() { for template in self.templates { template.stop() } }

    /// Whether any of this run's faults is still active.
    ///
    /// On the run's own cluster, `counts` also selects faults that commands or users injected.
    func hasActiveFaults(including counts: (FaultStatus) -> Bool) async -> Bool {
        do throws(ClusterError) {
            let list = try await self.cluster.callControlAPI(
                SupervisorAPI.faults,
                timeoutMilliseconds: 5_000
            )
            self.silentCount = 0
            let active = list.faults.filter {
                self.faults.contains($0.id)
                    || self.cluster.isOwn && !self.isRegionLoss($0) && counts($0)
            }
            let rest = Nanoseconds.milliseconds(active.compactMap(\.remainingMs).max() ?? 0)
            self.nextFaultCheck = max(
                self.loop.now + Self.faultCheckInterval,
                min(self.loop.now + rest, self.loop.nextTick(every: .seconds(1)))
            )
            return !active.isEmpty
        } catch {
            self.nextFaultCheck = self.loop.now + Self.faultCheckInterval
            self.silentCount += 1
            guard self.silentCount >= Self.silentMax || self.cluster.isGone else { return true }
            self.clusterFailure = "the cluster stopped: \(error.message)"
            return false
        }
    }

    /// Heals this run's remaining faults, or all faults on the run's own cluster.
    ///
    /// A program that is still running may need the faults that it injected.
    func healRemainingFaults(isProgramRunning isInUse: Bool) async {
        guard self.clusterFailure == nil, await self.hasActiveFaults(including: { _ in !isInUse })
        else { return }
        guard self.cluster.isOwn else { return await self.healFaults(self.faults) }
        guard !self.losses.isEmpty else { return await self.healFaults([nil]) }
        let list = try? await self.cluster.callControlAPI(
            SupervisorAPI.faults,
            timeoutMilliseconds: 5_000
        )
        await self.healFaults(
            list?.faults.filter { !self.isRegionLoss($0) }.map(\.id) ?? self.faults
        )
    }

    /// The ID nil stands for every fault.
    private func healFaults(_ ids: [String?]) async {
        for id in ids {
            // Healing a fault that has already ended fails.
            _ = try? await self.cluster
                .callControlAPI(
                    SupervisorAPI.heal,
                    .init { $0.id = id },
                    timeoutMilliseconds: 180_000
                )
        }
    }

    /// Ends commands that are still at work, and all that any of them started.
    func stopPrograms() async { for program in self.programs { await program.stop() } }

    /// Kills all commands without waiting, before this process exits.
    func killPrograms() {
        for program in self.programs { program.kill() }
        self.failoverOperator?.killRunbooks()
    }
}
