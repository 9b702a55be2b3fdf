public import CommandKit
public import ControlAPI
public import DNSFailover
public import EventLoop
public import ExperimentMetrics
import Overload
import Primitives
import Synchronization
public import Topology

/// Routes HTTP calls to the regional copies of a service, and records them.
@MainLoop public final class ServiceRouter {
    /// The header that marks the probe's calls; the router does not forward it.
    public nonisolated static let probeHeader = "x-atoll-probe"
    public static let eventsMax = 100_000
    private static let copyCallsMax = 500_000

    /// The port on `localhost`; zero before ``start()``.
    public private(set) var port: UInt16 = 0
    /// The port for the customers of each location.
    public private(set) var locations: [(name: String, port: UInt16)] = []
    /// The index of each journey's call that its player has yet to take.
    private var journeyCalls: [RoutedCall.JourneyStep: Int] = [:]
    private var settings: RouterSettings
    private let shared: SharedRoutingState
    private let loop: EventLoop
    private var thread: ProxyThread?
    private var rates = RecentCallRates()
    private var log: RoutedCallLog
    private var routeEvents: [RouteEvent] = []
    /// The links' call counts over the last second, oldest first.
    private var samples: [(at: Nanoseconds, calls: [Int])] = []

    /// Creates a router for the copies at `ports`, by region and service.
    ///
    /// `healthPath` is the service's, and applies unless the settings have one.
    public init(
        _ settings: RouterSettings,
        topology: Topology,
        ports: [String: [String: UInt16]],
        healthPath: String?,
        on loop: EventLoop
    ) throws(ClusterError) {
        let regions = topology.routedRegions.filter { ports[$0.name]?[settings.service] != nil }
        let now = Instant(nanoseconds: loop.now)
        let router = FailoverRouter(settings.routing, regions: regions, seed: loop.now, now: now)
        let paths = settings.orderedRoutes
        let links = regions.compactMap { region -> RoutingState.Link? in
            let own = ports[region.name] ?? [:]
            let routes = paths.compactMap { path, service in
                own[service].map { (path, $0) }
            }
            return own[settings.service].map {
                .init(region: region.name, port: $0, routes: routes)
            }
        }
        var locations: [RoutingTargetRegion] = []
        for name in settings.customers.regions {
            guard let location = topology.routedRegions.first(where: { $0.name == name }) else {
                throw ClusterError(
                    "customers are in \(name), but the cluster has no such region",
                    hint: "List the cluster's regions, as in customers: {regions: [NAME]}"
                )
            }
            locations.append(location)
        }
        let customers = CustomerPopulation(
            count: settings.customers.count,
            locations: locations,
            router: router
        )
        self.shared = SharedRoutingState(
            RoutingState(
                router: router,
                links: links,
                customers: customers,
                paysDistance: settings.customers.paysDistance,
                services: Dictionary(ports.values.joined().map { ($1, $0) }) { $1 },
                queueSettings: settings.queues,
                queues: Self.makeQueues(settings.queues, ports: ports)
            )
        )
        self.log = RoutedCallLog(service: settings.service, capacity: RoutingState.callsMax)
        self.log.pathServices = settings.pathServices
        (self.settings, self.loop) = (settings, loop)
        self.settings.healthPath = settings.healthPath ?? healthPath
    }

    private static func makeQueues(_ settings: RouterQueues, ports: [String: [String: UInt16]])
        -> [UInt16: ServiceQueue]
    {
        var queues: [UInt16: ServiceQueue] = [:]
        for (service, regions) in settings.limits {
            for (region, limits) in regions {
                guard let port = ports[region]?[service] else { continue }
                queues[port] = ServiceQueue(limits, burst: Double(settings.burst) * settings.weight)
            }
        }
        return queues
    }

    public var url: String { "http://127.0.0.1:\(self.port)" }

    /// Starts to listen and to check the copies' health.
    public func start() throws(ClusterError) {
        do throws(LoopError) {
            let origin = self.loop.origin
            let thread = try ProxyThread(self.settings, shared: self.shared, clockOrigin: origin)
            (self.thread, self.port) = (thread, thread.ports[0])
            self.locations = zip(self.settings.customers.regions, thread.ports.dropFirst()).map {
                ($0, $1)
            }
        } catch {
            throw ClusterError(
                "the router cannot start: \(error.description)",
                hint: self.settings.port == nil ? "" : "Change or remove the router's port."
            )
        }
        self.takeSample()
    }

    /// Closes all connections; the calls in flight stay open in ``calls``.
    public func stop() {
        self.collect()
        self.thread = nil
    }

    // MARK: Faults and controls

    /// Sets how each region responds to calls and checks; an unlisted region is reachable.
    public func setReachability(_ regions: [ApplicationDesiredState.Region]) {
        let now = self.loop.now
        self.shared.state.withLock { state in
            for (index, link) in state.links.enumerated() {
                let desired = regions.first { $0.region == link.region }
                state.links[index].reachability = desired?.reachability ?? .reachable
                state.links[index].delay = (desired?.delayUs ?? 0) * 1_000
                guard desired?.reachability == .refused else { continue }
                for port in [link.port] + link.routes.map(\.port) {
                    state.clearQueue(port: port, now: now)
                }
            }
        }
        self.thread?.wake()
    }

    /// Drops the calls that customers have left in the queues.
    public func clearQueues() {
        let now = self.loop.now
        self.shared.state.withLock { state in
            for port in state.queues.keys { state.clearQueue(port: port, now: now) }
        }
    }

    public func setRoutingControls(off: [String]) {
        let now = self.loop.now
        self.shared.state.withLock {
            $0.updateRouter(now: now) { $0.setRoutingControls(off: off, now: $1) }
        }
    }

    // MARK: Journeys

    public func setJourneyRules(_ rules: [JourneyRule]) { self.log.journeyRules = rules }

    /// Returns the index and the region of a journey's call, once; nil if the log lacks the call.
    public func takeCall(_ step: RoutedCall.JourneyStep) -> (index: Int, region: String?)? {
        self.collect()
        return self.journeyCalls.removeValue(forKey: step).map { ($0, self.log.calls[$0].region) }
    }

    public func record(_ reply: JourneyReply, of index: Int) { self.log.record(reply, of: index) }

    /// Records a call from one region's copies to a copy in another, up to a limit.
    public func record(_ call: CopyCall) {
        if self.log.copyCalls.count < Self.copyCallsMax { self.log.copyCalls.append(call) }
    }

    /// Returns the port of the copy that serves a path in one of the router's regions.
    public func copyPort(for target: String, in region: String) -> UInt16 {
        let link = self.shared.state.withLock { $0.links.first { $0.region == region } }
        guard let link else { preconditionFailure("the router has no copy in \(region)") }
        return link.port(for: Array(target.utf8)[...])
    }

    // MARK: Observations

    /// The regions to which new connections can lead.
    public var targets: [String] {
        let now = self.loop.now
        return self.shared.state.withLock { $0.customers.cachedRegions(now: now) }
    }

    /// The router's state, with its rates since the latest reading that is a second old.
    public var status: ApplicationStatus.Router {
        self.takeSample()
        let state = self.shared.state.withLock { (router: $0.router, links: $0.links) }
        let now = self.loop.now
        var status = ApplicationStatus.Router()
        (status.url, status.service) = (self.url, self.settings.service)
        status.policy = self.settings.routing.policy.rawValue
        status.target = self.targets.first
        status.flows = self.rates.flows
        for (index, link) in state.links.enumerated() {
            var region = ApplicationStatus.RouterRegion()
            region.region = link.region
            region.healthy = state.router.isHealthy(link.region)
            region.on = state.router.isOn(link.region)
            if let first = self.samples.first, first.at < now {
                let calls = Double(link.calls - first.calls[index])
                region.callsPerSecond = calls * 1e9 / Double(now - first.at)
            }
            status.regions.append(region)
        }
        return status
    }

    /// The changes of health, controls and routes, oldest first.
    public var events: [RouteEvent] {
        self.collect()
        return self.routeEvents
    }

    /// Every call so far, including those in flight.
    public var calls: RoutedCallLog {
        self.collect()
        return self.log
    }

    private func takeSample() {
        self.collect()
        let now = self.loop.now
        self.rates.takeSample(now: now)
        self.samples.append((now, self.shared.state.withLock { $0.links.map(\.calls) }))
        self.samples.removeFirst(RecentCallRates.countExpired(self.samples.map(\.at), now: now))
    }

    private func collect() {
        guard self.thread != nil else { return }
        let (updates, events) = self.shared.state.withLock { state in
            defer { (state.updates, state.events) = ([], []) }
            return (state.updates, state.events)
        }
        self.routeEvents += events.prefix(Self.eventsMax - self.routeEvents.count)
        for update in updates {
            switch update {
            case .started(let call):
                let index = self.log.append(call)
                if let step = call.journeyStep { self.journeyCalls[step] = index }
                self.rates.add(call)
            case .openedSession(let index): self.log.markSessionStart(index)
            case .openedEventStream: self.log.hasEventStreams = true
            case .admitted(let index, let admission): self.log.record(admission, of: index)
            case .endedLate(let index, let end): self.log.lateEnds[index] = end
            case .finished(let index, let time, let outcome, let status):
                guard self.log.calls[index].outcome == .open else { continue }
                self.log.finish(index, at: time, outcome: outcome, status: status)
                self.rates.add(self.log.calls[index])
            }
        }
    }
}
