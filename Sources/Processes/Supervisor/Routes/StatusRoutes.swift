import ClusterProcesses
import ControlAPI
import ControlServer

extension Supervisor {
    func addStatusRoutes(to router: inout Router) {
        router.add(SupervisorAPI.status) { _, _ in await self.reporter.status() }
        router.add(SupervisorAPI.copies) { _, _ in await self.reporter.rebuildStatus() }
        router.add(SupervisorAPI.dax) { _, _ in
            let clusters = await self.processes.dax.status()
            return DaxClusterList { $0.clusters = clusters }
        }
        router.add(SupervisorAPI.routing) { (_, _) async throws(APIError) in
            try await self.processes.routes.report()
        }
        let invalid = APIError(400, "the body must be {\"region\", \"on\"}")
        router.add(SupervisorAPI.switchRoute, invalid: { _ in invalid }) {
            (request, _) async throws(APIError) in try await self.processes.routes.switchRegion(request)
        }
    }
}
