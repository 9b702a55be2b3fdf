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
    }

    private let telemetry: Telemetry
    private var processes: Processes { self.telemetry.processes }
    private var cluster: ClusterContext { self.telemetry.cluster }
    private var queues: [Destination: Turnstile] = [:]
    private var retrying: Set<Destination> = []

    init(of telemetry: Telemetry) { self.telemetry = telemetry }

    /// Sends all settings again, and returns what failed.
    @discardableResult
    public func sendAll(toNodes nodes: Set<Int>, endpoints: Set<Int> = []) async -> [String] {
        for node in nodes { self.processes.nodes[node].confirmedSettings = [:] }
        return await self.sendChanges(toNodes: nodes, endpoints: endpoints)
    }

    /// Sends the settings that the nodes have not confirmed, and returns what failed.
    @discardableResult
    func sendChanges(toNodes nodes: Set<Int>, endpoints: Set<Int> = []) async -> [String] {
        // The queue of a node that was just frozen may be blocked by an earlier request.
        let running = nodes.sorted().filter { self.processes.nodes[$0].takesRequests }
        let destinations =
            endpoints.sorted().map(Destination.endpoint) + running.map(Destination.node)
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
        let queue = self.queues[destination] ?? Turnstile()
        self.queues[destination] = queue
        await queue.enter()
        defer { queue.leave() }
        guard !self.cluster.isStopping else { return [] }
        switch destination {
        case .node(let index): return await self.send(to: self.processes.nodes[index])
        case .endpoint(let region): return await self.send(endpointOf: region)
        }
    }

    private func send(endpointOf region: Int) async -> [String] {
        _ = await self.processes.gateway.serves(withinMilliseconds: 2_000)
        guard !self.cluster.topology.regions[region].isGone else { return [] }
        let body = self.processes.endpointSettings(of: region)
        let result = await self.cluster.http.send(
            GatewayAPI.setEndpoint.request(body, port: self.cluster.ports.gateway)
        )
        return Self.problem(result, of: "the gateway").map { [$0] } ?? []
    }

    private func send(to node: NodeProcess) async -> [String] {
        let process = node.startedAt
        let isAbandoned = { !node.takesRequests || node.startedAt != process }
        // Reload membership first: a node rejects settings that name an unknown peer.
        var revision: Int
        repeat {
            revision = self.cluster.revision
            await self.processes.briefing.tell([node])
        } while revision != self.cluster.revision
        guard !isAbandoned() else { return [] }
        let changes = self.settings(of: node).filter {
            node.confirmedSettings[$0.target] != $0.body
        }
        let setsClock = changes.contains { $0.target == NodeAPI.setClock.path }
        let clocks =
            setsClock ? [(node: node, effect: self.processes.plan.clock(of: node.index))] : []
        if setsClock { self.telemetry.wrongClocks.begin(clocks) }
        for change in changes { node.confirmedSettings[change.target] = nil }
        let results = await self.cluster.http.gather(changes, until: isAbandoned)
        guard !isAbandoned() else { return [] }
        let problems = results.map { Self.problem($0, of: node.name) }
        for (change, problem) in zip(changes, problems) where problem == nil {
            node.confirmedSettings[change.target] = change.body
            if change.target == NodeAPI.setClock.path { self.telemetry.wrongClocks.settle(clocks) }
        }
        if let problem = problems.compactMap({ $0 }).first { return [problem] }
        node.hasSettings = true
        return []
    }

    private static func problem(_ result: HTTPResult, of name: String) -> String? {
        switch result {
        case .success(let answer) where answer.status == 200: nil
        case .success(let answer):
            "\(name) rejected the settings: "
                + ((try? answer.json?.decoded(as: APIError.Body.self))?.error ?? answer.text)
        case .failure(let failure): "\(name): \(failure.description)"
        }
    }

    /// The requests that set the links, the clock and the replication of a node.
    private func settings(of node: NodeProcess) -> [HTTPClient.Request] {
        let (plan, nodes) = (self.processes.plan, self.processes.nodes)
        let (regions, region) = (self.cluster.topology.regions, Int(node.node.region.rank))
        let inbound = plan.links.inbound(to: node.index).filter { !nodes[$0.source].isGone }
        var links = NodeAPI.LinksRequest()
        links.links = inbound.map { source, settings in
            NodeAPI.Link {
                ($0.from, $0.cut) = (nodes[source].name, settings.isCut)
                ($0.latencyUs, $0.jitterUs) = (settings.latency / 1_000, settings.jitter / 1_000)
                ($0.lossPpm, $0.bandwidth) = (UInt64(settings.lossPerMillion), settings.bandwidth)
            }
        }
        links.outboundCut = plan.links.outboundCuts(of: node.index).map { nodes[$0].name }
        let skew = plan.clock(of: node.index)
        let clock = NodeAPI.ClockRequest {
            ($0.offsetNs, $0.driftPpm) = (skew.offsetNanoseconds, Int64(skew.driftPPM))
        }
        var replication = NodeAPI.ReplicationRequest()
        replication.paused = plan.pausedTargets(of: region).map { regions[$0].name }
        replication.tables = plan.pausedTables(of: region).map { table, target in
            .init { ($0.table, $0.to) = (table, regions[target].name) }
        }
        replication.denied = plan.deniedTables(in: region).map { .named($0) } ?? .all
        return [
            NodeAPI.setLinks.request(links, port: node.port),
            NodeAPI.setClock.request(clock, port: node.port),
            NodeAPI.setReplication.request(replication, port: node.port),
        ]
    }
}
