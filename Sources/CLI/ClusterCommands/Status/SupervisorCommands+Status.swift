import ClusterReports
import CommandKit
import ControlAPI
import JSON

extension SupervisorCommands {
    func showStatus() throws(ClusterError) -> Int32 {
        if self.command.hasOption("--ready") {
            return try self.callSupervisorAndPrint(SupervisorAPI.ready) { _, _ in "ready\n" }
        }
        if self.command.hasOption("--link") {
            return try self.callSupervisorAndPrint(SupervisorAPI.dashboardLink) { response, _ in
                response.link + "\n"
            }
        }
        let cluster = try self.client.cluster
        let directory = ClusterDirectory(path: cluster.directory)
        let reply = try self.callSupervisor(SupervisorAPI.status)
        // The command measures the files, so that no process of the cluster waits for a busy disk.
        let disk = DiskUsage(measuring: directory, status: reply.value)
        var view = StatusView(reply.value, self.console.style)
        view.memory = MemoryUsage(measuring: cluster, status: reply.value)
        view.clusterOption = self.command.clusterOption
        view.disk = disk
        let json = reply.json.addingMembers([
            "disk": disk.json, "memory": view.memory?.json ?? .null,
        ])
        self.console.print(json, for: self.command, or: view.text)
        return ExitCode.success
    }

    func showRouting() throws(ClusterError) -> Int32 {
        try self.callSupervisorAndPrint(SupervisorAPI.routing, text: Self.renderRouting)
    }

    private static func renderRouting(_ routing: GatewayAPI.RoutingStatus, style: TextStyle)
        -> String
    {
        let endpoint = routing.regions.isEmpty ? nil : GlobalEndpointView(routing, style).text
        let router = routing.router.map { ApplicationView.render($0, style: style) }
        return [endpoint, router].compactMap { $0 }.joined(separator: "\n")
    }

    func toggleRegionRouting() throws(ClusterError) -> Int32 {
        let request = RegionRoutingToggle {
            ($0.region, $0.on) = (self.command.positionals[0], self.command.spec.name == "route on")
            $0.force = self.command.hasOption("--force")
        }
        let reply = try self.client.callRoute(SupervisorAPI.switchRoute, request)
        let text = Self.renderRouting(reply.value, style: self.console.style)
        self.console.print(reply.json, for: self.command, or: text)
        return ExitCode.success
    }
}
