import CommandKit
public import ControlAPI
import EventLoop
import ExperimentMetrics
import LabKit
import OperatingSystem
import Overload
import Primitives
public import RunReports
import Services
import UserText

/// Publishes an experiment's expectations and their current values to the dashboard.
///
/// It computes the report's metrics from the history so far, on a ``MeasurementSchedule``.
@MainLoop final class LiveVerdictPublisher {
    enum State: String { case preparing, running, settling }

    /// The run's state that the history does not contain.
    struct RunSnapshot: Sendable {
        var state = State.preparing
        /// A number that changes whenever a step begins or ends, and when the faults are healed.
        var phase = 0
        /// The start of the first fault, on the reference clock.
        var faultAt: Nanoseconds?
        /// The regions whose requests are failing; nil before the first request.
        var unserved: [String]?
        var waiting: Int?
    }

    private typealias ExpectationStatus = SupervisorAPI.ExperimentProgress.Expectation

    private let plan: ExperimentPlan
    private let cluster: TestClusterHandle
    private let previous: [RunReport.Check]
    /// `lose-a-region-3`.
    private let run: String
    private let loop: EventLoop
    private let takeEvents: () -> ExperimentRunEvents
    private let takeSnapshot: () -> RunSnapshot
    /// Returns the generated load's attempts so far; nil for a program.
    private let attempts: () -> [ClientAttempt]?
    private var isOver = false
    private var isBusy = false
    private var isRejected = false
    /// Whether a thread is measuring the history; two at once would double the peak memory.
    private var isMeasuring = false
    /// The duration of the latest measurement, for any purpose.
    private(set) var measurementCost: Nanoseconds = 0
    /// Called if another run is already publishing to the dashboard.
    var onRejection: () -> Void = {}
    /// Called when ``isDowntimeExceeded`` becomes true.
    var onDowntimeExceeded: () -> Void = {}
    private var lines: [ExpectationStatus]
    private var goodputUpdatedAt: Nanoseconds = 0
    private var goodput: SupervisorAPI.ExperimentProgress.Goodput?
    /// Whether the experiment has limits on downtime, and all of them have been exceeded.
    private(set) var isDowntimeExceeded = false

    private static let interval: Nanoseconds = .seconds(1)

    /// The inverse of the share of time that measuring may take.
    ///
    /// Scenarios run side by side, and rarely have a viewer.
    private var share: Nanoseconds { self.plan.scenario == nil ? 20 : 200 }

    init(
        _ plan: ExperimentPlan,
        _ cluster: TestClusterHandle,
        of directory: RunDirectory,
        on loop: EventLoop,
        attempts: @escaping () -> [ClientAttempt]?,
        takeEvents: @escaping () -> ExperimentRunEvents,
        takeSnapshot: @escaping () -> RunSnapshot
    ) {
        self.plan = plan
        self.cluster = cluster
        self.previous = directory.previous?.report?.expectations ?? []
        self.run = directory.folder
        self.loop = loop
        self.takeEvents = takeEvents
        self.takeSnapshot = takeSnapshot
        self.attempts = attempts
        self.lines = []
        self.lines = plan.expectations.map { self.makeExpectationStatus($0, reading: nil) }
    }

    func startPublishing() {
        MainLoop.startTask {
            var schedule = MeasurementSchedule(share: self.share, backsOff: !self.plan.isHeld)
            while !self.isOver {
                self.isBusy = true
                var latest = self.takeSnapshot()
                // The end of an outage may depend on the result, so it must not be put off.
                let isUrgent =
                    self.plan.healsAtLimit && !self.isDowntimeExceeded
                    && latest.unserved?.isEmpty == false
                let now = self.loop.now
                schedule.observe(phase: latest.phase, unserved: latest.unserved ?? [], at: now)
                let isDue = schedule.isDue(at: now, cost: self.measurementCost)
                if latest.faultAt != nil, isUrgent || isDue && !self.isMeasuring {
                    await self.updateExpectations(self.takeEvents())
                    schedule.measuredAt = self.loop.now
                    latest = self.takeSnapshot()
                }
                if self.plan.modelsLoad { self.updateGoodput() }
                if !self.isOver { await self.publish(latest, state: latest.state.rawValue) }
                self.isBusy = false
                await self.loop.sleep(until: self.loop.nextTick(every: Self.interval))
            }
        }
    }

    func stopPublishing() { self.isOver = true }

    /// Waits until no thread is measuring the history.
    func awaitMeasurement() async {
        while self.isMeasuring { await self.loop.sleep(milliseconds: 10) }
    }

    /// Publishes the final verdict.
    func publishFinalVerdict(_ report: RunReport) async {
        self.isOver = true
        // An update in flight would overwrite the final one.
        while self.isBusy { await self.loop.sleep(milliseconds: 10) }
        self.lines = report.expectations.map { line in
            let result = line.result == .inconclusive ? "open" : line.result.rawValue
            return self.makeExpectationStatus(
                line.text,
                limit: line.limit,
                measured: line.measured,
                result: result
            )
        }
        self.goodput = report.load?.goodputChart
        await self.publish(self.takeSnapshot(), state: report.verdict.rawValue)
    }

    /// The record may lack requests that are more recent than this.
    nonisolated static let recordingDelay: Nanoseconds = .milliseconds(500)

    /// Measures the record as it is by now on another thread; nil if it cannot be read.
    func computeMetricsFromHistory<Value: Sendable>(
        _ events: ExperimentRunEvents,
        _ read: @escaping @Sendable (RunMeasurements) -> Value
    ) async -> Value? {
        var events = events
        events.attempts = self.attempts()
        let (records, now) = (self.cluster.records, self.loop.now)
        events.observation.until = events.observation.until ?? now - Self.recordingDelay
        await self.awaitMeasurement()
        let begun = self.loop.now
        self.isMeasuring = true
        defer { (self.isMeasuring, self.measurementCost) = (false, self.loop.now - begun) }
        return await BackgroundThreadRunner.run(on: self.loop) { [events] in
            // The next measurement may run on another thread, which cannot reuse this memory.
            defer { CurrentProcess.releaseFreeHeap() }
            let since = events.firstRequest ?? 0
            return try? read(
                RealClusterRun.computeMetricsFromHistory(
                    files: records,
                    events: events,
                    since: since,
                    now: now,
                    isLive: true
                )
            )
        }
    }

    /// Draws the chart again once for each of its steps, which grow with the run.
    private func updateGoodput() {
        let step = Nanoseconds((self.goodput?.step ?? 0) * 1e9)
        guard self.loop.now + Self.interval / 2 >= self.goodputUpdatedAt + step else { return }
        let events = self.takeEvents()
        guard var log = events.observation.load, let start = events.firstRequest else { return }
        log.addCalls(of: events.observation)
        let chart = LoadAnalysis(log, disturbances: []).chart(from: start)
        let load = RunReport.Load {
            $0.unit = self.plan.customers?.unit ?? "calls"
            ($0.step, $0.series) = (RunMetricFormat.seconds(chart.step), chart.series)
        }
        (self.goodput, self.goodputUpdatedAt) = (load.goodputChart, self.loop.now)
    }

    private func updateExpectations(_ events: ExperimentRunEvents) async {
        let (plan, expectations) = (self.plan, self.plan.expectations)
        let readings = await self.computeMetricsFromHistory(events) { found in
            let measures = plan.addingAlarmResults(to: found)
            return expectations.map { measures.measureMetric($0.subject) }
        }
        guard let readings else { return }
        self.lines = zip(expectations, readings).map { self.makeExpectationStatus($0, reading: $1) }
        let limits = zip(expectations, readings).filter {
            [.rto, .unavailable].contains($0.0.subject.metric)
        }
        self.isDowntimeExceeded =
            !limits.isEmpty && limits.allSatisfy { $0.isPermanentlyViolated(by: $1) }
        if self.isDowntimeExceeded { self.onDowntimeExceeded() }
    }

    /// Describes an expectation, which counts as failed early only if it can no longer pass.
    private func makeExpectationStatus(_ expectation: Expectation, reading: MetricReading?)
        -> ExpectationStatus
    {
        let unit = expectation.subject.unit
        let hasFailed = reading.map { expectation.isPermanentlyViolated(by: $0) } ?? false
        return self.makeExpectationStatus(
            expectation.text,
            limit: RunMetricFormat.format(expectation.limit, unit: unit),
            measured: reading.flatMap {
                $0.value == nil ? nil : RunMetricFormat.format($0, unit: unit)
            },
            result: hasFailed ? "broken" : "open"
        )
    }

    private func makeExpectationStatus(
        _ text: String,
        limit: String,
        measured: String?,
        result: String
    ) -> ExpectationStatus {
        let former = self.previous.first { $0.text == text }
        return ExpectationStatus {
            ($0.text, $0.limit, $0.measured, $0.result) = (text, limit, measured, result)
            $0.previous = former?.measured
        }
    }

    private func publish(_ snapshot: RunSnapshot, state: String) async {
        let progress = SupervisorAPI.ExperimentProgress {
            ($0.title, $0.state, $0.faultAtNs) = (self.plan.title, state, snapshot.faultAt)
            ($0.isServed, $0.unserved) = (snapshot.unserved?.isEmpty, snapshot.unserved ?? [])
            $0.goodput = self.goodput
            $0.waiting = snapshot.waiting.map { UInt64(clamping: $0) }
            ($0.expectations, $0.again) = (
                self.lines, "atoll replay " + TextEscaper.quoteForShell(self.run)
            )
        }
        // The run continues even if publishing fails.
        let response = await self.cluster.publishExperimentProgress(progress)
        if response == 409, !self.isRejected {
            self.isRejected = true
            self.onRejection()
        }
    }
}

extension RunReport.Load {
    /// The chart in the dashboard's format.
    public var goodputChart: SupervisorAPI.ExperimentProgress.Goodput? {
        self.series.map { series in
            .init {
                ($0.unit, $0.step) = (self.unit, self.step)
                ($0.offered, $0.attempts) = (series.offered, series.attempts)
                $0.served = series.served
            }
        }
    }
}
