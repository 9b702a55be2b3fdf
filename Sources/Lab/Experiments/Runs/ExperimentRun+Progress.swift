import CommandKit
import EventLoop
import ExperimentMetrics
import Primitives
import Services

/// Follows a run's traffic while it waits, and describes the run so far.
extension ExperimentRun {
    /// The interval of the checks that no event announces.
    static let pollInterval: Nanoseconds = .milliseconds(100)
    /// A history that grows by more bytes a second is read at ``pollInterval``.
    private static let quietBytesMax = 64_000.0

    /// Sleeps until a time, a change or the next second, then reads traffic and reports progress.
    func sleepAndPollTraffic(until time: Nanoseconds = .max) async {
        let (start, position) = (self.loop.now, self.live.position)
        let isBusy = self.isHistoryBusy || self.load != nil
        let tick = self.loop.nextTick(every: isBusy ? Self.pollInterval : .seconds(1))
        await self.changes.wait(until: min(time, tick, self.origin + self.progress.nextTrafficLog))
        if self.events.programEndedAt == nil, self.program?.end != nil {
            self.events.programEndedAt = self.loop.now
        }
        self.live.poll()
        let now = self.loop.now
        // The gateway writes in batches, so a short sleep shows only that the history is busy.
        let seconds = Double(max(now - start, Self.pollInterval)) / 1e9
        if Double(self.live.position - position) > Self.quietBytesMax * seconds {
            self.historyBusyAt = now
        }
        self.progress.logTraffic(at: now - min(now, self.origin)) {
            self.live.readAndResetCounts(at: self.loop.now)
        }
    }

    /// Whether reading a whole second of the history at once could stall the traffic.
    private var isHistoryBusy: Bool { self.loop.now < self.historyBusyAt + .seconds(2) }

    /// The events so far, for a measurement; collecting them takes time in proportion to the run.
    var currentEvents: ExperimentRunEvents {
        var events = self.addingRouterObservations(to: self.events)
        events.findings = self.runbook.findings
        events.observation.probe = self.probe?.calls
        events.observation.lostRegions = self.steps.lostRegions
        if let load = self.load { events.caches = load.caches }
        return events
    }

    /// Returns the run's current state, for the dashboard.
    func makeProgressSnapshot() -> LiveVerdictPublisher.RunSnapshot {
        var snapshot = LiveVerdictPublisher.RunSnapshot(state: self.state)
        let results = self.steps.results
        let faults = results.filter { $0.step.isFault || $0.step.table?.action == .corrupt }
        snapshot.faultAt = faults.compactMap(\.begunAt).min() ?? self.manualFaultAt
        snapshot.phase =
            results.count { $0.begunAt != nil } + results.count { $0.endedAt != nil }
            + (self.state == .settling ? 1 : 0)
        guard self.events.firstRequest != nil else { return snapshot }
        self.live.poll()
        snapshot.unserved =
            self.regionsFailingCustomers ?? self.live.failingRegions(at: self.loop.now)
        snapshot.waiting = self.live.stalledRequestCount(at: self.loop.now)
        return snapshot
    }
}
