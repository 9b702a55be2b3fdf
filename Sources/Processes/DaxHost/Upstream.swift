import EventLoop
import HTTP
import HTTPClient

/// A server that is asked over HTTP, by a pool of connections with one request on each.
///
/// Nothing is ever sent twice.
final class Upstream {
    enum Outcome {
        case answered(ReceivedResponse)
        /// Nothing was sent.
        case unreached
        /// It was sent, and no answer has come.
        case lost
    }

    private struct Ask {
        let bytes: [UInt8]
        let deadline: UInt64
        let done: (Outcome) -> Void
    }

    private final class Connection {
        let tcp: TCPConnection
        var ask: Ask?

        init(_ tcp: TCPConnection) { self.tcp = tcp }
    }

    /// The 16 MB of a batch can take six times as much as JSON.
    private static var answerLimits: HTTPLimits {
        var limits = HTTPLimits()
        limits.bodyBytesMax = 128 << 20
        return limits
    }

    let port: UInt16
    private let loop: EventLoop
    private var connections: [ObjectIdentifier: Connection] = [:]
    private var idle: [Connection] = []
    private var dialling = 0
    private var askedBytes = 0
    private var waiting: ArraySlice<Ask> = []
    private var isClosed = false

    init(port: UInt16, _ loop: EventLoop) { (self.port, self.loop) = (port, loop) }

    func ask(_ request: [UInt8], done: @escaping (Outcome) -> Void) {
        let bytes = request.count
        guard self.waiting.count < HostLimits.waitingAsksMax, !self.isClosed,
            self.askedBytes + bytes <= HostLimits.askedBytesMax
        else { return done(.unreached) }
        self.askedBytes += bytes
        let ask = Ask(bytes: request, deadline: self.loop.now + HostLimits.askPatience) { outcome in
            self.askedBytes -= bytes
            done(outcome)
        }
        self.waiting.append(ask)
        self.proceed()
    }

    func giveUpOverdue() {
        let now = self.loop.now
        for connection in self.connections.values where connection.ask?.deadline ?? .max < now {
            connection.tcp.abort()
        }
        while self.waiting.first?.deadline ?? .max < now {
            self.waiting.removeFirst().done(.unreached)
        }
    }

    func close() {
        self.isClosed = true
        for connection in self.connections.values { connection.tcp.abort() }
        while let ask = self.waiting.popFirst() { ask.done(.unreached) }
    }

    private func proceed() {
        while !self.waiting.isEmpty, let connection = self.idle.popLast() {
            guard connection.tcp.isOpen else { continue }
            let ask = self.waiting.removeFirst()
            connection.ask = Ask(bytes: [], deadline: ask.deadline, done: ask.done)
            connection.tcp.write(ask.bytes)
        }
        // A slice keeps what it has given away.
        if self.waiting.isEmpty { self.waiting = [] }
        while self.dialling < self.waiting.count,
            self.connections.count + self.dialling < HostLimits.connectionsMax
        {
            self.dialling += 1
            self.loop.connect(port: self.port) { result in
                self.dialling -= 1
                switch result {
                case .success(let tcp): self.adopt(tcp)
                case .failure: self.waiting.popFirst()?.done(.unreached)
                }
                self.proceed()
            }
        }
    }

    private func adopt(_ tcp: TCPConnection) {
        guard !self.isClosed else { return tcp.abort() }
        let connection = Connection(tcp)
        self.connections[ObjectIdentifier(connection)] = connection
        self.idle.append(connection)
        tcp.readResponses(limits: Self.answerLimits) { self.received($0, on: connection) }
        tcp.onClose = { _ in
            self.connections[ObjectIdentifier(connection)] = nil
            self.idle.removeAll { $0 === connection }
            connection.ask.take()?.done(.lost)
            self.proceed()
        }
    }

    private func received(_ response: ReceivedResponse, on connection: Connection) {
        guard let ask = connection.ask.take() else { return connection.tcp.abort() }
        ask.done(.answered(response))
        let isWanted = self.idle.count < HostLimits.idleConnectionsMax
        guard response.message.keepsAlive, isWanted else { return connection.tcp.abort() }
        self.idle.append(connection)
        self.proceed()
    }
}
