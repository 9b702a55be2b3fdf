public import EventLoop
public import Primitives

/// Carries TCP connections from the copies of one region to a copy in another.
///
/// It relays bytes, so the copies may use any protocol. A connection takes one round trip to open.
/// While a direction is cut, its bytes wait, as they do while TCP retransmits.
public final class RegionRelay {
    /// One direction of the network between the two regions.
    public struct Path: Equatable, Sendable {
        public var delay: Nanoseconds = 0
        public var isCut = false

        public init() {}
    }

    private static let connectionsMax = 1_024

    public private(set) var port: UInt16 = 0
    /// Receives the round trip of each connection and message; nil if it cannot complete.
    public var onCall: (_ roundTrip: Nanoseconds?) -> Void = { _ in }
    fileprivate var forward = Path(), backward = Path()
    fileprivate let target: UInt16
    fileprivate let loop: EventLoop
    fileprivate var connections: [ObjectIdentifier: RelayedConnection] = [:]
    private var listener: TCPListener?

    public init(to target: UInt16, on loop: EventLoop) throws(LoopError) {
        self.target = target
        self.loop = loop
        let listener = try loop.listen(port: 0) { tcp in
            guard self.connections.count < Self.connectionsMax else { return tcp.closeWithReset() }
            let connection = RelayedConnection(from: tcp, relay: self)
            self.connections[ObjectIdentifier(connection)] = connection
            connection.start()
        }
        self.listener = listener
        self.port = listener.port
    }

    public func setPaths(forward: Path, backward: Path) {
        guard forward != self.forward || backward != self.backward else { return }
        self.forward = forward
        self.backward = backward
        for connection in self.connections.values { connection.advance() }
    }

    fileprivate func reportCall() {
        let isCut = self.forward.isCut || self.backward.isCut
        self.onCall(isCut ? nil : self.forward.delay + self.backward.delay)
    }

    public func stop() {
        self.listener.take()?.close()
        for connection in self.connections.values { connection.reset() }
    }
}

private final class RelayedConnection {
    /// One of the two sockets, and the bytes that it sent which are still in flight.
    private final class Side {
        var tcp: TCPConnection?
        var chunks: [(sentAt: Nanoseconds, bytes: [UInt8])] = []
        var byteCount = 0
        var closedAt: Nanoseconds?
        var isBroken = false
    }

    /// The bytes and chunks in flight in one direction, above which the sender has to wait.
    private static let windowBytes = 256 << 10, windowChunks = 1_024

    private let relay: RegionRelay
    private let caller = Side(), callee = Side()
    /// The end of the handshake, before which the caller's bytes do not leave.
    private let openAt: Nanoseconds
    private var isConnecting = false
    private var isFinished = false
    private var timer: LoopTimer?

    init(from tcp: TCPConnection, relay: RegionRelay) {
        self.relay = relay
        self.openAt = relay.loop.now + relay.forward.delay + relay.backward.delay
        self.caller.tcp = tcp
    }

    func start() {
        self.relay.reportCall()
        self.observe(self.caller)
        // A caller that has finished sending may still wait for the response.
        self.caller.tcp?.onEnd = { self.caller.tcp?.keepHalfOpen() }
        self.advance()
    }

    private func observe(_ side: Side) {
        side.tcp?.onRead = {
            if side === self.caller { self.relay.reportCall() }
            side.chunks.append((max(self.relay.loop.now, self.openAt), Array($0)))
            side.byteCount += $0.count
            self.advance()
        }
        side.tcp?.onDrain = { self.advance() }
        side.tcp?.onClose = { error in
            side.closedAt = self.relay.loop.now
            side.isBroken = error != nil
            self.advance()
        }
    }

    func advance() {
        guard !self.isFinished else { return }
        let times = [
            self.isConnecting ? nil : self.connect(),
            self.deliver(from: self.caller, to: self.callee, over: self.relay.forward),
            self.deliver(from: self.callee, to: self.caller, over: self.relay.backward),
        ]
        self.timer.take()?.cancel()
        guard !self.isFinished, let next = times.compactMap({ $0 }).min() else { return }
        let wait = next - min(next, self.relay.loop.now)
        self.timer = self.relay.loop.startTimer(afterNanoseconds: wait) { self.advance() }
    }

    /// Opens the connection to the copy, or returns the time at which the handshake ends.
    private func connect() -> Nanoseconds? {
        guard !self.relay.forward.isCut, !self.relay.backward.isCut else {
            // The caller gave up during the handshake, so its request never arrives.
            if self.caller.closedAt != nil { self.reset() }
            return nil
        }
        guard self.relay.loop.now >= self.openAt else { return self.openAt }
        self.isConnecting = true
        self.relay.loop.connect(to: .localhost, port: self.relay.target) { result in
            self.callee.tcp = try? result.get()
            if self.callee.tcp == nil { self.relay.onCall(nil) }
            guard self.callee.tcp != nil, !self.isFinished else { return self.reset() }
            self.observe(self.callee)
            self.advance()
        }
        return nil
    }

    /// Delivers what has arrived, and returns the time of the next arrival.
    private func deliver(from sender: Side, to receiver: Side, over path: RegionRelay.Path)
        -> Nanoseconds?
    {
        defer {
            if sender.byteCount < Self.windowBytes, sender.chunks.count < Self.windowChunks {
                sender.tcp?.resumeReading()
            } else {
                sender.tcp?.pauseReading()
            }
        }
        guard !self.isFinished, !path.isCut, let output = receiver.tcp,
            receiver.closedAt != nil || output.pendingBytes == 0
        else { return nil }
        let now = self.relay.loop.now
        while let chunk = sender.chunks.first, chunk.sentAt + path.delay <= now {
            sender.byteCount -= sender.chunks.removeFirst().bytes.count
            if output.isOpen { output.write(chunk.bytes) }
        }
        if output.isOpen { output.flush() }
        guard let sentAt = sender.chunks.first?.sentAt ?? sender.closedAt else { return nil }
        guard sentAt + path.delay <= now else { return sentAt + path.delay }
        self.finish()
        if sender.isBroken { output.closeWithReset() } else { output.closeGracefully() }
        return nil
    }

    func reset() {
        self.finish()
        self.caller.tcp?.closeWithReset()
        self.callee.tcp?.closeWithReset()
    }

    private func finish() {
        self.isFinished = true
        self.timer.take()?.cancel()
        self.relay.connections[ObjectIdentifier(self)] = nil
    }
}
