import CommandKit
import HTTP
import HTTPClient
import JSON

/// Has the processes of a cluster read its charter and its file again when these have changed.
///
/// A process that starts reads them anyway. One that is frozen, or too busy, is told later.
@MainLoop final class Briefing {
    private unowned let fleet: Supervisor
    /// The supervisor's revision that the gateway's process has read.
    var gatewayRevision = 0
    /// The latest revision by which nodes were gone.
    var portsFreedAt = 0
    private var isCatchingUp = false

    init(of fleet: Supervisor) { self.fleet = fleet }

    /// The processes that go by former files.
    var behind: [NodeProcess] {
        self.fleet.nodes.filter { $0.pid != nil && $0.revision < self.fleet.revision }
    }

    /// The processes that would take a new node for the former one whose ports it gets.
    var mistaken: [NodeProcess] { self.behind.filter { $0.revision < self.portsFreedAt } }

    var isGatewayBehind: Bool {
        self.gatewayRevision < self.fleet.revision || self.fleet.routes.isBehind
    }

    func tell(_ nodes: [NodeProcess]) async {
        let revision = self.fleet.revision
        let told = nodes.filter { $0.answers && $0.revision < revision }
        for (node, hasRead) in zip(told, await self.order(told.map(\.port))) where hasRead {
            node.revision = max(node.revision, revision)
        }
    }

    func tellGateway() async {
        let revision = self.fleet.revision
        // The orders first: a region that they do not name is routed to as soon as it is known.
        await self.fleet.routes.catchUp()
        guard !self.fleet.routes.isBehind, self.gatewayRevision < revision,
            await self.order([self.fleet.ports.gateway]) == [true]
        else { return }
        self.gatewayRevision = max(self.gatewayRevision, revision)
    }

    /// Tells again, beside the caller, whoever should have answered and did not.
    func catchUp() {
        guard !self.isCatchingUp, self.isGatewayBehind || self.behind.contains(where: \.answers)
        else { return }
        self.isCatchingUp = true
        MainLoop.start {
            await self.fleet.changeTurn.enter()
            await self.tellGateway()
            await self.fleet.settings.sendAll(toNodes: Set(self.behind.map(\.index)))
            self.fleet.changeTurn.leave()
            self.isCatchingUp = false
        }
    }

    private func order(_ ports: [UInt16]) async -> [Bool] {
        guard !ports.isEmpty, (try? self.fleet.prepareFiles()) != nil else {
            return ports.map { _ in false }
        }
        let requests = ports.map {
            HTTPClient.Request("POST", "/_atoll/reload", port: $0, body: [:])
        }
        return await self.fleet.http.gather(requests).map { (try? $0.get().status) == 200 }
    }
}
