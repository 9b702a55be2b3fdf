import ClusterReports
import CommandKit
import JSON

extension SupervisorCommands {
    func status() throws(ClusterError) -> Int32 {
        try self.show("/v1/status") { json, style in
            var view = StatusView(json, style)
            view.hasPartitions = self.command.has("--partitions")
            view.choice = self.command.choice
            return view.text
        }
    }

    func route() throws(ClusterError) -> Int32 {
        try self.show("/v1/route") { RouteView(json: $0, style: $1).text }
    }

    func switchRoute() throws(ClusterError) -> Int32 {
        let body: JSONValue = [
            "region": .string(self.command.positionals[0]),
            "on": .bool(self.command.spec.name == "route on"),
            "force": .bool(self.command.has("--force")),
        ]
        let json = try self.client.ask("POST", "/v1/route", body)
        let text = RouteView(json: json, style: self.console.style).text
        self.console.print(json, for: self.command, or: text)
        return ExitCode.done
    }
}
