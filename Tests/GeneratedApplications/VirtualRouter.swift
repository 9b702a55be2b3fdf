import ExperimentMetrics
import Primitives

/// Turns customers' requests into HTTP calls to the copies of a service, in virtual time.
///
/// A get is a static page. Customers learn whether their write took effect, whatever the status.
final class VirtualRouter: Environment {
    private(set) var log = RoutedCallLog(service: "api")
    private(set) var visits: [Visit] = []
    private let scenario: Scenario
    private let deployment: Deployment
    private let database: VirtualDatabase
    private var random: SplitMix64

    var now: Seconds { self.database.now }
    var timers: TimerQueue { self.database.timers }

    init(_ scenario: Scenario, _ deployment: Deployment, _ database: VirtualDatabase) {
        (self.scenario, self.deployment, self.database) = (scenario, deployment, database)
        self.random = SplitMix64(seed: scenario.seed &* 613)
    }

    var routeChanges: [RouteChange] {
        (self.switches + self.failovers).sorted { $0.time < $1.time }
    }

    /// The events of each fault that the health checks detect.
    private var failovers: [RouteChange] {
        self.scenario.faults.filter { self.isUnhealthy($0.region, at: $0.from) }.flatMap { fault in
            let time = VirtualDatabase.nanoseconds(fault.from + self.deployment.routingDelay)
            let kinds: [RouteChange.Kind] =
                self.isUnhealthy(1 - fault.region, at: fault.from)
                ? [.detected] : [.detected, .dnsChanged, .redirected]
            return kinds.map { RouteChange($0, at: time) }
        }
    }

    private var switches: [RouteChange] {
        self.scenario.faults.filter { $0.kind == .evacuation }.flatMap { fault in
            zip(
                [RouteChange.Kind.switched, .switchedOn],
                [fault.from, fault.until ?? self.scenario.end]
            ).map {
                RouteChange(
                    $0,
                    at: VirtualDatabase.nanoseconds($1),
                    region: Scenario.regions[fault.region]
                )
            }
        }
    }

    private func isDead(_ region: Int, at time: Seconds) -> Bool {
        self.scenario.faults.contains {
            $0.region == region && [.regionDown(shape: "dead"), .copy("kill")].contains($0.kind)
                && ($0.isActive(at: time) || $0.isActive(at: time - self.deployment.startupTime))
        }
    }

    private func fault(_ kinds: [Fault.Kind], in region: Int, at time: Seconds) -> Fault? {
        self.scenario.faults.first {
            $0.region == region && $0.isActive(at: time) && kinds.contains($0.kind)
        }
    }

    private static let freezes: [Fault.Kind] = [.regionDown(shape: "silent"), .copy("freeze")]
    private static let silences = freezes + [.regionDown(shape: "cut")]

    private func isAvoided(_ region: Int) -> Bool {
        let time = self.now - self.deployment.routingDelay
        return self.isUnhealthy(region, at: time)
            || self.fault([.evacuation], in: region, at: time) != nil
    }

    private func isUnhealthy(_ region: Int, at time: Seconds) -> Bool {
        var kinds = Self.silences
        if self.deployment.checksDatabase {
            kinds += [.regionDown(shape: "errors"), .regionDown(shape: "refuse")]
            kinds += [.killedNodes, .frozenNodes, .disks(shape: "failing"), .emptyDNS]
            kinds += ["errors", "refuse", "silent"].map { .endpoint(shape: $0) }
        }
        return self.isDead(region, at: time) || self.fault(kinds, in: region, at: time) != nil
    }

    func send(_ request: Request, then completion: @escaping (Bool) -> Void) {
        guard self.now < self.scenario.end else { return }
        guard self.scenario.flows[request.flow].role == .customers else {
            return self.sendBackground(request, then: completion)
        }
        let home = request.region
        let region = self.isAvoided(home) && !self.isAvoided(1 - home) ? 1 - home : home
        let start = VirtualDatabase.nanoseconds(self.now)
        let call = RoutedCall(
            span: HistoryInterval(start, start),
            method: request.kind == .get ? "GET" : "POST",
            path: self.path(of: request),
            region: Scenario.regions[region],
            isProbe: request.flow == 0 && self.scenario.probe != .none
        )
        guard let index = self.log.append(call) else { return }
        self.visits.append(Visit(region: region, start: self.now))
        let finish = { (outcome: RoutedCall.Outcome, status: Int?, succeeded: Bool) in
            guard self.log.calls[index].outcome == .open else { return }
            self.log.finish(
                index,
                at: VirtualDatabase.nanoseconds(self.now),
                outcome: outcome,
                status: status
            )
            self.visits[index].finish(at: self.now, served: succeeded && status != 404)
            completion(succeeded)
        }
        self.after(request.timeout) { finish(.abandoned, nil, false) }
        let wait =
            self.fault(Self.silences, in: region, at: self.now)?.until.map { $0 - self.now } ?? 0
        guard wait < request.timeout else { return }
        self.after(wait + 0.0005) {
            guard !self.isDead(region, at: self.now) else { return finish(.failed, 502, false) }
            self.serve(request, in: region) { finish(.responded, $0, $1) }
        }
    }

    private func serve(_ call: Request, in region: Int, then respond: @escaping (Int, Bool) -> Void)
    {
        guard call.kind != .get else {
            return respond(self.random.chance(self.deployment.missingShare) ? 404 : 200, true)
        }
        let promotedAt = (self.scenario.faults.first?.from ?? 0) + self.deployment.promotionTime
        guard region == call.region || self.now >= promotedAt else {
            return respond(self.deployment.errorStatus, false)
        }
        var request = call
        (request.region, request.timeout, request.service) = (region, 2, "api")
        self.database.send(request) {
            respond($0 ? self.deployment.successStatus : self.deployment.errorStatus, $0)
        }
    }

    /// The routed service checks its health and polls a lock.
    ///
    /// A worker does the rest.
    private func sendBackground(_ request: Request, then completion: @escaping (Bool) -> Void) {
        let flow = self.scenario.flows[request.flow]
        let isStopped =
            self.isDead(request.region, at: self.now)
            || self.fault(Self.freezes, in: request.region, at: self.now) != nil
        guard flow.ignoresFaults || !isStopped else {
            return self.after(0.001) { completion(false) }
        }
        var request = request
        request.service = [.healthCheck, .lockContender].contains(flow.role) ? "api" : "worker"
        self.database.send(request, then: completion)
    }

    private func path(of request: Request) -> String {
        let (word, number) = (self.scenario.vocabulary[request.flow], self.random.next())
        let identifier =
            switch self.deployment.identifiers {
            case .none: ""
            case .numbers: "/\(number % 500)"
            case .hashes: "/" + String(number, radix: 16)
            case .words: "/x" + String(number % 5_000, radix: 36).filter { $0.isLetter }
            }
        return self.deployment.namesOperationInQuery
            ? "/v1\(identifier)?do=\(word)" : "/v1/\(word)\(identifier)"
    }
}
