public import EventLoop

/// Lets one task sleep until a deadline or an event, so that it need not poll for the event.
@MainLoop public final class InterruptibleSleep {
    private let loop: EventLoop
    private var waiter: (continuation: CheckedContinuation<Void, Never>, timer: LoopTimer)?
    private var isWakePending = false

    public init(_ loop: EventLoop) { self.loop = loop }

    /// Returns after a time, or at ``wake()``; at once if that was called since the last sleep.
    public func sleep(milliseconds: UInt64) async {
        precondition(self.waiter == nil, "another task is sleeping")
        if !self.isWakePending {
            await withCheckedContinuation { continuation in
                let delay = milliseconds * 1_000_000
                let timer = self.loop.startTimer(afterNanoseconds: delay) { self.wake() }
                self.waiter = (continuation, timer)
            }
        }
        self.isWakePending = false
    }

    public func wake() {
        self.isWakePending = true
        guard let waiter = self.waiter.take() else { return }
        waiter.timer.cancel()
        waiter.continuation.resume()
    }
}
