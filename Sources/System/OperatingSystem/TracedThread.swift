import CLinux

/// A thread of another process, which stops at every signal and system call until it is resumed.
public struct TracedThread {
    public enum Stop {
        /// The entry or exit of a system call.
        case systemCall
        /// The delivery of a signal; 0 if the tracer itself or a group stop caused the stop.
        case signal(Int32)
    }

    private let id: Int32
    private var call = atoll_system_call()

    /// Fails if the system forbids tracing, or another tracer has the thread.
    public init?(attachingTo id: Int32) {
        guard atoll_trace_attach(id) else { return nil }
        self.id = id
    }

    /// Resumes a stopped thread, and delivers `signal` unless it is 0.
    public static func resume(_ id: Int32, signal: Int32, detach: Bool) {
        atoll_trace_resume(id, signal, detach)
    }

    /// Decodes a stop; at a system call, it also updates the properties that describe the call.
    public mutating func examineStop(waitStatus: Int32) -> Stop {
        let signal = waitStatus >> 16 == 0 ? waitStatus >> 8 : 0
        guard signal == SIGTRAP | 0x80 else { return .signal(signal) }
        atoll_trace_update(self.id, &self.call)
        return .systemCall
    }

    public var isEnteringCall: Bool { self.call.is_entry }

    public var isWaitingForChild: Bool { self.call.is_wait }

    public var isSignallingOrExecuting: Bool { self.call.is_kill || self.call.is_exec }

    /// The child whose end the current call returns.
    public var endedChild: (pid: Int32, waitStatus: Int32)? {
        self.call.child > 0 ? (self.call.child, self.call.status) : nil
    }

    /// Makes the current call report exit status 0 for ``endedChild``.
    public func reportChildSuccess() { atoll_trace_report_success(self.id, self.call) }

    /// Returns the address of a signal's handler; the thread must be entering a call.
    ///
    /// The result is 0 if there is no handler that outlasts one signal, and -1 if that is unknown.
    public func handlerAddress(for signal: Int32) -> Int {
        atoll_trace_signal_handler(self.id, signal)
    }
}
