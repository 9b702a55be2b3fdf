import CUV
import OperatingSystem

/// The parent's process ID, which is set before the signal handler that reads it is installed.
nonisolated(unsafe) private var originalParent: pid_t = 0

/// Watches standard input for its end.
private final class StandardInputMonitor: LibuvHandle {
    private var onEnd: (() -> Void)?

    init(_ state: EventLoopSharedState, _ onEnd: @escaping () -> Void) throws(LoopError) {
        self.onEnd = onEnd
        super.init(state, UV_NAMED_PIPE)
        guard let pipe = self.pointer(as: uv_pipe_t.self) else { return }
        try checkLibuvStatus(uv_pipe_init(state.loop, pipe, 0), while: "watch the parent")
        self.register()
    }

    func start() throws(LoopError) {
        guard let pipe = self.pointer(as: uv_pipe_t.self),
            let stream = self.pointer(as: uv_stream_t.self), let handle = self.handle
        else { return }
        try checkLibuvStatus(uv_pipe_open(pipe, STDIN_FILENO), while: "watch the parent")
        let status = uv_read_start(stream, provideReadBuffer) { stream, count, _ in
            if count < 0 {
                objectForLibuvHandle(from: stream?.pointee.data, as: StandardInputMonitor.self)?
                    .handleEndOfInput()
            }
        }
        try checkLibuvStatus(status, while: "watch the parent")
        uv_unref(handle)
    }

    func cancel() { self.beginClose() }

    private func handleEndOfInput() {
        let onEnd = self.onEnd
        self.beginClose()
        onEnd?()
    }

    override func didClose() { self.onEnd = nil }
}

/// Ties a process without an event loop to its parent's lifetime.
public enum ParentMonitor {
    /// Has the kernel kill this process with the one that started it, on Linux.
    ///
    /// Call it from the main thread.
    public static func terminateOnParentExit() { _ = CurrentProcess.signalOnParentExit(SIGKILL) }
}

extension EventLoop {
    /// Makes a process started with ``spawn(_:onExit:)`` exit when its supervisor does.
    ///
    /// The end of standard input calls `onEnd` for a graceful stop, even if the parent exited
    /// before this call. On Linux the kernel also kills this process, even if its loop is stuck.
    /// Call it from the main thread.
    public func terminateOnParentExit(_ onEnd: @escaping () -> Void) throws(LoopError) {
        let status = CurrentProcess.signalOnParentExit(SIGKILL) == 0 ? 0 : -errno
        try checkLibuvStatus(status, while: "watch the parent")
        try self.monitorStandardInput(onEnd)
    }

    /// Like ``terminateOnParentExit(_:)``, but leaves the process 8 s to stop, even if frozen.
    public func stopOnParentExit(_ onEnd: @escaping () -> Void) throws(LoopError) {
        originalParent = getppid()
        signal(SIGALRM, SIG_DFL)
        // The handler runs even if the loop is stuck. A live parent sends SIGCONT to end a freeze.
        signal(SIGCONT) { _ in if getppid() != originalParent { alarm(8) } }
        let status = CurrentProcess.signalOnParentExit(SIGCONT) == 0 ? 0 : -errno
        try checkLibuvStatus(status, while: "watch the parent")
        try self.monitorStandardInput(onEnd)
    }

    private func monitorStandardInput(_ onEnd: @escaping () -> Void) throws(LoopError) {
        let monitor = try StandardInputMonitor(self.state, onEnd)
        do {
            try monitor.start()
        } catch {
            monitor.cancel()
            throw error
        }
    }
}
