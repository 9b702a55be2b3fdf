import ClusterProcesses
import CommandKit
import ControlAPI
import Faults
import JSON
import UserText

/// Starts and stops the traffic of `atoll load`.
@MainLoop final class TrafficGenerator {
    private static let rateMax = 5_000

    let outages: OutageMonitor
    private let processes: ClusterProcessManager
    private var cluster: ClusterContext { self.processes.cluster }
    /// Serializes starts and stops.
    private let startStopLock = AsyncMutex()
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
        try self.cluster.validateRegions(request.regions ?? self.cluster.regionNames)
        await self.startStopLock.lock()
        defer { self.startStopLock.unlock() }
        let found: (description: JSONValue, regions: [String])
        do throws(ClusterError) { found = try await self.prepareTable(for: request) } catch {
            throw APIError(409, error.message, hint: error.hint)
        }
        await self.stopAndDrain()
        let workload = Workload(found.description, readPercent: reads, hotPercent: hot)
        let settings = SupervisorAPI.LoadGeneratorRequest {
            ($0.rate, $0.readPercent, $0.hotPercent) = (rate, reads, hot)
            ($0.table, $0.regions) = (workload.table, found.regions)
            $0.failover = request.failover ?? false
        }
        let traffic = GeneratedTraffic(
            workload,
            settings: settings,
            table: found.description,
            usesNewRegions: request.failover == true && request.regions == nil,
            in: self.processes
        )
        self.traffic = traffic
        await self.outages.startWatching(traffic)
        traffic.start()
        return self.status
    }

    func stop() async -> SupervisorAPI.LoadGeneratorStatus {
        await self.startStopLock.lock()
        defer { self.startStopLock.unlock() }
        await self.stopAndDrain()
        return self.status
    }

    private func stopAndDrain() async {
        await self.traffic?.stop()
        await self.outages.stopWatching()
    }

    /// Finds the table and its regions; only the load's own table is created or extended.
    private func prepareTable(for request: SupervisorAPI.LoadGeneratorRequest)
        async throws(ClusterError)
        -> (JSONValue, [String])
    {
        let client = TableClient(self.processes.state, on: self.cluster.loop)
        let name = request.table ?? Workload.ownTable
        let wanted = self.cluster.regionNames.filter { request.regions?.contains($0) != false }
        var found: (description: JSONValue, home: String)?
        var failure: ClusterError?
        for region in wanted + self.cluster.regionNames.filter({ !wanted.contains($0) })
        where found == nil {
            do throws(ClusterError) {
                found = try await client.findTable(name, in: region).map { ($0, region) }
            } catch { failure = error }
        }
        if found == nil, failure == nil, name == Workload.ownTable, let home = wanted.first {
            found = try await client.callOperation("CreateTable", Self.definition, in: home)[
                "TableDescription"
            ].map { ($0, home) }
        }
        let hint = "List the tables: atoll tables"
        guard let (description, home) = found else {
            throw failure
                ?? ClusterError(
                    "there is no table \(TextEscaper.escapeForTerminal(name))",
                    hint: hint
                )
        }
        let holders =
            [home] + description.arrayMember("Replicas").compactMap { $0["RegionName"]?.string }
        guard name == Workload.ownTable else {
            if let missing = request.regions?.first(where: { !holders.contains($0) }) {
                throw ClusterError("\(name) has no replica in \(missing)", hint: hint)
            }
            return (description, wanted.filter(holders.contains))
        }
        try await client.waitUntilActive(name, in: home, replicas: [])
        // Every region gets a replica, so that traffic in one region shows replication too.
        for region in self.cluster.regionNames where !holders.contains(region) {
            let update: JSONValue = [
                "TableName": .string(name),
                "ReplicaUpdates": [
                    CreateReplicaActionBuilder.makeCreateAction(in: region, of: description)
                ],
            ]
            _ = try await client.callOperation("UpdateTable", update, in: home)
            try await client.waitUntilActive(name, in: home, replicas: [region])
            try await client.waitUntilActive(name, in: region, replicas: [])
        }
        return (try await client.findTable(name, in: home) ?? description, wanted)
    }

    private static let definition: JSONValue = [
        "TableName": .string(Workload.ownTable), "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [["AttributeName": "id", "KeyType": "HASH"]],
        "AttributeDefinitions": [["AttributeName": "id", "AttributeType": "S"]],
    ]
}
