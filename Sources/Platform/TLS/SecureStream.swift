public import EventLoop

/// What is said on a connection: through TLS once that has begun, and as it is until then.
public struct SecureStream {
    public let tcp: TCPConnection
    private var session: TLSSession?

    public init(_ tcp: TCPConnection) { self.tcp = tcp }

    /// Before anything is read or written.
    public mutating func beginTLS(_ context: TLSContext, dials: Bool = false) {
        self.session = TLSSession(context, dials: dials)
        guard let session = self.session else { return self.tcp.abort() }
        if session.hasOutput { self.tcp.append(session.appendOutput) }
    }

    public var isSecure: Bool { self.session != nil }
    fileprivate var isEstablished: Bool { self.session?.isEstablished ?? false }
    public var isMidway: Bool { self.session?.isMidway ?? false }

    /// - Returns: false when nothing more can come.
    public func read(_ bytes: UnsafeRawBufferPointer, _ take: (UnsafeRawBufferPointer) -> Void)
        -> Bool
    {
        guard let session = self.session else {
            take(bytes)
            return true
        }
        let goesOn = session.decrypt(bytes, take)
        if session.hasOutput { self.tcp.append(session.appendOutput) }
        return goesOn
    }

    /// Lets an encoder append to the output.
    public func write(_ fill: (inout [UInt8]) -> Void) {
        guard let session = self.session else { return self.tcp.append(fill) }
        var isWritten = true
        self.tcp.append { out in
            let start = out.count
            fill(&out)
            isWritten = session.encrypt(&out, from: start)
        }
        if !isWritten { self.tcp.abort() }
    }

    /// A peer that is still sending can read what was written.
    public func closeGently() {
        if let session = self.session { self.tcp.append(session.appendEnd) }
        self.tcp.closeGently()
    }
}

extension EventLoop {
    /// Begins TLS on a connection that was dialled, and has `done` hear once how that went.
    ///
    /// It gets nil, and the connection is closed, unless the other side proves in time what the
    /// context asks of it. That side must not speak first.
    public func shakeHands(
        on connection: TCPConnection,
        _ context: TLSContext,
        patience: UInt64,
        done: @escaping (SecureStream?) -> Void
    ) {
        var stream = SecureStream(connection)
        stream.beginTLS(context, dials: true)
        let timer = self.timer(afterNanoseconds: patience) { connection.abort() }
        connection.onClose = { _ in
            timer.cancel()
            done(nil)
        }
        connection.onRead = { [stream] bytes in
            guard stream.read(bytes, { _ in }) else { return connection.abort() }
            guard stream.isEstablished else { return }
            timer.cancel()
            connection.onClose = nil
            done(stream)
        }
    }
}
