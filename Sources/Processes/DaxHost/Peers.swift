import DaxCore
import EventLoop
import Primitives

/// The ways to the other nodes of the cluster: a stream of messages to each, and its HTTP.
///
/// A stream begins with a zero and the sender's place; each message has its length before it.
final class Peers {
    static let firstByte: UInt8 = 0

    private final class Peer {
        let upstream: Upstream
        var stream: TCPConnection?
        var isDialling = false

        init(_ upstream: Upstream) { self.upstream = upstream }
    }

    private let loop: EventLoop
    private var ownPlace = 0
    private var peers: [Int: Peer] = [:]

    init(_ loop: EventLoop) { self.loop = loop }

    func follow(_ configuration: CacheConfiguration) {
        self.ownPlace = configuration.own.place
        for (place, peer) in self.peers
        where configuration.node(at: place)?.port != peer.upstream.port {
            self.peers[place] = nil
            peer.stream?.abort()
            peer.upstream.close()
        }
        for node in configuration.nodes
        where node.place != self.ownPlace && self.peers[node.place] == nil {
            self.peers[node.place] = Peer(Upstream(port: node.port, self.loop))
        }
    }

    func upstream(at place: Int) -> Upstream? { self.peers[place]?.upstream }

    /// Without a stream the message is lost; the other learns that from the next one's number.
    func send(_ message: CacheMessage, to place: Int) {
        self.peers[place]?.stream?.append { out in
            let bytes = message.encoded
            var head = ByteWriter()
            head.u32(UInt32(bytes.count))
            out += head.bytes
            out += bytes
        }
    }

    func tick() {
        for (place, peer) in self.peers {
            peer.upstream.giveUpOverdue()
            guard peer.stream == nil, !peer.isDialling else { continue }
            peer.isDialling = true
            self.loop.connect(port: peer.upstream.port) { result in
                peer.isDialling = false
                guard case .success(let tcp) = result else { return }
                guard self.peers[place] === peer else { return tcp.abort() }
                peer.stream = tcp
                tcp.outboundBytesMax = HostLimits.peerBacklogBytesMax
                tcp.onClose = { _ in peer.stream = nil }
                tcp.write([Self.firstByte, UInt8(self.ownPlace)])
            }
        }
    }
}

/// The stream that comes from another node.
final class PeerConnection: Conversation {
    private unowned let server: CacheServer
    private let tcp: TCPConnection
    private var bytes: [UInt8] = []
    private var sender: Int?

    init(_ server: CacheServer, _ tcp: TCPConnection) { (self.server, self.tcp) = (server, tcp) }

    var heldBytes: Int { self.bytes.count }

    func received(_ bytes: UnsafeRawBufferPointer) {
        self.bytes.append(contentsOf: bytes)
        var start = 0
        if self.sender == nil {
            guard self.bytes.count >= 2 else { return }
            guard self.bytes[1] < CacheLimits.nodesMax else { return self.tcp.abort() }
            (self.sender, start) = (Int(self.bytes[1]), 2)
        }
        while let sender = self.sender, let length = self.length(at: start) {
            guard length <= HostLimits.frameBytesMax else { return self.tcp.abort() }
            let frame = start + 4..<start + 4 + length
            guard frame.upperBound <= self.bytes.count else { break }
            guard let message = try? CacheMessage(decoding: self.bytes, in: frame) else {
                return self.tcp.abort()
            }
            start = frame.upperBound
            if case .flush(let table?) = message.change { self.server.schemas.forget(table) }
            self.server.step(.message(message, from: sender))
        }
        self.bytes.removeFirst(start)
    }

    private func length(at start: Int) -> Int? {
        var reader = ByteReader(self.bytes, in: start..<self.bytes.count)
        return (try? reader.u32()).map { Int($0) }
    }

    func drained() {}

    func closed() {
        if let sender = self.sender { self.server.step(.disconnected(sender)) }
    }
}
