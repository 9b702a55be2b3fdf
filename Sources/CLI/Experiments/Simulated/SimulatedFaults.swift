import CommandKit
import JSON
import Primitives
import Simulation
import Supervisor
import Topology

/// A step's fault as the simulation knows it: often several at once.
///
/// It reads the same request that a real cluster would be sent, so that a file means the same on
/// both.
struct SimulatedFaults {
    let topology: Topology
    private let regionOfNode: [Int]

    /// How long a process takes to start again.
    private static let restartTime: Nanoseconds = .milliseconds(300)

    /// A restart says none, and takes its time.
    static func duration(of step: ExperimentPlan.Step) -> Nanoseconds {
        guard case .fault(let request) = step.action, request["kind"]?.string == "restart" else {
            return step.duration
        }
        return self.restartTime
    }

    init(_ topology: Topology) {
        self.topology = topology
        self.regionOfNode = topology.nodes.map { Int($0.region.rank) }
    }

    /// - Throws: that the simulation has no such fault.
    func planned(_ step: ExperimentPlan.Step) throws(FaultError) -> [PlannedFault] {
        guard case .fault(let request) = step.action else { return [] }
        let arguments = FaultArguments(topology: self.topology, json: request)
        let kind = request["kind"]?.string ?? ""
        let lasts = Self.duration(of: step)
        return try self.faults(kind, arguments).map {
            PlannedFault(at: step.at, lasts: lasts, fault: $0)
        }
    }

    /// Whether every partition keeps a majority of its replicas, wherever they are placed.
    private func leavesMajorities(without nodes: [Int]) -> Bool {
        Dictionary(grouping: nodes) { self.regionOfNode[$0] }.allSatisfy { region, lost in
            let size = self.regionOfNode.count { $0 == region }
            return 2 * lost.count < min(size, self.topology.replicationFactor)
        }
    }

    private func faults(
        _ kind: String,
        _ arguments: FaultArguments
    ) throws(FaultError) -> [Simulation.Fault] {
        if let faults = self.cacheFaults(kind, of: arguments.json["target"]?.string) {
            return faults
        }
        switch kind {
        case "kill", "restart":
            // The simulator wipes a disk only when that loses nothing.
            let targets = try arguments.nodes("target")
            guard !arguments.flag("force") || self.leavesMajorities(without: targets) else {
                throw FaultError.notSimulated("permanent data loss (--force) is not simulated")
            }
            let isWiped = arguments.flag("wipe")
            return targets.map { isWiped ? .wipe(node: $0) : .crash(node: $0) }
        case "freeze": return try arguments.nodes("target").map { .freeze(node: $0) }
        case "partition":
            let (a, b) = try arguments.sides()
            let there = a.flatMap { from in b.map { Simulation.Fault.cut(from: from, to: $0) } }
            let back = b.flatMap { from in a.map { Simulation.Fault.cut(from: from, to: $0) } }
            return arguments.flag("oneWay") ? there : there + back
        case "slow": return try self.slowLinks(arguments)
        case "clock":
            let offset = try arguments.signed("offsetNs")
            let drift = Int32(clamping: try arguments.signed("driftPpm"))
            return try arguments.nodes("target").map {
                .clock(node: $0, ClusterPlan.ClockSetting(offset: offset, drift: drift))
            }
        case "pause-replication": return try self.pauses(arguments)
        case "deny-replication":
            guard arguments.json.texts("tables").isEmpty else {
                throw FaultError.notSimulated(
                    "denying replication for individual tables is not simulated"
                )
            }
            let regions = self.topology.regions.indices
            return Simulation.Fault.denial(of: try arguments.region("region"), among: regions)
        case "endpoint":
            let region = try arguments.region("region")
            return [.endpoint(region: region, try self.trouble(arguments))]
        // It is a part of the `RoutePlan`.
        case "empty-dns" where self.topology.routing != nil: return []
        case "region-down": return try self.outage(arguments)
        default: throw FaultError.notSimulated("\(kind) is not simulated")
        }
    }

    /// Nil where the target is no region's cache, nor a node of one.
    private func cacheFaults(_ kind: String, of target: String?) -> [Simulation.Fault]? {
        guard ["kill", "restart", "freeze"].contains(kind) else { return nil }
        var faults: [Simulation.Fault] = []
        for (rank, region) in self.topology.regions.enumerated() {
            for place in 0..<(region.dax?.nodeCount ?? 0) {
                let name = DaxSettings.nodeName(region: region.name, place: place)
                guard target == name || target == region.name + "-dax" else { continue }
                faults.append(
                    .cache(region: rank, place: place, kind == "freeze" ? .freeze : .crash)
                )
            }
        }
        return faults.isEmpty ? nil : faults
    }

    // MARK: Links

    private func slowLinks(_ arguments: FaultArguments) throws(FaultError) -> [Simulation.Fault] {
        let (a, b) = try arguments.sides()
        let pairs = try self.regionPairs(a, b)
        let latency = try arguments.count("latencyUs") * 1_000
        let jitter = try arguments.count("jitterUs") * 1_000
        let loss = UInt32(clamping: try arguments.count("lossPpm"))
        let bandwidth = try arguments.count("bandwidth")
        return (arguments.flag("oneWay") ? pairs : pairs + pairs.map { ($1, $0) }).map { from, to in
            var settings = self.link(from, to)
            settings.latency += latency
            settings.jitter += jitter
            settings.lossPerMillion = max(settings.lossPerMillion, loss)
            if bandwidth > 0 { settings.bandwidth = min(settings.bandwidth ?? .max, bandwidth) }
            return .link(from: from, to: to, settings)
        }
    }

    private func link(_ from: Int, _ to: Int) -> LinkSettings {
        self.topology.linkSettings(
            from: self.topology.regions[from].nodes[0],
            to: self.topology.regions[to].nodes[0]
        )
    }

    /// Links get slower by regions only.
    private func regionPairs(_ a: [Int], _ b: [Int]) throws(FaultError) -> [(Int, Int)] {
        let sides = [a, b].map { nodes in Set(nodes.map { self.regionOfNode[$0] }).sorted() }
        for (nodes, regions) in zip([a, b], sides) {
            let whole = self.regionOfNode.indices.filter { regions.contains(self.regionOfNode[$0]) }
            guard nodes.count == whole.count else {
                throw FaultError.notSimulated(
                    "slow links between individual nodes are not simulated"
                )
            }
        }
        return sides[0].flatMap { from in sides[1].map { (from, $0) } }
    }

    private func pauses(_ arguments: FaultArguments) throws(FaultError) -> [Simulation.Fault] {
        guard arguments.json.texts("tables").isEmpty else {
            throw FaultError.notSimulated("pausing individual tables is not simulated")
        }
        let one = try arguments.region("a")
        var others = self.topology.regions.indices.filter { $0 != one }
        if arguments.json["b"]?.string != nil { others = [try arguments.region("b")] }
        let there = others.map { Simulation.Fault.pauseReplication(from: one, to: $0) }
        let back = others.map { Simulation.Fault.pauseReplication(from: $0, to: one) }
        return arguments.flag("oneWay") ? there : there + back
    }

    // MARK: Regions

    private func trouble(_ arguments: FaultArguments) throws(FaultError) -> EndpointTrouble {
        let outage = try Outage(arguments, among: OutageShape.ofEndpoints)
        guard try PartialErrors(arguments, outage) == nil else {
            throw FaultError.notSimulated("errors for only some requests are not simulated")
        }
        let trouble = EndpointTrouble(
            outage.shape.rawValue,
            latency: outage.latency,
            deliversInFlight: outage.inFlight == .deliver
        )
        guard let trouble else {
            throw FaultError.notSimulated("the shape \(outage.shape.rawValue) is not simulated")
        }
        return trouble
    }

    /// As ``RegionDownFault`` does it.
    private func outage(_ arguments: FaultArguments) throws(FaultError) -> [Simulation.Fault] {
        let region = try arguments.region("region")
        let nodes = try arguments.nodes("region")
        let others = self.topology.regions.indices.filter { $0 != region }
        let endpoint = { (trouble: EndpointTrouble) in
            Simulation.Fault.endpoint(region: region, trouble)
        }
        let outage = try Outage(arguments, among: OutageShape.allCases, default: .dead)
        let silence = endpoint(outage.inFlight == .deliver ? .holding : .silent)
        switch outage.shape {
        case .dead: return [endpoint(.refuse), .regionCrash(region: region)]
        case .silent:
            let cache = self.cacheFaults("freeze", of: self.topology.regions[region].name + "-dax")
            return [silence] + nodes.map { .freeze(node: $0) } + (cache ?? [])
        case .cut: return [silence, .regionIsolate(region: region)]
        case .refuse:
            return [endpoint(.refuse)]
                + others.flatMap { other -> [Simulation.Fault] in
                    [
                        .pauseReplication(from: region, to: other),
                        .pauseReplication(from: other, to: region),
                    ]
                }
        case .errors: return [endpoint(.errors)]
        case .slow:
            return [endpoint(.slow(outage.latency))]
                + others.flatMap { other in
                    [(region, other), (other, region)].map { from, to in
                        var settings = self.link(from, to)
                        settings.latency += outage.latency
                        return .link(from: from, to: to, settings)
                    }
                }
        }
    }
}

extension FaultError {
    static func notSimulated(_ message: String) -> FaultError {
        FaultError(message, hint: "Omit --simulate to run it on a real cluster.")
    }
}
