public import CommandKit
public import EventLoop
import ExperimentMetrics
public import Overload
public import Primitives
public import RunReports
public import ServiceRouting

/// Plays journeys from every location on a fixed schedule, however long the earlier ones take.
///
/// It records what each customer observed in the router's log, and judges nothing itself.
@MainLoop public final class JourneyPlayer {
    private typealias Call = RunReport.Journeys.Call

    /// The state of one journey in flight.
    private struct Journey {
        var session: JourneySession
        var trace = RunReport.Journeys.Trace()
        let port: UInt16
        /// The number of earlier journeys from the same location.
        let round: Int
        /// The end of the previous step, from which the age of its data counts.
        var confirmedAt: Nanoseconds = 0
    }

    /// The counts so far.
    public private(set) var summary = RunReport.Journeys()
    /// The calls of the journeys that a report may show, by their numbers.
    public private(set) var traces: [Int: RunReport.Journeys.Trace] = [:]
    public let recheck: JourneyRecheck
    public var schedule: ArrivalSchedule

    private let settings: JourneySettings
    private let router: ServiceRouter
    private let loop: EventLoop
    private let hasFaultBegun: () -> Bool
    private let others: OthersPlayer
    private var rules: [JourneyRule]
    private var schedules: [StalenessSchedule]
    private var budget: RetryBudget?
    private var origin: Nanoseconds = 0
    private var isStopped = false
    private var inFlight = 0
    private var lastNumber: Int
    private var lastShared: Int
    /// The number of kept traces for each way in which a journey can end.
    private var traceCounts: [[Int?]: Int] = [:]
    private var furthestStep = 0
    /// The number of calls that never reached the router, and of journeys that Atoll skipped.
    private var unplayed = 0

    private static let similarTracesMax = 1_000, tracesMax = 20_000
    private static let othersSharedOffset = 100_000_000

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
        self.rules = zip(settings.steps, settings.stepNames).map { $0.makeRule(named: $1) }
        self.schedules = self.rules.map(StalenessSchedule.init)
        self.recheck = JourneyRecheck(router: router, on: loop)
        self.others = OthersPlayer(settings, router: router, on: loop)
        self.schedule = ArrivalSchedule(rate: settings.rate)
        self.budget = settings.retryBudget.map { RetryBudget(share: $0, rate: settings.rate) }
        self.summary.steps = settings.stepNames
        self.summary.rate = settings.rate
        router.setJourneyRules(self.rules)
    }

    /// The reason why the journeys cannot support a pass, if there is one.
    public var problem: String? {
        guard self.summary.started > 0 else { return nil }
        if self.unplayed > 0 {
            return "Atoll could not play \(self.unplayed) journeys on time; lower the rate"
        }
        if let name = self.others.unsuccessful {
            return "the calls of \(name) never succeeded, at any point of the journey"
        }
        return self.summary.steps.dropFirst(self.furthestStep + 1).first.map {
            "no journey reached \($0); if an earlier step needs time, "
                + "give it a pause such as after: 1s"
        }
    }

    /// Plays the journeys that no metric counts, learns the exclusive step, and returns a failure.
    public func rehearse() async -> String? {
        let rehearsal = JourneyRehearsal(
            steps: self.settings.steps,
            port: self.router.locations[0].port,
            loop: self.loop
        )
        self.lastShared += 1
        let calls = await rehearsal.play(self.makeSession())
        if let last = calls.last, last.problem != nil { return "step \(calls.count), \(last.text)" }
        guard self.settings.isContested else { return nil }
        switch await rehearsal.playRivals(of: calls, makeSession: self.makeSession) {
        case .accepted: self.summary.exclusiveSteps = []
        case .refused(let step, let status):
            self.rules[step].refusal = status
            self.summary.exclusiveSteps = [self.rules[step].name]
            self.router.setJourneyRules(self.rules)
        case .unknown(let calls):
            return "a second customer with the same {shared} must succeed or get a 4xx, but at "
                + "step \(calls.count), \(calls[calls.count - 1].text)"
        }
        return nil
    }

    /// Starts the schedule; the times of examples count from `origin`.
    public func start(origin: Nanoseconds) {
        self.origin = origin
        MainLoop.startTask { await self.runSchedule() }
        if self.settings.hasOthers { MainLoop.startTask { await self.runOthers() } }
    }

    /// Starts no more journeys, and waits for those in flight.
    public func stop(isInterrupted: () -> Bool) async {
        self.isStopped = true
        while self.inFlight > 0, !isInterrupted() { await self.loop.sleep(milliseconds: 10) }
    }

    private func runSchedule() async {
        let (count, isContested) = (self.router.locations.count, self.settings.isContested)
        var (arrival, due) = (self.loop.now, self.loop.now)
        for slot in 0... {
            let (round, location) = slot.quotientAndRemainder(dividingBy: count)
            // Rivals start together.
            if !isContested || location == 0 { due = arrival }
            await self.sleep(until: due)
            arrival = self.schedule.arrival(after: arrival)
            guard !self.isStopped else { return }
            if location == 0 { self.lastShared += 1 }
            // After a stall of this process, a burst of overdue journeys would measure nothing.
            guard self.loop.now < due + .seconds(2) else {
                self.unplayed += 1
                continue
            }
            let (name, port) = self.router.locations[location]
            var journey = Journey(session: self.makeSession(), port: port, round: round)
            journey.trace.number = journey.session.number
            journey.trace.location = name
            self.inFlight += 1
            MainLoop.startTask { [journey] in
                await self.play(journey)
                self.inFlight -= 1
            }
        }
    }

    private func runOthers() async {
        while !self.isStopped {
            self.lastNumber += 1
            // Far from the values of the rivals, whose contests these journeys must not enter.
            let shared = self.lastNumber + Self.othersSharedOffset
            let session = JourneySession(number: self.lastNumber, shared: shared)
            self.inFlight += 1
            MainLoop.startTask {
                await self.others.playRound(as: session)
                self.inFlight -= 1
            }
            await self.sleep(until: self.loop.now + OthersPlayer.interval)
        }
    }

    private func sleep(until time: Nanoseconds) async {
        let now = self.loop.now
        if time > now { await self.loop.sleep(milliseconds: (time - now) / .milliseconds(1) + 1) }
    }

    private func makeSession() -> JourneySession {
        self.lastNumber += 1
        return JourneySession(number: self.lastNumber, shared: self.lastShared)
    }

    // MARK: One journey

    private func play(_ journey: Journey) async {
        var journey = journey
        self.summary.started += 1
        defer { self.keep(journey.trace) }
        for (index, step) in self.settings.steps.enumerated() {
            if step.pause > 0 { await self.loop.sleep(milliseconds: step.pause / .milliseconds(1)) }
            self.furthestStep = max(self.furthestStep, index)
            guard await self.playStep(index, of: &journey) else { return }
            journey.confirmedAt = self.loop.now
        }
        self.summary.completed += 1
    }

    /// Plays a step with its retries, and returns whether the journey goes on.
    private func playStep(_ index: Int, of journey: inout Journey) async -> Bool {
        let (step, before) = (self.settings.steps[index], journey.session)
        var place = RoutedCall.JourneyStep(journey: journey.trace.number, step: index)
        while true {
            let (start, isBeforeFaults) = (self.loop.now, !self.hasFaultBegun())
            var call = await self.send(place, of: &journey)
            var reply = JourneyReply(
                call.result,
                contest: self.settings.isContested ? journey.round : nil
            )
            reply.staleFor = start - min(start, journey.confirmedAt)
            let routed = self.router.takeCall(place)
            if let routed {
                self.router.record(reply, of: routed.index)
            } else {
                self.unplayed += 1
            }
            call.region = call.region ?? routed?.region
            journey.trace.calls.append(call)
            place.attempt += 1
            if call.result != .error { self.budget?.recordSuccess() }
            if call.result == .error, place.attempt <= step.retries,
                self.budget?.spendRetry() ?? true
            {
                let pause = CustomerBackoff.pause(afterAttempts: place.attempt)
                await self.loop.sleep(milliseconds: pause / .milliseconds(1))
                continue
            }
            if step.isRechecked {
                self.recheck.add(
                    step,
                    session: before,
                    trace: journey.trace,
                    confirmedAt: journey.confirmedAt
                )
            }
            guard call.result == .mismatch, step.readsConfirmedData, let routed else {
                return call.result == .expected
            }
            self.schedules[index].beginRead(isBeforeFaults: isBeforeFaults)
            await self.repeatRead(place, of: &journey, reply: &reply)
            self.schedules[index].endRead(reply, isBeforeFaults: isBeforeFaults)
            self.router.record(reply, of: routed.index)
            // A duration for the recheck says that customers wait for the data.
            return step.stalenessMax != nil && reply.rightAfter != nil
        }
    }

    /// Repeats a stale read, and adds to its reply how long the data stayed stale.
    private func repeatRead(
        _ place: RoutedCall.JourneyStep,
        of journey: inout Journey,
        reply: inout JourneyReply
    ) async {
        var (place, age) = (place, reply.staleFor)
        let (first, isLimited) = (age, self.rules[place.step].stalenessMax != nil)
        while let next = self.schedules[place.step].nextAge(first: first, last: age) {
            let due = journey.confirmedAt + next
            while self.loop.now < due, isLimited || !self.isStopped {
                await self.sleep(until: min(due, self.loop.now + .milliseconds(200)))
            }
            guard isLimited || !self.isStopped else { return }
            age = self.loop.now - journey.confirmedAt
            let call = await self.send(place, of: &journey, isMeasurement: true)
            _ = self.router.takeCall(place)
            place.attempt += 1
            guard call.result != .error else { continue }
            if call.result == .expected
                || isLimited && age >= self.rules[place.step].stalenessMax ?? 0
            {
                journey.trace.calls.append(call)
            }
            guard call.result == .mismatch else {
                reply.rightAfter = self.loop.now - journey.confirmedAt
                return
            }
            reply.staleFor = age
        }
    }

    private func send(
        _ place: RoutedCall.JourneyStep,
        of journey: inout Journey,
        isMeasurement: Bool = false
    ) async -> Call {
        let start = self.loop.now
        var call = await self.settings.steps[place.step].call(
            port: journey.port,
            session: &journey.session,
            tag: JourneyTag(place, round: journey.round, isMeasurement: isMeasurement),
            on: self.loop
        )
        call.at = Double((start - self.origin) / 1_000) / 1e6
        call.step = place.step
        call.attempt = place.attempt
        return call
    }

    /// Keeps the first journeys of each kind in which something went wrong, or could have.
    private func keep(_ trace: RunReport.Journeys.Trace) {
        let failure = trace.calls.first { $0.problem != nil }
        guard failure != nil || self.summary.exclusiveSteps?.isEmpty == false,
            self.traces.count < Self.tracesMax
        else { return }
        let kind = [failure?.step, failure?.status, self.hasFaultBegun() ? 1 : 0]
        self.traceCounts[kind, default: 0] += 1
        guard self.traceCounts[kind, default: 0] <= Self.similarTracesMax else { return }
        self.traces[trace.number] = trace
    }
}
