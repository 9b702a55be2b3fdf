import CommandKit
import EventLoop
import ExperimentMetrics
import Functions
import LabKit
import Primitives
import ServiceRouting
import Services
import Topology

/// Starts and observes a run's services and router.
extension ExperimentRun {
    /// How long a program has for its first request, or first successful call through the router.
    static let firstCallTimeout: Nanoseconds = .seconds(60)

    func startApplication() async throws(ClusterError) {
        guard !self.plan.services.isEmpty, !self.isInterrupted else { return }
        let application = RunningApplication(
            cluster: self.cluster,
            log: { [progress] in progress.log($0) }
        )
        self.application = application
        try application.addCopies(
            of: self.plan.services,
            router: self.plan.router,
            logDirectory: self.directory.logs
        )
        let regions = self.environment.topology.regions.map(\.name)
        for settings in self.plan.outside {
            let server = try OutsideServer(settings, regions: regions, on: self.loop)
            self.outside.append(server)
            application.regionalVariables[settings.variable] = server.urls
        }
        let deployment =
            FunctionDeployment(self.plan.functionServices, of: application, in: self.cluster)
        self.deployment = deployment
        self.steps.duplicator = deployment.messages.duplicator
        let environment = self.environment
        try await application.startCopies(
            in: self.plan.directory,
            environment: { $0.functions == nil ? environment.commands : environment.functions },
            prepare: deployment.prepare,
            isInterrupted: { self.isInterrupted }
        )
        if !self.isInterrupted { try await deployment.subscribeToStreams() }
        if !self.isInterrupted { await deployment.collectMessages() }
        if let line = self.plan.afterStart, !self.isInterrupted {
            self.progress.log("after-start: \(line)")
            try await deployment.storedValues.withdraw()
            try await self.runSetupCommand(line, key: "after-start")
            if !self.isInterrupted { try await deployment.storedValues.restore() }
        }
        if !self.isInterrupted { try await deployment.connectMessageSources() }
        try await application.startRouter(in: self.environment.topology) { self.isInterrupted }
    }

    /// Waits for the first successful call through the router, from which the steps count.
    func awaitFirstRoutedSuccess(of router: ServiceRouter) async -> Bool {
        let (start, first) = (self.loop.now, router.calls.calls.count)
        self.progress.log("waiting for the first successful call to \(router.url)")
        while !self.isInterrupted {
            await self.loop.sleep(milliseconds: 20)
            let calls = router.calls.calls[first...]
            if let call = calls.first(where: { $0.outcome == .responded && $0.status ?? 500 < 400 })
            {
                self.events.firstRequest = call.span.from
                return true
            }
            let isOverdue = !self.plan.isHeld && self.loop.now > start + Self.firstCallTimeout
            guard isOverdue || self.program?.end != nil || self.cluster.isGone else { continue }
            let last = calls.last.map { $0.status.map { "HTTP \($0)" } ?? "no response" }
            self.events.probeProblem =
                "no call through the router succeeded, so no fault was injected: "
                + (last.map { "the last got \($0)" } ?? "the program must call $ATOLL_SERVICE_URL")
            break
        }
        return false
    }

    /// Whether a routed call that started at or after `time` failed or is overdue.
    func hasFailedCall(since time: Nanoseconds) -> Bool {
        self.failedCalls(since: time)?.contains { $0.span.from >= time } == true
    }

    /// The regions where a routed call is overdue or has just failed; nil without a router.
    var regionsFailingCustomers: [String]? {
        self.failedCalls(since: self.loop.now - .seconds(1)).map {
            Set($0.compactMap(\.region)).sorted()
        }
    }

    private func failedCalls(since time: Nanoseconds) -> [RoutedCall]? {
        guard self.application?.router != nil else { return nil }
        guard self.hasDoubtfulCall(since: time) else { return [] }
        return self.recentCalls(since: time)?.filter { !$0.isServed }.map { $0.call }
    }

    func hasDoubtfulCall(since time: Nanoseconds) -> Bool {
        self.application?.router?.calls.hasDoubtfulCall(since: time, now: self.loop.now) == true
    }

    var firstStepAt: Nanoseconds? {
        self.steps.results.compactMap(\.begunAt).min() ?? self.manualFaultAt
    }

    func recentCalls(since time: Nanoseconds) -> [(
        call: RoutedCall, route: String, isServed: Bool
    )]? {
        self.application?.router?.calls.recentCalls(
            since: time,
            now: self.loop.now,
            faultAt: self.firstStepAt
        )
    }

    func startOperator() {
        guard let settings = self.plan.failoverOperator, let router = self.application?.router,
            self.events.firstRequest != nil
        else { return }
        self.steps.failoverOperator = FailoverOperator(settings, router: router, run: self)
    }

    /// Waits for a runbook that is running, and for the failback.
    func awaitOperator() async {
        while self.steps.failoverOperator?.hasWork == true, !self.isInterrupted,
            !self.cluster.isGone
        {
            await self.sleepAndPollTraffic()
        }
    }

    func stopOperator() async {
        await self.steps.failoverOperator?.stop()
        self.events.operatorActions = self.steps.failoverOperator?.actions ?? []
    }

    /// Keeps everything running until Ctrl-C, which then does not count as an interruption.
    func holdUntilInterrupt() async {
        guard !self.isInterrupted, self.events.probeProblem == nil else { return }
        self.isHolding = true
        let marker = "\(self.directory.path)/\(ClusterLocator.heldMarker)"
        try? Files.write([], to: marker)
        defer { try? Files.remove(marker) }
        self.progress.log(
            "holding until Ctrl-C; inject faults at "
                + "http://127.0.0.1:\(self.cluster.state.controlPort), or with: "
                + (self.cluster.isOwn ? self.directory.clusterVariable + " " : "") + "atoll fault"
        )
        while self.isHolding, !self.cluster.isGone, self.steps.clusterFailure == nil {
            let time = self.manualFaultAt == nil ? self.loop.now + Self.pollInterval : .max
            await self.sleepAndPollTraffic(until: time)
            if self.manualFaultAt == nil, await self.steps.hasActiveFaults(including: { _ in true })
            {
                self.manualFaultAt = self.loop.now
            }
        }
        self.isHolding = false
    }

    /// Waits for the copies that start again after a heal.
    func awaitServices() async {
        guard self.events.applicationProblem == nil else { return }
        self.events.applicationProblem = await self.application?.awaitReady { self.isInterrupted }
        if self.events.applicationProblem != nil { self.events.hasStalled = true }
    }

    /// Adds the router's calls and switches, and the outside calls, so far to `events`.
    func addingRouterObservations(to events: ExperimentRunEvents) -> ExperimentRunEvents {
        var events = events
        events.observation.outside = self.outside.map(\.log)
        events.observation.load = self.loadLog
        guard let router = self.application?.router, events.observation.routedCalls == nil else {
            return events
        }
        events.observation.routedCalls = router.calls
        events.routerEvents = router.events
        events.routes = RouteChange.fromRouterEvents(
            from: router.events,
            capacity: ServiceRouter.eventsMax
        )
        return events
    }

    func stopApplication() async {
        guard let application = self.application else { return }
        self.deployment?.messages.lostRegions = self.steps.lostRegions
        await self.deployment?.stop(deletesTriggers: !self.cluster.isOwn || self.plan.keepsCluster)
        await application.stop()
        self.deployment?.removeUnpackedCode()
        for server in self.outside { server.stop() }
        self.events.observation.outside = self.outside.map(\.log)
        self.events.observation.messages = self.deployment?.messageOutcomes ?? []
        self.events.notes += self.deployment?.assumptions ?? []
        self.events.warnings += self.deployment?.warnings ?? []
        self.events.observation.unprovided.formUnion(self.deployment?.unprovided ?? [])
        self.application = nil
        self.events.services = application.outcomes
        let problem = application.problem ?? self.deployment?.problem
        self.events.applicationProblem = problem ?? self.events.applicationProblem
        if problem != nil { self.events.hasStalled = true }
        self.events.applicationProblem = self.events.applicationProblem ?? application.directCall
        for copy in self.events.services where copy.mayExit && copy.exitCount > 0 {
            self.events.warnings.append(
                "\(copy.name) exited by itself \(DisplayFormat.pluralize(copy.exitCount, "time")), "
                    + "which its restart setting allows."
            )
        }
    }
}
