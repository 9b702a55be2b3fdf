import ClusterFiles
import ClusterProcesses
import CommandKit
import ControlAPI
import ControlServer
import EventLoop
import JSON
import Primitives
import Telemetry
import Topology
import UserText

/// Serves tables, items and the request log.
extension Supervisor {
    private static let operations: [String] = SupervisorAPI.DynamoDBRequest.operations

    func addDataRoutes(to router: inout Router) {
        let telemetry = self.telemetry
        router.add(SupervisorAPI.tables) { _, _ in await telemetry.listTables() }
        router.add(SupervisorAPI.item) { (request, _) async throws(APIError) in
            try await telemetry.inspectItem(request)
        }
        router.add(SupervisorAPI.dynamoDB) { (request, _) async throws(APIError) in
            try await self.sendDynamoDBRequest(request)
        }
        router.add(SupervisorAPI.deleteDemoTable) { (request, _) async throws(APIError) in
            try await self.deleteDemoTable(request)
            return Acknowledgment()
        }
        router.add(SupervisorAPI.requests) { (query, _) async throws(APIError) in
            try await telemetry.fetchRequestLog(query)
        }
        router.add(SupervisorAPI.requestMetrics) { (query, _) async throws(APIError) in
            try await telemetry.fetchRequestMetrics(query)
        }
    }

    /// Sends an operation through the gateway, so that histories and the audit log include it.
    ///
    /// Like Atoll's commands, it needs no signature, and no policy applies to it.
    func sendDynamoDBRequest(_ request: SupervisorAPI.DynamoDBRequest) async throws(APIError)
        -> SupervisorAPI.DynamoDBResponse
    {
        let cluster = self.cluster
        try cluster.validateRegions([request.region])
        guard Self.operations.contains(request.operation) else {
            throw APIError(
                400,
                "this route does not send the operation "
                    + "\"\(TextEscaper.escapeForTerminal(request.operation))\"",
                hint: "Use an SDK, or one of \(Self.operations.joined(separator: ", "))."
            )
        }
        var query = DynamoDBRequest(request.operation, request.request, port: cluster.ports.gateway)
        if request.viaDax {
            let caches = await self.processes.dax.fetchClusterStatuses()
            guard let cache = caches.first(where: { $0.region == request.region }) else {
                throw APIError(
                    404,
                    "there is no DAX cluster in \(request.region)",
                    hint: "Start a cluster with caches: atoll up cached"
                )
            }
            query.port = cache.port
        } else if !request.asClient {
            query.target = "/?\(GatewayAPI.dashboardParameter)=\(request.region)"
            query.isControl = true
        } else if let region = cluster.topology.presentRegions.first(where: {
            $0.name == request.region
        }) {
            query.port = cluster.ports.regions[Int(region.id.rank)]
        }
        let start = cluster.loop.now
        let result = await DynamoDBClient(cluster.http).send(query)
        return .init {
            $0.latencyUs = (cluster.loop.now - start) / 1_000
            switch result {
            case .success(let response):
                ($0.status, $0.body) = (response.status, response.json)
                $0.error = $0.body.errorName
            case .failure(let failure):
                let reason = failure == .timedOut ? "timed out" : failure.description
                $0.error = "no response from \(request.region): \(reason)"
            }
        }
    }
}
