public import CommandKit
public import EventLoop
import ExperimentMetrics
public import Primitives
public import RunReports
public import ServiceRouting

/// Plays journeys from every location on a fixed schedule, however long the earlier ones take.
@MainLoop public final class JourneyPlayer {
    private typealias Call = RunReport.Journeys.Call

    /// The journeys that compete for one value of `{shared}`.
    private final class Contest {
        var running = 0
        /// The most steps that one of the journeys completed.
        var progress = 0
    }

    /// The counts and examples so far.
    public private(set) var summary = RunReport.Journeys()
    public let recheck: JourneyRecheck

    private let settings: JourneySettings
    private let router: ServiceRouter
    private let loop: EventLoop
    private let hasFaultBegun: () -> Bool
    private var origin: Nanoseconds = 0
    private var isStopped = false
    private var inFlight = 0
    private var lastNumber: Int
    private var lastShared: Int
    /// For each step, the calls before the first fault, and the mismatches among them by status.
    private var usual: [(calls: Int, mismatches: [Int?: Int])]
    private var furthestStep = 0
    /// Whether the example failed before the first fault, so that a later one should replace it.
    private var isExampleEarly = false
    /// The number of calls that never reached the router, and of journeys that Atoll skipped.
    private var unplayed = 0

    /// Creates a player whose numbers start after `numberBase`.
    public init(
        _ settings: JourneySettings,
        router: ServiceRouter,
        numberBase: Int,
        on loop: EventLoop,
        hasFaultBegun: @escaping () -> Bool
    ) {
        self.settings = settings
        self.router = router
        self.loop = loop
        self.hasFaultBegun = hasFaultBegun
        self.lastNumber = numberBase
        self.lastShared = numberBase
        self.usual = settings.steps.map { _ in (0, [:]) }
        self.recheck = JourneyRecheck(router: router, on: loop)
        self.summary.steps = settings.stepNames
        self.summary.rate = settings.rate
        router.setJourneySteps(settings.stepNames)
    }

    /// The reason why the journeys cannot support a pass, if there is one.
    public var problem: String? {
        guard self.summary.started > 0 else { return nil }
        if self.unplayed > 0 {
            return "Atoll could not play \(self.unplayed) journeys on time; lower the rate"
        }
        return self.summary.steps.dropFirst(self.furthestStep + 1).first.map {
            "no journey reached \($0); if an earlier step needs time, "
                + "give it a pause such as after: 1s"
        }
    }

    /// Plays one journey that no metric counts, and returns its failure.
    ///
    /// A `recheck` step may need several tries, because a stale read is allowed.
    public func rehearse() async -> String? {
        self.lastShared += 1
        var session = self.makeSession()
        for (index, step) in self.settings.steps.enumerated() {
            await self.loop.sleep(milliseconds: step.pause / .milliseconds(1))
            let tag = JourneyTag(.init(journey: self.lastNumber, step: index), round: 0)
            let deadline = self.loop.now + JourneyRecheck.settlingTime
            while true {
                let port = self.router.locations[0].port
                let call = await step.call(port: port, session: &session, tag: tag, on: self.loop)
                if call.problem == nil { break }
                guard step.isRechecked, call.isMismatch, self.loop.now < deadline else {
                    return "step \(index + 1), \(call.text)"
                }
                await self.loop.sleep(milliseconds: 200)
            }
        }
        return nil
    }

    /// Starts the schedule; the times of examples count from `origin`.
    public func start(origin: Nanoseconds) {
        self.origin = origin
        MainLoop.startTask { await self.runSchedule() }
    }

    /// Starts no more journeys, and waits for those in flight.
    public func stop(isInterrupted: () -> Bool) async {
        self.isStopped = true
        while self.inFlight > 0, !isInterrupted() { await self.loop.sleep(milliseconds: 10) }
    }

    private func runSchedule() async {
        let (start, count) = (self.loop.now, self.router.locations.count)
        let isContested = self.settings.isContested
        var contest = Contest()
        for slot in 0... {
            let (round, location) = slot.quotientAndRemainder(dividingBy: count)
            let position = UInt64(isContested ? slot - location : slot)
            let due = start + .seconds(position) / UInt64(self.settings.rate)
            let now = self.loop.now
            if due > now { await self.loop.sleep(milliseconds: (due - now) / .milliseconds(1) + 1) }
            guard !self.isStopped else { return }
            if location == 0 {
                self.lastShared += 1
                contest = Contest()
            }
            // After a stall of this process, a burst of overdue journeys would measure nothing.
            guard self.loop.now < due + .seconds(2) else {
                self.unplayed += 1
                continue
            }
            let (session, number) = (self.makeSession(), self.lastNumber)
            self.inFlight += 1
            contest.running += 1
            MainLoop.startTask { [contest] in
                await self.play(
                    number,
                    session: session,
                    location: location,
                    round: round,
                    contest: contest
                )
                self.inFlight -= 1
            }
        }
    }

    private func makeSession() -> JourneySession {
        self.lastNumber += 1
        return JourneySession(number: self.lastNumber, shared: self.lastShared)
    }

    private func play(
        _ number: Int,
        session: JourneySession,
        location: Int,
        round: Int,
        contest: Contest
    ) async {
        let (name, port) = self.router.locations[location]
        var (session, trace) = (session, RunReport.Journeys.Trace())
        trace.number = number
        trace.location = name
        self.summary.started += 1
        for (index, step) in self.settings.steps.enumerated() {
            if step.pause > 0 { await self.loop.sleep(milliseconds: step.pause / .milliseconds(1)) }
            let place = RoutedCall.JourneyStep(journey: number, step: index)
            let (before, start, tag) = (session, self.loop.now, JourneyTag(place, round: round))
            var call = await step.call(port: port, session: &session, tag: tag, on: self.loop)
            call.at = Double((start - self.origin) / 1_000) / 1e6
            self.learn(from: call, step: index)
            trace.calls.append(call)
            if step.isRechecked { self.recheck.add(step, session: before, trace: trace) }
            guard call.problem != nil else {
                contest.progress = max(contest.progress, index + 1)
                self.router.judge(place, isAccepted: true)
                continue
            }
            contest.running -= 1
            let isExpected = await self.isExpected(call, step: index, contest: contest)
            let routed = self.router.judge(place, isAccepted: isExpected)
            if routed == nil { self.unplayed += 1 }
            guard !isExpected else { return }
            trace.calls[index].region = routed?.region
            return self.recordFailure(trace)
        }
        contest.running -= 1
        self.summary.completed += 1
    }

    private func learn(from call: Call, step: Int) {
        self.furthestStep = max(self.furthestStep, step)
        guard !self.hasFaultBegun() else { return }
        self.usual[step].calls += 1
        if call.isMismatch { self.usual[step].mismatches[call.status, default: 0] += 1 }
    }

    /// Whether a healthy service also ends a journey this way: by a stale read, or for a rival.
    private func isExpected(_ call: Call, step: Int, contest: Contest) async -> Bool {
        guard call.isMismatch else { return false }
        let usualCount = self.usual[step].mismatches[call.status] ?? 0
        if self.settings.steps[step].isRechecked { return 5 * usualCount > self.usual[step].calls }
        guard self.settings.isContested, call.status == 409 || usualCount > 0 else { return false }
        while contest.running > 0, contest.progress <= step {
            await self.loop.sleep(milliseconds: 10)
        }
        guard contest.progress > step else { return false }
        self.summary.lostToRivals += 1
        return true
    }

    private func recordFailure(_ trace: RunReport.Journeys.Trace) {
        self.summary.failed += 1
        if self.summary.failedExample == nil || self.isExampleEarly {
            self.summary.failedExample = trace
            self.isExampleEarly = !self.hasFaultBegun()
        }
    }
}
