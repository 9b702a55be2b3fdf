public import CommandKit
import EventLoop
import HTTP

/// A stream of server-sent events to one client (WHATWG HTML §9.2); `data` must be a single line.
@MainLoop public final class EventStream {
    private let tcp: TCPConnection

    /// The unsent bytes at which a slow client is disconnected; browsers then reconnect.
    private static let pendingBytesMax = 32 << 20

    init(_ tcp: TCPConnection) {
        self.tcp = tcp
        tcp.appendOutput { ResponseWriter.appendStreamingHead(.events, to: &$0) }
    }

    /// Aborts the connection; an interested client reconnects.
    public func close() { self.tcp.abort() }

    /// Sends an event; returns false if the client has disconnected or is too slow.
    public func send(event: String, data: [UInt8]) -> Bool {
        guard self.tcp.isOpen else { return false }
        guard self.tcp.pendingBytes + data.count <= Self.pendingBytesMax else {
            self.tcp.abort()
            return false
        }
        self.tcp.appendOutput { out in
            out += "event: \(event)\ndata: ".utf8
            out += data
            out += "\n\n".utf8
        }
        return true
    }
}
