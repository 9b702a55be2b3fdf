import Checkers
import History

/// One kind of DynamoDB request of the routed services, and the calls that may have caused it.
///
/// Atoll sees calls and requests on different connections, so only their times connect them.
/// The work belongs to the routes if two thirds of its requests before the first fault began during
/// their calls. Otherwise it is background work. A route is mixed if a request proves that the
/// route needs the work, but over a twentieth of its calls did without it. The calls that needed
/// the work are then measured by themselves, so that the others cannot hide their outage.
struct ServiceWork: Sendable {
    let kind: WorkKind
    /// The requests by the region of the copy that sent them, in the order of their starts.
    let requests: [RegionRank: [ClientAttempt]]
    /// The routes during whose calls the services send these requests; empty for background work.
    private(set) var routes: [RouteTraffic] = []
    /// The names of the routes in which only some calls need this work.
    private var mixedRoutes: Set<String> = []

    private init(kind: WorkKind, requests: [RegionRank: [ClientAttempt]]) {
        precondition(
            requests.values.allSatisfy { $0.isOrdered { $0.start } },
            "requests are in the order of their starts"
        )
        self.kind = kind
        self.requests = requests
    }

    static func findAll(behind routed: RoutedTraffic, in run: RunMeasurements) -> [ServiceWork] {
        let attempts = run.routedServiceAttempts.ordered { $0.start }
        var homes: [InternedString?: RegionRank] = [:]
        for caller in Set(attempts.compactMap { $0.caller }) {
            homes[caller] = run.homeRegion(of: caller)
        }
        let start = run.faultSpan.from
        let writing = routed.allRoutes.filter { !$0.isRead }
        // A long poll is always in flight, so it would seem to cause every request.
        let all = routed.allRoutes.filter { !$0.isRead || !$0.isSlow }
        let candidates = [writing, all].map { routes in
            (routes: routes, busy: routes.map { $0.attempts }.times(until: start) { _ in true })
        }
        let streams = WorkClassifier(attempts, names: run.names, faultStart: start, bug: nil)
            .streams
        return streams.map { stream in
            var work = ServiceWork(
                kind: stream.kind,
                requests: Dictionary(grouping: stream.attempts) { homes[$0.caller] ?? $0.region }
            )
            let early = stream.attempts.prefix { $0.start < start }
            let owners = candidates.dropFirst(stream.kind.isRead ? 1 : 0).first { _, busy in
                3 * early.count { busy.overlaps($0.startInstant) } >= 2 * early.count
            }
            work.routes = owners?.routes ?? []
            work.findMixedRoutes(from: early, before: start)
            return work
        }
    }

    private mutating func findMixedRoutes(
        from requests: ArraySlice<ClientAttempt>,
        before start: HistoryTime
    ) {
        precondition(requests.allSatisfy { $0.start < start }, "a fault can change a route's work")
        let calls = self.routes.map { Array($0.attempts.prefix { $0.start < start }) }
        let busy = calls.map { $0.times(until: start) { _ in true } }
        let sent = IntervalSet(requests.map { $0.startInstant })
        // A request proves its route only if no other route had a call in flight.
        let owners = sent.intervals.map { time in busy.indices.filter { busy[$0].overlaps(time) } }
        for index in Set(owners.filter { $0.count == 1 }.joined()) {
            let needing = min(requests.count, calls[index].count { sent.overlaps($0.span) })
            if 20 * (needing + 1) < 19 * calls[index].count {
                self.mixedRoutes.insert(self.routes[index].name)
            }
        }
    }

    /// Divides a mixed route into the calls of each kind of work, and those that need none.
    ///
    /// A call that failed without a request may belong to any part, so it is in all of them.
    static func parts(of route: RouteTraffic, among all: [ServiceWork]) -> [(
        calls: RouteTraffic, writes: Bool
    )] {
        let mixed = all.filter { $0.mixedRoutes.contains(route.name) }
        guard !mixed.isEmpty else { return [] }
        let failures = IntervalSet(all.flatMap { $0.failures })
        let parts = mixed.compactMap { work in
            work.part(of: route, anyFailures: failures).map {
                (calls: $0, writes: !work.kind.isRead)
            }
        }
        let working = Set(parts.flatMap { $0.calls.attempts }.map { $0.target })
        let rest = route.filter {
            $0.isGood ? !working.contains($0.target) : !failures.overlaps($0.span)
        }
        return parts + (rest.map { [($0, false)] } ?? [])
    }

    private var failures: [HistoryInterval] {
        self.requests.values.joined().filter { !$0.tookEffect }.map { $0.startInstant }
    }

    /// Returns the calls of a mixed route that did this work, or that may have failed to.
    private func part(of route: RouteTraffic, anyFailures any: IntervalSet) -> RouteTraffic? {
        let own = IntervalSet(self.failures)
        let served = self.requests.values.joined().filter { $0.isGood }.map { $0.start }.sorted()
        var isTaken = served.map { _ in false }
        var working: Set<RequestTarget?> = []
        // A long call overlaps many requests by chance, so the short calls choose first.
        for call in route.attempts.filter({ $0.isGood }).ordered(by: { $0.span.length }) {
            let during = served[served.partitionPoint { $0 < call.start }...].prefix {
                $0 <= call.end
            }
            guard let free = during.indices.first(where: { !isTaken[$0] }) else { continue }
            isTaken[free] = true
            working.insert(call.target)
        }
        return route.filter { call in
            call.isGood
                ? working.contains(call.target)
                : own.overlaps(call.span) || !any.overlaps(call.span)
        }
    }

    var isMixedWrite: Bool { !self.kind.isRead && !self.mixedRoutes.isEmpty }

    /// Returns the starts of the selected requests of each copy.
    func starts(where isIncluded: (ClientAttempt) -> Bool) -> [RegionRank: IntervalSet] {
        self.requests.mapValues { IntervalSet($0.filter(isIncluded).map { $0.startInstant }) }
    }

    /// Returns the downtime of the calls that need this work, however small their share of a route.
    func customerDowntimes(faults: FaultPeriods, until end: HistoryTime) -> [Downtime] {
        let failed = self.starts { !$0.tookEffect }
        guard failed.values.contains(where: { $0.length > 0 }) else { return [] }
        let served = self.starts { $0.isGood }
        return self.routes.flatMap { route in
            let indexes = route.attempts.indices.filter { index in
                let call = route.attempts[index]
                return (call.isGood ? served : failed)[call.region]?.overlaps(call.span) == true
            }
            return route.regionDowntimes(of: indexes, faults: faults, until: end)
        }
    }

    /// Whether the work kept its usual proportion to the customers' calls during a period.
    ///
    /// Clients that wait for each response send fewer calls to a distant region. The work then
    /// falls with the demand, and no customer is without service. Only the requests with one of the
    /// `counted` starts are work, because a copy without customers has its health checks too.
    func followsDemand(
        counting counted: Set<HistoryTime>,
        during period: HistoryInterval,
        usual before: HistoryInterval,
        among allRoutes: [RouteTraffic]
    ) -> Bool {
        let starts = self.starts { $0.outcome == .served && counted.contains($0.start) }
        let done = IntervalSet(starts.values.flatMap(\.intervals))
        var (usualDemand, demand) = (0.0, 0.0)
        for route in self.routes.isEmpty ? allRoutes : self.routes {
            let early = route.attempts(during: before)
            let needing = self.routes.isEmpty ? early.count : early.count { done.overlaps($0.span) }
            usualDemand += Double(needing)
            demand +=
                Double(route.attempts(during: period).count * needing) / Double(max(1, early.count))
        }
        let expected = Double(done.parts(in: before).count) * demand / max(1, usualDemand)
        precondition(expected >= 0 && expected.isFinite)
        return Double(done.parts(in: period).count + 1) >= 0.85 * expected
    }
}

extension ClientAttempt {
    var span: HistoryInterval { HistoryInterval(self.start, self.end) }
    var startInstant: HistoryInterval { HistoryInterval(self.start, self.start + 1) }
}
