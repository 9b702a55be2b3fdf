public import Primitives
public import Topology

/// What one fault does to a node's process.
public enum ProcessEffect: Hashable, Sendable {
    case killed
    /// Stopped in its tracks: it keeps its connections and answers nothing.
    case stopped
}

/// How one fault makes a region's endpoint misbehave, or the sum of all.
public struct EndpointEffect: Hashable, Sendable {
    public var refuses: Bool
    public var isSilent: Bool
    /// What happens to writes while ``isSilent``.
    public var inFlight: InFlightPolicy
    /// A status or an error's name.
    public var error: String?
    /// Errors that only some requests get, the latest first.
    public var partial: [PartialErrors] = []
    public var latency: Nanoseconds
    /// Its name has no address; its ports are as ever.
    public var hasEmptyRecord = false

    public init(
        refuses: Bool = false,
        isSilent: Bool = false,
        inFlight: InFlightPolicy = .drop,
        error: String? = nil,
        latency: Nanoseconds = 0
    ) {
        self.refuses = refuses
        self.isSilent = isSilent
        self.inFlight = inFlight
        self.error = error
        self.latency = latency
    }

    public static let none = EndpointEffect()
}

/// As a link of nodes, of regions by rank.
public typealias RegionPair = DirectedLink

/// The state that processes, links, clocks, replicators and endpoints should be in: what the
/// topology says plus every fault in force.
///
/// Everything is computed anew from the list of faults, so that healing one of several that overlap
/// is the same as never having injected it, whatever the order.
public struct FaultPlan: Sendable {
    public var links: LinkPlan
    public var dax = DaxHolds()
    private let baseClocks: [ClockSettings]
    private var clocks: [(fault: Int, nodes: [Int: ClockSettings])] = []
    private var processes: [(fault: Int, nodes: Set<Int>, effect: ProcessEffect)] = []
    private var replication: [(fault: Int, pairs: Set<RegionPair>, tables: [String])] = []
    private var denials: [(fault: Int, region: Int, tables: [String])] = []
    private var endpoints: [(fault: Int, region: Int, effect: EndpointEffect)] = []

    public init(links: LinkPlan, clocks: [ClockSettings]) {
        self.links = links
        self.baseClocks = clocks
    }

    /// Without any fault.
    public init(_ topology: Topology) {
        let base = topology.nodes.map { source in
            topology.nodes.map { topology.linkSettings(from: source.id, to: $0.id) }
        }
        self.init(links: LinkPlan(base: base), clocks: topology.nodes.map(\.clock))
    }

    /// The same faults of processes and endpoints over a later topology; what they do to links,
    /// clocks and replication has to be entered again.
    public func rebased(on topology: Topology) -> FaultPlan {
        var plan = FaultPlan(topology)
        plan.dax = self.dax
        plan.dax.keep(regions: topology.presentRegions.map(\.name))
        plan.endpoints = self.endpoints.filter { !topology.regions[$0.region].isGone }
        plan.processes = self.processes.compactMap { fault, nodes, effect in
            let present = nodes.filter { !topology.nodes[$0].isGone }
            return present.isEmpty ? nil : (fault, present, effect)
        }
        return plan
    }

    public mutating func add(fault: Int, _ effect: ProcessEffect, nodes: [Int]) {
        self.processes.append((fault, Set(nodes), effect))
    }

    public mutating func add(fault: Int, clocks: [Int: ClockSettings]) {
        self.clocks.append((fault, clocks))
    }

    /// Without `tables`, of all.
    public mutating func add(fault: Int, pausing pairs: Set<RegionPair>, of tables: [String] = []) {
        self.replication.append((fault, pairs, tables))
    }

    /// Likewise; it goes with pauses of the same fault.
    public mutating func add(fault: Int, denying region: Int, of tables: [String]) {
        self.denials.append((fault, region, tables))
    }

    public mutating func add(fault: Int, endpoint region: Int, _ effect: EndpointEffect) {
        self.endpoints.append((fault, region, effect))
    }

    public mutating func remove(fault: Int) {
        self.links.remove(fault: fault)
        self.dax.remove(fault: fault)
        self.processes.removeAll { $0.fault == fault }
        self.clocks.removeAll { $0.fault == fault }
        self.replication.removeAll { $0.fault == fault }
        self.denials.removeAll { $0.fault == fault }
        self.endpoints.removeAll { $0.fault == fault }
    }

    /// Removes a fault, except the endpoint effect of one that also stops nodes.
    ///
    /// Such an endpoint stays down until its nodes can serve. ``remove(fault:)`` then releases it.
    public mutating func lift(fault: Int) {
        let stopsNodes = self.processes.contains { $0.fault == fault }
        let endpoints = self.endpoints
        self.remove(fault: fault)
        if stopsNodes { self.endpoints = endpoints }
    }

    /// Releases a node from all faults that keep it dead, because it is being restarted.
    public mutating func forgetKills(of node: Int) {
        for index in self.processes.indices where self.processes[index].effect == .killed {
            self.processes[index].nodes.remove(node)
        }
        self.processes.removeAll(where: \.nodes.isEmpty)
    }

    /// The faults that keep a node's process dead, or stopped.
    public func faults(keeping node: Int, _ effect: ProcessEffect) -> [Int] {
        self.processes.filter { $0.effect == effect && $0.nodes.contains(node) }.map(\.fault)
    }

    /// What a node's process should be, nil if it runs; death outweighs a stop.
    public func process(of node: Int) -> ProcessEffect? {
        [.killed, .stopped].first { !self.faults(keeping: node, $0).isEmpty }
    }

    public func baseClock(of node: Int) -> ClockSettings { self.baseClocks[node] }

    /// Offsets and drifts of all faults add to the topology's.
    public func clock(of node: Int) -> ClockSettings {
        var sum = self.baseClocks[node]
        for clock in self.clocks {
            guard let effect = clock.nodes[node] else { continue }
            sum.offsetNanoseconds += effect.offsetNanoseconds
            sum.driftPPM += effect.driftPPM
        }
        return sum
    }

    /// The regions to which a region's replicators send nothing, by rank.
    public func pausedTargets(of region: Int) -> [Int] {
        var targets: Set<Int> = []
        for pause in self.replication where pause.tables.isEmpty {
            for pair in pause.pairs where pair.source == region { targets.insert(pair.target) }
        }
        return targets.sorted()
    }

    /// The single tables of which they send nothing, each with the region that lacks it.
    public func pausedTables(of region: Int) -> [(table: String, target: Int)] {
        var tables: [Int: Set<String>] = [:]
        for pause in self.replication {
            for pair in pause.pairs where pair.source == region {
                tables[pair.target, default: []].formUnion(pause.tables)
            }
        }
        let paused = tables.flatMap { target, names in names.map { (table: $0, target: target) } }
        return paused.sorted { $0 < $1 }
    }

    /// The tables whose replicas in a region have no permission to replicate; nil for all.
    public func deniedTables(in region: Int) -> [String]? {
        let lists = self.denials.filter { $0.region == region }.map(\.tables)
        return lists.contains([]) ? nil : Set(lists.joined()).sorted()
    }

    /// Combines the faults of an endpoint.
    ///
    /// One refusal or silence is enough, `drop` overrides `deliver`, delays add, and the latest
    /// error applies.
    public func endpoint(of region: Int) -> EndpointEffect {
        var sum = EndpointEffect.none
        for endpoint in self.endpoints where endpoint.region == region {
            sum.refuses = sum.refuses || endpoint.effect.refuses
            if endpoint.effect.isSilent, !sum.isSilent || sum.inFlight == .deliver {
                sum.inFlight = endpoint.effect.inFlight
            }
            sum.isSilent = sum.isSilent || endpoint.effect.isSilent
            sum.error = endpoint.effect.error ?? sum.error
            sum.partial = endpoint.effect.partial + sum.partial
            sum.hasEmptyRecord = sum.hasEmptyRecord || endpoint.effect.hasEmptyRecord
            sum.latency += endpoint.effect.latency
        }
        return sum
    }

    /// The faults that make a region's endpoint misbehave.
    public func faults(ofEndpoint region: Int) -> [Int] {
        self.endpoints.filter { $0.region == region }.map(\.fault)
    }

    /// The nodes whose processes, clocks or links a fault changes.
    public func nodes(touchedBy fault: Int) -> Set<Int> {
        let scope = self.scope(of: fault)
        return scope.nodes.union(scope.killed).union(scope.stopped)
    }

    /// The regions whose endpoints or replicators a fault changes.
    public func regions(touchedBy fault: Int) -> Set<Int> {
        var regions = Set(self.endpoints.filter { $0.fault == fault }.map(\.region))
        for pause in self.replication where pause.fault == fault {
            for pair in pause.pairs { regions.formUnion([pair.source, pair.target]) }
        }
        return regions
    }

    /// The parts of the cluster that a fault changes.
    public func scope(of fault: Int) -> FaultScope {
        var scope = FaultScope(nodes: self.links.nodes(touchedBy: fault))
        for clock in self.clocks where clock.fault == fault {
            scope.nodes.formUnion(clock.nodes.keys)
        }
        for pause in self.replication where pause.fault == fault {
            scope.replicating.formUnion(pause.pairs.map(\.source))
        }
        for (id, nodes, effect) in self.processes where id == fault {
            if effect == .killed { scope.killed = nodes } else { scope.stopped = nodes }
        }
        scope.endpoints = Set(self.endpoints.filter { $0.fault == fault }.map(\.region))
        scope.dax = self.dax.all.filter { $0.fault == fault }
        return scope
    }

    /// Whether any effect of a fault is in the plan.
    public func holds(fault: Int) -> Bool { self.faults.contains(fault) }

    /// The faults that have any effect in the plan.
    public var faults: Set<Int> {
        let faults =
            self.links.faults + self.processes.map(\.fault) + self.clocks.map(\.fault)
            + self.replication.map(\.fault) + self.endpoints.map(\.fault)
            + self.dax.all.map(\.fault)
        return Set(faults)
    }
}
