import ClusterProcesses
import CommandKit
import ControlAPI
import Telemetry
import Topology

/// A validated ``ChangeSpec``.
enum ChangeRequest {
    case add(count: Int, region: String, zone: String?)
    case remove(node: String, isReplaced: Bool)
    case file(Topology, text: [UInt8], TopologyPlan.NodeScope, givesReplicas: Bool)

    /// Validates a spec; the options of `atoll up` override the settings of a topology file.
    init(_ spec: ChangeSpec, _ options: SupervisorOptions) throws(ClusterError) {
        func text(_ value: String?, _ name: String) throws(ClusterError) -> String {
            guard let text = value else {
                throw ClusterError(
                    "the request body requires \"\(name)\"",
                    hint: "\"add\" takes region, \"remove\" and \"replace\" take node, "
                        + "and \"file\" takes text and path."
                )
            }
            return text
        }
        switch try text(spec.kind, "kind") {
        case "add":
            let region = try text(spec.region, "region")
            self = .add(count: spec.count ?? 1, region: region, zone: spec.zone)
        case "remove": self = .remove(node: try text(spec.node, "node"), isReplaced: false)
        case "replace": self = .remove(node: try text(spec.node, "node"), isReplaced: true)
        case "file":
            let (bytes, path) = (
                Array(try text(spec.text, "text").utf8), try text(spec.path, "path")
            )
            var wish: Topology
            do throws(TopologyError) {
                wish = try Topology(yaml: bytes, path: path, defaultName: options.cluster)
                if let text = options.routing {
                    wish = try wish.routing(by: text, checksRegions: false)
                }
            } catch {
                throw ClusterError(error.description, hint: "Check it: atoll topology check FILE")
            }
            if let delay = options.replication { wish = wish.replicating(after: delay) }
            wish = wish.scaled(by: options.time).immediate(if: options.isImmediate)
            self = .file(wish, text: bytes, .all, givesReplicas: spec.replicas ?? true)
        case let kind:
            throw ClusterError(
                "unknown kind of change: \(kind)",
                hint: "Use add, remove, replace or file."
            )
        }
    }

    var title: String {
        switch self {
        case .add(let count, let region, _): "add \(Figures.count(count, "node")) to \(region)"
        case .remove(let node, let isReplaced): (isReplaced ? "replace " : "remove ") + node
        case .file(let wish, _, _, _): "apply " + (wish.path.split(separator: "/").last ?? "")
        }
    }

    var file: (topology: Topology, text: [UInt8])? {
        if case .file(let wish, let text, _, _) = self { (wish, text) } else { nil }
    }

    @MainLoop func plan(for telemetry: Telemetry) -> TopologyPlan {
        switch self {
        case .add(let count, let region, let zone):
            TopologyPlan(
                adding: count,
                to: region,
                zone: zone,
                telemetry.cluster.topology,
                telemetry.cluster.charter
            )
        case .remove(let node, let isReplaced):
            TopologyPlan(
                removing: node,
                isReplaced: isReplaced,
                telemetry.cluster.topology,
                telemetry.cluster.charter
            )
        case .file(let wish, _, let scope, let givesReplicas):
            TopologyPlan(
                wish,
                telemetry.cluster.charter,
                running: telemetry.cluster.file,
                Holdings(telemetry.changes.census),
                nodes: scope,
                givesReplicas: givesReplicas
            )
        }
    }
}

extension Holdings {
    /// Collects the tables of the regions that respond.
    fileprivate init(_ census: ChangeCensus) {
        var tables: [String: [String: [String]]] = [:]
        for account in census.accounts where account.isPresent {
            tables[account.name] = account.tables.mapValues { $0.regions.keys.sorted() }
        }
        self.init(tables, strong: census.strongTables)
    }
}
