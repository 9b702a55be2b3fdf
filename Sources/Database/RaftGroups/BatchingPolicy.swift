import Primitives

/// Decides when a partition's leader is busy enough to batch its messages.
///
/// Batching leaves followers up to one tick behind, which eventually consistent reads can observe.
/// It therefore needs sustained pressure: entries that are proposed while an earlier one still
/// waits for a majority. A batch from another region is one such entry.
struct BatchingPolicy {
    private static let window: Nanoseconds = .milliseconds(250)
    /// The number of concurrent writes that makes a window busy.
    ///
    /// At 100 writes a second, a window stays below this even if every write overlaps another.
    private static let busyWrites = 32

    private var windowEnd = Instant.zero
    private var writes = 0
    private var wasPreviousWindowBusy = false
    private var busyUntil = Instant.zero

    /// Returns whether the last two windows were busy.
    func isBusy(now: Instant) -> Bool { now < self.busyUntil }

    mutating func recordConcurrentWrite(now: Instant) {
        if now >= self.windowEnd {
            let wasBusy = self.writes >= Self.busyWrites && now < self.windowEnd + Self.window
            self.windowEnd = now + Self.window
            if wasBusy, self.wasPreviousWindowBusy { self.busyUntil = self.windowEnd }
            self.wasPreviousWindowBusy = wasBusy
            self.writes = 0
        }
        self.writes += 1
    }
}
