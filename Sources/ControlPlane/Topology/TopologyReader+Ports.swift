import Primitives
import YAML

/// The first port of each kind of listener, and the line that sets it.
struct ParsedPortRanges {
    /// The consecutive ports that one key configures.
    struct PortRange {
        var key: String
        var first: Int
        var count: Int
        /// Nil when it is the default.
        var line: Int?

        var last: Int { self.first + self.count - 1 }

        func overlaps(_ other: PortRange) -> Bool {
            self.first <= other.last && other.first <= self.last
        }

        var text: String {
            let ports = self.count == 1 ? "\(self.first)" : "\(self.first) to \(self.last)"
            return "\(self.key) (\(ports))"
        }
    }

    var ranges: [PortRange]

    static func defaults(
        regionCount: Int,
        nodeCount: Int,
        daxCount: Int = 0,
        isRouted: Bool = false,
        hasHosts: Bool = false
    ) -> ParsedPortRanges {
        ParsedPortRanges(ranges: [
            PortRange(key: "gateway", first: 8_000, count: 1),
            PortRange(key: "regions", first: 8_001, count: regionCount),
            PortRange(key: "nodes", first: 8_100, count: nodeCount),
            PortRange(key: "peers", first: 8_200, count: nodeCount),
            PortRange(key: "control", first: 8_090, count: 1),
            PortRange(key: "dax", first: 8_300, count: daxCount * DaxSettings.portsPerCluster),
            PortRange(key: "global", first: 8_050, count: isRouted ? 1 : 0),
            PortRange(key: "dns", first: 8_053, count: isRouted ? 1 : 0),
            PortRange(key: "agents", first: 8_700, count: hasHosts ? nodeCount : 0),
        ])
    }

    func basePort(for key: String) -> Int { self.ranges.first { $0.key == key }?.first ?? 0 }

    /// The ports in use, where the nodes that do not fit their two ranges have a third.
    var usedRanges: [PortRange] {
        let ports = self.basePorts
        var used: [PortRange] = []
        for var range in self.ranges where range.count > 0 {
            let excess = range.count - ports.slotsInRanges
            if excess > 0, range.key == "nodes" || range.key == "peers" { range.count -= excess }
            used.append(range)
            guard excess > 0, range.key == "nodes" else { continue }
            (range.first, range.count) = (ports.firstOverflowPort, 2 * excess)
            used.append(range)
        }
        return used
    }

    var basePorts: BasePorts {
        BasePorts(
            regions: UInt16(self.basePort(for: "regions")),
            clients: UInt16(self.basePort(for: "nodes")),
            peers: UInt16(self.basePort(for: "peers")),
            dax: UInt16(self.basePort(for: "dax")),
            agents: UInt16(self.basePort(for: "agents"))
        )
    }
}

extension TopologyReader {
    /// Reads the port ranges, which have one port per region or node and must not overlap.
    mutating func readPorts(_ node: YAMLNode?, line: Int, isRouted: Bool, hasHosts: Bool)
        -> ParsedPortRanges
    {
        let nodeCount = self.regions.reduce(0) { $0 + $1.nodeCount }
        var draft = ParsedPortRanges.defaults(
            regionCount: max(self.regions.count, 1),
            nodeCount: max(nodeCount, 1),
            daxCount: self.regions.lastIndex { $0.dax != nil }.map { $0 + 1 } ?? 0,
            isRouted: isRouted,
            hasHosts: hasHosts
        )
        if let node {
            let keys = draft.ranges.map(\.key)
            guard let fields = self.readFields(node, of: "ports", known: keys) else { return draft }
            for index in draft.ranges.indices {
                let key = draft.ranges[index].key
                let value = fields[key]
                let port = self.readInteger(value, of: "port of \(key)", in: TopologyLimits.ports)
                guard let port else { continue }
                draft.ranges[index].first = port
                draft.ranges[index].line = value?.line
            }
        }
        self.checkPortRanges(draft.usedRanges, line: node?.line ?? line)
        return draft
    }

    private mutating func checkPortRanges(_ ranges: [ParsedPortRanges.PortRange], line: Int) {
        let highest = TopologyLimits.ports.upperBound
        for range in ranges where range.last > highest {
            self.reportError(
                line: range.line ?? line,
                "ports of \(range.text) exceed \(highest); use a lower first port"
            )
        }
        for (index, range) in ranges.enumerated() {
            for other in ranges[..<index] where range.overlaps(other) {
                let latestLine = max(range.line ?? 0, other.line ?? 0)
                self.reportError(
                    line: latestLine == 0 ? line : latestLine,
                    "ports of \(other.text) and of \(range.text) overlap; set 'ports' to separate "
                        + "ranges"
                )
            }
        }
    }
}
