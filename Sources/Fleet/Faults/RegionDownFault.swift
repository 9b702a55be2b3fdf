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

    func inject(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        if self.process != nil { try fleet.hosts?.checkAgents(of: self.nodes) }
        let before = await self.look(at: fleet)
        fleet.plan.add(fault: id, endpoint: self.region, self.outage.endpoint)
        if let process = self.process {
            fleet.plan.add(fault: id, process, nodes: self.nodes)
            fleet.plan.dax.add(fault: id, process, region: self.name)
        }
        self.enter(id, into: &fleet.plan)
        let problems = await self.apply(to: fleet)
        if self.process != nil {
            before.dax.settle()
            try await fleet.settleProcesses(self.nodes, startsDead: false)
        }
        guard problems.isEmpty else { throw FaultError(problems.joined(separator: "; ")) }
        return try await self.measure(id, fleet, before).proven()
    }

    func heal(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        let before = await self.look(at: fleet)
        fleet.plan.remove(fault: id)
        var problems: [String] = []
        if self.process != nil {
            // Clients come back when there is somebody to answer them.
            do throws(FaultError) {
                try await fleet.settleProcesses(self.nodes, startsDead: self.process == .killed)
                await fleet.waitUntilReached(self.region)
            } catch {
                problems.append(error.message)
            }
        }
        problems += await self.apply(to: fleet)
        before.dax.settle()
        guard problems.isEmpty else { throw FaultError(problems.joined(separator: "; ")) }
        return try await self.measure(id, fleet, before).proven()
    }

    /// Tells the gateway and, if links or replication are concerned, every node.
    @FleetLoop private func apply(to fleet: Supervisor) async -> [String] {
        let concernsNodes = !self.links.isEmpty || !self.paused.isEmpty
        return await fleet.apply(
            toNodes: concernsNodes ? Set(fleet.nodes.indices) : [],
            endpoints: [self.region]
        )
    }

    // MARK: Proof

    /// What probes saw before a change, of each part that the shape has.
    private struct Look {
        var endpoint: EndpointLook
        var processes: [HTTPResult]
        var dax: DaxProbe
        var links: Supervisor.LinkSurvey
        var sources: [Int]
        var paused: [[String]?]
    }

    @FleetLoop private func look(at fleet: Supervisor) async -> Look {
        let sources = fleet.sources(of: self.paused)
        return Look(
            endpoint: await fleet.askEndpoint(self.region),
            processes: self.process == nil ? [] : await fleet.liveness(of: self.nodes),
            dax: await DaxProbe(in: fleet) { self.process != nil && $0.region == self.name },
            links: await fleet.survey(self.links.keys),
            sources: sources,
            paused: await fleet.pausedReplication(of: sources)
        )
    }

    @FleetLoop private func measure(
        _ id: Int,
        _ fleet: Supervisor,
        _ before: Look
    ) async -> [Measurement] {
        var measurements = [await fleet.measureEndpoint(self.region, before.endpoint, besides: id)]
        if self.process != nil {
            measurements += await fleet.measureProcesses(self.nodes, before.processes, besides: id)
            measurements += await before.dax.measure(besides: id)
        }
        measurements += await fleet.measure(before.links)
        measurements += await fleet.measureReplication(before.sources, before.paused)
        return measurements
    }
}
