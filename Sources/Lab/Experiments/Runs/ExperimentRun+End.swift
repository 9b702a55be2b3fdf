import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import LabKit
import Primitives
import ServiceRouting
import Services
import UserText

/// The end of a run: it heals the faults, waits for the recovery, and stops the traffic.
extension ExperimentRun {
    /// Heals all faults and stops the traffic; an awaited program's own faults last until it exits.
    func healAndStopTraffic() async {
        let isInUse = self.plan.waitsForProgram && self.program?.end == nil
        await self.steps.healRemainingFaults(isProgramRunning: isInUse)
        var hasFaults = isInUse ? await self.steps.hasActiveFaults { _ in true } : false
        if !hasFaults {
            await self.awaitServices()
            var healedAt = self.loop.now
            await self.awaitConvergence()
            await self.awaitOperator()
            if self.plan.failoverOperator != nil { healedAt = self.loop.now }
            await self.awaitClientRecovery(healedAt: healedAt)
        }
        await self.stopTraffic()
        self.application?.router?.clearQueues()
        await self.stopOperator()
        self.events = self.addingRouterObservations(to: self.events)
        if isInUse, !hasFaults { hasFaults = await self.steps.hasActiveFaults { _ in true } }
        guard hasFaults else { return }
        await self.steps.healRemainingFaults(isProgramRunning: false)
        await self.awaitServices()
        await self.awaitConvergence()
    }

    private func awaitConvergence() async {
        if let loss = self.steps.clusterFailure {
            self.events.difference = loss
            return
        }
        // A lost region never catches up, and the others are awaited when the traffic has stopped.
        guard self.steps.lostRegions.isEmpty else { return }
        let heal = self.events.firstRequest == nil ? "" : "healed; "
        self.progress.log(heal + "waiting for replication to catch up")
        do throws(ClusterError) {
            switch try await self.cluster.compareRegions() {
            case .equal: self.events.difference = nil
            case .different: self.events.difference = "the regions differ"
            case .undecided: self.events.difference = "not every region could be compared"
            }
        } catch {
            self.events.difference = error.message
        }
    }

    /// Lets the triggers process the run's changes, including those that are still replicating.
    func drain(_ triggers: TriggerDrain) async {
        guard await triggers.isNeeded() else { return }
        await self.awaitFinalReplication()
        let outcomes = await triggers.run(
            lostRegions: self.steps.lostRegions,
            log: { self.progress.log($0) },
            isInterrupted: { self.isInterrupted || self.cluster.isGone }
        )
        self.events.observation.triggers = outcomes
        self.events.undelivered =
            outcomes.lazy.compactMap { trigger in trigger.problem.map { "\(trigger.name) \($0)" } }
            .first
    }

    /// Waits for the last writes to replicate, since a write in flight cannot be judged lost.
    func awaitFinalReplication() async {
        guard self.events.difference == nil, !self.cluster.isGone else { return }
        guard self.steps.lostRegions.isEmpty else {
            return await self.awaitSurvivingRegionsInSync()
        }
        // A request can execute after its client exits, and a comparison waits only for earlier
        // writes. A shared cluster may never become idle.
        let deadline = self.loop.now + 5_000_000_000
        while self.cluster.isOwn, self.loop.now < deadline, await self.cluster.hasRequestsInFlight()
        {
            await self.loop.sleep(milliseconds: 20)
        }
        // The metrics report any writes that have still not arrived.
        _ = try? await self.cluster.compareRegions()
    }

    /// Waits until the surviving regions have each other's writes, or for a minute.
    private func awaitSurvivingRegionsInSync() async {
        let deadline = self.loop.now + .seconds(60)
        repeat {
            // The nodes' parts of the record lag behind the gateway's.
            await self.loop.sleep(milliseconds: 1_000)
        } while await self.verdict.computeMetricsFromHistory(
            self.currentEvents,
            \.unreplicatedCount
        ) != 0
            && self.loop.now < deadline && !self.isInterrupted && !self.cluster.isGone
    }

    /// Adds the results of the steps, and the cluster's warnings, to the events.
    func collectResults() async {
        self.events.findings = self.runbook.findings
        self.events.observation.lostRegions = self.steps.lostRegions
        if self.events.firstRequest != nil { self.events.steps = self.steps.results }
        self.events.notes += self.events.steps.flatMap(\.notes) + self.plan.faultScopeNotes
        let alarms = try? await self.cluster.callControlAPI(SupervisorAPI.alarms)
        self.events.warnings += (alarms?.missingDataWarnings ?? []).map {
            TextEscaper.escapeForTerminal($0, max: 500)
        }
        await self.recordUnprovidedCalls()
    }

    /// Stops the run's own cluster, or undoes the lasting faults on one that others use.
    func stopOrHealCluster() async {
        await self.stopApplication()
        guard !self.cluster.isOwn else { return await self.cluster.stop() }
        await self.steps.restoreLostRegions()
    }

    /// Keeps the traffic going until the clients have recovered and failed back, within limits.
    private func awaitClientRecovery(healedAt: Nanoseconds) async {
        guard self.events.firstRequest != nil else { return }
        let wait = RecoveryWaitPolicy(
            self.plan,
            since: self.loop.now,
            isEvacuated: self.steps.failoverOperator?.evacuated.isEmpty == false
        )
        guard await !self.awaitGoodput(healedAt: healedAt) else {
            self.events.observation.until = self.loop.now
            self.events.observation.ending = .complete
            return
        }
        var checkAt = wait.earliestEnd
        var reason: String?
        // The regions without their customers, and the first call that may show a return.
        var (absent, firstCall) = ([String](), 0)
        while !self.isInterrupted, !self.hasWorkloadEnded, !self.cluster.isGone {
            await self.sleepAndPollTraffic(until: checkAt)
            let now = self.loop.now
            guard now >= checkAt else { continue }
            checkAt = now + Self.pollInterval
            let isFailing = !self.live.failingRegions(at: now).isEmpty
            if isFailing, !wait.isOverdue(at: now) { continue }
            // Generated load never falls silent, so it has recovered unless its requests fail.
            if self.plan.hasLoad, !isFailing, self.steps.lostRegions.isEmpty { return }
            // A program may also return to a region without the router.
            if self.program == nil, let calls = self.application?.router?.calls.calls {
                if wait.isFailbackPending(in: absent, calls: calls[firstCall...], at: now) {
                    checkAt = self.loop.nextTick(every: .seconds(1))
                    continue
                }
                firstCall = calls.lastIndex { $0.span.from + .seconds(5) < now } ?? 0
            }
            let result = await self.measureClientRecovery(wait, at: now)
            absent = result.absent
            guard let next = result.reason else {
                // The router kept carrying calls during the measurement, and those count too.
                if !wait.isOverdue(at: now), self.hasFailedCall(since: result.until ?? now) {
                    checkAt = self.loop.now + .milliseconds(500)
                    continue
                }
                self.events.observation.until =
                    self.plan.router == nil ? result.until : self.loop.now
                if wait.awaitsRecovery { self.events.observation.ending = .complete }
                return
            }
            if next != reason { self.progress.log(next) }
            let pause = wait.pause(afterMeasuring: self.verdict.measurementCost)
            (reason, checkAt) = (next, self.loop.now + pause)
        }
    }

    private struct RecoveryStatus: Sendable {
        /// The time that the measurement reached.
        var until: Nanoseconds?
        /// What the run must still wait for.
        var reason: String?
        /// The regions that await their failback.
        var absent: [String] = []
    }

    private func measureClientRecovery(_ wait: RecoveryWaitPolicy, at now: Nanoseconds) async
        -> RecoveryStatus
    {
        var events = self.currentEvents
        events.observation.ending = .complete
        var result: RecoveryStatus?
        MainLoop.startTask { [events] in
            let found = await self.verdict.computeMetricsFromHistory(events) {
                RecoveryStatus(
                    until: $0.observation.until,
                    reason: wait.reasonToWait($0, at: now),
                    absent: $0.observation.routedCalls == nil ? [] : $0.regionsAwaitingFailback
                )
            }
            result = found ?? RecoveryStatus()
            self.changes.notify()
        }
        // Reading a backlog of the record in one piece would stall the load and the probe.
        while true {
            if let result { return result }
            await self.sleepAndPollTraffic()
        }
    }

    /// Whether the probe's service keeps running without the program.
    private var probeOutlastsProgram: Bool {
        self.plan.isHeld && (self.probe != nil || self.journeys != nil) && self.application != nil
    }

    var hasWorkloadEnded: Bool { self.program?.end != nil && !self.probeOutlastsProgram }

    /// Ends the observation at the program's own exit, which may be before or after the recovery.
    private func recordProgramExit() {
        guard let program = self.program, program.end != nil, !program.wasSignalled else { return }
        guard !self.probeOutlastsProgram else { return }
        self.events.observation.until = self.events.programEndedAt ?? self.loop.now
        self.events.observation.ending = .programExited
    }

    private func stopTraffic() async {
        self.live.poll()
        // The services' background requests must not extend the time in which customers are missed.
        if self.application != nil, self.events.observation.until == nil {
            self.events.observation.until = self.loop.now
        }
        await self.stopJourneys()
        if let probe = self.probe {
            await probe.stop()
            (self.events.observation.probe, self.events.probeFailures) = (
                probe.calls, probe.failures
            )
        }
        if let program = self.program {
            let isAwaited = self.plan.waitsForProgram && self.events.probeProblem == nil
            if isAwaited, !self.isInterrupted, program.end == nil {
                self.progress.log("waiting for the program to exit; Ctrl-C stops it")
                self.isMeasured = true
                while !self.isEnded, program.end == nil, !self.cluster.isGone {
                    await self.sleepAndPollTraffic()
                }
                self.isMeasured = false
                self.events.isCutShort = program.end == nil
            } else if program.end == nil, !self.isInterrupted {
                self.progress.log(
                    "experiment finished: stopping the program (use --wait to let it finish)"
                )
            }
            self.recordProgramExit()
            if program.end == nil { self.events.programStoppedAt = self.loop.now }
            if self.events.isCutShort { await program.interrupt() }
            if self.events.isCutShort || self.isInterrupted {
                await program.stop()
            } else {
                let first = self.steps.results.compactMap(\.begunAt).min()
                await program.shutDown(firstStepAt: first ?? self.events.firstRequest ?? .max)
                self.events.programProblem = program.outcome.problem
                if let note = program.outcome.note { self.events.warnings.append(note) }
            }
            // The program's reaction to Ctrl-C does not count toward the verdict.
            let isNoVerdict = program.wasSignalled && (self.events.isCutShort || self.isInterrupted)
            self.events.programEnd = isNoVerdict ? .stopped : program.end
        }
        guard let load = self.load else { return }
        self.events.attempts = await load.stop()
        self.events.caches = load.caches
    }
}
