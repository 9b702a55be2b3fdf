import EventLoop
import HTTP
import RequestFaults

/// One region as clients see it: a port, its nodes in turn, and the faults of its endpoint.
final class Region {
    let name: String
    let nameBytes: [UInt8]
    @exclusivity(unchecked) private(set) var nodes: [NodePool] = []
    /// Of nodes that have left; connections that are closing still refer to them.
    private var former: [NodePool] = []
    /// What the configuration asks for; the listener's own port once it listens.
    var port: UInt16
    var listeners: [TCPListener] = []
    @exclusivity(unchecked) var faults: EndpointFaults
    /// The names that a fault may choose among.
    let operations: Set<String>
    /// Requests that wait for a connection, the oldest first.
    ///
    /// Nil before the head: a connection counts with its request for as long as it is held.
    private var waiting: [(any NodeCaller)?] = []
    private var waitingHead = 0
    /// Requests that a silent endpoint delivers after the heal, the oldest first.
    ///
    /// ``LateRequests`` bounds their number.
    var held: [ClientConnection] = []
    @exclusivity(unchecked) private var turn = 0
    /// The best that any node is, if only a suspect; who is worse gets nothing.
    @exclusivity(unchecked) private(set) var best: NodePool.Health?
    /// No other node serves, so that those which drain are asked all the same.
    @exclusivity(unchecked) private var needsAll = true
    private let limits: GatewayLimits
    /// Its node numbers are indexes of ``nodes``.
    @exclusivity(unchecked) private(set) var leaders = LeaderCache()
    let activity: Activity
    private let loop: EventLoop
    /// The requests that went to the current node's channel in one loop turn.
    @exclusivity(unchecked) private var batch = (loopTurn: UInt64.max, count: 0)
    private static let batchMax = 32

    @exclusivity(unchecked) var traffic: Traffic
    @exclusivity(unchecked) var series = RequestSeries()
    /// Since the start: requests begun, answered with an error by the gateway, and sent again.
    ///
    /// Health checks of the global endpoint are none.
    @exclusivity(unchecked) var requests: UInt64 = 0
    var failures: UInt64 = 0
    var retries: UInt64 = 0
    /// Requests dropped since the start because ``LateRequests`` was full.
    var lateRequestsDropped: UInt64 = 0

    init(
        _ configuration: GatewayConfiguration.Region,
        _ loop: EventLoop,
        _ gateway: GatewayConfiguration
    ) {
        self.name = configuration.name
        self.nameBytes = Array(configuration.name.utf8)
        self.port = configuration.port
        self.faults = configuration.faults
        self.operations = Set(gateway.operations.all.map { RequestNames.operation(of: $0[...]) })
        self.limits = gateway.limits
        self.loop = loop
        self.activity = Activity(idleAfter: gateway.limits.idleAfter, now: loop.now)
        self.traffic = Traffic(gateway.operations)
        self.nodes = configuration.nodes.map { NodePool($0, of: self, loop, gateway.limits) }
    }

    /// Serves by these nodes from now on; those that it has already keep their connections.
    func follow(_ nodes: [GatewayConfiguration.Node], on loop: EventLoop) {
        let before = self.nodes
        self.leaders = LeaderCache()
        self.nodes = nodes.map { node in
            let known = before.first { $0.name == node.name && $0.port == node.port }
            known?.isLeaving = node.isLeaving
            return known ?? NodePool(node, of: self, loop, self.limits)
        }
        for pool in self.nodes where !before.contains(where: { $0 === pool }) { pool.start() }
        self.redistribute()
        for pool in before where !self.nodes.contains(where: { $0 === pool }) {
            pool.stop()
            self.former.append(pool)
        }
    }

    /// Takes no more connections.
    func close() {
        for listener in self.listeners { listener.close() }
        self.listeners = []
    }

    /// Whether a node is among those that get requests now.
    func uses(_ node: NodePool) -> Bool {
        node.health == self.best && (self.needsAll || !node.isDraining)
    }

    /// Sends a client's request to the next node in turn, or queues it when all are busy.
    func dispatch(_ client: any NodeCaller) {
        guard client.shouldExecute else { return }
        for _ in self.nodes {
            self.turn = (self.turn + 1) % self.nodes.count
            let node = self.nodes[self.turn]
            if self.uses(node), node.take(client) { return }
        }
        // A gateway that has just started does not know yet.
        guard self.best != nil || self.nodes.contains(where: { $0.health == .unknown }) else {
            return self.fail(client, "No node in \(self.name) responds.")
        }
        self.queue(client)
    }

    /// Sends a request over the channel of its leader or of the next node; false if that fails.
    func sendOnChannel(_ client: ClientConnection, preferring leader: Int?) -> Bool {
        if let leader, self.uses(self.nodes[leader]), self.nodes[leader].channel.send(client) {
            return true
        }
        // Requests of one loop turn share a node, so that they wake one process and not all.
        let staysAtNode = self.batch.loopTurn == self.loop.turn && self.batch.count < Self.batchMax
        for step in self.nodes.indices {
            let place = (self.turn + step + (staysAtNode ? 0 : 1)) % self.nodes.count
            guard self.uses(self.nodes[place]) else { continue }
            guard self.nodes[place].channel.send(client) else { return false }
            self.batch = (self.loop.turn, staysAtNode ? self.batch.count + 1 : 1)
            self.turn = place
            return true
        }
        return false
    }

    func learn(_ hint: LeaderHint) {
        guard let node = self.nodes.firstIndex(where: { $0.name == hint.node }) else { return }
        self.leaders.learn(hint, node: node)
    }

    /// Counts a client's request; the first one after an idle period refreshes the nodes' health.
    func noteRequest(at now: UInt64) {
        self.requests += 1
        if self.activity.isIdle(now: now) { for node in self.nodes { node.checkNow() } }
        self.activity.lastRequestAt = now
    }

    /// The gateway can open no more connections: a request goes on one of those that there are.
    func makeDo(_ client: any NodeCaller) {
        let nodes = self.nodes.filter(self.uses)
        guard !nodes.contains(where: { $0.takeOnIdle(client) }) else { return }
        // Those that are being made count, too.
        guard nodes.allSatisfy({ $0.busyConnections == 0 }) else { return self.queue(client) }
        // No connection will become free for those that wait either.
        for client in [client] + self.takeWaiting() {
            self.fail(
                client,
                "The gateway cannot open a socket: use fewer connections, or raise 'ulimit -n'."
            )
        }
    }

    private func queue(_ client: any NodeCaller) {
        guard self.waiting.count - self.waitingHead < self.limits.waitingRequestsMax else {
            return self.fail(client, "\(self.name) has too many requests in flight.")
        }
        self.waiting.append(client)
    }

    private func fail(_ client: any NodeCaller, _ reason: String) {
        if !client.isRouteCheck { self.failures += 1 }
        client.answer(.unavailable(reason))
    }

    /// The oldest waiting request, when a connection has become free.
    func nextWaiting() -> (any NodeCaller)? {
        while self.waitingHead < self.waiting.count {
            let client = self.waiting[self.waitingHead].take()
            self.waitingHead += 1
            if self.waitingHead == self.waiting.count {
                self.waiting.removeAll(keepingCapacity: true)
                self.waitingHead = 0
            } else if self.waitingHead > 1024 {
                self.waiting.removeFirst(self.waitingHead)
                self.waitingHead = 0
            }
            if client?.shouldExecute == true { return client }
        }
        return nil
    }

    /// A node's health has changed: what waits is dispatched again, to the others or to an error.
    func redistribute() {
        self.needsAll = !self.nodes.contains {
            !$0.isDraining && ($0.health == .healthy || $0.health == .partial)
        }
        self.best = [.healthy, .partial, .suspect].first { health in
            self.nodes.contains { $0.health == health && (self.needsAll || !$0.isDraining) }
        }
        for client in self.takeWaiting() { self.dispatch(client) }
        self.deliverHeld()
    }

    /// Passes the held requests on once the silence has ended and a node is healthy.
    ///
    /// A node that has just resumed may be a deposed leader, which would fail them.
    func deliverHeld() {
        guard !self.faults.isSilent, self.best == .healthy || self.best == .partial else { return }
        let held = self.held
        self.held = []
        for client in held { client.gateway.proceed(client, for: self) }
    }

    private func takeWaiting() -> [any NodeCaller] {
        var clients: [any NodeCaller] = []
        while let client = self.nextWaiting() { clients.append(client) }
        return clients
    }
}
