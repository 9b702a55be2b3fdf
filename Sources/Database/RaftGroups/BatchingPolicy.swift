import Primitives

/// Decides when a partition's leader is busy enough to batch its messages.
///
/// Batching leaves followers up to one tick behind, which eventually consistent reads can observe.
/// It therefore needs sustained concurrent load: writes that overlap, or changes from other
/// regions. A client that writes one item at a time does not start it in its own region.
struct BatchingPolicy {
    private static let window: Nanoseconds = .milliseconds(250)
    /// The number of concurrent writes that makes a window busy.
    ///
    /// A batch from another region counts when it is applied, and once more if it overlapped
    /// another entry when it was proposed.
    private static let busyWrites = 16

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
