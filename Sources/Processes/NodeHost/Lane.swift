public import EventLoop

/// Requests of one kind on their way into the core: each turn takes in a slice of them.
///
/// A turn that took all that is ready would last as long as clients like. Meanwhile the node greets
/// nobody, so its leases run out, and the gateway takes it for lost. Each kind has a slice of its
/// own, so that a crowd of scans costs a single write one slice, not the whole crowd.
///
/// While there is room nothing is queued or allocated: ``begin()``, the work, ``end()``.
public final class Lane {
    /// Called once, in the order of arrival; `isLate` when it has waited too long to be begun.
    public typealias Job = (_ isLate: Bool) -> Void

    public struct Limits: Sendable {
        /// Nanoseconds of a turn after which no more is begun.
        public var slice: UInt64 = 5_000_000
        /// What a byte of the items read counts for: it becomes JSON only at the turn's end.
        public var nanosecondsPerByte: UInt64 = 4
        /// How long a request may wait; with the core's eight seconds less than SDKs do.
        public var patience: UInt64 = 15_000_000_000

        public init() {}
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

    /// - Parameters:
    ///   - loop: whose turns are sliced.
    ///   - limits: of the slices, and of waiting.
    ///   - bytesRead: of items, by the whole node since its start.
    ///   - isOpen: false while what was begun before has to go on first.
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

    /// Whether a request may go in now; if so, ``end()`` follows it.
    public func begin() -> Bool { self.queue.isEmpty && self.beginIfRoom() }

    public func end() { self.spent &+= self.effort &- self.begunAt }

    /// Has a request wait for a later turn.
    public func add(_ job: @escaping Job) {
        if self.queue.isEmpty { self.goOnLater() }
        self.queue.append((self.loop.now, job))
    }

    /// A clock that also counts the work that reading leaves for later.
    private var effort: UInt64 {
        self.loop.now &+ self.bytesRead() &* self.limits.nanosecondsPerByte
    }

    private func beginIfRoom() -> Bool {
        if self.turn != self.loop.turn {
            self.turn = self.loop.turn
            self.spent = 0
        }
        guard self.spent < self.limits.slice, self.isOpen() else { return false }
        self.begunAt = self.effort
        return true
    }

    private func goOnLater() { self.loop.timer(afterNanoseconds: 0) { self.goOn() } }

    private func goOn() {
        while self.head < self.queue.count, let (since, job) = self.queue[self.head] {
            let isLate = self.loop.now - since > self.limits.patience
            guard isLate || self.beginIfRoom() else { break }
            self.queue[self.head] = nil
            self.head += 1
            job(isLate)
            if !isLate { self.end() }
        }
        if 2 * self.head >= self.queue.count {
            self.queue.removeFirst(self.head)
            self.head = 0
        }
        if !self.queue.isEmpty { self.goOnLater() }
    }
}
