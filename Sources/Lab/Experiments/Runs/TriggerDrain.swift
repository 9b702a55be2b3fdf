import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import Primitives
import TemporaryClusters

/// Waits for a cluster's triggers to process a run's changes, and reports what they left.
@MainLoop struct TriggerDrain {
    private let cluster: TestClusterHandle
    /// The triggers before the run's traffic.
    private var initial: [SupervisorAPI.Trigger] = []

    /// The time without progress after which a trigger has stalled, if it fails and otherwise.
    private static let failingMax: Nanoseconds = .seconds(20), idleMax: Nanoseconds = .seconds(70)
    private static let durationMax: Nanoseconds = .seconds(300)
    /// Services may never stop writing, so after this time only earlier changes must be processed.
    private static let quietWait: Nanoseconds = .seconds(5)

    init(_ cluster: TestClusterHandle) async {
        self.cluster = cluster
        self.initial = await self.fetchTriggers() ?? []
    }

    func isNeeded() async -> Bool { await !(self.fetchTriggers() ?? self.initial).isEmpty }

    private func fetchTriggers() async -> [SupervisorAPI.Trigger]? {
        try? await self.cluster.callControlAPI(SupervisorAPI.triggers, timeoutMilliseconds: 5_000)
            .triggers
    }

    /// Returns the outcome of each trigger outside the lost regions.
    func run(lostRegions: [String], log: (String) -> Void, isInterrupted: () -> Bool) async
        -> [TriggerOutcome]
    {
        let loop = self.cluster.loop
        let start = loop.now
        var (progress, progressAt) = (UInt64?.none, start)
        var triggers = self.initial
        while true {
            for index in triggers.indices { triggers[index].known = false }
            triggers = (await self.fetchTriggers() ?? triggers).filter {
                !lostRegions.contains($0.region)
            }
            let elapsed = loop.now - start
            let pending = triggers.filter { Self.isPending($0, after: elapsed) }
            if progress == nil, !pending.isEmpty {
                log("waiting for trigger functions to receive every change")
            }
            let processed = pending.reduce(0) { $0 + ($1.taken ?? 0) + ($1.abandoned ?? 0) }
            if processed != progress { (progress, progressAt) = (processed, loop.now) }
            let isFailing = pending.allSatisfy { $0.failures != 0 || !$0.known }
            guard !pending.isEmpty, !isInterrupted(), elapsed < Self.durationMax,
                loop.now < progressAt + (isFailing ? Self.failingMax : Self.idleMax)
            else { return triggers.map { self.makeOutcome($0, after: elapsed) } }
            await loop.sleep(milliseconds: 100)
        }
    }

    private static func isPending(_ trigger: SupervisorAPI.Trigger, after elapsed: Nanoseconds)
        -> Bool
    {
        guard trigger.enabled, !trigger.deleted else { return false }
        guard trigger.known else { return true }
        return (trigger.behind || trigger.waiting ?? 0 > 0)
            && (elapsed < self.quietWait || trigger.oldestAgeNs ?? .max > elapsed / 2)
    }

    private func makeOutcome(_ trigger: SupervisorAPI.Trigger, after elapsed: Nanoseconds)
        -> TriggerOutcome
    {
        let former = self.initial.first { $0.id == trigger.id }
        let total = trigger.abandoned ?? 0
        var outcome = TriggerOutcome(table: trigger.table, region: trigger.region)
        outcome.discarded = total - min(total, former?.abandoned ?? 0)
        outcome.lastError = trigger.lastError
        if Self.isPending(trigger, after: elapsed) {
            outcome.problem =
                trigger.known ? "had not received every change" : "did not report its progress"
        } else if trigger.missed, former?.missed != true {
            outcome.problem = "missed records that expired"
        }
        outcome.isEnabled = trigger.enabled
        return outcome
    }
}
