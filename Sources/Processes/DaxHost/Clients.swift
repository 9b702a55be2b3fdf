import EventLoop
import HTTP
import Primitives

/// What is said on one connection.
protocol Conversation: AnyObject {
    /// Bytes that have come and belong to no request that was answered.
    var heldBytes: Int { get }
    func received(_ bytes: UnsafeRawBufferPointer)
    /// All that was written has left.
    func drained()
    /// The peer sends nothing more; returns whether the connection must stay open for responses.
    func inputEnded() -> Bool
    func closed()
}

extension Conversation {
    var heldBytes: Int { 0 }
    func inputEnded() -> Bool { false }
    func closed() {}
}

/// The connections that have come in; the first byte of each tells what it speaks.
final class Clients {
    private final class Client {
        let tcp: TCPConnection
        var conversation: (any Conversation)?
        var seenAt: UInt64

        init(_ tcp: TCPConnection, now: UInt64) { (self.tcp, self.seenAt) = (tcp, now) }
    }

    /// A DAX client begins with a text of seven bytes in CBOR; no method of HTTP is in lower case.
    private static let daxByte: UInt8 = 0x67

    private unowned let server: CacheServer
    private var clients: [ObjectIdentifier: Client] = [:]
    /// The clock as of the latest sweep, which is exact enough to find who is quiet.
    @exclusivity(unchecked) private var sweptAt: UInt64

    init(_ server: CacheServer) { (self.server, self.sweptAt) = (server, server.loop.now) }

    var count: Int { self.clients.count }

    func accept(_ tcp: TCPConnection) {
        guard self.clients.count < HostLimits.clientsMax || self.makeRoom() else {
            return tcp.abort()
        }
        let client = Client(tcp, now: self.sweptAt)
        self.clients[ObjectIdentifier(client)] = client
        tcp.onRead = { bytes in
            client.seenAt = self.sweptAt
            if client.conversation == nil { client.conversation = self.conversation(bytes[0], tcp) }
            client.conversation?.received(bytes)
        }
        tcp.onDrain = { client.conversation?.drained() }
        tcp.onEnd = {
            if client.conversation?.inputEnded() == true { tcp.keepHalfOpen() } else { tcp.close() }
        }
        tcp.onClose = { _ in
            self.clients[ObjectIdentifier(client)] = nil
            client.conversation.take()?.closed()
        }
    }

    /// Closes those that hold too much, once a second.
    func sweep() {
        let now = self.server.loop.now
        guard now - self.sweptAt >= .seconds(1) else { return }
        self.sweptAt = now
        let all = self.clients.values.map { (tcp: $0.tcp, bytes: $0.conversation?.heldBytes ?? 0) }
        TCPConnection.shed(
            all.map(\.tcp),
            beyond: HostLimits.unreadBytesMax,
            patience: ClientPatience().idle
        )
        var held = all.reduce(0) { $0 + $1.bytes }
        guard held > HostLimits.requestBytesMax else { return }
        for client in all.sorted(by: { $0.bytes > $1.bytes })
        where held > HostLimits.requestBytesMax {
            held -= client.bytes
            client.tcp.abort()
        }
    }

    private func conversation(_ first: UInt8, _ tcp: TCPConnection) -> any Conversation {
        switch first {
        case Self.daxByte: DaxConnection(self.server, tcp)
        case Peers.firstByte: PeerConnection(self.server, tcp)
        default: PlainConnection(self.server, tcp)
        }
    }

    /// Closes the connection that was quiet for longest, if no answer can be due to it.
    private func makeRoom() -> Bool {
        guard let quietest = self.clients.values.min(by: { $0.seenAt < $1.seenAt }),
            self.sweptAt - quietest.seenAt > 2 * HostLimits.askPatience
        else { return false }
        self.clients[ObjectIdentifier(quietest)] = nil
        quietest.tcp.abort()
        return true
    }
}
