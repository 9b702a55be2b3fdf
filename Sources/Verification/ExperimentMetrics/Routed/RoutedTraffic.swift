import History

/// The calls that a router carried while the run watched, measured by route.
struct RoutedTraffic: Sendable {
    /// The customers' routes.
    ///
    /// The probe judges its own calls, so they are not among these.
    let routes: [RouteAnalysis]
    let probeRoutes: [RouteTraffic]
    /// All calls, with the probe's, in the order of their starts.
    let attempts: [ClientAttempt]
    /// The downtime of each route, and the time in which no call at all was served.
    private(set) var downtimes: [Downtime]
    /// Why the calls cannot show that customers were served, if they cannot.
    private(set) var inconclusiveReason: String?

    init(_ calls: [RoutedCall], in run: RunMeasurements) {
        let (bug, hasProbe) = (run.observation.bug, run.observation.probe != nil)
        let classify = { (calls: [RoutedCall]) in
            (bug == .routesPooled && !calls.isEmpty
                ? [("/", calls)] : RouteClassifier.classify(calls)).map {
                    RouteTraffic(
                        $0,
                        regions: run.names.regions,
                        window: IntervalSet(run.availabilityPeriods),
                        bug: bug
                    )
                }
        }
        let routes = classify(calls.filter { !($0.isProbe && hasProbe) })
        self.probeRoutes = classify(calls.filter { $0.isProbe && hasProbe }).map {
            $0.judged(by: run.observation.probe ?? [])
        }
        self.attempts = (routes + self.probeRoutes).flatMap { $0.attempts }.sorted {
            $0.start < $1.start
        }
        let (context, window) = run.makeServiceContext(self.attempts)
        let unserved = (run.routed?.attempts ?? self.attempts).times(until: run.observedUntil) {
            !$0.tookEffect
        }
        let new = routes.filter { $0.attempts[0].start >= context.faults.start }.flatMap {
            $0.attempts
        }
        self.routes = routes.map { route in
            let newWork = new.times(until: run.observedUntil) {
                $0.tookEffect && $0.kind == route.attempts[0].kind
            }
            return RouteAnalysis(
                route,
                context,
                window: window,
                unserved: unserved,
                newWork: newWork
            )
        }
        self.downtimes = self.routes.map { $0.downtime }
        for route in routes + self.probeRoutes where route.hasOrigins {
            self.downtimes += route.customerDowntimes(
                faults: context.faults,
                until: run.observedUntil
            )
        }
        // The probe cannot see that all the calls of one region failed, if they are a minority.
        for route in self.probeRoutes
        where !route.hasOrigins
            && Set(route.attempts.prefix { $0.start < context.faults.start }.map { $0.region })
                .count
                > 1
        {
            self.downtimes.append(
                RouteAnalysis(
                    route,
                    context,
                    window: window,
                    unserved: unserved,
                    newWork: IntervalSet()
                ).downtime
            )
        }
        if self.probeRoutes.isEmpty, !routes.isEmpty {
            var silence = Downtime(.router, silenceOf: self.attempts, context)
            silence.inconclusiveReason = "\(silence.noun) \(RouteAnalysis.irregularity)"
            self.downtimes.append(silence)
        }
        self.inconclusiveReason = self.findInconclusiveReason(routes, in: run)
    }

    private func findInconclusiveReason(_ routes: [RouteTraffic], in run: RunMeasurements)
        -> String?
    {
        if run.observation.routedCalls?.fullSince != nil,
            run.observedUntil < run.observation.until ?? .max
        {
            return "the router's log of calls was full before the run ended; shorten the run "
                + "or lower the rate"
        }
        let rejected = routes.filter { $0.isAlwaysRejected }
        let isAll = rejected.count == routes.count && self.probeRoutes.isEmpty
        return rejected.first { isAll || !$0.attempts[0].isRead && $0.calls.count > 2 }.map {
            "no call to \($0.name) succeeded, even without a fault; correct the calls, or select "
                + "another route"
        }
    }
}

extension RoutedCallLog {
    /// Returns the calls as they stood at the end of a period, in the order of their starts.
    ///
    /// A call that the end cut off within its first second has no result, and is omitted.
    func calls(during span: HistoryInterval) -> [RoutedCall] {
        self.calls.compactMap { call -> RoutedCall? in
            var call = call
            guard call.span.from <= span.until,
                call.outcome == .open || call.span.until >= span.from
            else { return nil }
            if call.span.until > span.until { (call.outcome, call.status) = (.open, nil) }
            if call.outcome == .open { call.span.until = span.until }
            let isCutOff =
                call.outcome == .open
                || call.outcome == .abandoned && call.span.length < Downtime.periodMin
            return isCutOff && span.until - call.span.from < ClientAttempt.timeout ? nil : call
        }.sorted { $0.span.from < $1.span.from }
    }
}

extension [ClientAttempt] {
    /// Returns the times at which the selected attempts were in flight, or had just ended.
    func times(
        until end: HistoryTime,
        lingering: HistoryTime = 1,
        where isIncluded: (ClientAttempt) -> Bool
    ) -> IntervalSet {
        IntervalSet(
            self.filter(isIncluded).map {
                HistoryInterval($0.start, Swift.min($0.end, end) + lingering)
            }
        )
    }
}
