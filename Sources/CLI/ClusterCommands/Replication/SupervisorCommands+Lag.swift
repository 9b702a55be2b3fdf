import CommandKit
import ControlAPI
import JSON
import OperatingSystem

/// `atoll lag`.
extension SupervisorCommands {
    func showLag() throws(ClusterError) -> Int32 {
        var seconds: Int?
        if let text = self.command.optionValue("--window") {
            let span = try OptionValueParser.parseDuration(option: "--window", text: text)
            guard span == 10_000_000_000 || span == 60_000_000_000 else {
                throw ClusterError("--window \(text) is not supported", hint: "Use 10s or 60s.")
            }
            seconds = Int(span / 1_000_000_000)
        }
        guard self.command.hasOption("--watch") else {
            let lag = try self.fetchLag(window: seconds)
            self.console.print(lag.json, for: self.command, or: lag.text)
            return ExitCode.success
        }
        try InterruptSignal.withHandler { () throws(ClusterError) in
            while !InterruptSignal.wasReceived, try self.redrawLag(window: seconds) {
                // A signal interrupts the wait.
                if !InterruptSignal.wasReceived { poll(nil, 0, 1_000) }
            }
        }
        return ExitCode.success
    }

    /// Prints the lag over the previous output or after it; returns false if the output is closed.
    private func redrawLag(window seconds: Int?) throws(ClusterError) -> Bool {
        let lag = try self.fetchLag(window: seconds)
        guard !self.command.hasOption("--json") else {
            return self.console.print(String(decoding: lag.json.serialized(), as: UTF8.self) + "\n")
        }
        if self.console.style.width != nil { self.console.printVerbatim("\u{1B}[2J\u{1B}[H") }
        let time = LocalTimeFormat.localTime(LocalTimeFormat.now).prefix { $0 != "." }
        return self.console.print(
            self.console.style.dim("\(time) · Ctrl-C to stop") + "\n" + lag.text
        )
    }

    private func fetchLag(window seconds: Int?) throws(ClusterError) -> (
        json: JSONValue, text: String
    ) {
        let style = self.console.style
        guard self.command.hasOption("--indexes") else {
            let reply = try self.callSupervisor(SupervisorAPI.lag)
            return (reply.json, LagView(report: reply.value, style: style, seconds: seconds).text)
        }
        let reply = try self.callSupervisor(SupervisorAPI.indexLag)
        var view = LagView(
            report: .init { $0.lag = reply.value.lag },
            style: style,
            seconds: seconds
        )
        (view.isOfIndexes, view.silent) = (true, reply.value.silent)
        return (reply.json, view.text)
    }
}
