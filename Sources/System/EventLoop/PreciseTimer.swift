import CUV
import OperatingSystem

/// One re-armable deadline of microsecond precision, for a host that owns a queue of deadlines and
/// needs to be woken at the earliest.
///
/// It polls a `TimerDescriptor`, because libuv's own timers count whole milliseconds, which
/// is as long as a link inside a region.
public final class PreciseTimer: LibuvHandle {
    private let descriptor: Int32
    private let body: () -> Void
    /// The armed deadline on the monotonic clock; `nil` before, and once it has come.
    private(set) public var deadline: UInt64?

    fileprivate init(
        _ state: EventLoopSharedState,
        _ descriptor: Int32,
        _ body: @escaping () -> Void
    ) {
        self.descriptor = descriptor
        self.body = body
        super.init(state, UV_POLL)
    }

    /// Replaces the deadline; one in the past fires in the next iteration.
    public func arm(at deadline: UInt64) {
        guard self.isOpen, self.deadline != deadline else { return }
        self.deadline = deadline
        // Relative, because libfaketime shifts absolute times by the wall clock's offset.
        let now = uv_hrtime() &+ self.state.origin
        TimerDescriptor.arm(self.descriptor, afterNanoseconds: deadline - min(deadline, now))
    }

    public func close() { self.beginClose() }

    override func didClose() { OperatingSystem.close(self.descriptor) }

    fileprivate func handleExpiration() {
        if let deadline = self.deadline {
            // It may have been re-armed between the wake-up and this callback.
            guard deadline <= uv_hrtime() &+ self.state.origin else { return }
            self.deadline = nil
            self.body()
        }
        // Re-arming clears the expiration too, which saves this system call.
        guard self.deadline == nil else { return }
        TimerDescriptor.clearExpiration(self.descriptor)
    }
}

extension EventLoop {
    /// Creates a timer that calls `body` at each deadline that it is armed for, until it is closed.
    public func makePreciseTimer(_ body: @escaping () -> Void) throws(LoopError) -> PreciseTimer {
        let descriptor = TimerDescriptor.open()
        try checkLibuvStatus(descriptor < 0 ? -errno : 0, while: "create a timer")
        let alarm = PreciseTimer(self.state, descriptor, body)
        guard let handle = alarm.pointer(as: uv_poll_t.self) else { return alarm }
        let status = uv_poll_init(self.state.loop, handle, descriptor)
        if status < 0 { OperatingSystem.close(descriptor) }
        try checkLibuvStatus(status, while: "watch a timer")
        alarm.register()
        uv_poll_start(handle, Int32(UV_READABLE.rawValue)) { handle, _, _ in
            objectForLibuvHandle(from: handle?.pointee.data, as: PreciseTimer.self)?
                .handleExpiration()
        }
        return alarm
    }
}
