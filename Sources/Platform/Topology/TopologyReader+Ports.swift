import Primitives
import YAML

/// The first port of each kind of listener, and the line that says so.
struct PortsDraft {
    /// A run of ports that one key stands for.
    struct Run {
        var key: String
        var first: Int
        var count: Int
        /// Nil when it is the default.
        var line: Int?

        var last: Int { self.first + self.count - 1 }

        func overlaps(_ other: Run) -> Bool {
            self.first <= other.last && other.first <= self.last
        }

        var text: String {
            let ports = self.count == 1 ? "\(self.first)" : "\(self.first) to \(self.last)"
            return "\(self.key) (\(ports))"
        }
    }

    var runs: [Run]

    static func defaults(
        regionCount: Int,
        nodeCount: Int,
        daxCount: Int = 0,
        isRouted: Bool = false,
        hasHosts: Bool = false
    ) -> PortsDraft {
        PortsDraft(runs: [
            Run(key: "gateway", first: 8_000, count: 1),
            Run(key: "regions", first: 8_001, count: regionCount),
            Run(key: "nodes", first: 8_100, count: nodeCount),
            Run(key: "peers", first: 8_200, count: nodeCount),
            Run(key: "control", first: 8_090, count: 1),
            Run(key: "dax", first: 8_300, count: daxCount * DaxSettings.portsPerCluster),
            Run(key: "global", first: 8_050, count: isRouted ? 1 : 0),
            Run(key: "dns", first: 8_053, count: isRouted ? 1 : 0),
            Run(key: "agents", first: 8_700, count: hasHosts ? nodeCount : 0),
        ])
    }

    func first(_ key: String) -> Int { self.runs.first { $0.key == key }?.first ?? 0 }

    var firsts: Topology.FirstPorts {
        Topology.FirstPorts(
            regions: UInt16(self.first("regions")),
            clients: UInt16(self.first("nodes")),
            peers: UInt16(self.first("peers")),
            dax: UInt16(self.first("dax")),
            agents: UInt16(self.first("agents"))
        )
    }
}

extension TopologyReader {
    /// The ports of a cluster; runs are as long as there are regions or nodes, and must not
    /// overlap.
    mutating func ports(_ node: YAMLNode?, line: Int, isRouted: Bool, hasHosts: Bool)
        -> PortsDraft
    {
        let nodeCount = self.regions.reduce(0) { $0 + $1.nodeCount }
        var draft = PortsDraft.defaults(
            regionCount: max(self.regions.count, 1),
            nodeCount: max(nodeCount, 1),
            daxCount: self.regions.lastIndex { $0.dax != nil }.map { $0 + 1 } ?? 0,
            isRouted: isRouted,
            hasHosts: hasHosts
        )
        if let node {
            let keys = draft.runs.map(\.key)
            guard let fields = self.fields(node, of: "ports", known: keys) else { return draft }
            for index in draft.runs.indices {
                let key = draft.runs[index].key
                let value = fields[key]
                let port = self.integer(value, of: "port of \(key)", in: TopologyLimits.ports)
                guard let port else { continue }
                draft.runs[index].first = port
                draft.runs[index].line = value?.line
            }
        }
        self.checkRuns(draft.runs.filter { $0.count > 0 }, line: node?.line ?? line)
        return draft
    }

    private mutating func checkRuns(_ runs: [PortsDraft.Run], line: Int) {
        let highest = TopologyLimits.ports.upperBound
        for run in runs where run.last > highest {
            self.report(
                run.line ?? line,
                "ports of \(run.text) exceed \(highest); use a lower first port"
            )
        }
        for (index, run) in runs.enumerated() {
            for other in runs[..<index] where run.overlaps(other) {
                let place = max(run.line ?? 0, other.line ?? 0)
                self.report(
                    place == 0 ? line : place,
                    "ports of \(other.text) and of \(run.text) overlap; set 'ports' to separate "
                        + "ranges"
                )
            }
        }
    }
}
