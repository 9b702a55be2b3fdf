public import EventLoop
public import Overload

/// Starts requests at fixed rates, however slow the responses are.
public enum OpenLoopSchedule {
    /// Calls `send` with the index of a rate and the intended start, until the timer is canceled.
    ///
    /// Each tick, in nanoseconds, sends all requests that became due since the previous one.
    public static func start(
        ratesPerSecond rates: [Int],
        tick: UInt64,
        surges: @escaping () -> [ArrivalSchedule.Surge] = { [] },
        on loop: EventLoop,
        send: @escaping (_ index: Int, _ start: UInt64) -> Void
    ) -> LoopTimer {
        var nextStarts = [UInt64](repeating: loop.now, count: rates.count)
        return loop.startTimer(afterNanoseconds: tick, everyNanoseconds: tick) {
            let now = loop.now
            for (index, rate) in rates.enumerated() {
                let schedule = ArrivalSchedule(rate: rate, surges: surges())
                while nextStarts[index] <= now {
                    send(index, nextStarts[index])
                    nextStarts[index] = schedule.arrival(after: nextStarts[index])
                }
            }
        }
    }
}
