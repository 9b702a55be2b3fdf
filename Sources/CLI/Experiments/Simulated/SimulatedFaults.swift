import ControlAPI
import FaultModel
import Primitives
import Simulation
import Topology

/// Translates a step's fault to one or more simulated faults.
///
/// It reads the request that a real cluster would receive, so a file means the same in both.
struct SimulatedFaults {
    let topology: Topology
    private(set) var targets: FaultTargets
    let load: LoadPlan
    let isCached: Bool
    private let regionOfNode: [Int]

    /// How long a process takes to start again.
    private static let restartTime: Nanoseconds = .milliseconds(300)

    /// Returns a step's duration; a restart specifies none and takes ``restartTime``.
    static func duration(of step: ExperimentPlan.Step) -> Nanoseconds {
        guard case .fault(let request?) = step.action, request.kind == .restart else {
            return step.duration
        }
        return self.restartTime
    }

    init(_ plan: ExperimentPlan, _ load: LoadPlan) {
        let topology = plan.topology
        (self.topology, self.load, self.isCached) = (topology, load, !plan.cachedRegions.isEmpty)
        self.targets = FaultTargets(topology)
        self.regionOfNode = topology.nodes.map { Int($0.region.rank) }
    }

    /// Returns the faults of each step, or throws why the simulation lacks one.
    func planned(_ steps: [ExperimentPlan.Step]) throws(FaultError) -> [[PlannedFault]] {
        var planned: [[PlannedFault]] = []
        for (index, step) in steps.enumerated() {
            var faults: [Simulation.Fault] = []
            if let spec = step.fault?.spec {
                faults = try self.faults(ofStep: spec)
            } else if case .deliver(let request) = step.action {
                let isAwaited =
                    step.barrier != nil || steps.dropFirst(index + 1).first?.pause != nil
                faults = [try self.delivery(request, isAwaited: isAwaited)]
            }
            let lasts = Self.duration(of: step)
            planned.append(faults.map { PlannedFault(at: step.at, lasts: lasts, fault: $0) })
        }
        return planned
    }

    private func faults(ofStep spec: FaultSpec) throws(FaultError) -> [Simulation.Fault] {
        guard let leader = spec.leader else { return try self.faults(spec) }
        let (region, key) = try self.regionAndKey(of: leader, in: spec)
        var standIn = self
        standIn.targets.leader = self.regionOfNode.firstIndex(of: region)
        return try standIn.faults(spec).map { .onLeader(region: region, key: key, $0) }
    }

    /// Whether every partition keeps a majority of its replicas, wherever they are placed.
    private func leavesMajorities(without nodes: [Int]) -> Bool {
        Dictionary(grouping: nodes) { self.regionOfNode[$0] }.allSatisfy { region, lost in
            let size = self.regionOfNode.count { $0 == region }
            return 2 * lost.count < min(size, self.topology.replicationFactor)
        }
    }

    private func faults(_ spec: FaultSpec) throws(FaultError) -> [Simulation.Fault] {
        let targets = self.targets
        switch spec {
        case .kill(let options), .restart(let options):
            if let faults = self.cacheFaults(of: options.target, freezes: false) { return faults }
            // The simulator wipes a disk only when that loses nothing.
            let nodes = try targets.nodes(options.target)
            guard !options.force || self.leavesMajorities(without: nodes) else {
                throw FaultError.notSimulated("permanent data loss (--force) is not simulated")
            }
            return nodes.map { options.wipe ? .wipe(node: $0) : .crash(node: $0) }
        case .freeze(let options):
            if let faults = self.cacheFaults(of: options.target, freezes: true) { return faults }
            return try targets.nodes(options.target).map { .freeze(node: $0) }
        case .partition(let options):
            let (a, b) = try targets.sides(options.a, options.b)
            let there = a.flatMap { from in b.map { Simulation.Fault.cut(from: from, to: $0) } }
            let back = b.flatMap { from in a.map { Simulation.Fault.cut(from: from, to: $0) } }
            return options.oneWay ? there : there + back
        case .slow(let options): return try self.slowLinks(options)
        case .clock(let options):
            let drift = Int32(clamping: options.driftPpm)
            return try targets.nodes(options.target).map {
                .clock(node: $0, ClusterPlan.ClockSetting(offset: options.offsetNs, drift: drift))
            }
        case .pauseReplication(let options): return try self.pauses(options)
        case .denyReplication(let options):
            guard options.tables.isEmpty else {
                throw FaultError.notSimulated(
                    "denying replication for individual tables is not simulated"
                )
            }
            let regions = self.topology.regions.indices
            return Simulation.Fault.replicationDenial(of: try targets.region(options.region), among: regions)
        case .endpoint(let options):
            if let selector = options.selector { return [try self.rule(options, selector)] }
            let region = try targets.region(options.region)
            return [.endpoint(region: region, try self.endpointFault(options))]
        // The `GlobalEndpointPlan` simulates this fault.
        case .emptyDNS: return []
        case .request(let options): return [try self.rule(options)]
        case .pauseIndex: throw Self.noIndexError
        case .pauseStream(let options): return try self.pauses(options)
        case .disk:
            let fault = try FaultModel.Fault(spec, targets)
            let disk = fault.disk ?? .none
            return fault.diskNodes.map {
                disk.isFull
                    ? .fullDisk(node: $0)
                    : disk.isFailing ? .brokenDisk(node: $0) : .slowDisk(node: $0, disk.latency)
            }
        case .regionDown(let options): return try self.outage(options)
        }
    }

    /// Returns nil if the target is not a DAX cluster or node.
    private func cacheFaults(of target: String, freezes: Bool) -> [Simulation.Fault]? {
        var faults: [Simulation.Fault] = []
        for (rank, region) in self.topology.regions.enumerated() {
            for index in 0..<(region.dax?.nodeCount ?? 0) {
                let name = DaxSettings.nodeName(region: region.name, index: index)
                guard target == name || target == region.name + "-dax" else { continue }
                faults.append(
                    .cache(region: rank, place: index, freezes ? .freeze : .crash)
                )
            }
        }
        return faults.isEmpty ? nil : faults
    }

    // MARK: Links

    private func slowLinks(_ options: FaultSpec.Slow) throws(FaultError) -> [Simulation.Fault] {
        let (a, b) = try self.targets.sides(options.a, options.b)
        let pairs = try self.regionPairs(a, b)
        let latency = options.latencyUs * 1_000
        let jitter = options.jitterUs * 1_000
        let loss = UInt32(clamping: options.lossPpm)
        let bandwidth = options.bandwidth
        return (options.oneWay ? pairs : pairs + pairs.map { ($1, $0) }).map { from, to in
            var settings = self.link(from: from, to: to)
            settings.latency += latency
            settings.jitter += jitter
            settings.lossPerMillion = max(settings.lossPerMillion, loss)
            if bandwidth > 0 { settings.bandwidth = min(settings.bandwidth ?? .max, bandwidth) }
            return .link(from: from, to: to, settings)
        }
    }

    private func link(from: Int, to: Int) -> LinkSettings {
        self.topology.linkSettings(
            from: self.topology.regions[from].nodes[0],
            to: self.topology.regions[to].nodes[0]
        )
    }

    /// Returns the region pairs between two sides, since only whole regions' links can be slowed.
    private func regionPairs(_ a: [Int], _ b: [Int]) throws(FaultError) -> [(Int, Int)] {
        let sides = [a, b].map { nodes in Set(nodes.map { self.regionOfNode[$0] }).sorted() }
        for (nodes, regions) in zip([a, b], sides) {
            let all = self.regionOfNode.indices.filter { regions.contains(self.regionOfNode[$0]) }
            guard nodes.count == all.count else {
                throw FaultError.notSimulated(
                    "slow links between individual nodes are not simulated"
                )
            }
        }
        return sides[0].flatMap { from in sides[1].map { (from, $0) } }
    }

    private func pauses(_ options: FaultSpec.PauseReplication) throws(FaultError) -> [Simulation
        .Fault]
    {
        for table in options.tables { try self.requireLoadTable(table) }
        var keys: [Int]?
        if let pattern = options.key { keys = try self.keys(matching: pattern) }
        func pause(_ from: Int, _ to: Int) -> Simulation.Fault {
            keys.map { .targeted(.pauseKeys($0, from: from, to: to)) }
                ?? .pauseReplication(from: from, to: to)
        }
        let one = try self.targets.region(options.a)
        var others = self.topology.regions.indices.filter { $0 != one }
        if let b = options.b { others = [try self.targets.region(b)] }
        let there = others.map { pause(one, $0) }
        let back = others.map { pause($0, one) }
        return options.oneWay ? there : there + back
    }

    // MARK: Regions

    private func endpointFault(_ options: FaultSpec.Endpoint) throws(FaultError) -> SimulatedEndpointFault {
        let outage = try Outage(options, of: .endpoint, among: OutageShape.ofEndpoints)
        let fault = SimulatedEndpointFault(
            outage.shape.rawValue,
            latency: outage.latency,
            deliversInFlight: outage.inFlight == .deliver
        )
        guard let fault else {
            throw FaultError.notSimulated("the shape \(outage.shape.rawValue) is not simulated")
        }
        return fault
    }

    /// Applies the same effects as `Fault` does on a real cluster.
    private func outage(_ options: FaultSpec.Endpoint) throws(FaultError) -> [Simulation.Fault] {
        let region = try self.targets.region(options.region)
        let nodes = try self.targets.nodes(options.region)
        let others = self.topology.regions.indices.filter { $0 != region }
        let endpoint = { (fault: SimulatedEndpointFault) in
            Simulation.Fault.endpoint(region: region, fault)
        }
        let outage = try Outage(
            options,
            of: .regionDown,
            among: OutageShape.allCases,
            default: .dead
        )
        let silence = endpoint(outage.inFlight == .deliver ? .holding : .silent)
        switch outage.shape {
        case .dead: return [endpoint(.reject), .regionCrash(region: region)]
        case .silent:
            let cache = self.cacheFaults(of: options.region + "-dax", freezes: true)
            return [silence] + nodes.map { .freeze(node: $0) } + (cache ?? [])
        case .cut: return [silence, .regionIsolate(region: region)]
        case .reject:
            return [endpoint(.reject)]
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
                        var settings = self.link(from: from, to: to)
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
