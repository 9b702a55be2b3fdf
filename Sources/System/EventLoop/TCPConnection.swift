import CUV
import OperatingSystem

/// One TCP connection.
///
/// Output is appended to one buffer and leaves at the turn's end with one system call; what the
/// kernel does not take waits for it, and ``pendingBytes`` shows how much that is. The object stays
/// alive until its `onClose`, even if its owner releases it.
public final class TCPConnection: LibuvHandle {
    /// The amount of pending output at which the connection is aborted because its peer is not
    /// reading.
    ///
    /// The largest response must fit. Ten megabytes of items can be ninety as JSON, since an empty
    /// string in a list counts one byte and takes nine.
    public static let outboundBytesMaxDefault = 160 << 20
    /// The multiple of the shared output limit at which slow readers are aborted without waiting.
    private static let excessMax = 8
    private static let lingerNanoseconds: UInt64 = 1_000_000_000
    /// The interval between checks of a half-closed peer, which doubles within this range.
    private static let peerCheckNanoseconds: ClosedRange<UInt64> = 5_000_000...1_000_000_000
    /// The ``retainedBytesMax`` for a connection that is always busy.
    public static let busyRetainedBytes = 256 << 10

    /// The bytes are valid only inside the call.
    @exclusivity(unchecked) public var onRead: ((UnsafeRawBufferPointer) -> Void)?
    /// Called exactly once from the loop, with nil if the peer ended the stream or ``close()`` was
    /// called.
    public var onClose: ((LoopError?) -> Void)?
    /// Called when the peer half-closes; if it is not set, the connection closes.
    public var onEnd: (() -> Void)?
    /// Called when all queued output has been sent.
    public var onDrain: (() -> Void)?
    @exclusivity(unchecked) public var outboundBytesMax = TCPConnection.outboundBytesMaxDefault
    /// An output buffer larger than this is given back once empty: thousands of clients may be
    /// idle.
    @exclusivity(unchecked) public var retainedBytesMax = 16 << 10
    /// Whether a turn sends this output before the rest, so that the peer can work meanwhile.
    @exclusivity(unchecked) public var flushesFirst = false

    @exclusivity(unchecked) private var outbound: [UInt8] = []
    @exclusivity(unchecked) private var isQueued = false
    @exclusivity(unchecked) private var isClosing = false
    private var isLingering = false
    private var lingerTimer: LoopTimer?
    private var isReading = false
    /// The peer sends nothing more; see ``onEnd``.
    @exclusivity(unchecked) public private(set) var hasInputEnded = false
    private var peerCheck: LoopTimer?
    @exclusivity(unchecked) private var inflight: WriteRequest?
    private var closeReason: LoopError?
    /// The cipher of a connection between hosts; nil for a local one.
    @exclusivity(unchecked) var cipher: (any StreamCipher)?
    var onEstablished: (() -> Void)?

    init(_ state: EventLoopSharedState) throws(LoopError) {
        super.init(state, UV_TCP)
        guard let tcp = self.pointer(as: uv_tcp_t.self) else { return }
        try checkLibuvStatus(uv_tcp_init(state.loop, tcp), while: "create a socket")
        self.register()
    }

    var stream: UnsafeMutablePointer<uv_stream_t>? { self.pointer(as: uv_stream_t.self) }

    /// Output that was written here and has not been handed to the kernel.
    public var pendingBytes: Int { self.outbound.count + (self.inflight?.count ?? 0) }

    // MARK: Output

    public func write(_ bytes: [UInt8]) {
        guard self.isOpen, !self.isClosing else { return }
        self.outbound.append(contentsOf: bytes)
        self.queueFlush()
    }

    public func write(_ bytes: UnsafeRawBufferPointer) {
        guard self.isOpen, !self.isClosing else { return }
        self.outbound.append(contentsOf: bytes)
        self.queueFlush()
    }

    /// Lets an encoder append straight to the output buffer, without an array of its own.
    public func appendOutput(_ body: (inout [UInt8]) -> Void) {
        guard self.isOpen, !self.isClosing else { return }
        let before = self.outbound.count
        body(&self.outbound)
        precondition(self.outbound.count >= before, "output may only be appended to")
        self.queueFlush()
    }

    /// Hands the buffered output to the kernel now instead of at the turn's end.
    public func flush() {
        guard let stream = self.stream, self.inflight == nil else { return }
        if let cipher = self.cipher, !cipher.encrypt(&self.outbound, from: 0) {
            return self.failWriting(UV_EPROTO.rawValue)
        }
        guard !self.outbound.isEmpty else { return }
        let count = self.outbound.count
        let sent = self.outbound.withUnsafeMutableBytes { raw -> Int in
            // uv_buf_t counts in 32 bits on some systems; longer output takes another round.
            var buffer = uv_buf_init(
                raw.baseAddress?.assumingMemoryBound(to: CChar.self),
                UInt32(min(count, 1 << 30))
            )
            return Int(uv_try_write(stream, &buffer, 1))
        }
        if sent < 0 && sent != Int(UV_EAGAIN.rawValue) { return self.failWriting(Int32(sent)) }
        let taken = max(0, sent)
        if taken < count {
            self.writeRemainderAsync(from: taken, on: stream)
        }
        if self.outbound.capacity > self.retainedBytesMax {
            self.outbound = []
        } else {
            self.outbound.removeAll(keepingCapacity: true)
        }
    }

    func flushQueued() {
        self.isQueued = false
        self.flush()
        self.closeWhenDrained()
    }

    private func queueFlush() {
        if self.pendingBytes > self.outboundBytesMax {
            let text = "the peer is not reading: \(self.pendingBytes) bytes are queued"
            return self.fail(LoopError(code: UV_ENOBUFS.rawValue, description: text))
        }
        if self.isQueued || self.inflight != nil { return }
        self.isQueued = true
        self.state.scheduleFlush(self)
    }

    private func writeRemainderAsync(from offset: Int, on stream: UnsafeMutablePointer<uv_stream_t>)
    {
        let request = self.outbound.withUnsafeBytes {
            WriteRequest(self, UnsafeRawBufferPointer(rebasing: $0[offset...]))
        }
        let status = request.submit(on: stream)
        if status < 0 { return self.failWriting(status) }
        self.inflight = request
    }

    fileprivate func writeCompleted(_ status: Int32) {
        self.state.hasRun = true
        self.inflight = nil
        guard self.isOpen else { return }
        if status < 0 { return self.failWriting(status) }
        self.flush()
        if self.pendingBytes == 0 && !self.isClosing { self.onDrain?() }
        self.closeWhenDrained()
    }

    // MARK: Input

    /// Starts (or, after ``pauseReading()``, continues) to deliver input.
    public func resumeReading() {
        guard let stream = self.stream, !self.isReading, !self.isClosing, !self.hasInputEnded
        else { return }
        self.isReading = true
        let status = uv_read_start(stream, provideReadBuffer) { stream, count, buffer in
            let connection = objectForLibuvHandle(
                from: stream?.pointee.data,
                as: TCPConnection.self
            )
            if count == 0 { return }
            connection?.handleRead(count: count, buffer: buffer?.pointee.base)
        }
        if status < 0 { self.fail(LoopError(status, while: "read from a connection")) }
    }

    /// Reads on, or closes if the peer sends no more; for a server that has no complete request.
    public func resumeReadingOrClose() {
        if self.hasInputEnded { self.close() } else { self.resumeReading() }
    }

    /// Stops delivering input; the kernel's window then holds the peer back.
    public func pauseReading() {
        guard let stream = self.stream, self.isReading else { return }
        self.isReading = false
        uv_read_stop(stream)
    }

    /// Sets how many bytes must be waiting before input wakes the loop; a close always does.
    ///
    /// Lowering it delivers the input that is waiting.
    public func setReadLowWatermark(_ bytes: Int32) {
        guard let descriptor = self.descriptor else { return }
        var bytes = bytes
        setsockopt(descriptor, SOL_SOCKET, SO_RCVLOWAT, &bytes, socklen_t(MemoryLayout<Int32>.size))
    }

    private func handleRead(count: Int, buffer base: UnsafeMutablePointer<CChar>?) {
        if count > 0 {
            if self.isClosing { return }
            let bytes = UnsafeRawBufferPointer(start: base, count: count)
            if let cipher = self.cipher { return self.handleEncryptedInput(bytes, cipher: cipher) }
            self.onRead?(bytes)
        } else if count != Int(UV_EOF.rawValue) {
            self.fail(LoopError(Int32(count), while: "read from a connection"))
        } else if self.wasReset {
            self.fail(LoopError(UV_ECONNRESET.rawValue, while: "read from a connection"))
        } else {
            self.handleEndOfInput()
        }
    }

    /// Whether the peer reset the connection, which libuv reports as EOF if it arrives with data.
    private var wasReset: Bool {
        var (error, size) = (Int32(0), socklen_t(MemoryLayout<Int32>.size))
        guard let descriptor = self.descriptor else { return false }
        return getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &size) == 0
            && error == ECONNRESET
    }

    var descriptor: uv_os_fd_t? {
        guard let handle = self.handle else { return nil }
        var descriptor: uv_os_fd_t = -1
        return uv_fileno(handle, &descriptor) == 0 ? descriptor : nil
    }

    /// Handles the end of the peer's stream, which a protocol such as TLS may signal before TCP.
    public func handleEndOfInput() {
        guard let onEnd = self.onEnd else { return self.beginClose() }
        self.pauseReading()
        self.hasInputEnded = true
        guard self.isClosing else { return onEnd() }
        self.isLingering = false
        self.closeWhenDrained()
    }

    /// Keeps the connection open for a pending response after ``onEnd``.
    ///
    /// The connection is aborted as soon as the peer is known to have closed its socket fully.
    @discardableResult
    public func keepHalfOpen() -> PeerCloseState {
        self.checkHalfClosedPeer(againAfter: Self.peerCheckNanoseconds.lowerBound)
    }

    @discardableResult
    private func checkHalfClosedPeer(againAfter interval: UInt64) -> PeerCloseState {
        self.peerCheck.take()?.cancel()
        let state = self.peerState
        if state == .closed { self.abort() }
        guard state == .halfClosed else { return state }
        let next = min(2 * interval, Self.peerCheckNanoseconds.upperBound)
        self.peerCheck = LoopTimer.start(self.state, after: interval, every: nil) { [weak self] in
            self?.checkHalfClosedPeer(againAfter: next)
        }
        return state
    }

    // MARK: Close

    /// Sends what is buffered, then closes; no input is delivered any more.
    public func close() {
        guard self.isOpen, !self.isClosing else { return }
        self.pauseReading()
        self.isClosing = true
        if !self.isQueued { self.flush() }
        self.closeWhenDrained()
    }

    /// Closes like ``close()``, but lets a peer that is still sending read the final output.
    ///
    /// Closing with unread input resets the connection, so a client in the middle of a long request
    /// would never see its rejection. This half-closes and discards input until the peer closes,
    /// for at most a second.
    public func closeGracefully() {
        guard self.isOpen, !self.isClosing else { return }
        self.resumeReading()
        self.isClosing = true
        self.isLingering = !self.hasInputEnded
        if !self.isQueued { self.flush() }
        self.closeWhenDrained()
    }

    /// Signals the end of the output, which must all have been sent, and keeps reading.
    public func shutDownOutput() {
        if let descriptor = self.descriptor { shutdown(descriptor, Int32(SHUT_WR)) }
    }

    /// Closes at once and drops what is buffered.
    public func abort() { self.beginClose() }

    /// Bounds the total pending output by aborting the connections that have stalled longest.
    ///
    /// A connection is spared until `timeout` has passed, unless the total exceeds `excessMax`
    /// times `bytesMax`.
    public static func abortSlowReaders(
        _ connections: [TCPConnection],
        beyond bytesMax: Int,
        timeout: UInt64
    ) {
        let now = uv_hrtime()
        let stuck = connections.compactMap { connection -> (TCPConnection, since: UInt64)? in
            guard connection.isOpen, let write = connection.inflight, let stream = connection.stream
            else { return nil }
            return (
                connection,
                write.lastProgressTime(remaining: uv_stream_get_write_queue_size(stream), now: now)
            )
        }
        var bytes = stuck.reduce(0) { $0 + $1.0.pendingBytes }
        for (connection, since) in stuck.sorted(by: { $0.since < $1.since }) {
            guard bytes > (now - since >= timeout ? bytesMax : Self.excessMax * bytesMax) else {
                return
            }
            bytes -= connection.pendingBytes
            connection.abort()
        }
    }

    private func closeWhenDrained() {
        guard self.isClosing, self.pendingBytes == 0 else { return }
        if self.isLingering { self.startLingeringClose() } else { self.beginClose() }
    }

    private func startLingeringClose() {
        guard self.lingerTimer == nil, self.isOpen else { return }
        guard let descriptor = self.descriptor, shutdown(descriptor, Int32(SHUT_WR)) == 0 else {
            return self.beginClose()
        }
        self.lingerTimer = LoopTimer.start(self.state, after: Self.lingerNanoseconds, every: nil) {
            [weak self] in self?.beginClose()
        }
    }

    private func failWriting(_ code: Int32) {
        self.fail(LoopError(code, while: "write to a connection"))
    }

    func fail(_ reason: LoopError) {
        guard self.isOpen else { return }
        self.closeReason = reason
        self.beginClose()
    }

    override func didClose() {
        let onClose = self.onClose
        self.lingerTimer.take()?.cancel()
        self.peerCheck.take()?.cancel()
        self.onRead = nil
        self.onEnd = nil
        self.onClose = nil
        self.onDrain = nil
        self.onEstablished = nil
        self.outbound = []
        if !self.state.isShutDown { onClose?(self.closeReason) }
    }
}

/// Output that the kernel did not take at once; owns its bytes until libuv calls back.
private final class WriteRequest {
    private let connection: TCPConnection
    private let request: UnsafeMutablePointer<uv_write_t>
    private let bytes: UnsafeMutableRawBufferPointer

    /// The number of unsent bytes, and when that number was first observed.
    private var seen: (left: Int, at: UInt64)

    var count: Int { self.bytes.count }

    /// Returns when the peer was last observed to read.
    func lastProgressTime(remaining left: Int, now: UInt64) -> UInt64 {
        if left < self.seen.left { self.seen = (left, now) }
        return self.seen.at
    }

    init(_ connection: TCPConnection, _ bytes: UnsafeRawBufferPointer) {
        self.connection = connection
        self.request = .allocate(capacity: 1)
        self.bytes = .allocate(byteCount: bytes.count, alignment: 16)
        self.bytes.copyMemory(from: bytes)
        self.seen = (bytes.count, uv_hrtime())
    }

    deinit {
        self.request.deallocate()
        self.bytes.deallocate()
    }

    func submit(on stream: UnsafeMutablePointer<uv_stream_t>) -> Int32 {
        var buffer = uv_buf_init(
            self.bytes.baseAddress?.assumingMemoryBound(to: CChar.self),
            UInt32(self.bytes.count)
        )
        let retained = Unmanaged.passRetained(self)
        self.request.pointee.data = retained.toOpaque()
        let status = uv_write(self.request, stream, &buffer, 1) { request, status in
            guard let data = request?.pointee.data else { return }
            let write = Unmanaged<WriteRequest>.fromOpaque(data).takeRetainedValue()
            write.connection.writeCompleted(status)
        }
        if status < 0 { retained.release() }
        return status
    }
}
