import ControlAPI
import ControlServer
import Telemetry

extension Supervisor {
    func addRingRoutes(to router: inout Router) {
        let reporter = RingReporter(partitions: self.telemetry.partitions, changes: self.changes)
        let load = self.traffic
        router.add(SupervisorAPI.ring) { (filter, _) async throws(APIError) in
            try await reporter.reportHashRing(filter)
        }
        router.add(SupervisorAPI.locate) { (request, _) async throws(APIError) in
            try await reporter.locateKey(request)
        }
        router.add(SupervisorAPI.load) { _, _ in
            await load.outages.checkForClients()
            return load.status
        }
        router.add(SupervisorAPI.startLoad) { (request, _) async throws(APIError) in
            try await load.start(request)
        }
        router.add(SupervisorAPI.stopLoad) { _, _ in await load.stop() }
    }
}
