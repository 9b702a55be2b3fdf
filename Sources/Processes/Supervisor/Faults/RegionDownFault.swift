import CommandKit
import Primitives
import Topology

/// Takes a whole region down: processes, network, replication and endpoint, as the shape says.
///
/// All of it is in force at the same instant and heals as one; each part is proved by itself.
struct RegionDownFault: Fault {
    static let kind = "region-down"
    let title: String
    private let region: Int
    private let name: String
    private let nodes: [Int]
    private let outage: Outage
    private var process: ProcessEffect?
    /// Between the region and all others, both ways.
    private var links: [DirectedLink: LinkSettings] = [:]
    /// Of replication, likewise.
    private var paused: Set<RegionPair> = []

    init(_ arguments: FaultArguments) throws(FaultError) {
        let region = try arguments.region("region")
        self.region = region
        self.name = arguments.topology.regions[region].name
        self.nodes = try arguments.nodes("region")
        self.outage = try Outage(arguments, among: OutageShape.allCases, default: .dead)
        self.title = "region-down \(try arguments.text("region")) \(self.outage.text)"
        switch self.outage.shape {
        case .dead: self.process = .killed
        case .silent: self.process = .stopped
        case .cut: self.setLinks(.cut, arguments)
        case .slow: self.setLinks(LinkSettings(latency: self.outage.latency), arguments)
        // Other regions come by the same way as clients.
        case .refuse:
            for other in arguments.topology.presentRanks where other != region {
                self.paused.insert(RegionPair(from: region, to: other))
                self.paused.insert(RegionPair(from: other, to: region))
            }
        case .errors: break
        }
    }

    private mutating func setLinks(_ effect: LinkSettings, _ arguments: FaultArguments) {
        let all = arguments.topology.presentNodes.map { Int($0.id.index) }
        for other in all where !self.nodes.contains(other) {
            for node in self.nodes {
                self.links[DirectedLink(from: node, to: other)] = effect
                self.links[DirectedLink(from: other, to: node)] = effect
            }
        }
    }

    func enter(_ id: Int, into plan: inout FaultPlan) {
        if !self.links.isEmpty { plan.links.add(fault: id, self.links) }
        if !self.paused.isEmpty { plan.add(fault: id, pausing: self.paused) }
    }

    var stopsProcesses: Bool { self.process != nil }

    func enterOnce(_ id: Int, into plan: inout FaultPlan) {
        plan.add(fault: id, endpoint: self.region, self.outage.endpoint)
        guard let process = self.process else { return }
        plan.add(fault: id, process, nodes: self.nodes)
        plan.dax.add(fault: id, process, region: self.name)
    }

    func check(in fleet: Supervisor) throws(FaultError) {
        if self.stopsProcesses { try fleet.hosts?.checkAgents(of: self.nodes) }
    }

    func probes(_ change: PlanChange, in fleet: Supervisor) -> [Probe] {
        var probes = [fleet.endpointProbe(self.region, change)]
        if self.stopsProcesses {
            probes.append(fleet.processProbe(self.nodes, change))
            probes += DaxProbe(change, in: fleet) { $0.region == self.name }.probes()
        }
        if !self.links.isEmpty { probes.append(fleet.linkProbe(Array(self.links.keys), change)) }
        if !self.paused.isEmpty { probes.append(fleet.replicationProbe(self.paused, change)) }
        return probes
    }
}
