import Primitives

/// Decides when a partition's leader is busy enough to batch its messages.
///
/// Batching leaves followers up to one tick behind, which eventually consistent reads can observe.
/// It therefore needs sustained pressure: entries that are proposed while an earlier one still
/// waits for a majority. A batch from another region is one such entry.
struct BatchingPolicy {
    private static let window: Nanoseconds = .milliseconds(250)

    private var windowEnd = Instant.zero
    private var writes = 0
    private var wasPreviousWindowBusy = false
    private var busyUntil = Instant.zero

    /// Returns whether the last two windows were busy.
    func isBusy(now: Instant) -> Bool { now < self.busyUntil }

    /// Counts a proposal toward `threshold`, the concurrent writes that make a window busy.
    ///
    /// With a threshold of zero, every proposal starts a window of batching.
    mutating func recordWrite(isConcurrent: Bool, threshold: Int, now: Instant) {
        guard threshold > 0 else { return self.busyUntil = now + Self.window }
        guard isConcurrent else { return }
        if now >= self.windowEnd {
            let wasBusy = self.writes >= threshold && now < self.windowEnd + Self.window
            self.windowEnd = now + Self.window
            if wasBusy, self.wasPreviousWindowBusy { self.busyUntil = self.windowEnd }
            self.wasPreviousWindowBusy = wasBusy
            self.writes = 0
        }
        self.writes += 1
    }
}
