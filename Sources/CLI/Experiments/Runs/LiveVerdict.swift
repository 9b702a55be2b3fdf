import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import JSON
import Primitives
import TemporaryClusters
import UserText

/// Shows on the cluster's page how an experiment stands: what is expected, and what it is so far.
///
/// The figures are those of the report, measured again and again from the record as it is by now.
@MainLoop final class LiveVerdict {
    enum State: String { case preparing, running, settling }

    /// What the run knows better than the record.
    struct Glance: Sendable {
        var state = State.preparing
        var events = RunEvents()
        /// When something was broken first, on the reference clock.
        var faultAt: Nanoseconds?
        /// Where it is not; nil before the first request.
        var unserved: [String]?
        var waiting: Int?
    }

    private typealias Line = SupervisorAPI.ExperimentProgress.Expectation

    private let plan: ExperimentPlan
    private let cluster: RunCluster
    private let previous: JSONValue?
    /// `lose-a-region-3`.
    private let run: String
    private let loop: EventLoop
    private let look: () -> Glance
    /// What a load of Atoll's own saw until now; nil for a program.
    private let attempts: () -> [Attempt]?
    private var isOver = false
    private var isBusy = false
    private var isRefused = false
    /// Another run shows there how it stands.
    var onRefusal: () -> Void = {}
    private var lines: [Line]
    /// Whether the experiment has limits on downtime, and all of them have been exceeded.
    private(set) var isDowntimeExceeded = false

    private static let interval: Nanoseconds = .seconds(1)
    /// Measuring takes a twentieth of the time: the machine is the cluster's.
    private static let share: Nanoseconds = 20

    init(
        _ plan: ExperimentPlan,
        _ cluster: RunCluster,
        of directory: RunDirectory,
        on loop: EventLoop,
        attempts: @escaping () -> [Attempt]?,
        look: @escaping () -> Glance
    ) {
        self.plan = plan
        self.cluster = cluster
        self.previous = directory.previous?.report
        self.run = directory.folder
        self.loop = loop
        self.look = look
        self.attempts = attempts
        self.lines = []
        self.lines = plan.expectations.map { self.line($0, nil) }
    }

    func begin() {
        MainLoop.start {
            var measuredAt: Nanoseconds = 0
            var cost: Nanoseconds = 0
            while !self.isOver {
                self.isBusy = true
                let latest = self.look()
                // The end of an outage may depend on the result, so it must not be put off.
                let isUrgent =
                    self.plan.healsAtLimit && !self.isDowntimeExceeded
                    && latest.unserved?.isEmpty == false
                if latest.faultAt != nil, isUrgent || self.loop.now > measuredAt + Self.share * cost
                {
                    let begun = self.loop.now
                    await self.measure(latest.events)
                    (measuredAt, cost) = (self.loop.now, self.loop.now - begun)
                }
                if !self.isOver {
                    let glance = self.look()
                    await self.show(glance, glance.state.rawValue)
                }
                self.isBusy = false
                await self.loop.sleep(milliseconds: Self.interval / 1_000_000)
            }
        }
    }

    func end() { self.isOver = true }

    /// Shows how it ended, the same as the report says.
    func end(_ judgement: Judgement) async {
        self.isOver = true
        // What is on its way would come last.
        while self.isBusy { await self.loop.sleep(milliseconds: 10) }
        self.lines = judgement.lines.map { line in
            let result = line.result.word == "undecided" ? "open" : line.result.word
            return self.line(line.text, limit: line.limit, measured: line.measured, result)
        }
        await self.show(self.look(), judgement.result.word)
    }

    /// The record may lack requests that are more recent than this.
    private static let recordingDelay: Nanoseconds = .milliseconds(500)

    /// Measures the record as it is by now on another thread; nil if it cannot be read.
    func evaluate<Value: Sendable>(
        _ events: RunEvents,
        _ read: @escaping @Sendable (Measures) -> Value
    ) async -> Value? {
        var events = events
        events.attempts = self.attempts()
        let (records, now) = (self.cluster.records, self.loop.now)
        events.observation.until = events.observation.until ?? now - Self.recordingDelay
        return await Aside.run(on: self.loop) { [events] in
            let since = events.firstRequest ?? 0
            return try? read(
                RealRun.measures(records, events, since: since, now: now, isLive: true)
            )
        }
    }

    private func measure(_ events: RunEvents) async {
        let (plan, expectations) = (self.plan, self.plan.expectations)
        let readings = await self.evaluate(events) { found in
            let measures = plan.withAlarms(found)
            return expectations.map { measures.reading(of: $0.subject) }
        }
        guard let readings else { return }
        self.lines = zip(expectations, readings).map { self.line($0, $1) }
        let limits = zip(expectations, readings).filter {
            [.rto, .unavailable].contains($0.0.subject.figure)
        }
        self.isDowntimeExceeded =
            !limits.isEmpty && limits.allSatisfy { $0.isBrokenForGood(by: $1) }
    }

    /// Only what no later event can mend is called broken before the end.
    private func line(_ expectation: Expectation, _ reading: Reading?) -> Line {
        let unit = expectation.subject.unit
        let isBroken = reading.map { expectation.isBrokenForGood(by: $0) } ?? false
        return self.line(
            expectation.text,
            limit: FigureText.text(expectation.limit, unit),
            measured: reading.flatMap { $0.value == nil ? nil : FigureText.text($0, unit) },
            isBroken ? "broken" : "open"
        )
    }

    private func line(
        _ text: String,
        limit: String,
        measured: String?,
        _ result: String
    ) -> Line {
        let former = self.previous?.list("expectations").first { $0["text"]?.string == text }
        return Line {
            ($0.text, $0.limit, $0.measured, $0.result) = (text, limit, measured, result)
            $0.previous = former?["measured"]?.string
        }
    }

    private func show(_ glance: Glance, _ state: String) async {
        let progress = SupervisorAPI.ExperimentProgress {
            ($0.title, $0.state, $0.faultAtNs) = (self.plan.title, state, glance.faultAt)
            ($0.isServed, $0.unserved) = (glance.unserved?.isEmpty, glance.unserved ?? [])
            $0.waiting = glance.waiting.map { UInt64(clamping: $0) }
            ($0.expectations, $0.again) = (self.lines, "atoll replay " + Escape.shell(self.run))
        }
        // Nobody needs to see it: the run goes on all the same.
        let answer = await self.cluster.show(progress)
        if answer == 409, !self.isRefused {
            self.isRefused = true
            self.onRefusal()
        }
    }
}
