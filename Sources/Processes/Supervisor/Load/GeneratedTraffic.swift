import ClusterProcesses
import CommandKit
import ControlAPI
import DNSFailover
import EventLoop
import ExperimentMetrics
import History
import LoadEngine
import Overload
import Primitives
import Topology

/// One run of `atoll load`, which keeps its rate regardless of response times.
@MainLoop final class GeneratedTraffic {
    private static let tick: Nanoseconds = .milliseconds(5)
    private static let checkIntervalMilliseconds: UInt64 = 500

    let workload: Workload
    private(set) var clients: [LoadClient] = []
    /// Selects the keys of each region's clients.
    private var keyRangeNumbers: [String: Int] = [:]
    private var settings: SupervisorAPI.LoadGeneratorRequest
    /// The regions that get clients while they hold the table; nil for all, also later ones.
    private let homes: [String]?
    /// The regions that hold the table, and are not leaving.
    private var holders: [String]
    /// The regions that got no replica at the start, and have had none since.
    private var skippedRegions: Set<String>
    private let outages: OutageMonitor
    private let processes: ClusterProcessManager
    private var cluster: ClusterContext { self.processes.cluster }
    private var timer: LoopTimer?
    /// Nil if each request is sent once, and at once.
    private let customers: GeneratedCustomers?
    /// Starts at the time of day, so that the writes of two runs have different numbers.
    private var nextWrite = LocalTimeFormat.now
    private var lastRouteEventAt: UInt64

    init(
        _ workload: Workload,
        settings: SupervisorAPI.LoadGeneratorRequest,
        homes: [String]?,
        holders: [String],
        outages: OutageMonitor,
        in processes: ClusterProcessManager
    ) {
        self.workload = workload
        self.settings = settings
        self.homes = homes
        self.holders = holders
        self.skippedRegions = Set(processes.cluster.regionNames)
        self.outages = outages
        self.processes = processes
        self.lastRouteEventAt = processes.cluster.loop.now
        self.customers = Self.makeCustomers(settings, in: processes.cluster)
        self.updateClients()
    }

    private static func makeCustomers(
        _ settings: SupervisorAPI.LoadGeneratorRequest,
        in cluster: ClusterContext
    ) -> GeneratedCustomers? {
        guard settings.capacity != nil || settings.retries != nil else { return nil }
        let regions = cluster.topology.regions.map(\.name)
        var policy = CustomerPolicy()
        policy.retries = .count(settings.retries ?? 0)
        let shedAfter = settings.shedMs.map { Nanoseconds.milliseconds(UInt64($0)) }
        for region in regions {
            policy.limits[region] = settings.capacity.map {
                .init(capacity: $0, shedAfter: shedAfter)
            }
        }
        let customers =
            GeneratedCustomers(policy, regions: regions, rate: settings.rate ?? 1, on: cluster.loop)
        customers.keepsLog = false
        return customers
    }

    var usesGlobalEndpoint: Bool {
        self.settings.failover == true && self.processes.state.globalPort != nil
    }

    /// Whether the clients of several regions write the same key.
    var sharesKeys: Bool { self.settings.hotPercent ?? 0 > 0 && self.clients.count > 1 }

    var status: SupervisorAPI.LoadGeneratorStatus {
        .init {
            $0.isRunning = self.timer != nil
            $0.settings = self.settings
            $0.hotKey = self.workload.hotKey
            $0.regions = self.clients.map { clients in
                var counts = clients.counts
                counts.servedBy = clients.servedBy
                return counts
            }
        }
    }

    func start() {
        var turn = 0
        self.timer = OpenLoopSchedule.start(
            ratesPerSecond: [self.settings.rate ?? 1],
            tick: Self.tick,
            on: self.cluster.loop
        ) { _, start in
            guard !self.cluster.isStopping else {
                self.timer.take()?.cancel()
                return
            }
            guard !self.clients.isEmpty else { return }
            turn = (turn + 1) % self.clients.count
            self.sendRequest(of: self.clients[turn], at: start)
        }
        MainLoop.startTask { await self.repeatWhileRunning(self.checkRegions) }
        MainLoop.startTask { await self.repeatWhileRunning(self.extendOwnTable) }
    }

    func stop() async {
        self.timer.take()?.cancel()
        self.customers?.stop()
        for clients in self.clients { await clients.drainAndClose() }
    }

    private func repeatWhileRunning(_ work: @MainLoop () async -> Void) async {
        while self.timer != nil {
            await self.cluster.loop.sleep(milliseconds: Self.checkIntervalMilliseconds)
            if self.timer != nil { await work() }
        }
    }

    private func rank(of region: String) -> Int {
        self.cluster.topology.regions.lastIndex { $0.name == region } ?? 0
    }

    private func sendRequest(of clients: LoadClient, at start: UInt64) {
        self.nextWrite += 1
        let (isRead, body) = self.workload.makeRandomRequest(
            inRegion: self.keyRangeNumbers[clients.home] ?? 0,
            write: self.nextWrite
        )
        if let customers = self.customers {
            let (loop, count) = (self.cluster.loop, customers.log.servers.count)
            var id = 0
            let transport = GeneratedCustomers.Transport {
                let rank = self.rank(of: clients.target)
                id = self.outages.generated.startRequest(
                    at: loop.now,
                    in: RegionRank(rank),
                    isRead: isRead
                )
                // A region that was added later shares the last queue.
                return min(rank, count - 1)
            } send: { start, _, done in
                clients.send(body, isRead: isRead, start: start) {
                    done(.init($0, response: $1, after: loop.now - start))
                }
            } record: { _, _, result in
                self.outages.generated.finishRequest(id, outcome: .init(result), at: loop.now)
            }
            return customers.beginRequest(transport)
        }
        let target = RegionRank(self.rank(of: clients.target))
        let id = self.outages.generated.startRequest(at: start, in: target, isRead: isRead)
        clients.send(body, isRead: isRead, start: self.cluster.loop.now) { outcome, _ in
            self.outages.generated.finishRequest(id, outcome: outcome, at: self.cluster.loop.now)
        }
    }

    // MARK: Regions

    private func endpoint(of region: String) -> LoadClient.Endpoint? {
        self.processes.state.regions.first { $0.name == region }.map {
            .init(region: region, port: $0.port)
        }
    }

    private func addClients(in region: String) {
        guard let endpoint = self.endpoint(of: region) else { return }
        let state = self.processes.state
        let canMove = self.settings.failover == true
        let clients = LoadClient(
            endpoint,
            routing: canMove ? state.globalPort.map { .global(port: $0) } ?? .failover : .fixed,
            timeout: canMove ? ClientAttempt.timeout : .seconds(2),
            // Clients that can move must keep sending to a silent region until they notice it.
            inFlightMax: canMove ? 1_000 : 64,
            unsent: UnsentRequestReporter(gatewayPort: state.gatewayPort, on: self.cluster.loop),
            on: self.cluster.loop
        )
        let lastNumber = self.clients.last.flatMap { self.keyRangeNumbers[$0.home] }
        self.keyRangeNumbers[region] = lastNumber.map { $0 + 1 } ?? 0
        clients.marksRequests = true
        clients.onMove = self.outages.add
        self.clients.append(clients)
    }

    private func updateFallbacks() {
        let topology = self.cluster.topology
        for clients in self.clients {
            guard let home = topology.region(named: clients.home)?.id else { continue }
            let holders = self.holders.compactMap { topology.region(named: $0) }
            let others = holders.filter { $0.id != home }.sorted {
                topology.roundTripTime(from: home, to: $0.id)
                    < topology.roundTripTime(from: home, to: $1.id)
            }
            clients.setFallbacks(others.compactMap { self.endpoint(of: $0.name) })
        }
    }

    /// Checks the regions that clients have left, or reads the global endpoint's choices.
    private func checkRegions() async {
        self.followReplicas()
        for clients in self.clients { clients.checkAvoidedRegions(self.workload.makeHealthCheck) }
        guard self.usesGlobalEndpoint, let status = try? await self.processes.routes.routingStatus()
        else { return }
        let redirections = status.events.filter {
            $0.at > self.lastRouteEventAt && RouteEvent.Kind(rawValue: $0.kind) == .redirected
        }
        self.lastRouteEventAt = redirections.last?.at ?? self.lastRouteEventAt
        for clients in self.clients {
            for event in redirections where event.from == clients.home {
                clients.recordRegion(event.region, at: event.at)
            }
            // Under a weighted policy, no single region serves the clients.
            let answer = status.answers.first { $0.from == clients.home }
            if clients.servedBy == nil, answer?.regions.count == 1, let held = answer?.held {
                clients.recordRegion(held, at: status.now)
            }
            clients.followDNS(to: answer?.regions ?? [])
        }
    }

    /// Follows the replicas and regions that are added or removed while the traffic runs.
    private func followReplicas() {
        let holders = self.outages.replicas.regions(of: self.workload.table)
        // Without a table, the requests fail as they should.
        guard !holders.isEmpty, holders != self.holders else { return }
        self.holders = holders
        self.updateClients()
    }

    /// Gives the load's own table a replica in a region that had failed or did not exist before.
    private func extendOwnTable() async {
        guard self.workload.table == Workload.ownTable else { return }
        let usable = self.outages.replicas.stayingRegions.filter { !self.outages.isFailed($0) }
        // A region that is added gets the tables that are already global by itself.
        let missing = usable.filter {
            !self.holders.contains($0)
                && (self.skippedRegions.contains($0)
                    || self.homes == nil && self.holders.count == 1)
        }
        guard let region = missing.first, let source = usable.first(where: self.holders.contains)
        else { return }
        _ = await self.processes.regionClient.updateReplica(
            of: Workload.ownTable,
            action: "Create",
            in: region,
            via: source
        )
    }

    /// Gives each holder its clients, and ends those of a region that gives up the table.
    private func updateClients() {
        self.skippedRegions.subtract(self.holders)
        for clients in self.clients where !self.holders.contains(clients.home) {
            self.clients.removeAll { $0 === clients }
            MainLoop.startTask { await clients.drainAndClose() }
        }
        for region in self.holders
        where self.homes?.contains(region) ?? true
            && !self.clients.contains(where: { $0.home == region })
        {
            self.addClients(in: region)
        }
        self.settings.regions = self.clients.map(\.home)
        self.updateFallbacks()
    }
}
