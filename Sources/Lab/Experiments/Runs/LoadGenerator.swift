import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import JSON
import LoadEngine
import Overload
import Primitives
import TableTemplates

extension GeneratedLoadPlan {
    /// `us-east-1 200/s, eu-west-1 50/s`.
    var text: String {
        self.rates.map { "\($0.region) \($0.perSecond)/s" }.joined(separator: ", ")
    }

    /// Returns the key of the item named `text`, in the key schema of the load's table.
    fileprivate func primaryKey(for text: String) -> JSONValue {
        guard let table = self.definitions.first?.request else {
            return ["pk": ["S": .string(text)]]
        }
        let names = table.arrayMember("KeySchema").map { $0["AttributeName"] }
        // Twenty digits are both a number and Base64.
        let digits = String(XXHash64.hash(Array(text.utf8)) | 3 << 62)
        var key: JSONValue = [:]
        for definition in table.arrayMember("AttributeDefinitions")
        where names.contains(definition["AttributeName"]) {
            let type = definition["AttributeType"]?.string ?? "S"
            key[definition["AttributeName"]?.string ?? ""] = .object([
                .init(type, .string(type == "S" ? text : digits))
            ])
        }
        return key
    }

    /// Describes one of the load's tables.
    func tableCreationPlan(_ name: String, in regions: [String]) -> TableCreationPlan {
        var table = TableCreationPlan(name, key: "pk", in: regions)
        if !self.triggers.isEmpty {
            table.request["StreamSpecification"] = [
                "StreamEnabled": true, "StreamViewType": "NEW_AND_OLD_IMAGES",
            ]
        }
        return table
    }
}

/// Generates an open-loop load: requests start on schedule, however slow the responses are.
///
/// A closed loop would measure one failure where many users had one. Latency therefore counts from
/// each request's intended start, and requests beyond the concurrency limit count as failed.
@MainLoop final class LoadGenerator {
    nonisolated static let table = "atoll-load"
    /// The limit on one region's requests in flight, beyond which new ones fail.
    private static let inFlightMax = 2_000

    private let loop: EventLoop
    private let workloads: [RegionWorkload]
    private let endpoints: [LoadGeneratorEndpoint]
    private var timer: LoopTimer?
    /// Nil if each request is sent once, and at once.
    let customers: GeneratedCustomers?
    /// The clients' cache accesses so far.
    private(set) var caches = CacheAccessLog()

    /// Creates the clients, and throws if the cluster lacks a cache that they must use.
    init(
        _ plan: GeneratedLoadPlan,
        _ cluster: ClusterState,
        cachedIn cached: [String],
        through globalPort: UInt16?,
        policy: CustomerPolicy?,
        on loop: EventLoop
    ) throws(ClusterError) {
        let unsent = UnsentRequestReporter(gatewayPort: cluster.gatewayPort, on: loop)
        var endpoints: [LoadGeneratorEndpoint] = []
        for (rank, region) in cluster.regions.enumerated() {
            let isCache = cached.contains(region.name)
            let port = isCache ? cluster.dax.first { $0.region == region.name }?.port : region.port
            guard let port = globalPort ?? port else {
                throw ClusterError(
                    "the load needs a cache, but \(cluster.name) has none in \(region.name)",
                    hint: "Omit --cluster, or start a cluster with caches: atoll up cached"
                )
            }
            let makeClient = { @MainLoop in
                let client = LoadClient(
                    .init(region: region.name, port: port),
                    routing: globalPort.map { .global(port: $0) } ?? .fixed,
                    timeout: ClientAttempt.timeout,
                    inFlightMax: Self.inFlightMax,
                    unsent: isCache ? nil : unsent,
                    on: loop
                )
                client.alwaysNamesRegion = true
                return client
            }
            endpoints.append(
                .init(
                    region: region.name,
                    rank: UInt8(rank),
                    isCache: isCache,
                    makeClient: makeClient
                )
            )
        }
        self.loop = loop
        self.endpoints = endpoints
        self.workloads = plan.rates.compactMap { region, rate in
            endpoints.first { $0.region == region }.map {
                RegionWorkload(plan, at: $0, rate: Int(rate), on: loop)
            }
        }
        self.customers = policy.map {
            GeneratedCustomers($0, regions: endpoints.map(\.region), rate: plan.total, on: loop)
        }
        for workload in self.workloads {
            workload.customers = self.customers
            workload.onCacheAccess = { [weak self] in self?.caches.accesses.append($0) }
        }
    }

    func start() {
        let (run, rates) = (self.loop.now / 1_000_000, self.workloads.map(\.rate))
        for workload in self.workloads { workload.run = run }
        self.timer = OpenLoopSchedule.start(
            ratesPerSecond: rates,
            tick: 1_000_000,
            surges: { self.customers?.log.schedule?.surges ?? [] },
            on: self.loop
        ) { self.workloads[$0].sendRequest(at: $1) }
    }

    /// Takes note of the regions that a global endpoint gives the clients of each region.
    func follow(_ status: GatewayAPI.RoutingStatus) {
        for workload in self.workloads {
            let answer = status.answers.first { $0.from == workload.endpoint.region }
            let region = answer?.held ?? answer?.regions.first
            workload.routedRank = self.endpoints.first { $0.region == region }?.rank
        }
    }

    /// Makes clients read the first table and write to all.
    func setTables(_ tables: [String]) {
        for workload in self.workloads { workload.tables = tables }
    }

    /// Moves a region's clients to another region; requests in flight are unaffected.
    func failOver(from: String, to: String) throws(ClusterError) {
        let moving = self.workloads.filter { $0.endpoint.region == from }
        guard let endpoint = self.endpoints.first(where: { $0.region == to }), !moving.isEmpty
        else { throw ClusterError("cannot fail clients over from \(from) to \(to)", hint: "") }
        for workload in moving { workload.switchEndpoint(to: endpoint) }
        self.caches.failovers.append((self.loop.now, endpoint.rank))
    }

    /// The requests so far.
    var attempts: [ClientAttempt] { self.workloads.flatMap(\.attempts) }

    /// Stops sending, and waits for requests in flight to finish or time out.
    func stop() async -> [ClientAttempt] {
        self.timer?.cancel()
        self.customers?.stop()
        await self.loop.sleep(milliseconds: ClientAttempt.timeout / 1_000_000 + 50)
        return self.workloads.flatMap { $0.finish() }
    }
}

/// The endpoint of a region's clients: the region's own, its cache's, or the global one.
private struct LoadGeneratorEndpoint {
    var region: String
    var rank: UInt8
    var isCache: Bool
    var makeClient: @MainLoop () -> LoadClient
}

/// Chooses the requests of one region's clients, and records their outcomes.
@MainLoop private final class RegionWorkload {
    private let loop: EventLoop
    private let plan: GeneratedLoadPlan
    /// The clients' home region.
    private let region: String
    private(set) var endpoint: LoadGeneratorEndpoint
    var onCacheAccess: (CacheAccessLog.Access) -> Void = { _ in }
    var customers: GeneratedCustomers?
    /// The region to which a global endpoint sends these clients, as far as it is known.
    var routedRank: UInt8?
    let rate: Int
    /// Tells this run's writes from those of others in the same cluster.
    var run: UInt64 = 0
    private var count = 0
    private var writeCount: UInt64 = 0
    var tables: [String]
    private var random: SplitMix64
    private var client: LoadClient
    private(set) var attempts: [ClientAttempt] = []

    init(
        _ plan: GeneratedLoadPlan,
        at endpoint: LoadGeneratorEndpoint,
        rate: Int,
        on loop: EventLoop
    ) {
        self.plan = plan
        self.tables = [plan.table]
        self.region = endpoint.region
        self.endpoint = endpoint
        self.client = endpoint.makeClient()
        self.rate = rate
        self.loop = loop
        self.random = SplitMix64(seed: UInt64(endpoint.rank) + 1)
    }

    func switchEndpoint(to endpoint: LoadGeneratorEndpoint) {
        self.endpoint = endpoint
        self.client.close()
        self.client = endpoint.makeClient()
    }

    private func nextKey(isRead: Bool) -> String {
        let number = self.random.next()
        guard self.plan.items == .new else {
            let number = number % UInt64(self.plan.itemCount(of: self.region))
            return self.plan.items == .shared ? "\(number)" : "\(self.region)-\(number)"
        }
        if !isRead { self.writeCount += 1 }
        let index = isRead ? 1 + number % max(1, self.writeCount) : self.writeCount
        return "\(self.region)-\(self.run)-\(index)"
    }

    func sendRequest(at start: UInt64) {
        let mayWrite = self.plan.writers?.contains(self.region) ?? true
        let isRead = self.random.next() % 100 < UInt64(self.plan.reads) || !mayWrite
        let key = self.nextKey(isRead: isRead)
        let kind: RequestKind = isRead ? .getItem : .putItem
        if let customers = self.customers {
            return customers.beginRequest(self.makeTransport(key: key, kind: kind))
        }
        let index = self.attempts.count
        self.attempts.append(ClientAttempt(start: start, region: self.endpoint.rank, kind: kind))
        self.send(key: key, isRead: isRead, start: start) { outcome, reply in
            self.attempts[index].end = reply == nil && outcome == .failed ? start : self.loop.now
            self.attempts[index].outcome = outcome
        }
    }

    private func makeTransport(key: String, kind: RequestKind) -> GeneratedCustomers.Transport {
        var rank = self.endpoint.rank
        return GeneratedCustomers.Transport {
            rank = self.endpoint.rank
            return Int(self.routedRank ?? rank)
        } send: { start, _, done in
            self.send(key: key, isRead: kind.isRead, start: start) { outcome, reply in
                done(.init(outcome, response: reply, after: self.loop.now - start))
            }
        } record: { start, _, result in
            let end = self.loop.now
            self.attempts.append(
                .init(start: start, end: end, region: rank, kind: kind, outcome: .init(result))
            )
        }
    }

    /// Sends one attempt; a write to several tables succeeds only if all of them accept it.
    private func send(
        key: String,
        isRead: Bool,
        start: UInt64,
        done: @escaping (ClientAttempt.Outcome, ReceivedResponse?) -> Void
    ) {
        self.count += 1
        let name = "\(self.region)#\(self.run)-\(self.count)"
        let attributes = self.plan.primaryKey(for: key)
        var body: JSONValue =
            isRead
            ? ["Key": attributes] : ["Item": attributes.addingMembers(["w": ["S": .string(name)]])]
        if isRead, self.plan.readsStrongly { body["ConsistentRead"] = true }
        let endpoint = self.endpoint
        guard !self.client.isFull else {
            self.client.countUnsent()
            return done(.failed, nil)
        }
        let tables = self.tables.prefix(isRead ? 1 : .max)
        var open = tables.count
        var worst: (outcome: ClientAttempt.Outcome, reply: ReceivedResponse?) = (.served, nil)
        for table in tables {
            let isOwn = self.plan.reconnects > 0 && self.random.next() % 100 < self.plan.reconnects
            self.client.send(
                body.addingMembers(["TableName": .string(table)]),
                isRead: isRead,
                start: start,
                usesOwnConnection: isOwn
            ) { outcome, reply in
                let response: ClientAttempt.Outcome =
                    reply.map { $0.status == 200 || $0.isConflict ? .served : .failed } ?? outcome
                if endpoint.isCache, let reply, reply.status == 200 {
                    self.onCacheAccess(
                        CacheAccessLog.Access(
                            !isRead ? .write : reply.isHit ? .hit : .miss,
                            HistoryInterval(start, self.loop.now),
                            in: endpoint.rank,
                            item: "\(table)/\(key)",
                            write: isRead ? reply.write : name
                        )
                    )
                }
                open -= 1
                if response.rawValue > worst.outcome.rawValue { worst = (response, reply) }
                if open == 0 { done(worst.outcome, worst.reply) }
            }
        }
    }

    func finish() -> [ClientAttempt] {
        self.client.close()
        return self.attempts
    }
}
