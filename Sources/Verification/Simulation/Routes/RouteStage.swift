public import DNSFailover
public import Primitives

/// What came of asking through a global endpoint.
public struct RouteReport: Sendable {
    /// A request as its client knows it; a history tells only where it arrived.
    public struct Request: Sendable {
        public var at: Instant
        /// The region that the client is in.
        public var origin: Int
        public var isWrite: Bool
        /// Its connection failed for want of an address, so that no history has it.
        public var isUnresolved: Bool
    }

    public var requests: [Request] = []
    public var events: [RouteEvent] = []
}

/// The global endpoint of a run: the same ``Router`` as a gateway's, with virtual health checks.
final class RouteStage {
    private let errands: Errands
    private let plan: RoutePlan
    private unowned let clients: Clients
    private let names: [String]
    private var router: Router
    /// By origin: where the connections that its clients keep open lead.
    private var connected: [String?]
    private var requests: [RouteReport.Request] = []
    /// By region: how many faults keep its record empty.
    private var emptied: [Int]

    /// Begins at once.
    init(_ plan: RoutePlan, _ clients: Clients, seed: UInt64) {
        let (world, seed) = (clients.world, seed ^ 0x5207_7E53)
        let names = world.plan.regions.map(\.name)
        let links = world.plan.links
        let regions = names.indices.map { rank in
            let trips = names.indices.map { links[rank][$0].latency + links[$0][rank].latency }
            let named = Dictionary(uniqueKeysWithValues: zip(names, trips))
            return RoutedRegion(name: names[rank], rank: rank, roundTrips: named)
        }
        self.errands = Errands(clients, seed: seed)
        self.plan = plan
        self.clients = clients
        self.names = names
        self.router = Router(plan.settings, regions: regions, seed: ~seed, now: world.now)
        self.connected = names.map { _ in nil }
        self.emptied = names.map { _ in 0 }
        // Where a fault falls between two checks is chance.
        let phase = self.errands.random.below(plan.settings.interval)
        self.errands.after(phase) { [unowned self] in self.checkAll() }
        for change in plan.changes {
            self.errands.after(change.at) { [unowned self] in self.make(change) }
        }
    }

    private var now: Instant { self.errands.world.now }

    var report: RouteReport { RouteReport(requests: self.requests, events: self.router.events) }

    /// The region that an operation goes to; nil when its client finds none.
    func region(for drawn: DrawnOperation) -> Int? {
        let origin = drawn.region
        let isNew = self.errands.random.chance(self.plan.reconnectPercent, outOf: 100)
        let kept = isNew ? nil : self.connected[origin]
        let region = self.router.route(from: self.names[origin], connectedTo: kept, now: self.now)
        if !isNew { self.connected[origin] = region }
        self.requests.append(
            RouteReport.Request(
                at: self.now,
                origin: origin,
                isWrite: !drawn.kind.isGet,
                isUnresolved: region == nil
            )
        )
        return region.flatMap { self.names.firstIndex(of: $0) }
    }

    private func make(_ change: RoutePlan.Change) {
        let name = self.names[change.region]
        switch change.kind {
        case .off, .on: self.router.set(name, isOn: change.kind == .on, now: self.now)
        case .emptied, .restored:
            self.emptied[change.region] += change.kind == .emptied ? 1 : -1
            self.router.set(name, hasEmptyRecord: self.emptied[change.region] > 0, now: self.now)
        }
    }

    private func checkAll() {
        for (rank, name) in self.names.enumerated() {
            let (passed, wait) = self.check(rank)
            let timeout = self.plan.settings.timeout
            self.errands.after(min(wait, timeout)) { [unowned self] in
                self.router.checked(name, passed: passed && wait < timeout, now: self.now)
            }
        }
        self.errands.after(self.plan.settings.interval) { [unowned self] in self.checkAll() }
    }

    /// What a check that begins now is told, and after how long.
    private func check(_ region: Int) -> (passed: Bool, wait: Nanoseconds) {
        var wait: Nanoseconds = 0
        switch self.clients.endpoints[region] {
        case .refuse, .errors: return (false, 0)
        case .silent, .holding: return (false, .max)
        case .slow(let latency): wait = latency
        case nil: break
        }
        let machines = self.errands.world.machines(in: region)
        let running = machines.count { $0.isAlive && !$0.isPaused }
        if running == 0, machines.contains(where: \.isAlive) { return (false, .max) }
        return (running * 2 > machines.count, wait)
    }
}
