public import ControlAPI
public import Primitives
public import Topology

/// The effect of a fault on a node's process.
public enum ProcessFaultEffect: Hashable, Sendable {
    case killed
    /// The process is frozen: it keeps its connections but does not respond.
    case stopped
}

/// The effect of one fault, or of all faults combined, on a region's endpoint.
public struct EndpointFaultEffect: Hashable, Sendable {
    public var rejects: Bool
    public var isSilent: Bool
    /// The handling of writes while ``isSilent``.
    public var inFlight: InFlightWritePolicy
    /// Whether connecting to the region's own port times out while ``isSilent``.
    public var connectTimesOut: Bool
    /// An HTTP status or an error's name.
    public var error: String?
    /// The outages that only selected requests meet.
    var partial: [RequestFaultSpec] = []
    public var latency: Nanoseconds
    /// Whether the region's DNS record is empty; its ports keep working.
    public var hasEmptyRecord = false

    public init(
        rejects: Bool = false,
        isSilent: Bool = false,
        inFlight: InFlightWritePolicy = .drop,
        connectTimesOut: Bool = false,
        error: String? = nil,
        latency: Nanoseconds = 0
    ) {
        self.rejects = rejects
        self.isSilent = isSilent
        self.inFlight = inFlight
        self.connectTimesOut = connectTimesOut
        self.error = error
        self.latency = latency
    }

    public static let none = EndpointFaultEffect()
}

/// A pause of the changes that flow from a table to its indexes or its stream, within a region.
public enum IndexOrStreamPause: Hashable, Sendable {
    /// A nil name means all global indexes of the table.
    case index(String?, of: String)
    case stream(of: String)

    public var table: String {
        switch self {
        case .index(_, let table), .stream(let table): table
        }
    }
}

/// A directed pair of regions, by rank.
public typealias RegionPair = DirectedLink

/// The desired state of a cluster: the topology plus every active fault.
///
/// Each value is recomputed from the list of faults. Healing one of several overlapping faults, in
/// any order, is therefore the same as never having injected it.
public struct FaultPlan: Sendable {
    public var links: LinkFaultPlan
    public var dax = DaxProcessFaults()
    public internal(set) var application = ApplicationFaults()
    private let baseClocks: [ClockSettings]
    private var clocks: [(fault: Int, nodes: [Int: ClockSettings])] = []
    private var processes: [(fault: Int, nodes: Set<Int>, effect: ProcessFaultEffect)] = []
    private var replication: [(fault: Int, pairs: Set<RegionPair>, tables: [String])] = []
    private var keyPauses: [(fault: Int, pairs: Set<RegionPair>, tables: [String], key: String)] =
        []
    private var localPauses: [(fault: Int, regions: Set<Int>, pause: IndexOrStreamPause)] = []
    private var rules: [(fault: Int, regions: Set<Int>, rule: RequestFaultSpec)] = []
    private var disks: [(fault: Int, nodes: [Int], effect: DiskFaultEffect)] = []
    private var denials: [(fault: Int, region: Int, tables: [String])] = []
    private var endpoints: [(fault: Int, region: Int, effect: EndpointFaultEffect)] = []

    public init(links: LinkFaultPlan, clocks: [ClockSettings]) {
        self.links = links
        self.baseClocks = clocks
    }

    /// Creates a plan without faults.
    public init(_ topology: Topology) {
        let base = topology.nodes.map { source in
            topology.nodes.map { topology.linkSettings(from: source.id, to: $0.id) }
        }
        self.init(links: LinkFaultPlan(base: base), clocks: topology.nodes.map(\.clock))
    }

    /// Carries the process and endpoint faults over to a new topology; the caller must enter all
    /// other effects again.
    public func carryingProcessFaults(to topology: Topology) -> FaultPlan {
        var plan = FaultPlan(topology)
        plan.dax = self.dax
        plan.dax.removeFaults(outsideRegions: topology.presentRegions.map(\.name))
        plan.endpoints = self.endpoints.filter { !topology.regions[$0.region].isGone }
        plan.application.copies = self.application.copies
        let kept = plan.endpoints.map(\.fault)
        plan.application.outages = self.application.outages.filter { kept.contains($0.fault) }
        plan.processes = self.processes.compactMap { fault, nodes, effect in
            let present = nodes.filter { !topology.nodes[$0].isGone }
            return present.isEmpty ? nil : (fault, present, effect)
        }
        return plan
    }

    public mutating func add(fault: Int, _ effect: ProcessFaultEffect, nodes: [Int]) {
        self.processes.append((fault, Set(nodes), effect))
    }

    public mutating func add(fault: Int, clocks: [Int: ClockSettings]) {
        self.clocks.append((fault, clocks))
    }

    /// Pauses replication of these tables, or of all tables if the list is empty.
    ///
    /// With a key pattern, only the matching items are paused.
    public mutating func add(
        fault: Int,
        pausing pairs: Set<RegionPair>,
        of tables: [String] = [],
        key: String? = nil
    ) {
        guard let key else { return self.replication.append((fault, pairs, tables)) }
        self.keyPauses.append((fault, pairs, tables, key))
    }

    mutating func add(fault: Int, _ pause: IndexOrStreamPause, in regions: Set<Int>) {
        self.localPauses.append((fault, regions, pause))
    }

    mutating func add(fault: Int, _ rule: RequestFaultSpec, in regions: Set<Int>) {
        self.rules.append((fault, regions, rule))
    }

    mutating func add(fault: Int, _ effect: DiskFaultEffect, nodes: [Int]) {
        self.disks.append((fault, nodes, effect))
    }

    /// Denies replication of these tables, or of all; the same fault must also add pauses.
    public mutating func add(fault: Int, denying region: Int, of tables: [String]) {
        self.denials.append((fault, region, tables))
    }

    public mutating func add(fault: Int, endpoint region: Int, _ effect: EndpointFaultEffect) {
        self.endpoints.append((fault, region, effect))
    }

    public mutating func remove(fault: Int) {
        self.links.remove(fault: fault)
        self.dax.remove(fault: fault)
        self.application.remove(fault: fault)
        self.processes.removeAll { $0.fault == fault }
        self.clocks.removeAll { $0.fault == fault }
        self.replication.removeAll { $0.fault == fault }
        self.keyPauses.removeAll { $0.fault == fault }
        self.localPauses.removeAll { $0.fault == fault }
        self.rules.removeAll { $0.fault == fault }
        self.disks.removeAll { $0.fault == fault }
        self.denials.removeAll { $0.fault == fault }
        self.endpoints.removeAll { $0.fault == fault }
    }

    /// Removes a fault, except the endpoint effect of one that also stops nodes.
    ///
    /// Such an endpoint and its region's services stay down until the nodes can serve.
    /// ``remove(fault:)`` then releases them.
    public mutating func removeExceptEndpointOutage(fault: Int) {
        let stopsNodes = self.processes.contains { $0.fault == fault }
        let held = (self.endpoints, self.application)
        self.remove(fault: fault)
        if stopsNodes { (self.endpoints, self.application) = held }
    }

    /// Releases a node from all faults that keep it dead, because it is being restarted.
    public mutating func removeKillFaults(of node: Int) {
        for index in self.processes.indices where self.processes[index].effect == .killed {
            self.processes[index].nodes.remove(node)
        }
        self.processes.removeAll(where: \.nodes.isEmpty)
    }

    /// Returns the faults that keep a node's process dead or frozen.
    public func processFaults(on node: Int, effect: ProcessFaultEffect) -> [Int] {
        self.processes.filter { $0.effect == effect && $0.nodes.contains(node) }.map(\.fault)
    }

    /// Returns a node's desired state, or nil if it should run; a kill overrides a freeze.
    public func processEffect(of node: Int) -> ProcessFaultEffect? {
        [.killed, .stopped].first { !self.processFaults(on: node, effect: $0).isEmpty }
    }

    public func baseClockSettings(of node: Int) -> ClockSettings { self.baseClocks[node] }

    /// Adds the offsets and drifts of all faults to the topology's clock settings.
    public func effectiveClockSettings(of node: Int) -> ClockSettings {
        var sum = self.baseClocks[node]
        for clock in self.clocks {
            guard let effect = clock.nodes[node] else { continue }
            sum.offsetNanoseconds += effect.offsetNanoseconds
            sum.driftPPM += effect.driftPPM
        }
        return sum
    }

    /// Returns the ranks of the regions to which all of a region's replication is paused.
    public func pausedDestinations(of region: Int) -> [Int] {
        var targets: Set<Int> = []
        for pause in self.replication where pause.tables.isEmpty {
            for pair in pause.pairs where pair.source == region { targets.insert(pair.target) }
        }
        return targets.sorted()
    }

    /// Returns the individual tables that are paused from a region, each with its destination.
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

    /// Returns the key patterns that are paused from a region; a nil table means all tables.
    public func pausedKeys(of region: Int) -> [(table: String?, key: String, target: Int)] {
        var keys: [(table: String?, key: String, target: Int)] = []
        for pause in self.keyPauses {
            let tables: [String?] = pause.tables.isEmpty ? [nil] : pause.tables
            for pair in pause.pairs.sorted() where pair.source == region {
                keys += tables.map { ($0, pause.key, pair.target) }
            }
        }
        return keys
    }

    public func indexAndStreamPauses(in region: Int) -> [IndexOrStreamPause] {
        self.localPauses.filter { $0.regions.contains(region) }.map(\.pause)
    }

    /// The rules that the gateway applies, the oldest first.
    public var gatewayRules: [RequestFaultSpec] {
        self.rules.map(\.rule).filter { !$0.isForTriggers }
    }

    /// The rules that a region's nodes apply to their triggers, the oldest first.
    public func triggerFaultRules(in region: Int) -> [RequestFaultSpec] {
        self.rules.filter { $0.regions.contains(region) && $0.rule.isForTriggers }.map(\.rule)
    }

    /// Combines the faults of a node's disk: delays add, and any failure applies.
    public func diskEffect(of node: Int) -> DiskFaultEffect {
        var sum = DiskFaultEffect.none
        for disk in self.disks where disk.nodes.contains(node) {
            sum.latency = min(sum.latency + disk.effect.latency, DiskFaultEffect.latencyMax)
            sum.isFailing = sum.isFailing || disk.effect.isFailing
            sum.isFull = sum.isFull || disk.effect.isFull
        }
        return sum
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
    public func endpointEffect(of region: Int) -> EndpointFaultEffect {
        var sum = EndpointFaultEffect.none
        for endpoint in self.endpoints where endpoint.region == region {
            sum.rejects = sum.rejects || endpoint.effect.rejects
            if endpoint.effect.isSilent, !sum.isSilent || sum.inFlight == .deliver {
                sum.inFlight = endpoint.effect.inFlight
            }
            sum.isSilent = sum.isSilent || endpoint.effect.isSilent
            sum.connectTimesOut = sum.connectTimesOut || endpoint.effect.connectTimesOut
            sum.error = endpoint.effect.error ?? sum.error
            sum.hasEmptyRecord = sum.hasEmptyRecord || endpoint.effect.hasEmptyRecord
            sum.latency += endpoint.effect.latency
        }
        sum.partial = self.rules.filter { $0.regions.contains(region) }.map(\.rule)
            .filter { OutageKind(rawValue: $0.effect) != nil }
        return sum
    }

    /// Returns the faults that affect a region's endpoint.
    public func faults(ofEndpoint region: Int) -> [Int] {
        self.endpoints.filter { $0.region == region }.map(\.fault)
    }

    func faultsSilencingEndpoint(of region: Int) -> [Int] {
        self.endpoints.filter { $0.region == region && $0.effect.isSilent }.map(\.fault)
    }

    /// The nodes whose processes, clocks, disks or links a fault changes.
    public func nodes(touchedBy fault: Int) -> Set<Int> {
        let scope = self.affectedComponents(of: fault)
        return scope.nodes.union(scope.killed).union(scope.stopped)
    }

    /// The regions whose endpoints, requests or replicators a fault changes.
    public func regions(touchedBy fault: Int) -> Set<Int> {
        var regions = Set(self.endpoints.filter { $0.fault == fault }.map(\.region))
        for pause in self.replication where pause.fault == fault {
            for pair in pause.pairs { regions.formUnion([pair.source, pair.target]) }
        }
        for pause in self.keyPauses where pause.fault == fault {
            regions.formUnion(pause.pairs.map(\.target))
        }
        for rule in self.rules where rule.fault == fault { regions.formUnion(rule.regions) }
        for cut in self.application.cuts where cut.fault == fault {
            regions.formUnion([cut.pair.source, cut.pair.target])
        }
        return regions.union(self.affectedComponents(of: fault).regions)
    }

    /// The parts of the cluster that a fault changes.
    public func affectedComponents(of fault: Int) -> FaultScope {
        var scope = FaultScope(nodes: self.links.nodes(touchedBy: fault))
        for clock in self.clocks where clock.fault == fault {
            scope.nodes.formUnion(clock.nodes.keys)
        }
        for pause in self.replication where pause.fault == fault {
            scope.regions.formUnion(pause.pairs.map(\.source))
        }
        for pause in self.keyPauses where pause.fault == fault {
            scope.regions.formUnion(pause.pairs.map(\.source))
        }
        for pause in self.localPauses where pause.fault == fault {
            scope.regions.formUnion(pause.regions)
        }
        for (id, regions, rule) in self.rules where id == fault {
            if rule.isForTriggers { scope.regions.formUnion(regions) }
            scope.hasGatewayRule = !rule.isForTriggers
        }
        for disk in self.disks where disk.fault == fault { scope.nodes.formUnion(disk.nodes) }
        for (id, nodes, effect) in self.processes where id == fault {
            if effect == .killed { scope.killed = nodes } else { scope.stopped = nodes }
        }
        scope.endpoints = Set(self.endpoints.filter { $0.fault == fault }.map(\.region))
        scope.dax = self.dax.all.filter { $0.fault == fault }
        scope.hasServices =
            self.application.faults.contains(fault) || !self.links.nodes(touchedBy: fault).isEmpty
        return scope
    }

    /// Whether any effect of a fault is in the plan.
    public func contains(fault: Int) -> Bool { self.faults.contains(fault) }

    /// The faults that have any effect in the plan.
    public var faults: Set<Int> {
        let lists: [[Int]] = [
            self.links.faults, self.processes.map(\.fault), self.clocks.map(\.fault),
            self.replication.map(\.fault), self.keyPauses.map(\.fault),
            self.localPauses.map(\.fault), self.rules.map(\.fault), self.disks.map(\.fault),
            self.endpoints.map(\.fault), self.dax.all.map(\.fault), self.application.faults,
        ]
        return Set(lists.joined())
    }
}
