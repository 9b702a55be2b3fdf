import ExperimentMetrics
import Primitives

/// Turns customers' requests into HTTP calls to the copies of a service, in virtual time.
///
/// A get is a static page. Customers learn whether their write took effect, whatever the status.
final class VirtualRouter: Environment {
    private(set) var log = RoutedCallLog(service: "api")
    private(set) var visits: [Visit] = []
    /// The number of calls that reported success although their write had failed.
    private(set) var droppedWrites = 0
    private var connections: [[Int]: Connection] = [:]
    private let scenario: Scenario
    private let deployment: Deployment
    private let database: VirtualDatabase
    private var random: SplitMix64

    private struct Connection {
        var region: Int
        var routedSince: Seconds = 0
        var lastCall: Seconds = 0
        var closesAt: Seconds = 0
    }

    var now: Seconds { self.database.now }
    var timers: TimerQueue { self.database.timers }

    init(_ scenario: Scenario, _ deployment: Deployment, _ database: VirtualDatabase) {
        (self.scenario, self.deployment, self.database) = (scenario, deployment, database)
        self.random = SplitMix64(seed: scenario.seed &* 613)
        if deployment.playsJourneys {
            self.log.journeyRules = scenario.flows[0].steps.indices.map {
                .init(name: "step \($0)")
            }
        }
        for session in 0..<deployment.sessionCount {
            let time = VirtualDatabase.nanoseconds(0.25 * Double(session))
            let span = HistoryInterval(time, time + 1_000)
            let login = RoutedCall(
                span: span,
                method: "POST",
                path: "/login",
                region: Scenario.regions[0],
                status: 200,
                outcome: .responded
            )
            if let index = self.log.append(login) { self.log.markSessionStart(index) }
        }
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

    private func isAvoided(_ region: Int, at time: Seconds) -> Bool {
        let time = time - self.deployment.routingDelay
        let wasLeft =
            self.deployment.hasOperator
            && self.scenario.faults.prefix(1).contains {
                $0.from <= time && self.isUnhealthy(region, at: $0.from)
            }
        return wasLeft || self.isUnhealthy(region, at: time)
            || self.fault([.evacuation], in: region, at: time) != nil
    }

    /// Returns the connection that a request's customer has now.
    private func connect(_ request: Request) -> Connection {
        let (home, count) = (request.region, self.deployment.customerCount)
        let customer = request.operationNumber % count
        let key = [request.flow, request.location, customer]
        var connection = self.connections[key] ?? Connection(region: home)
        let age = self.deployment.ttl * Double(customer) / Double(count)
        let resolve = { (time: Seconds) in
            self.isAvoided(home, at: time - age) && !self.isAvoided(1 - home, at: time - age)
                ? 1 - home : home
        }
        let isBroken =
            self.isDead(connection.region, at: connection.lastCall)
            || self.fault(Self.silences, in: connection.region, at: connection.lastCall) != nil
        if isBroken || self.now >= connection.closesAt {
            let region = resolve(self.now)
            let change = stride(from: self.now, to: connection.lastCall, by: -0.02).first {
                resolve($0) != region
            }
            if let time = change ?? (region == connection.region ? nil : connection.lastCall) {
                connection.routedSince = time
            }
            connection.region = region
            connection.closesAt = self.now + self.deployment.keepAlive
        }
        connection.lastCall = self.now
        self.connections[key] = connection
        return connection
    }

    private func makeCall(_ request: Request, on connection: Connection) -> RoutedCall {
        let start = VirtualDatabase.nanoseconds(self.now)
        var call = RoutedCall(
            span: HistoryInterval(start, start),
            method: request.kind == .get && !self.deployment.hasOnePath ? "GET" : "POST",
            path: self.deployment.hasOnePath ? "/graphql" : self.path(of: request),
            region: Scenario.regions[connection.region],
            isProbe: request.flow == 0 && self.scenario.probe != .none
        )
        call.origin = RoutedCall.Origin(
            location: Scenario.regions[request.location],
            routedSince: VirtualDatabase.nanoseconds(connection.routedSince)
        )
        if request.flow == 0, self.deployment.playsJourneys {
            call.journeyStep = .init(
                journey: 2 * request.operationNumber + request.location,
                step: request.step
            )
        }
        return call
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
        let connection = self.connect(request)
        let (call, region) = (self.makeCall(request, on: connection), connection.region)
        guard let index = self.log.append(call) else { return }
        let visit = self.visits.count
        self.visits.append(Visit(region: region, start: self.now))
        let finish = { (outcome: RoutedCall.Outcome, status: Int?, succeeded: Bool) in
            guard self.log.calls[index].outcome == .open else { return }
            self.log.finish(
                index,
                at: VirtualDatabase.nanoseconds(self.now),
                outcome: outcome,
                status: status
            )
            if call.journeyStep != nil {
                self.log.record(.init(succeeded ? .expected : .error), of: index)
            }
            self.visits[visit].finish(at: self.now, served: succeeded && status != 404)
            completion(succeeded)
        }
        self.after(request.timeout) { finish(.abandoned, nil, false) }
        let wait =
            self.fault(Self.silences, in: region, at: self.now)?.until.map { $0 - self.now } ?? 0
        guard wait < request.timeout else { return }
        let distance = region == request.location ? 0 : self.deployment.roundTrip
        self.after(wait + distance + 0.0005) {
            guard !self.isDead(region, at: self.now) else { return finish(.failed, 502, false) }
            self.serve(request, in: region) { status, result in
                let isConfirmed =
                    status == self.deployment.successStatus && call.journeyStep == nil
                    && !call.isProbe
                if result == .failed, isConfirmed, self.log.calls[index].outcome == .open,
                    self.now < self.scenario.end
                {
                    self.droppedWrites += 1
                }
                let hold = self.scenario.flows[request.flow].usualWait
                self.after(result == .done ? hold : 0) {
                    finish(.responded, status, result == .done)
                }
            }
        }
    }

    private enum Result { case done, notAttempted, failed }

    private func serve(
        _ call: Request,
        in region: Int,
        then respond: @escaping (Int, Result) -> Void
    ) {
        guard call.kind != .get else {
            return respond(self.random.chance(self.deployment.missingShare) ? 404 : 200, .done)
        }
        let promotedAt = (self.scenario.faults.first?.from ?? 0) + self.deployment.promotionTime
        guard region == call.region || self.now >= promotedAt else {
            return respond(self.deployment.errorStatus, .notAttempted)
        }
        let writer = self.deployment.forwardsWrites ? 0 : region
        let isCut =
            self.isDead(writer, at: self.now)
            || self.fault(Self.silences + [.partition], in: writer, at: self.now) != nil
        guard writer == region || !isCut else {
            return respond(self.deployment.errorStatus, .notAttempted)
        }
        var request = call
        (request.region, request.timeout, request.service) = (writer, 2, "api")
        self.database.send(request) {
            respond(
                $0 ? self.deployment.successStatus : self.deployment.errorStatus,
                $0 ? .done : .failed
            )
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
