import CommandKit
import ControlAPI
import DataModel
import DynamoAPI
import FaultModel
import GlobalReplication
import JSON
import LabKit
import NodeCore
import Placement
import Primitives
import Simulation
import Topology

/// Runs a demo file on the database core in virtual time.
@MainLoop final class SimulatedBackend: ScriptBackend {
    /// The time after which a client gives up, as an SDK's read timeout would.
    private static let requestTimeout: Nanoseconds = .seconds(30)

    let cluster: ScriptedCluster
    /// The name of each simulated node, including the spares.
    let nodeNames: [String]
    let load: SimulatedLoad
    private let script: DemoScript
    /// Whether deliveries and changes of nodes let time pass until they are complete.
    var waitsForEffects: Bool = true
    private var faultNumbers: [Int] = []
    private var slowLinks: [(from: Int, to: Int)] = []
    private var addedNodes: [Int] = []
    /// The spares that have been added, which cannot join a second time.
    private var usedSpares: Set<Int> = []
    /// The time at which the tables and their first items were complete.
    var setupEnd: Nanoseconds = 0
    /// Each region's ring before its latest change of nodes.
    private(set) var formerRings: [Int: HashRing] = [:]

    private init(_ script: DemoScript, plan: ClusterPlan) {
        (self.script, self.nodeNames) = (script, plan.nodeNames)
        self.cluster = ScriptedCluster(plan, seed: script.seed ?? 1)
        self.load = SimulatedLoad(on: self.cluster)
    }

    /// Simulates the file's own cluster.
    convenience init(_ script: DemoScript) {
        guard let topology = try? script.makeTopology() else {
            preconditionFailure("the reader has validated the topology")
        }
        var plan = ClusterPlan(topology)
        // Messages pass as values, so that they can be shown.
        (plan.transport, plan.minimizesWakeUps) = (.values, true)
        plan.ringPoints = script.cluster.ringPoints ?? plan.ringPoints
        for node in script.topologyWithSpares.nodes where topology.node(named: node.name) == nil {
            var spare = ClusterPlan.SpareNode(region: Int(node.region.rank), zone: node.zone)
            spare.name = node.name
            _ = plan.addSpareNode(spare)
        }
        self.init(script, plan: plan)
    }

    /// Simulates the smallest and fastest cluster that gives the same results.
    convenience init(forSearchOf script: DemoScript) {
        let link = LinkSettings(latency: .microseconds(200))
        var plan = ClusterPlan(name: "demo", regions: script.regions, nodesPerRegion: 1, far: link)
        (plan.replicationFactor, plan.partitionsPerTable, plan.isImmediate) = (1, 1, true)
        self.init(script, plan: plan)
    }

    var now: Nanoseconds { self.cluster.now.nanoseconds }

    /// Whether a table's changes reach other regions after they are acknowledged.
    func hasLag(_ table: String) -> Bool {
        self.script.tables.contains { $0.name == table && !self.script.isStrong($0) }
    }

    func sleep(for span: Nanoseconds) { self.cluster.run(for: span) }

    // MARK: Requests

    func send(_ request: EncodedRequest, in region: Int, as sender: RequestSender)
        throws(ClusterError) -> SupervisorAPI.DynamoDBResponse
    {
        // Requests at one instant would get equal timestamps.
        if sender == .client { self.cluster.run(for: .microseconds(100)) }
        let (start, reply): (Nanoseconds, ScriptedCluster.Reply)
        start = self.now
        do throws(ServiceError) {
            let operation = try DynamoAPI.Operation(request.operation, request.body)
            reply = self.cluster.send(operation, in: region, timeout: Self.requestTimeout)
        } catch {
            reply = .answered(.failure(error))
        }
        return self.makeResponse(reply, from: region, sentAt: start)
    }

    /// Sends a request without letting time pass, and calls `done` with its response.
    func start(
        _ request: EncodedRequest,
        in region: Int,
        done: @escaping (SupervisorAPI.DynamoDBResponse) -> Void
    ) {
        let start = self.now
        let finish = { [unowned self] in done(self.makeResponse($0, from: region, sentAt: start)) }
        do throws(ServiceError) {
            let operation = try DynamoAPI.Operation(request.operation, request.body)
            guard let node = self.cluster.routeRequest(in: region) else {
                return finish(.unavailable)
            }
            self.cluster.send(operation, toNode: node, then: finish)
        } catch {
            finish(.answered(.failure(error)))
        }
    }

    private func makeResponse(_ reply: ScriptedCluster.Reply, from region: Int, sentAt: Nanoseconds)
        -> SupervisorAPI.DynamoDBResponse
    {
        var response = SupervisorAPI.DynamoDBResponse()
        response.latencyUs = (self.now - sentAt) / 1_000
        switch reply {
        case .answered(.success(let result, _)):
            response.body = JSONValue(encoded: ResponseEncoder.encode(result))
        case .answered(.failure(let error)):
            response.body = JSONValue(encoded: ResponseEncoder.encode(error))
            response.error = response.body.errorName
        default: response.error = "no response from \(self.script.regions[region])"
        }
        return response
    }

    /// A simulated file looks at the disks, because a request would change what happens next.
    func readItems(of table: String, in region: Int, isConsistent: Bool)
        async throws(ClusterError) -> [JSONValue]?
    {
        guard !self.script.isSimulated else { return self.readStoredItems(of: table, in: region) }
        return try await self.scan(table, in: region, isConsistent: isConsistent)
    }

    func setLoad(_ load: SupervisorAPI.LoadGeneratorRequest?) { self.load.set(load) }

    // MARK: Changes

    func pendingChanges(from region: Int) throws(ClusterError) -> [PendingChange] {
        try self.cluster.members(of: region).map(self.pendingChanges).flatMap { $0 }
    }

    private func pendingChanges(on machine: SimulatedMachine) throws(ClusterError)
        -> [PendingChange]
    {
        var changes: [PendingChange] = []
        for table in self.script.declaredTables where machine.isAlive {
            let list = try? machine.process?.loop.node.reporter
                .pendingChanges(ChangeFilter(table: table), limit: 1_000, now: self.cluster.uptime)
            guard let list, !list.hasMore else {
                throw ClusterError("the simulated cluster cannot list its changes", hint: "")
            }
            changes += list.changes.filter { $0.kind == .replication }.map { change in
                PendingChange {
                    ($0.id, $0.table, $0.destination) = (
                        change.id, change.table, change.destination
                    )
                    ($0.key, $0.item) = (
                        JSONValue(change.key), change.item.map(JSONValue.init) ?? .null
                    )
                    $0.writtenAtNs = change.timestamp.time
                }
            }
        }
        return changes
    }

    func deliver(_ ids: [String], from region: Int) throws(ClusterError) {
        var count = 0
        self.cluster.observeFaultEffects {
            if case .delivered(_, let result) = $0 { count += (try? result.get().count) ?? 0 }
        }
        // Each node delivers the changes of the partitions that it leads.
        let members = self.cluster.members(of: region)
        for machine in members {
            let own =
                members.count == 1
                ? ids : try self.pendingChanges(on: machine).map(\.id).filter(ids.contains)
            if !own.isEmpty { self.cluster.deliverEvent(.deliver(0, .ids(own)), to: machine.index) }
        }
        guard self.waitsForEffects else { return }
        guard self.cluster.run(within: .seconds(10), until: { count == ids.count }) != nil else {
            throw ClusterError("the simulated cluster did not deliver a change", hint: "")
        }
    }

    /// Pauses every table, since the simulator's fault cannot select one.
    func pauseReplication(of tables: [String]) {
        for source in self.script.regions.indices {
            for destination in self.script.regions.indices where destination != source {
                _ = self.cluster.injectFault(.pauseReplication(from: source, to: destination))
            }
        }
    }

    // MARK: Faults

    /// Applies the effects that the fault would have on real processes.
    func inject(_ fault: DemoScript.Fault) throws(ClusterError) -> String {
        let topology = self.script.topologyWithSpares
        var targets = FaultTargetResolver(topology)
        if let leader = fault.request.spec.leader {
            let name = self.nodeNames[try self.findLeader(leader, in: fault.region)]
            targets.leader = topology.nodes.firstIndex { $0.name == name }
        }
        guard let effects = try? FaultModel.Fault(fault.request.spec, targets) else {
            preconditionFailure("the reader has validated the fault")
        }
        // A search has no spares, and so lacks some of the topology's nodes.
        let node = { (index: Int) in self.nodeNames.firstIndex(of: topology.nodes[index].name) }
        var faults: [Simulation.Fault] = effects.nodes.compactMap(node).map {
            effects.process == .killed ? .crash(node: $0) : .freeze(node: $0)
        }
        for (index, clock) in effects.clocks.sorted(by: { $0.key < $1.key }) {
            let setting = ClusterPlan.ClockSetting(
                offset: clock.offsetNanoseconds,
                drift: clock.driftPPM
            )
            faults += node(index).map { [.clock(node: $0, setting)] } ?? []
        }
        for (link, effect) in effects.links.sorted(by: { $0.key < $1.key }) {
            guard let from = node(link.source), let to = node(link.target) else { continue }
            if effect.isCut {
                faults.append(.cut(from: from, to: to))
                continue
            }
            let regions = self.cluster.plan.regionOfNode
            let usual = self.cluster.plan.links[regions[from]][regions[to]].latency
            self.cluster.setLatency(from: from, to: to, usual + effect.latency)
            self.slowLinks.append((from, to))
        }
        self.faultNumbers += faults.map(self.cluster.injectFault)
        return fault.request.spec.leader == nil ? fault.text : effects.title
    }

    private func findLeader(_ target: FaultSpec.LeaderTarget, in region: Int) throws(ClusterError)
        -> Int
    {
        // The fault writes a key as ATTRIBUTE=VALUE.
        let key = target.key.map { String($0.drop { $0 != "=" }.dropFirst()) }
        let location = try key.map { key throws(ClusterError) in
            try self.locate(key, in: target.table)
        }
        let partitions =
            location?.regions.first { $0.region == self.script.regions[region] }?.partitions
            ?? self.readPartitions(of: target.table, in: region)
        guard partitions.count == 1,
            let node = partitions[0].leader.flatMap(self.nodeNames.firstIndex)
        else {
            throw ClusterError(
                partitions.count > 1
                    ? "the table has several leaders" : "the partition has no leader now",
                hint: partitions.count > 1 ? "Add --key id=VALUE." : "Wait for the election."
            )
        }
        return node
    }

    func healFaults() {
        for number in exchange(&self.faultNumbers, with: []).reversed() {
            self.cluster.healFault(number)
        }
        for (from, to) in exchange(&self.slowLinks, with: []) {
            self.cluster.setLatency(from: from, to: to, nil)
        }
    }

    /// Nodes use TCP, so a lost message takes those behind it along, and its sender reconnects.
    func disturbLink(from source: String, to target: String, delay: Nanoseconds?) {
        guard let from = self.nodeNames.firstIndex(of: source),
            let to = self.nodeNames.firstIndex(of: target)
        else { preconditionFailure("the reader has validated the names") }
        guard let delay else { return self.cluster.breakConnection(from: from, to: to) }
        self.cluster.stallLink(from: from, to: to, for: delay)
    }

    // MARK: Nodes

    func operate(_ operation: DemoScript.Operation) async throws(ClusterError) -> String {
        switch operation {
        case .addNode(let region):
            let plan = self.cluster.plan
            let spares = (plan.nodeCount - plan.spares.count)..<plan.nodeCount
            let used = self.usedSpares
            guard
                let node = spares.first(where: {
                    plan.regionOfNode[$0] == region && !used.contains($0)
                })
            else { preconditionFailure("the reader allows no more nodes than there are spares") }
            try await self.change(NodeMembershipChange(adding: [node]), in: region)
            self.addedNodes.append(node)
            self.usedSpares.insert(node)
            return "node add \(self.script.regions[region]) → \(self.nodeNames[node])"
        case .removeNode(let name):
            guard let node = name.map(self.nodeNames.firstIndex) ?? self.addedNodes.last else {
                throw name.map { ClusterError("there is no node \($0)", hint: "") } ?? .noAddedNode
            }
            try await self.change(
                NodeMembershipChange(removing: [node]),
                in: self.cluster.plan.regionOfNode[node]
            )
            self.addedNodes.removeAll { $0 == node }
            return "node remove \(self.nodeNames[node])"
        case .split, .flushCache: preconditionFailure("the reader refuses this in a simulation")
        }
    }

    private func change(_ change: NodeMembershipChange, in region: Int) async throws(ClusterError) {
        guard self.cluster.allows(change) else {
            throw ClusterError(
                "this node cannot be removed",
                hint: "It must be a member, and the region must keep a node and its zones."
            )
        }
        self.formerRings[region] = self.cluster.layout.ring(of: RegionID(UInt8(region)))
        self.cluster.changeMembership(change)
        guard self.waitsForEffects else { return }
        try await self.wait(for: "the change of nodes") { self.cluster.isRebalanced(region) }
    }
}

extension JSONValue {
    /// Converts an item to DynamoDB JSON.
    init(_ item: Item) { self.init(encoded: ResponseEncoder.encode(item)) }
}
