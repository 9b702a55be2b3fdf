import ClusterFiles
import CommandKit
import ControlAPI
import Glibc
import JSON

/// Runs `atoll triggers`.
struct TriggersCommand {
    let command: ParsedCommand
    let console: Console
    let client: ControlClient

    func run() throws(ClusterError) -> Int32 {
        let view = TriggerView(style: self.console.style)
        let reply = try self.client.call(SupervisorAPI.triggers)
        guard self.command.has("--follow") else {
            let functions = FunctionFolder(ClusterDirectory(path: self.client.cluster.directory))
            let text = view.list(reply.value.triggers, logs: functions.log)
            self.console.print(reply.json, for: self.command, or: text)
            return ExitCode.success
        }
        func line(_ call: NodeAPI.TriggerCall) -> String {
            String(decoding: JSONValue(encoding: call).serialized(), as: UTF8.self) + "\n"
        }
        var known = Set(reply.value.calls.map(line))
        while true {
            usleep(300_000)
            let calls = try self.client.call(SupervisorAPI.triggers).value.calls
            for call in calls where !known.contains(line(call)) {
                self.console.print(self.command.has("--json") ? line(call) : view.line(call))
            }
            known = Set(calls.map(line))
        }
    }
}
