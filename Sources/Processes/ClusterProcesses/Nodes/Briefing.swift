import ClusterFiles
public import CommandKit
import ControlAPI
import HTTPClient

/// Has the processes of a cluster read its charter and its file again when these have changed.
///
/// A process that starts reads them anyway. One that is frozen, or too busy, is told later.
@MainLoop public final class Briefing {
    private unowned let processes: Processes
    private var cluster: ClusterContext { self.processes.cluster }
    /// The supervisor's revision that the gateway's process has read.
    var gatewayRevision = 0
    /// The latest revision by which nodes were gone.
    public var portsFreedAt = 0
    private var isCatchingUp = false

    init(of processes: Processes) { self.processes = processes }

    /// The processes that go by former files.
    public var behind: [NodeProcess] {
        self.processes.nodes.filter { $0.pid != nil && $0.revision < self.cluster.revision }
    }

    /// The processes that would take a new node for the former one whose ports it gets.
    public var mistaken: [NodeProcess] { self.behind.filter { $0.revision < self.portsFreedAt } }

    public var isGatewayBehind: Bool {
        self.gatewayRevision < self.cluster.revision || self.processes.routes.isBehind
    }

    public func tell(_ nodes: [NodeProcess]) async {
        let revision = self.cluster.revision
        let told = nodes.filter { $0.answers && $0.revision < revision }
        for (node, hasRead) in zip(told, await self.order(NodeAPI.reload, told.map(\.port)))
        where hasRead {
            node.revision = max(node.revision, revision)
        }
    }

    public func tellGateway() async {
        let revision = self.cluster.revision
        // The orders first: a region that they do not name is routed to as soon as it is known.
        await self.processes.routes.catchUp()
        guard !self.processes.routes.isBehind, self.gatewayRevision < revision,
            await self.order(GatewayAPI.reload, [self.cluster.ports.gateway]) == [true]
        else { return }
        self.gatewayRevision = max(self.gatewayRevision, revision)
    }

    /// Tells again, beside the caller, whoever should have answered and did not.
    public func catchUp() {
        guard !self.isCatchingUp, self.isGatewayBehind || self.behind.contains(where: \.answers)
        else { return }
        self.isCatchingUp = true
        MainLoop.start {
            await self.cluster.changeTurn.enter()
            await self.tellGateway()
            let behind = Set(self.behind.map(\.index))
            _ = await self.processes.desiredState?.resendSettings(toNodes: behind)
            self.cluster.changeTurn.leave()
            self.isCatchingUp = false
        }
    }

    private func order<Response>(_ reload: Route<NoParameters, Response>, _ ports: [UInt16]) async
        -> [Bool]
    {
        guard !ports.isEmpty, (try? self.cluster.store.prepareFiles()) != nil else {
            return ports.map { _ in false }
        }
        let requests = ports.map { reload.request(port: $0) }
        return await self.cluster.http.gather(requests).map { $0.okJSON != nil }
    }
}
