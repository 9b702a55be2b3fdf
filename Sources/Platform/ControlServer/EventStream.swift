public import CommandKit
import EventLoop
import HTTP

/// Server-sent events to one client (WHATWG HTML §9.2); `data` is one line, as JSON is.
@MainLoop public final class EventStream {
    private let tcp: TCPConnection

    /// Who does not read for so long is let go; browsers come back and begin anew.
    private static let pendingBytesMax = 32 << 20

    init(_ tcp: TCPConnection) {
        self.tcp = tcp
        tcp.append { ResponseWriter.appendEndless(.events, to: &$0) }
    }

    /// Whoever listens comes back if he still wants to.
    public func close() { self.tcp.abort() }

    /// False when nobody listens any more.
    public func send(_ event: String, _ data: [UInt8]) -> Bool {
        guard self.tcp.isOpen else { return false }
        guard self.tcp.pendingBytes + data.count <= Self.pendingBytesMax else {
            self.tcp.abort()
            return false
        }
        self.tcp.append { out in
            out += "event: \(event)\ndata: ".utf8
            out += data
            out += "\n\n".utf8
        }
        return true
    }
}
