public import CommandKit
public import EventLoop

/// Lets any number of tasks sleep until something changes, so that they need not poll.
///
/// A notification is not stored. A task checks its condition, and then waits without suspending in
/// between.
@MainLoop public final class ChangeNotifier {
    private let loop: EventLoop
    private var waiters: [Int: (continuation: CheckedContinuation<Void, Never>, timer: LoopTimer)] =
        [:]
    private var lastID = 0

    public init(on loop: EventLoop) { self.loop = loop }

    /// Returns at the next ``notify()``, or at a time on the loop's clock if that comes first.
    public func wait(until deadline: UInt64) async {
        self.lastID += 1
        let (id, delay) = (self.lastID, deadline - min(deadline, self.loop.now))
        await withCheckedContinuation { continuation in
            let timer = self.loop.startTimer(afterNanoseconds: delay) { self.resume(id) }
            self.waiters[id] = (continuation, timer)
        }
    }

    /// Waits for a condition whose changes are notified; returns false if it stays false.
    @discardableResult
    public func wait(atMost nanoseconds: UInt64, until isMet: () -> Bool) async -> Bool {
        let deadline = self.loop.now + nanoseconds
        while !isMet() {
            guard self.loop.now < deadline else { return false }
            await self.wait(until: deadline)
        }
        return true
    }

    public func notify() { for id in self.waiters.keys.sorted() { self.resume(id) } }

    private func resume(_ id: Int) {
        guard let waiter = self.waiters.removeValue(forKey: id) else { return }
        waiter.timer.cancel()
        waiter.continuation.resume()
    }
}

extension EventLoop {
    /// Returns the next multiple of a period, so that periodic tasks share their wake-ups.
    public func nextTick(every nanoseconds: UInt64) -> UInt64 {
        (self.now / nanoseconds + 1) * nanoseconds
    }

    /// Sleeps until a time on the loop's clock.
    @MainLoop public func sleep(until time: UInt64) async {
        await ChangeNotifier(on: self).wait(until: time)
    }
}
