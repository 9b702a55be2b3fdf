import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import Journeys
import LabKit
import Overload
import Primitives
import ServiceRouting
import Services

/// The surges of a run, the record of its load, and the wait for its goodput to recover.
extension ExperimentRun {
    /// Short beside the TTL of any DNS record that a run can wait for.
    private static let routePollMilliseconds: UInt64 = 200
    /// Each analysis reads all calls, so the pauses must grow during a long drain.
    private static let analysesPerDoubling: UInt64 = 20

    func startSurge(_ surge: ArrivalSchedule.Surge) {
        if let journeys = self.journeys { return journeys.schedule.surges.append(surge) }
        self.probe?.schedule.surges.append(surge)
        self.load?.customers?.add(surge)
    }

    /// Tells generated load which region's queue its requests to a global endpoint join.
    func followGlobalEndpoint(with load: LoadGenerator) {
        guard self.plan.isRouted, self.plan.customerPolicy?.limits.isEmpty == false else { return }
        MainLoop.startTask {
            while self.events.attempts == nil, !self.cluster.isGone {
                if let status = try? await self.cluster.callControlAPI(SupervisorAPI.routing) {
                    load.follow(status)
                }
                await self.loop.sleep(milliseconds: Self.routePollMilliseconds)
            }
        }
    }

    /// The schedule and the queues, and the work of generated load; nil if none is known.
    var loadLog: LoadLog? {
        var log: LoadLog
        if let load = self.load {
            guard let customers = load.customers else { return nil }
            log = customers.log
        } else {
            guard self.plan.router != nil || self.probe != nil else { return nil }
            let servers = self.plan.routedServices.flatMap { service in
                service.regions.map {
                    LoadLog.Server(
                        service: service.name,
                        region: $0,
                        limits: service.capacity?.limits[$0]
                    )
                }
            }
            log = LoadLog(servers: servers)
            (log.schedule, log.weight) = (
                self.journeys?.schedule ?? self.probe?.schedule, self.plan.weight
            )
        }
        log.failbackTime = self.plan.failbackTime
        return log
    }

    /// Analyzes the load so far, given that all faults had ended by `healedAt`.
    ///
    /// It needs no history, so it is cheap enough for the minutes in which a backlog drains.
    func analyzeLoad(healedAt: Nanoseconds) -> LoadAnalysis? {
        guard var log = self.loadLog, log.schedule != nil, let start = self.firstStepAt else {
            return nil
        }
        log.addCalls(of: self.currentEvents.observation)
        let losses = self.steps.results.filter { $0.step.lostRegion != nil }.compactMap(\.begunAt)
        let end = losses.map { $0 + log.failbackTime }.reduce(healedAt, max)
        return LoadAnalysis(log, disturbances: [.init(start: start, end: end)])
    }

    /// Waits for the goodput to recover; returns true if a growing queue proves that it cannot.
    func awaitGoodput(healedAt: Nanoseconds) async -> Bool {
        var isAnnounced = false
        while !self.isInterrupted, !self.hasWorkloadEnded, !self.cluster.isGone,
            let analysis = self.analyzeLoad(healedAt: healedAt)
        {
            guard analysis.needsWatching else {
                guard case .never = analysis.recovery else { return false }
                return analysis.trend == .growing && analysis.overload != nil
            }
            if self.plan.modelsLoad, !exchange(&isAnnounced, with: true) {
                self.progress.log("waiting for the goodput to recover")
            }
            let watched = max(self.loop.now, healedAt) - healedAt
            let next = self.loop.now + max(.seconds(1), watched / Self.analysesPerDoubling)
            while self.loop.now < next, !self.isInterrupted {
                await self.sleepAndPollTraffic(until: next)
            }
        }
        return false
    }
}
