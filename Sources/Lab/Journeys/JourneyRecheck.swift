public import CommandKit
import EventLoop
public import ExperimentMetrics
import Primitives
public import RunReports
import ServiceRouting

/// Repeats the `recheck` steps of confirmed journeys on each region's own copy.
///
/// Calls that fail are repeated for as long as some of them begin to succeed, because a queue or an
/// index may still be catching up.
@MainLoop public final class JourneyRecheck {
    private struct Confirmation {
        var step: JourneyStep
        var session: JourneySession
        var trace: RunReport.Journeys.Trace
        /// The time until which the data may be stale.
        var dueAt: Nanoseconds
    }

    /// One confirmation in one region, which has not succeeded yet.
    private struct Check {
        var confirmation: Int
        var region: String
        /// Whether the copy has responded without the confirmed data.
        var isRefuted = false
        var hasSucceeded = false
    }

    /// The time without a new success after which the remaining failures are final.
    static let settlingTime: Nanoseconds = .seconds(3)
    private static let bytesMax = 256 << 20
    private static let durationMax: Nanoseconds = .seconds(600)
    private static let callsInFlight = 4
    /// After this many calls in a row without a response, a region gets no more.
    private static let silencesMax = 8

    private let router: ServiceRouter
    private let loop: EventLoop
    private var confirmations: [Confirmation] = []
    private var byteCount = 0
    private var checks: [Check] = []
    private var nextCheck = 0
    private var workers = 0
    private var silences: [String: Int] = [:]
    private var example: RunReport.Journeys.Trace?
    private var problem: String?

    init(router: ServiceRouter, on loop: EventLoop) {
        self.router = router
        self.loop = loop
    }

    /// Keeps a step whose earlier steps succeeded; its own call ends `trace`.
    func add(
        _ step: JourneyStep,
        session: JourneySession,
        trace: RunReport.Journeys.Trace,
        confirmedAt: Nanoseconds
    ) {
        self.byteCount +=
            512 + session.byteCount + trace.calls.reduce(0) { $0 + 256 + $1.text.utf8.count }
        guard self.byteCount <= Self.bytesMax else {
            self.problem =
                "the journeys exceed \(Self.bytesMax >> 20) MiB; shorten the run or lower the rate"
            return
        }
        var step = step
        step.timeout = max(step.timeout, .seconds(5))
        var session = session
        session.stopClock()
        let dueAt = confirmedAt + (step.stalenessMax ?? 0)
        self.confirmations.append(
            Confirmation(step: step, session: session, trace: trace, dueAt: dueAt)
        )
    }

    /// The numbers of the journeys that a region did not have when the recheck ended.
    public var missingJourneys: Set<Int> {
        Set(
            self.checks.filter(\.isRefuted).map { self.confirmations[$0.confirmation].trace.number }
        )
    }

    /// Checks every confirmation in `regions`, and returns the metric `missing` with its details.
    public func run(in regions: [String], isInterrupted: @escaping @MainLoop () -> Bool) async
        -> (missing: MetricReading, details: RunReport.Journeys.Recheck)
    {
        self.checks = self.confirmations.indices.flatMap { index in
            regions.map { Check(confirmation: index, region: $0) }
        }
        let deadline = max(self.loop.now, self.dueAt) + Self.durationMax
        let mustStop: @MainLoop () -> Bool = { isInterrupted() || self.loop.now > deadline }
        var (progressAt, isSettled) = (self.loop.now, false)
        while !self.checks.isEmpty, !isSettled, !mustStop() {
            let (count, start) = (self.checks.count, self.loop.now)
            await self.runPass(mustStop: mustStop)
            if self.checks.count < count { progressAt = self.loop.now }
            isSettled = start >= max(progressAt + Self.settlingTime, self.dueAt) && !mustStop()
            if !self.checks.isEmpty, !isSettled { await self.loop.sleep(milliseconds: 1_000) }
        }
        let details = self.summarize(regions)
        guard !self.confirmations.isEmpty, !regions.isEmpty else {
            return (.unknown("no journey could be rechecked"), details)
        }
        guard isSettled || self.checks.isEmpty else {
            let cause = isInterrupted() ? "was interrupted" : "took over 10 minutes; lower the rate"
            return (.unknown("the recheck \(cause)"), details)
        }
        let silent = self.checks.first { !$0.isRefuted }.map {
            "the copy in \($0.region) did not respond"
        }
        let count = UInt64(details.missing)
        let reason = (self.problem ?? silent).map { "the recheck did not finish: " + $0 }
        return (reason.map { .atLeast(count, $0) } ?? .known(count), details)
    }

    /// The time until which the data of a remaining check may be stale.
    private var dueAt: Nanoseconds {
        self.checks.map { self.confirmations[$0.confirmation].dueAt }.max() ?? 0
    }

    private func runPass(mustStop: @escaping @MainLoop () -> Bool) async {
        self.nextCheck = 0
        self.example = nil
        self.workers = Self.callsInFlight
        for _ in 0..<self.workers {
            MainLoop.startTask {
                while self.nextCheck < self.checks.count, !mustStop() {
                    self.nextCheck += 1
                    await self.runCheck(self.nextCheck - 1)
                }
                self.workers -= 1
            }
        }
        while self.workers > 0 { await self.loop.sleep(milliseconds: 10) }
        self.checks.removeAll(where: \.hasSucceeded)
    }

    private func runCheck(_ index: Int) async {
        let region = self.checks[index].region
        guard self.silences[region] ?? 0 < Self.silencesMax else { return }
        let confirmation = self.confirmations[self.checks[index].confirmation]
        var session = confirmation.session
        let target = confirmation.step.target(in: session)
        let port = self.router.copyPort(for: target, in: region)
        var call = await confirmation.step.call(port: port, session: &session, on: self.loop)
        // A rate limit says nothing about the data.
        let hasResponded = call.status != nil && call.status != 429
        self.silences[region] = call.status != nil ? 0 : self.silences[region, default: 0] + 1
        self.checks[index].hasSucceeded = call.problem == nil
        self.checks[index].isRefuted = hasResponded && call.problem != nil
        guard self.checks[index].isRefuted, confirmation.trace.number < self.example?.number ?? .max
        else { return }
        call.region = region
        self.example = confirmation.trace
        self.example?.calls.append(call)
    }

    private func summarize(_ regions: [String]) -> RunReport.Journeys.Recheck {
        let count = { (checks: [Check]) in
            Set(checks.map { self.confirmations[$0.confirmation].trace.number }).count
        }
        let refuted = self.checks.filter(\.isRefuted)
        var details = RunReport.Journeys.Recheck()
        details.confirmed = Set(self.confirmations.map(\.trace.number)).count
        details.missing = count(refuted)
        for region in regions {
            details.missingByRegion[region] = count(refuted.filter { $0.region == region })
        }
        details.example = self.example
        return details
    }
}
