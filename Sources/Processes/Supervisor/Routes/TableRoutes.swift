import ClusterProcesses
import ControlAPI
import ControlServer
import HTTP
import JSON
import Telemetry
import Topology

extension Supervisor {
    func addTableRoutes(to router: inout Router) {
        router.addUntyped(.get, "/v1/partitions") { request in
            await self.telemetry.partitions.list(
                table: request.value("table"),
                region: request.value("region")
            )
        }
        router.addUntyped(.post, "/v1/partitions/split") { request in
            await self.telemetry.partitions.reshape(request.json, isMerge: false)
        }
        router.addUntyped(.post, "/v1/partitions/merge") { request in
            await self.telemetry.partitions.reshape(request.json, isMerge: true)
        }
        router.addUntyped(.get, "/v1/dax/use") { request in
            await self.telemetry.cacheDesk.use(in: request.value("region"))
        }
        router.addUntyped(.post, "/v1/dax/flush") { request in
            await self.telemetry.cacheDesk.flush(request.json)
        }
        router.addUntyped(.get, "/v1/traffic") { request in
            ControlAnswer(200, await self.telemetry.traffic(request))
        }
        router.addUntyped(.get, "/v1/capacity") { request in
            let regions = request.value("region").map { [$0] } ?? self.cluster.regionNames
            if let error = self.cluster.unknown(regions) { return error }
            let scale = self.cluster.topology.tables.capacity
            return await CapacityReport.answer(
                request,
                self.telemetry.usage,
                regions: regions,
                scale: scale
            )
        }
        router.addUntyped(.post, "/v1/usage/collect") { _ in
            await self.telemetry.caches.count()
            await self.telemetry.usage.collect(withKeys: false)
            return ControlAnswer(200, ["ok": true])
        }
    }
}
