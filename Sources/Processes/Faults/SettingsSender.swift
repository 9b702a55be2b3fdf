import ClusterFiles
import ClusterProcesses
public import CommandKit
import ControlAPI
import EventLoop
import FaultModel
import HTTPClient
import JSON
import Primitives
import Telemetry
import Topology

/// Sends nodes and the gateway the settings that the fault plan specifies for them.
///
/// Each destination has its own queue, so a slow process delays no other, and older settings never
/// overtake newer ones. A request carries the plan as of the time it is sent. A failed request is
/// retried in the background. A dead or frozen node gets its settings when it runs again.
@MainLoop public final class SettingsSender {
    private enum Destination: Hashable {
        case node(Int)
        case endpoint(region: Int)
        case gatewayRules
    }

    private let telemetry: Telemetry
    private var processes: Processes { self.telemetry.processes }
    private var cluster: ClusterContext { self.telemetry.cluster }
    private var queues: [Destination: AsyncMutex] = [:]
    private var retrying: Set<Destination> = []
    /// Receives the response to each change of rules; nil if the process did not confirm it.
    var onRules: (RuleHits?, _ sent: [RequestRule], RuleSource) -> Void = { _, _, _ in }
    /// The IDs of the rules that each process last reported, by the name of its ``RuleSource``.
    private(set) var confirmedRules: [String: [String]] = [:]
    /// The test write of each node after the latest change of its disk.
    private(set) var diskStates: [Int: NodeAPI.DiskState] = [:]

    init(of telemetry: Telemetry) { self.telemetry = telemetry }

    /// Sends all settings again, and returns what failed.
    @discardableResult
    public func sendAll(toNodes nodes: Set<Int>, endpoints: Set<Int> = []) async -> [String] {
        for node in nodes { self.processes.nodes[node].confirmedSettings = [:] }
        return await self.sendChanges(toNodes: nodes, endpoints: endpoints)
    }

    /// Sends the settings that the nodes have not confirmed, and returns what failed.
    @discardableResult
    func sendChanges(toNodes nodes: Set<Int>, endpoints: Set<Int> = [], gatewayRules: Bool = false)
        async -> [String]
    {
        // The queue of a node that was just frozen may be blocked by an earlier request.
        let running = nodes.sorted().filter { self.processes.nodes[$0].acceptsRequests }
        let destinations =
            endpoints.sorted().map(Destination.endpoint) + running.map(Destination.node)
            + (gatewayRules ? [.gatewayRules] : [])
        let problems = await MainLoop.map(destinations) { destination -> [String] in
            let problems = await self.send(to: destination)
            if !problems.isEmpty { self.retry(destination) }
            return problems
        }
        return problems.flatMap { $0 ?? [] }
    }

    private func retry(_ destination: Destination) {
        guard self.retrying.insert(destination).inserted else { return }
        MainLoop.start {
            var pause: UInt64 = 50
            repeat {
                await self.cluster.loop.sleep(milliseconds: pause)
                pause = min(2 * pause, 1_000)
            } while await !self.send(to: destination).isEmpty
            self.retrying.remove(destination)
        }
    }

    private func send(to destination: Destination) async -> [String] {
        let queue = self.queues[destination] ?? AsyncMutex()
        self.queues[destination] = queue
        await queue.lock()
        defer { queue.unlock() }
        guard !self.cluster.isStopping else { return [] }
        switch destination {
        case .node(let index): return await self.send(to: self.processes.nodes[index])
        case .endpoint(let region): return await self.send(endpointOf: region)
        case .gatewayRules: return await self.sendGatewayRules()
        }
    }

    /// The current process of a node, or of the gateway if `node` is nil.
    func source(_ node: NodeProcess?) -> RuleSource {
        guard let node else {
            return RuleSource("the gateway", incarnation: UInt64(self.processes.gateway.pid ?? 0))
        }
        return RuleSource(node.name, incarnation: node.startedAt)
    }

    private func sendGatewayRules() async -> [String] {
        _ = await self.processes.gateway.waitUntilServing(withinMilliseconds: 2_000)
        let (source, rules) = (self.source(nil), self.processes.plan.gatewayRules)
        let route = GatewayAPI.setRequestRules
        let result = await self.cluster.http.send(
            route.request(.init { $0.rules = rules }, port: self.cluster.ports.gateway)
        )
        self.record(route.response(result), after: rules, from: source)
        return Self.problem(result, of: source.name).map { [$0] } ?? []
    }

    private func record(_ hits: RuleHits?, after rules: [RequestRule], from source: RuleSource) {
        if let hits { self.confirmedRules[source.name] = hits.rules.map(\.id) }
        self.onRules(hits, rules, source)
    }

    private func send(endpointOf region: Int) async -> [String] {
        _ = await self.processes.gateway.waitUntilServing(withinMilliseconds: 2_000)
        guard !self.cluster.topology.regions[region].isGone else { return [] }
        let body = self.processes.endpointSettings(of: region)
        let result = await self.cluster.http.send(
            GatewayAPI.setEndpoint.request(body, port: self.cluster.ports.gateway)
        )
        return Self.problem(result, of: "the gateway").map { [$0] } ?? []
    }

    private func send(to node: NodeProcess) async -> [String] {
        let process = node.startedAt
        let isAbandoned = { !node.acceptsRequests || node.startedAt != process }
        // Reload membership first: a node rejects settings that name an unknown peer.
        var revision: Int
        repeat {
            revision = self.cluster.revision
            await self.processes.reloader.reloadNodes([node])
        } while revision != self.cluster.revision
        guard !isAbandoned() else { return [] }
        let changes = self.settings(of: node).filter {
            node.confirmedSettings[$0.target] != $0.body
        }
        let setsClock = changes.contains { $0.target == NodeAPI.setClock.path }
        let clocks =
            setsClock ? [(node: node, effect: self.processes.plan.clock(of: node.index))] : []
        if setsClock { self.telemetry.clockSkews.willSetClocks(clocks) }
        for change in changes { node.confirmedSettings[change.target] = nil }
        let source = self.source(node)
        let rules = self.processes.plan.triggerRules(in: Int(node.node.region.rank))
        let results = await self.cluster.http.sendAll(changes, until: isAbandoned)
        var problems = results.map { Self.problem($0, of: node.name) }
        for (index, result) in results.enumerated() {
            switch changes[index].target {
            case NodeAPI.setDisk.path:
                self.diskStates[node.index] = NodeAPI.setDisk.response(result)
            case NodeAPI.setDeliveryRules.path:
                self.record(NodeAPI.setDeliveryRules.response(result), after: rules, from: source)
            default: continue
            }
            // An earlier binary lacks these two routes; preconditions keep such faults from it.
            guard (try? result.get())?.status == 404, !isAbandoned() else { continue }
            (node.lacksTargetedFaults, problems[index]) = (true, nil)
        }
        guard !isAbandoned() else { return [] }
        for (change, problem) in zip(changes, problems) where problem == nil {
            node.confirmedSettings[change.target] = change.body
            if change.target == NodeAPI.setClock.path { self.telemetry.clockSkews.didSetClocks(clocks) }
        }
        if let problem = problems.compactMap({ $0 }).first { return [problem] }
        node.hasSettings = true
        return []
    }

    private static func problem(_ result: HTTPResult, of name: String) -> String? {
        switch result {
        case .success(let response) where response.status == 200: nil
        case .success(let response):
            "\(name) rejected the settings: "
                + ((try? response.json?.decoded(as: APIError.Body.self))?.error ?? response.text)
        case .failure(let failure): "\(name): \(failure.description)"
        }
    }

    /// The requests that set all faults of a node.
    private func settings(of node: NodeProcess) -> [HTTPClient.Request] {
        let (plan, topology) = (self.processes.plan, self.cluster.topology)
        let (index, region, port) = (node.index, Int(node.node.region.rank), node.port)
        let rules = RequestRules { $0.rules = plan.triggerRules(in: region) }
        // A test write waits for the commits before it, which a fault delays by up to 10 s each.
        let wasSlow = node.confirmedSettings[NodeAPI.setDisk.path]?["latencyUs"]?.uint64 != nil
        let timeout: UInt64 = wasSlow || plan.disk(of: index) != .none ? 35_000 : 2_000
        return [
            NodeAPI.setLinks.request(plan.linkSettings(of: index, in: topology), port: port),
            NodeAPI.setClock.request(plan.clockSettings(of: index), port: port),
            NodeAPI.setReplication.request(
                plan.pauseSettings(of: region, in: topology),
                port: port
            ),
            NodeAPI.setDeliveryRules.request(rules, port: port),
            NodeAPI.setDisk.request(
                plan.diskSettings(of: index),
                port: port,
                timeoutMilliseconds: timeout
            ),
        ]
    }
}
