public import CommandKit
public import ControlAPI

/// Renders the hosts of an attached cluster; the text is empty for a cluster on one machine.
public struct HostView {
    private let hosts: [HostStatus]
    private let cuts: [ClusterStatus.Cut]
    private let style: TextStyle

    public init(_ hosts: [HostStatus], cuts: [ClusterStatus.Cut] = [], _ style: TextStyle) {
        (self.hosts, self.cuts, self.style) = (hosts, cuts, style)
    }

    /// Returns a row per host, and a line for each unreachable agent and each network partition.
    public func text(indent: Int = 0) -> String {
        guard !self.hosts.isEmpty else { return "" }
        var table = ReportTable(
            indent: indent,
            headings: ["host", "agents", "round trip", "clock offset from this machine"]
        )
        var troubles = ""
        for host in self.hosts {
            let agents = host.agents
            let unheard = agents.filter { $0.trouble != nil }
            let trip = host.roundTripUs.map { Figures.duration($0 * 1_000) }
            table.row([
                .plain(host.host),
                unheard.isEmpty
                    ? .number("\(agents.count)")
                    : .warningNumber("\(agents.count - unheard.count) of \(agents.count)"),
                .number(trip ?? "–"), Self.cell(ClockOffset(host.clockOffsetNs, host.clockErrorNs)),
            ])
            troubles += unheard.map { String(repeating: " ", count: indent) + self.line($0) }
                .joined()
        }
        for cut in self.cuts {
            troubles += self.style.red("\(cut.from) cannot reach \(cut.to)")
            troubles += ": \(cut.source) has no connection to \(cut.target), port \(cut.port)\n"
        }
        return table.rendered(self.style) + troubles
    }

    private func line(_ agent: HostStatus.Agent) -> String {
        let heard = agent.heardAgoMs.map { "\(Figures.duration($0 * 1_000_000)) ago" }
        return self.style.yellow("the agent of \(agent.node) ")
            + "\(agent.trouble ?? "?"); last contact: \(heard ?? "never")\n"
    }

    /// Highlights an offset that exceeds its error bound.
    public static func cell(_ offset: ClockOffset?) -> TableCell {
        guard let offset else { return .number("unknown") }
        return offset.isCertain ? .warningNumber(offset.text) : .number(offset.text)
    }
}
