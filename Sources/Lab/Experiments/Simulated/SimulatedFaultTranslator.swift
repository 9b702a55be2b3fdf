import ControlAPI
import FaultModel
import Primitives
import Simulation
import Topology

/// Translates a step's fault to one or more simulated faults.
///
/// It reads the request that a real cluster would receive, so a file means the same in both.
struct SimulatedFaultTranslator {
    let topology: Topology
    private(set) var targets: FaultTargetResolver
    let load: GeneratedLoadPlan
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

    init(_ plan: ExperimentPlan, _ load: GeneratedLoadPlan) {
        let topology = plan.topology
        (self.topology, self.load, self.isCached) = (topology, load, !plan.cachedRegions.isEmpty)
        self.targets = FaultTargetResolver(topology)
        self.regionOfNode = topology.nodes.map { Int($0.region.rank) }
    }

    /// Returns the faults of each step, or throws why the simulation lacks one.
    func translateSteps(_ steps: [ExperimentPlan.Step]) throws(FaultError) -> [[PlannedFault]] {
        var planned: [[PlannedFault]] = []
        for (index, step) in steps.enumerated() {
            var faults: [Simulation.Fault] = []
            if let spec = step.fault?.spec {
                try Self.rejectRealOnlyOptions(of: spec)
                faults = try self.translateWithLeaderTarget(spec)
            } else if case .deliver(let request) = step.action {
                let isAwaited =
                    step.barrier != nil || steps.dropFirst(index + 1).first?.pause != nil
                faults = [try self.translateDeliverChanges(request, isAwaited: isAwaited)]
            }
            let lasts = Self.duration(of: step)
            planned.append(faults.map { PlannedFault(at: step.at, lasts: lasts, fault: $0) })
        }
        return planned
    }

    private static func rejectRealOnlyOptions(of spec: FaultSpec) throws(FaultError) {
        guard !spec.targets.contains(where: FaultTargetResolver.namesServiceCopy) else {
            throw FaultError.notSimulated("the faults of services are not simulated")
        }
        switch spec {
        case .endpoint(let options), .regionDown(let options):
            guard options.connectTimeout else { return }
            throw FaultError.notSimulated("--connect-timeout is not simulated")
        default: return
        }
    }

    private func translateWithLeaderTarget(_ spec: FaultSpec) throws(FaultError) -> [Simulation
        .Fault]
    {
        guard let leader = spec.leader else { return try self.translateFault(spec) }
        let (region, key) = try self.regionAndKey(of: leader, in: spec)
        var standIn = self
        standIn.targets.leader = self.regionOfNode.firstIndex(of: region)
        return try standIn.translateFault(spec).map { .onLeader(region: region, key: key, $0) }
    }

    /// Whether every partition keeps a majority of its replicas, wherever they are placed.
    private func keepsQuorum(without nodes: [Int]) -> Bool {
        Dictionary(grouping: nodes) { self.regionOfNode[$0] }.allSatisfy { region, lost in
            let size = self.regionOfNode.count { $0 == region }
            return 2 * lost.count < min(size, self.topology.replicationFactor)
        }
    }

    private func translateFault(_ spec: FaultSpec) throws(FaultError) -> [Simulation.Fault] {
        let targets = self.targets
        switch spec {
        case .kill(let options), .restart(let options):
            if let faults = self.makeDaxFaults(of: options.target, freezes: false) { return faults }
            // The simulator wipes a disk only when that loses nothing.
            let nodes = try targets.resolveNodes(options.target)
            guard !options.force || self.keepsQuorum(without: nodes) else {
                throw FaultError.notSimulated("permanent data loss (--force) is not simulated")
            }
            return nodes.map { options.wipe ? .wipe(node: $0) : .crash(node: $0) }
        case .freeze(let options):
            if let faults = self.makeDaxFaults(of: options.target, freezes: true) { return faults }
            return try targets.resolveNodes(options.target).map { .freeze(node: $0) }
        case .partition(let options):
            if options.servicesOnly {
                throw FaultError.notSimulated("a simulation has no services")
            }
            let (a, b) = try targets.resolvePartitionSides(options.a, options.b)
            let there = a.flatMap { from in b.map { Simulation.Fault.cut(from: from, to: $0) } }
            let back = b.flatMap { from in a.map { Simulation.Fault.cut(from: from, to: $0) } }
            return options.oneWay ? there : there + back
        case .slow(let options): return try self.translateSlowLinks(options)
        case .clock(let options):
            let drift = Int32(clamping: options.driftPpm)
            return try targets.resolveNodes(options.target).map {
                .clock(node: $0, ClusterPlan.ClockSetting(offset: options.offsetNs, drift: drift))
            }
        case .pauseReplication(let options): return try self.translateReplicationPause(options)
        case .denyReplication(let options):
            guard options.tables.isEmpty else {
                throw FaultError.notSimulated(
                    "denying replication for individual tables is not simulated"
                )
            }
            let regions = self.topology.regions.indices
            return Simulation.Fault.denyReplicationFaults(
                of: try targets.resolveRegion(options.region),
                among: regions
            )
        case .endpoint(let options):
            if let selector = options.selector {
                return [try self.translatePartialOutage(options, selector: selector)]
            }
            let region = try targets.resolveRegion(options.region)
            return [.endpoint(region: region, try self.translateEndpointFault(options))]
        // The `GlobalEndpointPlan` simulates this fault.
        case .emptyDNS: return []
        case .request(let options): return [try self.translateRequestFault(options)]
        case .pauseIndex: throw Self.noIndexError
        case .pauseStream(let options): return try self.translateStreamPause(options)
        case .disk:
            let fault = try FaultModel.Fault(spec, targets)
            let disk = fault.disk ?? .none
            return fault.diskNodes.map {
                disk.isFull
                    ? .fullDisk(node: $0)
                    : disk.isFailing ? .brokenDisk(node: $0) : .slowDisk(node: $0, disk.latency)
            }
        case .regionDown(let options): return try self.translateRegionOutage(options)
        }
    }

    /// Returns nil if the target is not a DAX cluster or node.
    private func makeDaxFaults(of target: String, freezes: Bool) -> [Simulation.Fault]? {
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

    private func translateSlowLinks(_ options: FaultSpec.SlowNetwork) throws(FaultError)
        -> [Simulation.Fault]
    {
        let (a, b) = try self.targets.resolvePartitionSides(options.a, options.b)
        let pairs = try self.regionPairs(between: a, and: b)
        let latency = options.latencyUs * 1_000
        let jitter = options.jitterUs * 1_000
        let loss = UInt32(clamping: options.lossPpm)
        let bandwidth = options.bandwidth
        return (options.oneWay ? pairs : pairs + pairs.map { ($1, $0) }).map { from, to in
            var settings = self.linkSettings(from: from, to: to)
            settings.latency += latency
            settings.jitter += jitter
            settings.lossPerMillion = max(settings.lossPerMillion, loss)
            if bandwidth > 0 { settings.bandwidth = min(settings.bandwidth ?? .max, bandwidth) }
            return .link(from: from, to: to, settings)
        }
    }

    private func linkSettings(from: Int, to: Int) -> LinkSettings {
        self.topology.linkSettings(
            from: self.topology.regions[from].nodes[0],
            to: self.topology.regions[to].nodes[0]
        )
    }

    /// Returns the region pairs between two sides, since only whole regions' links can be slowed.
    private func regionPairs(between a: [Int], and b: [Int]) throws(FaultError) -> [(Int, Int)] {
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

    private func translateReplicationPause(_ options: FaultSpec.PauseReplication) throws(FaultError)
        -> [Simulation
        .Fault]
    {
        for table in options.tables { try self.requireLoadTable(table) }
        var keys: [Int]?
        if let pattern = options.key { keys = try self.keys(matching: pattern) }
        func makePauseFault(_ from: Int, _ to: Int) -> Simulation.Fault {
            keys.map { .targeted(.pauseKeys($0, from: from, to: to)) }
                ?? .pauseReplication(from: from, to: to)
        }
        let one = try self.targets.resolveRegion(options.a)
        var others = self.topology.regions.indices.filter { $0 != one }
        if let b = options.b { others = [try self.targets.resolveRegion(b)] }
        let there = others.map { makePauseFault(one, $0) }
        let back = others.map { makePauseFault($0, one) }
        return options.oneWay ? there : there + back
    }

    // MARK: Regions

    private func translateEndpointFault(_ options: FaultSpec.EndpointOutage) throws(FaultError)
        -> SimulatedEndpointFault
    {
        let outage = try Outage(options, of: .endpoint, among: OutageKind.ofEndpoints)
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
    private func translateRegionOutage(_ options: FaultSpec.EndpointOutage) throws(FaultError)
        -> [Simulation.Fault]
    {
        let region = try self.targets.resolveRegion(options.region)
        let nodes = try self.targets.resolveNodes(options.region)
        let others = self.topology.regions.indices.filter { $0 != region }
        let endpoint = { (fault: SimulatedEndpointFault) in
            Simulation.Fault.endpoint(region: region, fault)
        }
        let outage = try Outage(
            options,
            of: .regionDown,
            among: OutageKind.allCases,
            default: .dead
        )
        let silence = endpoint(outage.inFlight == .deliver ? .holding : .silent)
        switch outage.shape {
        case .dead: return [endpoint(.reject), .regionCrash(region: region)]
        case .silent:
            let cache = self.makeDaxFaults(of: options.region + "-dax", freezes: true)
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
                        var settings = self.linkSettings(from: from, to: to)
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
