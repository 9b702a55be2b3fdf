public import CommandKit
public import ControlAPI

/// Renders the hosts of an attached cluster; the text is empty for a cluster on one machine.
public struct HostStatusView {
    private let hosts: [HostStatus]
    private let cuts: [ClusterStatus.UnreachableHostPair]
    private let style: TextStyle

    public init(
        _ hosts: [HostStatus],
        cuts: [ClusterStatus.UnreachableHostPair] = [],
        _ style: TextStyle
    ) {
        (self.hosts, self.cuts, self.style) = (hosts, cuts, style)
    }

    /// Returns a row per host, and a line for each unreachable agent and each network partition.
    public func render(indent: Int = 0) -> String {
        guard !self.hosts.isEmpty else { return "" }
        var table = ReportTable(
            indent: indent,
            headings: ["host", "agents", "round trip", "clock offset from this machine"]
        )
        var errors = ""
        for host in self.hosts {
            let agents = host.agents
            let unreachable = agents.filter { $0.trouble != nil }
            let trip = host.roundTripUs.map { DisplayFormat.duration($0 * 1_000) }
            table.addRow([
                .plain(host.host),
                unreachable.isEmpty
                    ? .number("\(agents.count)")
                    : .warningNumber("\(agents.count - unreachable.count) of \(agents.count)"),
                .number(trip ?? "–"),
                Self.clockOffsetCell(ClockOffset(host.clockOffsetNs, host.clockErrorNs)),
            ])
            errors += unreachable.map {
                String(repeating: " ", count: indent) + self.formatAgentError($0)
            }
            .joined()
        }
        for cut in self.cuts {
            errors += self.style.red("\(cut.from) cannot reach \(cut.to)")
            errors += ": \(cut.source) has no connection to \(cut.target), port \(cut.port)\n"
        }
        return table.rendered(self.style) + errors
    }

    private func formatAgentError(_ agent: HostStatus.Agent) -> String {
        let lastContact = agent.heardAgoMs.map { "\(DisplayFormat.duration($0 * 1_000_000)) ago" }
        return self.style.yellow("the agent of \(agent.node) ")
            + "\(agent.trouble ?? "?"); last contact: \(lastContact ?? "never")\n"
    }

    /// Highlights an offset that exceeds its error bound.
    public static func clockOffsetCell(_ offset: ClockOffset?) -> TableCell {
        guard let offset else { return .number("unknown") }
        return offset.isCertain ? .warningNumber(offset.text) : .number(offset.text)
    }
}
