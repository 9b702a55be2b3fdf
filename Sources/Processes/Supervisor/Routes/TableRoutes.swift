import ClusterProcesses
import ControlAPI
import ControlServer
import JSON
import Telemetry
import Topology

extension Supervisor {
    func addTableRoutes(to router: inout Router) {
        router.add(SupervisorAPI.partitions) { (request, _) async throws(APIError) in
            try await self.telemetry.partitions.listPartitions(
                table: request.table,
                region: request.region
            )
        }
        // This route is raw because its 202 response is not an error.
        router.addRawRoute(SupervisorAPI.splitPartition) { http in
            do throws(APIError) {
                let request = try SupervisorAPI.splitPartition.decodeRequest(
                    path: http.path,
                    query: http.query,
                    body: http.body
                )
                let begun = try await self.telemetry.partitions.splitOrMerge(
                    request,
                    isMerge: false
                )
                return .control(ControlResponse(200, JSONValue(encoding: begun)))
            } catch {
                let body = error.status == 202 ? error.details : error.json
                return .control(ControlResponse(error.status, body))
            }
        }
        router.add(SupervisorAPI.mergePartitions) { (request, _) async throws(APIError) in
            try await self.telemetry.partitions.splitOrMerge(request, isMerge: true)
        }
        router.add(SupervisorAPI.daxUse) { (request, _) async throws(APIError) in
            try await self.telemetry.cacheController.reportUsage(in: request.region)
        }
        router.add(SupervisorAPI.flushDax) { (request, _) async throws(APIError) in
            try await self.telemetry.cacheController.flush(request)
        }
        router.add(SupervisorAPI.traffic) { request, _ in
            await self.telemetry.reportBillableTraffic(request)
        }
        router.add(SupervisorAPI.capacity) { (request, _) async throws(APIError) in
            let regions = request.region.map { [$0] } ?? self.cluster.regionNames
            try self.cluster.validateRegions(regions)
            let (usage, scale) = (self.telemetry.usage, self.cluster.topology.tables.capacity)
            return try await CapacityReport.handleCapacityRequest(
                to: request,
                usage: usage,
                regions: regions,
                scale: scale
            )
        }
        router.add(SupervisorAPI.collectUsage) { _, _ in
            await self.telemetry.caches.pollCounters()
            await self.telemetry.usage.collectUsageNow(includingHotKeys: false)
            return Acknowledgment()
        }
    }
}
