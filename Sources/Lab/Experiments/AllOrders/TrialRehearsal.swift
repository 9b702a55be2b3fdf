import CommandKit
import ControlAPI
import EventLoop
import JSON
import Journeys
import LabKit
import Primitives
import RunReports
import Services

/// Plays the journey in one region to learn what each step does, and how long its effects take.
@MainLoop struct TrialRehearsal {
    let stage: TrialStage

    private static let quietMin: Nanoseconds = .milliseconds(50)
    /// An item that lives longer than a day outlasts any outage worth planning for.
    private static let lifetimeMax = 86_400.0

    private var script: Script { Script(journeyOf: self.length, in: 0) }
    private var length: Int { self.stage.journey.stepNames.count }

    func run() async throws(CheckStopped) -> JourneyProfile {
        try await self.stage.background.watchIdleServices()
        var slow = try await self.playSlowly()
        if slow.observations.values.contains(where: { !$0.isQuiet }) {
            self.stage.background.hasChangingIdleKeys = true
            slow = try await self.playSlowly()
        }
        try self.learnQuietTimes(from: slow.observations)
        let quick = try await self.playQuickly()
        var alone = self.script
        (alone.actions, alone.onlyRegion) = ([.holdReplication] + alone.actions, 0)
        // The journey may need a worker that runs only in another region.
        let others = try await self.stage.play(alone).calls
        if !others.allSatisfy(\.isAccepted) { self.stage.spansRegions = true }
        var observed = Observations(calls: slow.record.calls + quick.calls + others)
        observed.work = slow.observations
        var callers = self.stage.journey.otherProfiles
        for index in callers.indices { try await self.rehearse(&callers[index], into: &observed) }
        return try self.makeProfile(observed, others: callers, slow: slow.record, quick: quick)
    }

    /// The calls of all plays, and the background work after each step.
    private struct Observations {
        var calls: [Play.Call]
        var work: [Int: BackgroundWork.Observation] = [:]
    }

    private func learnQuietTimes(from observations: [Int: BackgroundWork.Observation])
        throws(CheckStopped)
    {
        for (step, observation) in observations.sorted(by: { $0.key < $1.key }) {
            guard observation.isQuiet else {
                throw CheckStopped(
                    "the services never stopped writing after \(self.stage.steps[step].name)"
                )
            }
            guard let gap = observation.longestGap else { continue }
            // A polling worker may have found the work early in its period.
            self.stage.quietTimes[step] =
                max(gap, self.stage.background.pollPeriod) * 3 / 2 + Self.quietMin
        }
    }

    /// Finds the first point of the journey at which the calls of one of the others succeed.
    private func rehearse(_ other: inout JourneyProfile.Other, into observed: inout Observations)
        async throws(CheckStopped)
    {
        let (steps, stage) = (other.steps, self.stage)
        let index = stage.journey.otherProfiles.firstIndex { $0.steps == steps } ?? 0
        let own = steps.map {
            PlannedCall(customer: Caller.firstOther + index, step: $0, region: 0)
        }
        var reason = ""
        for position in other.earliestPosition...self.length {
            var script = Script(journeyOf: position, in: 0)
            script.actions += own.map { .call($0) }
            let performance = ScriptPerformance(script, on: stage)
            performance.quietTime = { call in
                let isWatched = steps.contains(call.plan.step) && call.isAccepted
                return isWatched
                    ? Self.watchTime(after: call, on: stage) : stage.quietTimes[call.plan.step]
            }
            let calls = try await performance.play().calls.filter { steps.contains($0.plan.step) }
            if let failed = calls.first(where: { !$0.isAccepted }) {
                reason = ": \(failed.request): \(failed.problem ?? "")"
            } else if calls.count == steps.count {
                let work = performance.observations.filter { steps.contains($0.key) }
                try self.learnQuietTimes(from: work)
                observed.calls += calls
                observed.work.merge(work) { $1 }
                other.usualPosition = position
                return
            }
        }
        throw CheckStopped(
            "the calls of \(other.name) never succeeded, at any point of the journey" + reason
        )
    }

    private static func watchTime(after call: Play.Call, on stage: TrialStage) -> Nanoseconds {
        let isRead = stage.steps[call.plan.step].isSafe && !call.requests.contains(where: \.isWrite)
        return isRead ? BackgroundWork.watchTime / 8 : BackgroundWork.watchTime
    }

    /// Watches for background work after each step, and only briefly after a read.
    private func playSlowly() async throws(CheckStopped) -> ScriptPerformance {
        let performance = ScriptPerformance(self.script, on: self.stage)
        performance.quietTime = { [stage] in Self.watchTime(after: $0, on: stage) }
        _ = try await performance.play()
        return performance
    }

    /// Finds the shortest waits with which the journey succeeds.
    private func playQuickly() async throws(CheckStopped) -> Play {
        let hasPauses = self.stage.steps.contains { $0.pause > 0 }
        let staleness = self.stage.steps.compactMap(\.stalenessMax).max() ?? 0
        let waits =
            [(false, 0)] + (hasPauses ? [(true, 0)] : [])
            + [(hasPauses, BackgroundWork.watchTime)]
            + (staleness > BackgroundWork.watchTime ? [(hasPauses, staleness)] : [])
        var reason = ""
        for (usesPauses, quiet) in waits {
            self.stage.usesPauses = usesPauses
            for (index, step) in self.stage.steps.enumerated() where !step.isSafe {
                self.stage.quietTimes[index] = max(self.stage.quietTimes[index], quiet)
            }
            let play = try await self.stage.play(self.script)
            if let incident = play.incident { throw CheckStopped("on one copy, " + incident.text) }
            guard let failed = play.calls.first(where: { !$0.isAccepted }) else { return play }
            reason = "step \(failed.plan.step + 1), \(failed.request): \(failed.problem ?? "")"
            if !failed.excerpt.isEmpty { reason += " (\(failed.excerpt))" }
        }
        throw CheckStopped("the journey never succeeded: " + reason)
    }

    /// Returns the seconds after which TTL, or a worker of the services, removes written items.
    ///
    /// Only the attribute of TTL is known, so any time in the near future may be a worker's.
    private func findLifetimes(in changes: [PendingChange]) -> [Int] {
        let workerMax = self.stage.background.hasIdleRequests ? ScriptPerformance.idleSecondsMax : 0
        let lifetimes = changes.flatMap { change in
            let attribute = self.stage.cluster.tables.first { $0.name == change.table }?
                .ttlAttribute
            return (change.item.members ?? []).flatMap { member -> [Int] in
                guard let time = member.value["N"]?.string.flatMap(Double.init) else { return [] }
                let isTTL = member.name == attribute
                let (units, limit) =
                    isTTL ? ([1.0], Self.lifetimeMax) : ([1, 1e3], Double(workerMax))
                return units.map { time / $0 - Double(change.writtenAtNs) / 1e9 }
                    .filter { $0 > 0 && $0 <= limit }.map { Int($0.rounded(.up)) }
            }
        }
        // The shortest and the longest stand for those between them.
        return Set([lifetimes.min(), lifetimes.max()].compactMap { $0 }).sorted()
    }

    private func makeStep(_ index: Int, from observed: Observations, slow: Play)
        -> JourneyProfile.Step
    {
        let outline = self.stage.steps[index]
        var step = JourneyProfile.Step(name: outline.name)
        let own = observed.calls.filter { $0.plan.step == index }
        step.requestCount = own.map(\.requests.count).max() ?? 0
        step.writeCount = own.map { $0.requests.count(where: \.isWrite) }.max() ?? 0
        let replicated = slow.deliveries.filter {
            $0.destination == 1 && slow.calls[$0.call].plan.step == index
        }
        step.replicatedItemCount = Set(replicated.map(\.item)).count
        // A worker's call can fall within one response by chance, but not within all.
        step.callsOutside = !own.isEmpty && own.allSatisfy { $0.outsideCallCount > 0 }
        step.lifetimes = self.findLifetimes(in: observed.work[index]?.deliveries ?? [])
        // A call without any request may have changed a queue or a service's memory.
        step.isChange =
            step.writeCount > 0 || own.contains { $0.outsideCallCount > 0 }
            || observed.work[index]?.hasWorked == true
            || !outline.isSafe && step.requestCount == 0
        // On a busy machine, a write just after the response can seem to precede it.
        let read = own.first {
            $0.outsideCallCount == 0 && !$0.requests.contains(where: \.isWrite)
        }
        if outline.isSafe, step.isChange, let read {
            step.writesOnlyInBackground = true
            (step.requestCount, step.writeCount) = (read.requests.count, 0)
            self.stage.quietTimes[index] = max(self.stage.quietTimes[index], Self.quietMin)
        }
        (step.savesValues, step.hasRetries) = (outline.savesValues, outline.hasRetries)
        (step.isFinal, step.isFresh) = (outline.isRechecked, outline.stalenessMax == 0)
        (step.ignored, step.unordered) = (outline.ignored, outline.unordered)
        return step
    }

    private func makeProfile(
        _ observed: Observations,
        others: [JourneyProfile.Other],
        slow: Play,
        quick: Play
    ) throws(CheckStopped) -> JourneyProfile {
        let calls = observed.calls
        var steps = self.stage.steps.indices.map { self.makeStep($0, from: observed, slow: slow) }
        guard calls.contains(where: { !$0.requests.isEmpty }) else {
            throw CheckStopped(
                "the journey sent no request to the tables; check that the service uses "
                    + "AWS_ENDPOINT_URL_DYNAMODB"
            )
        }
        guard steps.prefix(self.length).contains(where: \.isChange) else {
            throw CheckStopped("the journey changes nothing; add a step that writes")
        }
        if !steps.contains(where: \.isFinal), let first = steps.firstIndex(where: \.isChange) {
            let reads = (0..<self.length).dropFirst(first + 1)
            let last =
                reads.last { !steps[$0].isChange } ?? reads.last { self.stage.steps[$0].isSafe }
            if let last { steps[last].isFinal = true }
        }
        self.stage.finalSteps = steps.indices.filter { steps[$0].isFinal }
        var profile = JourneyProfile(steps: steps, others: others, regions: self.stage.regions)
        profile.hasRivals =
            self.stage.journey.isContested || Self.haveCommonItems(slow, quick, steps: steps)
        profile.hasBackgroundWork =
            self.stage.cluster.hasTriggers || observed.work.values.contains(where: \.hasWorked)
            || self.stage.quietTimes.contains { $0 > 0 }
        profile.readsIndex = calls.contains { $0.requests.contains { $0.index != nil } }
        profile.canHoldReplication = !self.stage.cluster.eventualTables.isEmpty
        profile.canCutCopies = true
        let tables = self.stage.cluster.tables
        profile.strongTables = Set(tables.filter { $0.consistency == "STRONG" }.map(\.name))
        profile.regionalTables = Set(
            tables.filter { $0.replicas.count < self.stage.regions.count }.map(\.name)
        )
        let ports = self.stage.run.application?.outcomes.map { ":\($0.port)" } ?? []
        profile.placeNames = self.stage.run.cluster.state.regions.map(\.name) + ports
        return profile
    }

    /// Whether two customers' changes read or write the same item, or the same range of items.
    private static func haveCommonItems(_ first: Play, _ second: Play, steps: [JourneyProfile.Step])
        -> Bool
    {
        let items = [first, second].map { play in
            let requests = play.calls.filter { steps[$0.plan.step].isChange }.flatMap(\.requests)
            // The request log has only the first item of a transaction or a batch.
            let hasMore = requests.filter {
                $0.operation.hasPrefix("Transact") || $0.operation.hasPrefix("Batch")
            }
            return Set(
                requests.map { [$0.table, $0.index, $0.key] } + play.deliveries.map { [$0.item] }
                    + hasMore.map { [$0.operation] }
            )
        }
        return !items[0].isDisjoint(with: items[1])
    }
}
