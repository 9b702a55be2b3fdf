import EventLoop

/// Serves DNS messages over UDP and TCP (RFC 1035 §4.2).
final class NameServer {
    private static let connectionsMax = 64
    /// The nanoseconds after which a connection is closed, even if it is active.
    private static let connectionAge: UInt64 = 10_000_000_000
    private static let unreadBytesMax = 64 << 10

    private let loop: EventLoop
    private let reply: UDPResponder.DatagramHandler
    private var responder: UDPResponder?
    private var listener: TCPListener?
    private var connections = 0

    init(port: UInt16, on loop: EventLoop, reply: @escaping UDPResponder.DatagramHandler)
        throws(LoopError)
    {
        self.loop = loop
        self.reply = reply
        self.listener = try loop.listen(port: port) { self.accept($0) }
        self.responder = try loop.serveUDP(port: port, reply)
    }

    func close() {
        self.responder?.close()
        self.listener?.close()
    }

    private func accept(_ tcp: TCPConnection) {
        guard self.connections < Self.connectionsMax, let peer = tcp.peer else {
            return tcp.abort()
        }
        self.connections += 1
        let end = self.loop.startTimer(afterNanoseconds: Self.connectionAge) { tcp.abort() }
        tcp.outboundBytesMax = Self.unreadBytesMax
        tcp.onClose = { _ in
            self.connections -= 1
            end.cancel()
        }
        var unread: ArraySlice<UInt8> = []
        tcp.onRead = { bytes in
            unread = ArraySlice(Array(unread) + bytes)
            // Each message has a two-byte length prefix.
            while unread.count >= 2 {
                let end = 2 + unread.prefix(2).reduce(0) { $0 << 8 | Int($1) }
                guard unread.count >= end else { return }
                guard let reply = self.reply(Array(unread.prefix(end).dropFirst(2)), peer) else {
                    return tcp.abort()
                }
                tcp.write([UInt8(reply.count >> 8), UInt8(reply.count & 0xFF)] + reply)
                unread = unread.dropFirst(end)
            }
        }
    }
}
