import CUV

/// A millisecond timer that never fires early, and runs until cancelled even if it is not retained.
public final class LoopTimer: LibuvHandle {
    private var body: (() -> Void)?
    private let repeats: Bool
    /// The period in milliseconds at whose multiples the timer fires; nil for other timers.
    private var alignedPeriod: UInt64?

    private init(_ state: EventLoopSharedState, repeats: Bool, _ body: @escaping () -> Void) {
        self.body = body
        self.repeats = repeats
        super.init(state, UV_TIMER)
    }

    static func start(
        _ state: EventLoopSharedState,
        after: UInt64,
        every: UInt64?,
        _ body: @escaping () -> Void
    ) -> LoopTimer {
        let timer = LoopTimer(state, repeats: every != nil, body)
        guard let handle = timer.pointer(as: uv_timer_t.self) else { return timer }
        uv_timer_init(state.loop, handle)
        timer.register()
        let delay = state.timerDelayMilliseconds(for: after)
        let interval = every.map { max(1, $0.roundedUpToMilliseconds) } ?? 0
        timer.arm(delay: delay, interval: interval)
        return timer
    }

    static func startAligned(
        _ state: EventLoopSharedState,
        every: UInt64,
        _ body: @escaping () -> Void
    ) -> LoopTimer {
        let timer = self.start(state, after: every, every: every, body)
        timer.alignedPeriod = max(1, every.roundedUpToMilliseconds)
        timer.realign()
        return timer
    }

    /// Both arguments are in milliseconds.
    private func arm(delay: UInt64, interval: UInt64) {
        guard let handle = self.pointer(as: uv_timer_t.self) else { return }
        uv_timer_start(
            handle,
            {
                objectForLibuvHandle(from: $0?.pointee.data, as: LoopTimer.self)?.handleExpiration()
            },
            delay,
            interval
        )
    }

    /// Arms an aligned timer for its next multiple; libuv's own repetition drifts.
    private func realign() {
        guard let period = self.alignedPeriod, self.isOpen else { return }
        uv_update_time(self.state.loop)
        let now = (uv_now(self.state.loop) * 1_000_000 &+ self.state.origin) / 1_000_000
        self.arm(delay: period - now % period, interval: period)
    }

    /// Stops the timer permanently; idempotent and safe inside its own callback.
    public func cancel() {
        self.body = nil
        self.beginClose()
    }

    private func handleExpiration() {
        guard let body = self.body else { return }
        if self.repeats { self.realign() } else { self.cancel() }
        self.state.isInTimers = true
        body()
        self.state.isInTimers = false
    }

    override func didClose() { self.body = nil }
}

extension EventLoop {
    /// Calls `body` after a delay, and then at an interval when one is given.
    ///
    /// Both are rounded up to milliseconds. A zero delay fires in the next iteration; inside a
    /// timer's callback it becomes one millisecond, so that a chain of them cannot keep I/O from
    /// running.
    @discardableResult
    public func startTimer(
        afterNanoseconds: UInt64,
        everyNanoseconds: UInt64? = nil,
        _ body: @escaping () -> Void
    ) -> LoopTimer {
        LoopTimer.start(self.state, after: afterNanoseconds, every: everyNanoseconds, body)
    }

    /// Calls `body` whenever ``now`` reaches a multiple of a period, to the millisecond.
    ///
    /// Aligned timers share their wake-ups, also across processes. The first call may come at once.
    @discardableResult
    public func startAlignedTimer(everyNanoseconds: UInt64, _ body: @escaping () -> Void)
        -> LoopTimer
    {
        LoopTimer.startAligned(self.state, every: everyNanoseconds, body)
    }
}

extension EventLoopSharedState {
    /// The delay in libuv's milliseconds that ends no earlier than `nanoseconds` from now.
    ///
    /// libuv counts from the floor of its cached millisecond clock, so a plain rounding up would
    /// fire up to a millisecond early.
    fileprivate func timerDelayMilliseconds(for nanoseconds: UInt64) -> UInt64 {
        if nanoseconds == 0 { return self.isInTimers ? 1 : 0 }
        uv_update_time(self.loop)
        let (deadline, overflow) = uv_hrtime().addingReportingOverflow(nanoseconds)
        let due = (overflow ? UInt64.max : deadline).roundedUpToMilliseconds
        let now = uv_now(self.loop)
        return due > now ? max(1, due - now) : 1
    }
}

extension UInt64 {
    fileprivate var roundedUpToMilliseconds: UInt64 {
        self / 1_000_000 + (self % 1_000_000 == 0 ? 0 : 1)
    }
}
