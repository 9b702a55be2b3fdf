public import CommandKit
public import JSON

/// DAX clusters for people, from what `GET /v1/dax` tells of them.
public struct DaxTables {
    public let clusters: [JSONValue]
    public let style: TextStyle

    public init(clusters: [JSONValue], style: TextStyle) {
        self.clusters = clusters
        self.style = style
    }

    /// For `atoll up` and `atoll topology show`; empty without clusters.
    public var endpoints: String {
        var table = ReportTable(
            indent: 2,
            headings: ["DAX", "DAX client endpoint", "SDK endpoint", "nodes"]
        )
        for cluster in self.clusters {
            table.row([
                .plain(Self.title(cluster)), .plain(cluster["url"]?.string ?? ""),
                .plain(cluster["endpoint"]?.string ?? ""),
                .number("\(cluster.list("nodes").count)"),
            ])
        }
        return self.clusters.isEmpty ? "" : table.rendered(self.style)
    }

    /// For `atoll status`, with a line after it; empty without clusters.
    public var nodes: String {
        var table = ReportTable(
            headings: ["DAX", "node", "state", "role", "pid", "port", "items", "up"],
            conceding: [.drop("up"), .drop("port"), .drop("pid")]
        )
        for cluster in self.clusters {
            for (index, node) in cluster.list("nodes").enumerated() {
                let status = node["status"] ?? .null
                table.row([
                    .plain(index == 0 ? Self.title(cluster) : ""),
                    .plain(node["name"]?.string ?? ""), Self.state(node),
                    .plain(status["role"]?.string ?? "–"),
                    .number(node["pid"]?.numberText ?? "–"),
                    .number(node["port"]?.numberText ?? ""),
                    .number(status["items"]?.numberText ?? "–"),
                    .number(status["uptimeNs"]?.uint64.map { Figures.duration($0) } ?? "–"),
                ])
            }
        }
        return self.clusters.isEmpty ? "" : table.rendered(self.style) + "\n"
    }

    private static func title(_ cluster: JSONValue) -> String {
        "\(cluster["name"]?.string ?? "?") in \(cluster["region"]?.string ?? "?")"
    }

    private static func state(_ node: JSONValue) -> TableCell {
        switch node["state"]?.string ?? "?" {
        case "ready": .good("ready")
        case "dead": .bad("dead: \(node["lastExit"]?.string ?? "not started")")
        case let state: .warning(state)
        }
    }
}
