import ClusterFiles
import ClusterProcesses
import CommandKit
import ControlAPI
import ControlServer

extension Supervisor {
    func addStatusRoutes(to router: inout Router) {
        router.add(SupervisorAPI.status) { _, _ in await self.reporter.clusterStatus() }
        router.add(SupervisorAPI.ready) { (_, _) throws(APIError) in
            guard !self.cluster.isStopping else { throw APIError(503, "the cluster is stopping") }
            guard self.cluster.phase == .ready, !self.cluster.runState.isSettingUp else {
                throw APIError(503, "the cluster is still starting", hint: "Try again in a moment.")
            }
            return SupervisorAPI.ReadyResponse()
        }
        router.add(SupervisorAPI.dashboardLink) { _, _ in
            let port = self.cluster.ports.control
            let link = self.remote?.linkWithToken(port: port) ?? "http://127.0.0.1:\(port)"
            return SupervisorAPI.DashboardLink { $0.link = link }
        }
        router.add(SupervisorAPI.copies) { _, _ in await self.reporter.fetchRebuildProgress() }
        router.add(SupervisorAPI.dax) { _, _ in
            let clusters = await self.processes.dax.fetchClusterStatuses()
            return DaxClusterList { $0.clusters = clusters }
        }
        router.add(SupervisorAPI.application) { (_, _) async throws(APIError) in
            if let status = self.processes.application.status { return status }
            throw APIError(409, "no experiment with services is running on this cluster")
        }
        router.add(SupervisorAPI.syncApplication) { (status, _) async throws(APIError) in
            try await self.processes.application.sync(status)
        }
        router.add(SupervisorAPI.routing) { (_, _) async throws(APIError) in
            try await self.processes.routes.routingStatus()
        }
        let invalid = APIError(400, "the body must be {\"region\", \"on\"}")
        router.add(SupervisorAPI.switchRoute, invalid: { _ in invalid }) {
            (request, _) async throws(APIError) in
            try await self.processes.routes.setRegionRouting(request)
        }
    }
}
