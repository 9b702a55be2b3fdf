import ControlAPI
import DNSFailover
import ExperimentMetrics
import Overload
import Primitives
import Synchronization

/// The state that the run's thread and the proxy's thread share.
struct RoutingState: Sendable {
    /// The path from the customers to the copy in one region.
    struct Link: Sendable {
        let region: String
        let port: UInt16
        /// The ports of the services with their own paths, in the order of their precedence.
        let routes: [(path: RoutedPath, port: UInt16)]
        var reachability = ApplicationDesiredState.Reachability.reachable
        var delay: Nanoseconds = 0
        /// The number of calls that were routed to the region.
        var calls = 0

        func port(for target: ArraySlice<UInt8>) -> UInt16 {
            self.routes.first { $0.path.matches(target) }?.port ?? self.port
        }
    }

    /// The customer of a connection, and the region that the connection leads to.
    struct Route: Sendable {
        let customer: Int
        let link: Int
        var origin: RoutedCall.Origin
        let roundTrip: Nanoseconds
        /// The time after which the next response closes the connection; nil if it follows DNS.
        let closesAt: Nanoseconds?
    }

    enum CallUpdate: Sendable {
        case started(RoutedCall)
        /// A second call followed this one on its connection.
        case openedSession(index: Int)
        case openedEventStream
        case admitted(index: Int, RoutedCallLog.Admission)
        case endedLate(index: Int, RoutedCallLog.LateEnd)
        case finished(index: Int, at: Nanoseconds, outcome: RoutedCall.Outcome, status: Int?)
    }

    static let callsMax = 2_000_000
    private static let pathBytesMax = 200

    private(set) var router: FailoverRouter
    var links: [Link]
    var customers: CustomerPopulation
    let paysDistance: Bool
    /// The name of the service at each copy's port.
    let services: [UInt16: String]
    let queueSettings: RouterQueues
    /// The queues of the copies that have a capacity, by port.
    var queues: [UInt16: ServiceQueue]
    /// The latest time at which each queue dropped its calls.
    private(set) var clearedAt: [UInt16: Nanoseconds] = [:]
    /// The events that the run has yet to take.
    var events: [RouteEvent] = []
    /// The time of the DNS change that each location's customers have yet to follow.
    private(set) var pendingRedirections: [Int: Nanoseconds] = [:]
    /// The number of connections so far, by their port's location and by their client.
    private(set) var connectionCounts: [Int?: (probe: Int, other: Int)] = [:]
    /// The changes that the run has yet to apply to its log.
    ///
    /// With a shared log, the proxy would have to copy it after each of the run's snapshots.
    var updates: [CallUpdate] = []
    private(set) var callCount = 0

    /// Applies a health check or a routing control, and passes its result on to the customers.
    mutating func updateRouter(now: Nanoseconds, _ change: (inout FailoverRouter, Instant) -> Void)
    {
        let former = self.customers.advertised
        change(&self.router, Instant(nanoseconds: now))
        self.events += self.router.takeEvents()
        self.customers.follow(self.router, now: now)
        for (location, regions) in self.customers.advertised.enumerated()
        where self.callCount > 0 && !former[location].allSatisfy(regions.contains) {
            self.pendingRedirections[location] = now
        }
    }

    /// Returns the route of a connection's next call; `former` is that of its previous one.
    mutating func route(
        after former: Route?,
        location: Int?,
        request: MessageHead,
        now: Nanoseconds
    )
        -> Route
    {
        let index =
            former?.customer ?? request.journey.map { self.customers.deal($0.round, in: location) }
            ?? self.dealCustomer(in: location, isProbe: request.isProbe)
        let customer = self.customers.resolve(index, now: now)
        if var route = former, route.closesAt != nil {
            route.origin.isStuck = self.links[route.link].region != customer.region
            return route
        }
        guard let link = self.links.firstIndex(where: { $0.region == customer.region }) else {
            preconditionFailure("a service's DNS record is never empty")
        }
        let home = self.customers.locations[customer.location]
        if let changedAt = self.pendingRedirections[customer.location],
            customer.routedSince >= changedAt
        {
            self.pendingRedirections[customer.location] = nil
            self.events.append(
                RouteEvent(
                    at: Instant(nanoseconds: now),
                    .redirected,
                    customer.region,
                    origin: home.name
                )
            )
        }
        let isDistant = self.paysDistance && home.name != customer.region
        return Route(
            customer: index,
            link: link,
            origin: RoutedCall.Origin(location: home.name, routedSince: customer.routedSince),
            roundTrip: isDistant ? home.roundTrips[customer.region] ?? 0 : 0,
            closesAt: self.router.settings.keepAlive.map { now + $0 }
        )
    }

    private mutating func dealCustomer(in location: Int?, isProbe: Bool) -> Int {
        var counts = self.connectionCounts[location] ?? (probe: 0, other: 0)
        let customer = self.customers.deal(isProbe ? counts.probe : counts.other, in: location)
        if isProbe { counts.probe += 1 } else { counts.other += 1 }
        self.connectionCounts[location] = counts
        return customer
    }

    /// Records the start of a call and returns its index; `request` is nil if it was unreadable.
    mutating func startCall(_ request: MessageHead?, route: Route?, now: Nanoseconds) -> Int {
        let link = route?.link
        defer { self.callCount += 1 }
        if let link { self.links[link].calls += 1 }
        // The first call beyond the limit marks the log as full.
        guard self.callCount <= Self.callsMax else { return self.callCount }
        let path = request?.target.prefix(Self.pathBytesMax)
        var call = RoutedCall(
            span: HistoryInterval(now, now),
            method: request?.method ?? "UNKNOWN",
            path: path.map { String(decoding: $0, as: UTF8.self) } ?? "/",
            region: link.map { self.links[$0].region },
            isProbe: request?.isProbe ?? false
        )
        call.origin = route.map { route in
            var origin = route.origin
            origin.delay = route.roundTrip + self.links[route.link].delay
            return origin
        }
        call.journeyStep = request?.journey?.step
        call.isMeasurement = request?.journey?.isMeasurement ?? false
        if let link, let request {
            call.service = self.services[self.links[link].port(for: request.target)]
        }
        self.updates.append(.started(call))
        return self.callCount
    }

    /// Returns a call's wait for its turn at a copy; nil if the call is shed.
    mutating func admit(_ request: MessageHead, index: Int, port: UInt16, now: Nanoseconds)
        -> Nanoseconds?
    {
        guard self.queues[port] != nil else { return 0 }
        let wait = self.queues[port]?.admit(weight: self.queueSettings.weight(of: request), at: now)
        if index < Self.callsMax {
            self.updates.append(.admitted(index: index, wait.map { .waited($0) } ?? .shed))
        }
        return wait
    }

    /// Returns a health check's wait; a fleet that sheds calls still lets its checks through.
    mutating func admitHealthCheck(link index: Int, now: Nanoseconds) -> Nanoseconds {
        let link = self.links[index]
        guard link.reachability == .reachable else { return 0 }
        return self.queues[link.port]?.admit(weight: 1, at: now, mayShed: false) ?? 0
    }

    mutating func clearQueue(port: UInt16, now: Nanoseconds) {
        self.queues[port]?.clear()
        self.clearedAt[port] = now
    }

    mutating func recordLateEnd(_ index: Int, at time: Nanoseconds, status: Int?) {
        if index < Self.callsMax { self.updates.append(.endedLate(index: index, (time, status))) }
    }

    mutating func markSessionStart(_ index: Int) {
        if index < Self.callsMax { self.updates.append(.openedSession(index: index)) }
    }

    mutating func finishCall(
        _ index: Int,
        outcome: RoutedCall.Outcome,
        status: Int?,
        now: Nanoseconds
    ) {
        guard index < Self.callsMax else { return }
        self.updates.append(.finished(index: index, at: now, outcome: outcome, status: status))
    }
}

final class SharedRoutingState: Sendable {
    let state: Mutex<RoutingState>

    init(_ state: RoutingState) { self.state = Mutex(state) }

    func link(_ index: Int) -> RoutingState.Link { self.state.withLock { $0.links[index] } }
}
