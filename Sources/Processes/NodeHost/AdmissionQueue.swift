public import EventLoop

/// Admits one kind of request to the core, within a time slice per loop turn.
///
/// Without slices, clients could make a turn arbitrarily long. The node would send no heartbeats,
/// its leases would expire, and the gateway would consider it down. Each kind has its own slice, so
/// a burst of scans delays a write by only one slice.
///
/// While the slice has room, nothing is queued or allocated: call ``tryAdmit()``, do the work, then
/// call ``chargeElapsedTimeToBudget()``.
public final class AdmissionQueue {
    /// A queued request, called once in arrival order; `isLate` means that it timed out in the
    /// queue.
    public typealias Job = (_ isLate: Bool) -> Void

    public struct Limits: Sendable {
        /// The nanoseconds per turn after which the lane starts no more work.
        public var slice: UInt64 = 5_000_000
        /// The cost charged per item byte read, because JSON encoding happens only at the turn's
        /// end.
        public var nanosecondsPerByte: UInt64 = 4
        /// How long a request may be queued; with the core's eight seconds, this is below SDK
        /// timeouts.
        public var timeout: UInt64 = 15_000_000_000
        /// How often a closed lane checks whether it has opened; zero means in every turn.
        var pollInterval: UInt64 = 0

        public init() {}

        /// The limits of a lane that can stay closed for long, and whose owner calls `wake()`.
        var withSlowPolling: Limits {
            var limits = self
            limits.pollInterval = 20_000_000
            return limits
        }
    }

    private let loop: EventLoop
    private let limits: Limits
    private let bytesRead: () -> UInt64
    private let isOpen: () -> Bool
    @exclusivity(unchecked) private var queue: [(since: UInt64, job: Job)?] = []
    @exclusivity(unchecked) private var head = 0
    @exclusivity(unchecked) private var turn: UInt64 = 0
    @exclusivity(unchecked) private var spent: UInt64 = 0
    @exclusivity(unchecked) private var begunAt: UInt64 = 0
    @exclusivity(unchecked) private var pollTimer: LoopTimer?

    /// Creates a lane that gets a slice of each turn of `loop`.
    ///
    /// `bytesRead` returns the item bytes that the node has read since it started. `isOpen` returns
    /// false while earlier work must finish first.
    public init(
        _ loop: EventLoop,
        _ limits: Limits,
        bytesRead: @escaping () -> UInt64,
        isOpen: @escaping () -> Bool = { true }
    ) {
        self.loop = loop
        self.limits = limits
        self.bytesRead = bytesRead
        self.isOpen = isOpen
    }

    /// Returns whether a request may run now; if so, the caller must call
    /// ``chargeElapsedTimeToBudget()`` afterwards.
    public func tryAdmit() -> Bool { self.queue.isEmpty && self.admitIfBudgetAllows() }

    public func chargeElapsedTimeToBudget() { self.spent &+= self.workClock &- self.begunAt }

    /// Queues a request for a later turn.
    public func enqueue(_ job: @escaping Job) {
        if self.queue.isEmpty { self.scheduleQueuedJobs() }
        self.queue.append((self.loop.now, job))
    }

    /// Queues a request that has already waited elsewhere, in the order of arrival.
    func enqueue(since: UInt64, _ job: @escaping Job) {
        if self.queue.isEmpty { self.scheduleQueuedJobs() }
        let previous = self.queue.lastIndex { ($0?.since ?? 0) <= since } ?? -1
        self.queue.insert((since, job), at: previous + 1)
    }

    /// Retries the queued requests in the next turn, because the lane may have opened.
    func wake() {
        guard let timer = self.pollTimer.take() else { return }
        timer.cancel()
        self.scheduleQueuedJobs()
    }

    /// The loop time plus the estimated cost of encoding all items read so far.
    private var workClock: UInt64 {
        self.loop.now &+ self.bytesRead() &* self.limits.nanosecondsPerByte
    }

    private func admitIfBudgetAllows() -> Bool {
        if self.turn != self.loop.turn {
            self.turn = self.loop.turn
            self.spent = 0
        }
        guard self.spent < self.limits.slice, self.isOpen() else { return false }
        self.begunAt = self.workClock
        return true
    }

    private func scheduleQueuedJobs() {
        self.loop.startTimer(afterNanoseconds: 0) { self.runQueuedJobs() }
    }

    private func runQueuedJobs() {
        while self.head < self.queue.count, let (since, job) = self.queue[self.head] {
            let isLate = self.loop.now - since > self.limits.timeout
            guard isLate || self.admitIfBudgetAllows() else { break }
            self.queue[self.head] = nil
            self.head += 1
            job(isLate)
            if !isLate { self.chargeElapsedTimeToBudget() }
        }
        if 2 * self.head >= self.queue.count {
            self.queue.removeFirst(self.head)
            self.head = 0
        }
        guard !self.queue.isEmpty else { return }
        guard self.limits.pollInterval > 0, !self.isOpen() else { return self.scheduleQueuedJobs() }
        self.pollTimer = self.loop.startTimer(afterNanoseconds: self.limits.pollInterval) {
            self.pollTimer = nil
            self.runQueuedJobs()
        }
    }
}
