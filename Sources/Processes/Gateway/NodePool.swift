import EventLoop
import HTTP

/// A node as the gateway sees it: its health and a pool of keep-alive connections.
///
/// Each of those carries one request at a time; single-item requests share a ``NodeChannel``.
/// A health check has a connection of its own, as a load balancer's would. A refused connection
/// takes the node out of rotation at once, and silence does after ``GatewayLimits/suspectAfter``.
final class NodePool {
    enum Health: String {
        /// Has not been heard of since the gateway's start.
        case unknown
        case healthy
        /// Some nodes of its region do not hear it: what they lead it cannot ask for.
        case partial
        /// Has not answered for a while, or says that its region does not hear it.
        case suspect
        case down
    }

    let name: String
    let port: UInt16
    unowned let region: Region
    @exclusivity(unchecked) private(set) var health = Health.unknown
    private let loop: EventLoop
    private let limits: GatewayLimits
    private var idle: [NodeConnection] = []
    private var all: [ObjectIdentifier: NodeConnection] = [:]
    private var connecting = 0
    private var check: HealthCheck?
    private var thinning: LoopTimer?
    /// Ends the draining.
    @exclusivity(unchecked) private var draining: LoopTimer?
    /// Those in the middle of a long answer, the oldest first; only the first few are read.
    private var long: [NodeConnection] = []

    private(set) lazy var channel = NodeChannel(self, self.loop)

    @exclusivity(unchecked) var isLeaving: Bool
    var isDraining: Bool { self.draining != nil || self.isLeaving }
    var connectionCount: Int { self.all.count + (self.channel.isConnected ? 1 : 0) }
    /// Requests that the node has not answered, whether or not their clients still wait.
    var askedCount: Int { self.busyConnections + self.channel.requestsInFlight }
    /// The pooled connections that carry a request, or are being opened for one.
    var busyConnections: Int { self.all.count + self.connecting - self.idle.count }

    init(
        _ node: GatewayConfiguration.Node,
        of region: Region,
        _ loop: EventLoop,
        _ limits: GatewayLimits
    ) {
        self.region = region
        self.name = node.name
        self.port = node.port
        self.isLeaving = node.isLeaving
        self.loop = loop
        self.limits = limits
    }

    func start() {
        let check = HealthCheck(self.port, self.loop, self.limits, self.region.activity) {
            self.become($0)
        }
        self.check = check
        check.start()
        let interval = self.limits.idleConnectionAge
        self.thinning = self.loop.timer(afterNanoseconds: interval, everyNanoseconds: interval) {
            self.closeUnused()
        }
    }

    func stop() {
        self.check?.stop()
        self.thinning?.cancel()
        self.draining?.cancel()
        self.channel.abort()
        for connection in self.all.values { connection.tcp.abort() }
    }

    // MARK: Requests

    /// Begins a client's request if a connection is free or may be made.
    func take(_ client: any NodeCaller) -> Bool {
        if self.takeOnIdle(client) { return true }
        guard self.all.count + self.connecting < self.limits.connectionsPerNodeMax else {
            return false
        }
        self.connect(for: client)
        return true
    }

    /// Begins a client's request if a connection is free.
    func takeOnIdle(_ client: any NodeCaller) -> Bool {
        while let connection = self.idle.popLast() {
            guard connection.tcp.isOpen else { continue }
            connection.begin(client)
            return true
        }
        return false
    }

    private func connect(for client: any NodeCaller) {
        self.connecting += 1
        self.loop.connect(port: self.port) { result in
            self.connecting -= 1
            switch result {
            case .success(let tcp):
                let connection = NodeConnection(self, tcp)
                self.all[ObjectIdentifier(connection)] = connection
                connection.begin(client)
            case .failure(let error) where error.isOutOfSockets:
                self.region.makeDo(client)
            case .failure:
                // Nothing was sent, so another node may be asked.
                self.become(.down)
                if !client.isRouteCheck { self.region.retries += 1 }
                self.region.dispatch(client)
            }
        }
    }

    /// A connection has its answer and may carry the next request.
    func release(_ connection: NodeConnection) {
        if self.region.uses(self), let client = self.region.nextWaiting() {
            connection.begin(client)
        } else {
            self.idle.append(connection)
        }
    }

    /// So many bytes of an answer are here, and not all.
    ///
    /// Were all long answers read side by side, a turn would copy hundreds of megabytes while
    /// everybody waits.
    func isReceiving(_ connection: NodeConnection, bytes: Int) {
        guard bytes > self.limits.shortAnswerBytes,
            !self.long.contains(where: { $0 === connection })
        else { return }
        self.long.append(connection)
        if self.long.count > self.limits.longAnswersMax { connection.tcp.pauseReading() }
    }

    /// Its answer is whole, or never will be.
    func hasReceived(_ connection: NodeConnection) {
        guard let place = self.long.firstIndex(where: { $0 === connection }) else { return }
        self.long.remove(at: place)
        for next in self.long.prefix(self.limits.longAnswersMax) { next.tcp.resumeReading() }
    }

    func closed(_ connection: NodeConnection, lost client: (any NodeCaller)?) {
        self.all[ObjectIdentifier(connection)] = nil
        self.idle.removeAll { $0 === connection }
        self.hasReceived(connection)
        if let client { self.lost(client) }
        // The place in the pool may be what somebody waits for.
        if let next = self.region.nextWaiting() { self.region.dispatch(next) }
    }

    /// Fails a request that the node may have received.
    func lost(_ client: any NodeCaller) {
        if !client.isRouteCheck { self.region.failures += 1 }
        client.lost(self.name)
        // The process may be gone, which a check finds out within a turn.
        self.checkNow()
    }

    /// A burst leaves connections behind, each with buffers and a descriptor at both ends.
    private func closeUnused() {
        let unused = self.idle.filter { !$0.wasUsed }
        self.idle.removeAll { !$0.wasUsed }
        for connection in self.idle { connection.wasUsed = false }
        for connection in unused { connection.tcp.close() }
    }

    // MARK: Health

    func checkNow() { self.check?.now() }

    /// Leaves new requests to the others for a time, so that the node can stop without failing
    /// any; zero ends it.
    ///
    /// It ends by itself because whoever asked for it may be gone.
    func drain(for span: UInt64) {
        self.draining?.cancel()
        self.draining =
            span == 0 ? nil : self.loop.timer(afterNanoseconds: span) { self.drain(for: 0) }
        self.region.redistribute()
    }

    private func become(_ health: Health) {
        guard health != self.health else { return }
        self.health = health
        if health == .down {
            // Their closing answers with 500 whatever was under way.
            for connection in self.all.values { connection.tcp.abort() }
            self.idle.removeAll()
            self.channel.abort()
        }
        self.region.redistribute()
    }
}

/// One keep-alive connection to a node.
final class NodeConnection {
    private unowned let pool: NodePool
    let tcp: TCPConnection
    private var parser = ResponseParser(limits: .ofAnswers)
    private var client: (any NodeCaller)?
    /// Since its pool last looked.
    var wasUsed = true

    init(_ pool: NodePool, _ tcp: TCPConnection) {
        self.pool = pool
        self.tcp = tcp
        tcp.retainedBytesMax = TCPConnection.busyRetainedBytes
        tcp.onRead = { self.received($0) }
        tcp.onClose = { _ in self.closed() }
    }

    func begin(_ client: any NodeCaller) {
        // The client may have disconnected while this connection was being opened.
        guard client.shouldExecute else { return self.pool.release(self) }
        self.client = client
        self.wasUsed = true
        client.appendRequest(to: self.tcp)
    }

    private func received(_ bytes: UnsafeRawBufferPointer) {
        self.parser.append(bytes)
        // A response that nobody asked for, or bytes that are no response, end the connection; the
        // client then gets a 500.
        guard let client = self.client else { return self.tcp.abort() }
        do throws(HTTPError) {
            let isHead = client.method == .head
            guard let response = try self.parser.next(answersHead: isHead) else {
                return self.pool.isReceiving(self, bytes: self.parser.bytes.count)
            }
            self.pool.hasReceived(self)
            self.client = nil
            let keepsAlive = response.keepsAlive && self.parser.isIdle
            // Released first, so that the client's next request can take this connection.
            if keepsAlive { self.pool.release(self) } else { self.tcp.abort() }
            client.answer(response, from: self.parser)
            self.parser.forget()
        } catch {
            self.tcp.abort()
        }
    }

    private func closed() {
        let client = self.client.take()
        self.pool.closed(self, lost: client)
    }
}
