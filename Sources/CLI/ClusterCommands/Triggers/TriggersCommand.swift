import ClusterFiles
import CommandKit
import Glibc
import JSON

/// `atoll triggers`.
struct TriggersCommand {
    let command: ParsedCommand
    let console: Console
    let client: ControlClient

    func run() throws(ClusterError) -> Int32 {
        let view = TriggerView(style: self.console.style)
        let json = try self.client.ask("GET", "/v1/triggers")
        guard self.command.has("--follow") else {
            let functions = FunctionFolder(ClusterDirectory(path: self.client.cluster.directory))
            self.console.print(json, for: self.command, or: view.list(json, logs: functions.log))
            return ExitCode.done
        }
        var known = Set(json.list("calls").map { $0.serialized() })
        while true {
            usleep(300_000)
            let calls = try self.client.ask("GET", "/v1/triggers").list("calls")
            for call in calls where !known.contains(call.serialized()) {
                if self.command.has("--json") {
                    self.console.print(String(decoding: call.serialized(), as: UTF8.self) + "\n")
                } else {
                    self.console.print(view.line(call))
                }
            }
            known = Set(calls.map { $0.serialized() })
        }
    }
}
