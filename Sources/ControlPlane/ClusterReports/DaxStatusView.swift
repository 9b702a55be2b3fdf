public import CommandKit
public import ControlAPI

/// Renders the DAX clusters of `GET /v1/dax` as tables.
public struct DaxStatusView {
    public let clusters: [DaxClusterStatus]
    public let style: TextStyle

    public init(clusters: [DaxClusterStatus], style: TextStyle) {
        self.clusters = clusters
        self.style = style
    }

    /// The endpoint table for `atoll up` and `atoll topology show`; empty without clusters.
    public var endpoints: String {
        var table = ReportTable(
            indent: 2,
            headings: ["DAX", "DAX client endpoint", "SDK endpoint", "nodes"]
        )
        for cluster in self.clusters {
            table.addRow([
                .plain(Self.formatTitle(cluster)), .plain(cluster.url),
                .plain(cluster.endpoint),
                .number("\(cluster.nodes.count)"),
            ])
        }
        return self.clusters.isEmpty ? "" : table.rendered(self.style)
    }

    /// The node table for `atoll status`, followed by a blank line; empty without clusters.
    public var nodes: String {
        var table = ReportTable(
            headings: ["DAX", "node", "state", "role", "pid", "port", "items", "up"],
            shrinking: [.drop("up"), .drop("port"), .drop("pid")]
        )
        for cluster in self.clusters {
            for (index, node) in cluster.nodes.enumerated() {
                table.addRow([
                    .plain(index == 0 ? Self.formatTitle(cluster) : ""),
                    .plain(node.name), Self.stateCell(for: node),
                    .plain(node.status?.role ?? "–"), .count(node.pid), .count(node.port),
                    .count(node.status?.items),
                    .number(node.status.map { DisplayFormat.duration($0.uptimeNs) } ?? "–"),
                ])
            }
        }
        return self.clusters.isEmpty ? "" : table.rendered(self.style) + "\n"
    }

    private static func formatTitle(_ cluster: DaxClusterStatus) -> String {
        "\(cluster.name) in \(cluster.region)"
    }

    private static func stateCell(for node: DaxClusterStatus.Node) -> TableCell {
        switch node.state {
        case "ready": .good("ready")
        case "dead": .bad("dead: \(node.lastExit ?? "not started")")
        case let state: .warning(state)
        }
    }
}
