import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import Faults
import JSON
import Overload
import Primitives
import UserText

/// Starts and stops the traffic of `atoll load`.
@MainLoop final class TrafficGenerator {
    private static let rateMax = 5_000
    /// Creating a table in ten regions takes a few seconds, unless a fault holds it up.
    private static let preparationTimeout = Nanoseconds.seconds(20)

    let outages: OutageMonitor
    private let processes: ClusterProcessManager
    private var cluster: ClusterContext { self.processes.cluster }
    /// Serializes starts and stops.
    private let startStopLock = AsyncMutex()
    /// Serializes the changes to tables, for which neither a stop nor a result waits.
    private let preparationLock = AsyncMutex()
    /// The number of stops, each of which cancels the starts that still prepare their table.
    private var stopCount = 0
    /// The running traffic, or else the latest.
    private var traffic: GeneratedTraffic?

    init(_ faults: FaultController) {
        self.processes = faults.processes
        self.outages = OutageMonitor(faults)
    }

    var status: SupervisorAPI.LoadGeneratorStatus {
        var status = self.traffic?.status ?? .init()
        status.outages = self.outages.results
        return status
    }

    /// Starts or replaces the traffic; a rejected request leaves the running traffic unchanged.
    func start(_ request: SupervisorAPI.LoadGeneratorRequest) async throws(APIError)
        -> SupervisorAPI.LoadGeneratorStatus
    {
        let (rate, reads, hot) = (
            request.rate ?? 100, request.readPercent ?? 50, request.hotPercent ?? 0
        )
        guard (1...Self.rateMax).contains(rate) else {
            throw APIError(400, "the rate must be from 1 to \(Self.rateMax) requests per second")
        }
        guard [reads, hot].allSatisfy((0...100).contains) else {
            throw APIError(400, "a share must be from 0 to 100 percent")
        }
        try self.validateQueue(of: request)
        try self.cluster.validateRegions(request.regions ?? self.cluster.regionNames)
        let found = try await self.waitForTable(of: request)
        await self.startStopLock.lock()
        defer { self.startStopLock.unlock() }
        await self.traffic?.stop()
        let workload = Workload(found.description, readPercent: reads, hotPercent: hot)
        let settings = SupervisorAPI.LoadGeneratorRequest {
            ($0.rate, $0.readPercent, $0.hotPercent) = (rate, reads, hot)
            $0.table = workload.table
            $0.failover = request.failover ?? false
            ($0.capacity, $0.shedMs, $0.retries) = (
                request.capacity, request.shedMs, request.retries
            )
        }
        let traffic = GeneratedTraffic(
            workload,
            settings: settings,
            homes: request.regions ?? (request.failover == true ? nil : self.cluster.regionNames),
            holders: found.holders,
            outages: self.outages,
            in: self.processes
        )
        self.traffic = traffic
        self.outages.load = traffic
        traffic.start()
        return self.status
    }

    private func validateQueue(of request: SupervisorAPI.LoadGeneratorRequest) throws(APIError) {
        guard (0...CustomerBackoff.retriesMax).contains(request.retries ?? 0) else {
            throw APIError(400, "retries must be from 0 to \(CustomerBackoff.retriesMax)")
        }
        guard request.capacity ?? 1 > 0, (0...60_000).contains(request.shedMs ?? 0),
            request.capacity != nil || request.shedMs == nil
        else {
            throw APIError(400, "a queue needs a capacity above 0, and a shedMs of up to 60000")
        }
        guard
            request.capacity == nil || request.failover != true
                || self.processes.state.globalPort == nil
        else {
            throw APIError(400, "clients of a global endpoint cannot have a capacity here")
        }
    }

    func stop() async -> SupervisorAPI.LoadGeneratorStatus {
        self.stopCount += 1
        await self.startStopLock.lock()
        defer { self.startStopLock.unlock() }
        await self.traffic?.stop()
        self.outages.load = nil
        return self.status
    }

    // MARK: The table

    private typealias PreparedTable = (description: JSONValue, holders: [String])

    /// Prepares the table, unless that takes too long or the load is stopped meanwhile.
    private func waitForTable(of request: SupervisorAPI.LoadGeneratorRequest)
        async throws(APIError) -> PreparedTable
    {
        let stopCount = self.stopCount
        var result: Result<PreparedTable, ClusterError>?
        MainLoop.startTask {
            await self.preparationLock.lock()
            defer { self.preparationLock.unlock() }
            do throws(ClusterError) {
                let table = try await self.prepareTable(for: request)
                await self.outages.replicas.refresh()
                result = .success(table)
            } catch { result = .failure(error) }
        }
        _ = await self.cluster.loop.retry(for: Self.preparationTimeout, every: 10) {
            result != nil || self.stopCount != stopCount ? true : nil
        }
        guard self.stopCount == stopCount else {
            throw APIError(409, "the load was stopped before it began")
        }
        switch result {
        case .success(let table): return table
        case .failure(let error): throw APIError(409, error.message, hint: error.hint)
        case nil:
            let hint = "A fault may delay it. List them: atoll faults"
            throw APIError(409, "the load's table is not ready", hint: hint)
        }
    }

    /// Finds the table and its regions; only the load's own table is created or extended.
    private func prepareTable(for request: SupervisorAPI.LoadGeneratorRequest)
        async throws(ClusterError) -> PreparedTable
    {
        let client = TableClient(self.processes.state, on: self.cluster.loop)
        let name = request.table ?? Workload.ownTable
        // A failed region would hold up every step, so it gets its replica after the heal.
        let healthy = self.outages.replicas.stayingRegions.filter { !self.outages.isFailed($0) }
        let usable = healthy.isEmpty ? self.cluster.regionNames : healthy
        let wanted = usable.filter { request.regions?.contains($0) != false }
        var found: (description: JSONValue, home: String)?
        var failure: ClusterError?
        for region in wanted + usable.filter({ !wanted.contains($0) }) where found == nil {
            do throws(ClusterError) {
                found = try await client.findTable(name, in: region).map { ($0, region) }
            } catch { failure = error }
        }
        let isElsewhere = !self.outages.replicas.regions(of: name).isEmpty
        if found == nil, failure == nil, name == Workload.ownTable, !isElsewhere {
            let home = wanted.first ?? usable[0]
            found = try await client.callOperation("CreateTable", Self.definition, in: home)[
                "TableDescription"
            ].map { ($0, home) }
        }
        let hint = "List the tables: atoll tables"
        guard let (description, home) = found else {
            let problem = isElsewhere ? "only a failed region has the table" : "there is no table"
            let text = "\(problem) \(TextEscaper.escapeForTerminal(name))"
            throw failure ?? ClusterError(text, hint: hint)
        }
        var holders =
            [home] + description.arrayMember("Replicas").compactMap { $0["RegionName"]?.string }
        if name == Workload.ownTable {
            try await client.waitUntilActive(name, in: home, replicas: [])
            // Every region gets a replica, so that traffic in one region shows replication too.
            for region in usable where !holders.contains(region) {
                let action = CreateReplicaActionBuilder.makeCreateAction(
                    in: region,
                    of: description
                )
                let update: JSONValue = ["TableName": .string(name), "ReplicaUpdates": [action]]
                _ = try await client.callOperation("UpdateTable", update, in: home)
                try await client.waitUntilActive(name, in: home, replicas: [region])
                try await client.waitUntilActive(name, in: region, replicas: [])
                holders.append(region)
            }
        }
        if let missing = request.regions?.first(where: { !holders.contains($0) }) {
            throw ClusterError("\(name) has no replica in \(missing)", hint: hint)
        }
        return (description, self.outages.replicas.stayingRegions.filter(holders.contains))
    }

    private static let definition: JSONValue = [
        "TableName": .string(Workload.ownTable), "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [["AttributeName": "id", "KeyType": "HASH"]],
        "AttributeDefinitions": [["AttributeName": "id", "AttributeType": "S"]],
    ]
}
