import CUV
import OperatingSystem

/// One libuv loop: sockets, timers, signals and child processes, all called back on the thread
/// that is inside ``run()``.
///
/// Deliberately not `Sendable`: the compiler keeps a loop and everything on it on one thread. A
/// turn is one iteration of the loop; its output leaves at its end, in one write per connection,
/// because that costs a fifth to a fifteenth of writing each frame alone.
public final class EventLoop {
    let state: EventLoopSharedState

    public init() throws(LoopError) {
        _ = signal(SIGPIPE, SIG_IGN)
        self.state = try EventLoopSharedState()
        do {
            try self.state.installIterationHooks()
        } catch {
            self.state.shutDown()
            throw error
        }
    }

    deinit { self.state.shutDown() }

    /// The monotonic clock in nanoseconds, read afresh.
    public var now: UInt64 { uv_hrtime() &+ self.state.origin }

    /// The value of ``now`` at machine boot.
    ///
    /// Processes on different hosts use it to share one clock. Set it before the first read of
    /// ``now``.
    public var origin: UInt64 {
        get { self.state.origin }
        set { self.state.origin = newValue }
    }

    /// The number of the current turn.
    public var turn: UInt64 { self.state.turn }

    /// Called when a turn's callbacks have run, right before buffered output is flushed.
    ///
    /// At most twice an iteration: after I/O, and before blocking when something else (a timer)
    /// ran.
    public var onTurnEnd: (() -> Void)? {
        get { self.state.onTurnEnd }
        set { self.state.onTurnEnd = newValue }
    }

    /// Whether connections from other local users are closed without reaching a listener's
    /// callback.
    public var acceptsOwnUserOnly: Bool {
        get { self.state.acceptsOwnUserOnly }
        set { self.state.acceptsOwnUserOnly = newValue }
    }

    /// Runs until ``stop()``, or until nothing is left that could ever call back.
    public func run() { uv_run(self.state.loop, UV_RUN_DEFAULT) }

    /// Makes ``run()`` return after the current iteration.
    public func stop() { uv_stop(self.state.loop) }
}

/// The state that a loop's handles share; it outlives the ``EventLoop`` while a handle is held.
final class EventLoopSharedState {
    /// Bytes that one read callback can receive; one buffer serves all connections of the loop.
    static let readBufferBytes = 64 * 1024

    let loop: UnsafeMutablePointer<uv_loop_t>
    let readBuffer: UnsafeMutablePointer<CChar>
    @exclusivity(unchecked) var onTurnEnd: (() -> Void)?
    /// Whether a callback ran since the last turn end.
    @exclusivity(unchecked) var hasRun = true
    @exclusivity(unchecked) private(set) var turn: UInt64 = 0
    /// Zero-delay timers made inside timer callbacks would starve I/O.
    var isInTimers = false
    var acceptsOwnUserOnly = false
    @exclusivity(unchecked) var origin: UInt64 = 0
    var hostDirectory: HostPortMap?
    private(set) var isShutDown = false
    @exclusivity(unchecked) private var unflushed: [TCPConnection] = []

    init() throws(LoopError) {
        self.loop = .allocate(capacity: 1)
        self.readBuffer = .allocate(capacity: Self.readBufferBytes)
        let status = uv_loop_init(self.loop)
        if status < 0 {
            self.loop.deallocate()
            self.readBuffer.deallocate()
            throw LoopError(status, while: "start an event loop")
        }
        self.loop.pointee.data = Unmanaged.passUnretained(self).toOpaque()
    }

    func installIterationHooks() throws(LoopError) {
        try LoopIterationHook.install(on: self, type: UV_PREPARE)
        try LoopIterationHook.install(on: self, type: UV_CHECK)
    }

    func scheduleFlush(_ connection: TCPConnection) {
        self.unflushed.insert(connection, at: connection.flushesFirst ? 0 : self.unflushed.count)
    }

    func finishIteration() {
        if self.hasRun {
            self.hasRun = false
            self.onTurnEnd?()
            self.turn &+= 1
        }
        if self.unflushed.isEmpty { return }
        // Flushing calls no user code, so nothing is appended meanwhile.
        for connection in self.unflushed { connection.flushQueued() }
        self.unflushed.removeAll(keepingCapacity: true)
    }

    /// Closes every handle without calling users back, then the loop.
    func shutDown() {
        precondition(!self.isShutDown)
        self.isShutDown = true
        self.onTurnEnd = nil
        self.unflushed = []
        uv_walk(
            self.loop,
            { handle, _ in
                guard let handle, let data = handle.pointee.data, uv_is_closing(handle) == 0 else {
                    return
                }
                Unmanaged<LibuvHandle>.fromOpaque(data).takeUnretainedValue().beginClose()
            },
            nil
        )
        // A loop that was told to stop before it ran returns once without having closed anything.
        while uv_run(self.loop, UV_RUN_DEFAULT) != 0 {}
        let status = uv_loop_close(self.loop)
        precondition(status == 0, "a handle outlived its loop")
        self.loop.deallocate()
        self.readBuffer.deallocate()
    }
}

/// Ends a turn after I/O (libuv's check phase) or before blocking (its prepare phase).
private final class LoopIterationHook: LibuvHandle {
    static func install(on state: EventLoopSharedState, type: uv_handle_type) throws(LoopError) {
        let hook = LoopIterationHook(state, type)
        if type == UV_PREPARE, let prepare = hook.pointer(as: uv_prepare_t.self) {
            try checkLibuvStatus(
                uv_prepare_init(state.loop, prepare),
                while: "prepare the event loop"
            )
            hook.register()
            uv_prepare_start(prepare) { LoopIterationHook.handleIterationEnd($0?.pointee.data) }
        } else if let after = hook.pointer(as: uv_check_t.self) {
            try checkLibuvStatus(uv_check_init(state.loop, after), while: "prepare the event loop")
            hook.register()
            uv_check_start(after) { LoopIterationHook.handleIterationEnd($0?.pointee.data) }
        }
        if let handle = hook.handle { uv_unref(handle) }
    }

    private static func handleIterationEnd(_ data: UnsafeMutableRawPointer?) {
        guard let data else { return }
        Unmanaged<LoopIterationHook>.fromOpaque(data).takeUnretainedValue().state.finishIteration()
    }
}
