public import CommandKit
import OperatingSystem
import Primitives
public import Topology

/// A topology's ports, moved by an offset so that several clusters fit on one machine.
public struct ClusterPorts: Equatable, Sendable {
    public var gateway: UInt16
    public var control: UInt16
    /// The regional endpoint ports, by region rank.
    public var regions: [UInt16]
    /// The nodes' client ports, by node id.
    public var clients: [UInt16]
    /// The nodes' peer ports, by node id.
    var peers: [UInt16]
    /// The discovery port of the topology's DAX cluster, by rank; zero where there is none.
    public var dax: [UInt16] = []
    /// The ports of the global endpoint's proxy and name server; zero where there is none.
    public var global: UInt16 = 0
    public var dns: UInt16 = 0

    /// Nil when the offset moves a port out of 1024…65535.
    public init?(_ topology: Topology, offset: Int) {
        func moved(_ port: UInt16) -> UInt16? {
            // Removed nodes and regions have port zero.
            guard port != 0 else { return 0 }
            let moved = Int(port) + offset
            return TopologyLimits.ports.contains(moved) ? UInt16(moved) : nil
        }
        guard let gateway = moved(topology.gatewayPort), let control = moved(topology.controlPort)
        else { return nil }
        self.gateway = gateway
        self.control = control
        self.regions = topology.regions.compactMap { moved($0.port) }
        self.clients = topology.nodes.compactMap { moved($0.clientPort) }
        self.peers = topology.nodes.compactMap { moved($0.peerPort) }
        guard self.regions.count == topology.regions.count,
            self.clients.count == topology.nodes.count, self.peers.count == topology.nodes.count
        else { return nil }
        for region in topology.regions {
            let first = topology.daxPort(slot: topology.daxPortRangeIndex(of: region)) + offset
            let ends = region.dax.map { [first, first + $0.nodeCount] } ?? []
            guard ends.allSatisfy(TopologyLimits.ports.contains) else { return nil }
            self.dax.append(UInt16(ends.first ?? 0))
        }
        guard topology.routing != nil else { return }
        guard let global = moved(topology.globalPort), let dns = moved(topology.dnsPort) else {
            return nil
        }
        (self.global, self.dns) = (global, dns)
    }

    /// Returns validated ports, since a cluster may have outgrown the ranges in its topology file.
    public static func makeValidated(_ topology: Topology, offset: Int) throws(ClusterError)
        -> ClusterPorts
    {
        guard let ports = ClusterPorts(topology, offset: offset) else {
            throw ClusterError(
                "with --port-offset \(offset) some ports are outside 1024 to 65535",
                hint: "atoll topology show lists the ports."
            )
        }
        var purposes: [UInt16: String] = [:]
        for (port, purpose) in ports.allPorts(for: topology) {
            guard let other = purposes.updateValue(purpose, forKey: port) else { continue }
            throw ClusterError(
                "\(other) and \(purpose) would both use port \(port)",
                hint: "Move the ranges further apart under 'ports' in \(topology.path), then "
                    + "restart the cluster."
            )
        }
        return ports
    }

    /// Returns the next offset at which all ports are free; nil if there is none.
    public static func findFreeOffset(_ topology: Topology, from first: Int) -> Int? {
        let taken = PortTable.listeningPorts()
        return stride(from: first, through: 40_000, by: 500).first { offset in
            guard let ports = ClusterPorts(topology, offset: offset) else { return false }
            return ports.allPorts(for: topology).allSatisfy { !taken.contains($0.port) }
                && (ports.dns == 0 || !PortTable.hasUDPSocket(port: ports.dns))
        }
    }

    /// Returns the ports that clients connect to.
    public func endpointPorts(for topology: Topology) -> [(port: UInt16, purpose: String)] {
        [(self.gateway, "the gateway")]
            + topology.presentRegions.map { (self.regions[Int($0.id.rank)], "region \($0.name)") }
    }

    /// Every port with what it is for.
    public func allPorts(for topology: Topology) -> [(port: UInt16, purpose: String)] {
        var ports = self.endpointPorts(for: topology) + [(self.control, "the control API")]
        ports += topology.presentNodes.map { (self.clients[Int($0.id.index)], "node \($0.name)") }
        ports += topology.presentNodes.map {
            (self.peers[Int($0.id.index)], "node \($0.name) for its peers")
        }
        if topology.routing != nil {
            ports += [(self.global, "the global endpoint"), (self.dns, "the name server")]
        }
        return ports + DaxClusterLayout.declaredClusters(in: topology, ports: self).flatMap(\.ports)
    }
}
