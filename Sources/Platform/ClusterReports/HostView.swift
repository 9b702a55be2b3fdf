public import CommandKit
public import ControlAPI
public import JSON

/// The hosts of an attached cluster for people; nothing for a cluster on one machine.
public struct HostView {
    private let hosts: [JSONValue]
    private let cuts: [JSONValue]
    private let style: TextStyle

    /// Of an answer that may have the member `hosts`.
    public init(_ json: JSONValue, _ style: TextStyle) {
        self.hosts = json.list("hosts")
        self.cuts = json.list("cuts")
        self.style = style
    }

    /// A row a host, and a line for each agent that is not heard and each cut.
    public func text(indent: Int = 0) -> String {
        guard !self.hosts.isEmpty else { return "" }
        var table = ReportTable(
            indent: indent,
            headings: ["host", "agents", "round trip", "clock offset from this machine"]
        )
        var troubles = ""
        for host in self.hosts {
            let agents = host.list("agents")
            let unheard = agents.filter { $0["trouble"]?.string != nil }
            let trip = host["roundTripUs"]?.uint64.map { Figures.duration($0 * 1_000) }
            table.row([
                .plain(host["host"]?.string ?? "?"),
                unheard.isEmpty
                    ? .number("\(agents.count)")
                    : .warningNumber("\(agents.count - unheard.count) of \(agents.count)"),
                .number(trip ?? "–"), Self.cell(ClockOffset(in: host)),
            ])
            troubles += unheard.map { String(repeating: " ", count: indent) + self.line($0) }
                .joined()
        }
        for cut in self.cuts {
            let names = ["from", "to", "source", "target"].map { cut[$0]?.string ?? "?" }
            troubles += self.style.red("\(names[0]) cannot reach \(names[1])")
            troubles +=
                ": \(names[2]) has no connection to \(names[3]), port \(cut["port"]?.int ?? 0)\n"
        }
        return table.rendered(self.style) + troubles
    }

    private func line(_ agent: JSONValue) -> String {
        let heard = agent["heardAgoMs"]?.uint64.map { "\(Figures.duration($0 * 1_000_000)) ago" }
        return self.style.yellow("the agent of \(agent["node"]?.string ?? "?") ")
            + "\(agent["trouble"]?.string ?? "?"); last contact: \(heard ?? "never")\n"
    }

    /// Stands out where the clocks differ for certain.
    public static func cell(_ offset: ClockOffset?) -> TableCell {
        guard let offset else { return .number("unknown") }
        return offset.isCertain ? .warningNumber(offset.text) : .number(offset.text)
    }
}
