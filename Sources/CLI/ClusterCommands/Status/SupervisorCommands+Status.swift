import ClusterReports
import CommandKit
import ControlAPI

extension SupervisorCommands {
    func status() throws(ClusterError) -> Int32 {
        try self.show(SupervisorAPI.status) { status, style in
            var view = StatusView(status, style)
            view.hasPartitions = self.command.has("--partitions")
            view.clusterOption = self.command.clusterOption
            return view.text
        }
    }

    func route() throws(ClusterError) -> Int32 {
        try self.show(SupervisorAPI.routing) { RouteView($0, $1).text }
    }

    func switchRoute() throws(ClusterError) -> Int32 {
        let request = RouteSwitch {
            ($0.region, $0.on) = (self.command.positionals[0], self.command.spec.name == "route on")
            $0.force = self.command.has("--force")
        }
        let reply = try self.client.call(SupervisorAPI.switchRoute, request)
        let text = RouteView(reply.value, self.console.style).text
        self.console.print(reply.json, for: self.command, or: text)
        return ExitCode.success
    }
}
