import EventLoop
import TLS

/// What a client says and is told, with TLS or without: its first byte chooses.
struct ClientStream {
    private let tcp: TCPConnection
    /// Until the first byte has come; nil where there is no TLS.
    private var server: TLSServer?
    private var session: TLSSession?

    init(_ tcp: TCPConnection, offering server: TLSServer?) {
        self.tcp = tcp
        self.server = server
    }

    var isSecure: Bool { self.session != nil }
    var isMidway: Bool { self.session?.isMidway ?? false }

    /// Must see what has arrived before ``read(_:_:)`` does.
    mutating func begin(with bytes: UnsafeRawBufferPointer) {
        guard let first = bytes.first, let server = self.server.take(), TLSServer.isHandshake(first)
        else { return }
        self.session = TLSSession(server)
    }

    /// - Returns: false when nothing more can come.
    func read(_ bytes: UnsafeRawBufferPointer, _ take: (UnsafeRawBufferPointer) -> Void) -> Bool {
        guard let session = self.session else {
            take(bytes)
            return true
        }
        let goesOn = session.decrypt(bytes, take)
        if session.hasOutput { self.tcp.append(session.appendOutput) }
        return goesOn
    }

    /// Lets an encoder append to the output.
    func write(_ fill: (inout [UInt8]) -> Void) {
        guard let session = self.session else { return self.tcp.append(fill) }
        var isWritten = true
        self.tcp.append { out in
            let start = out.count
            fill(&out)
            isWritten = session.encrypt(&out, from: start)
        }
        if !isWritten { self.tcp.abort() }
    }

    /// A client that is still sending can read what was written.
    func closeGently() {
        if let session = self.session { self.tcp.append(session.appendEnd) }
        self.tcp.closeGently()
    }
}
