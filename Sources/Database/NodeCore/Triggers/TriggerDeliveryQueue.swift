import DataModel
public import DynamoAPI
public import Primitives

/// One lane of a trigger: an ordered queue that delivers the changes of some of a shard's keys.
///
/// One batch is in flight at a time. A failed batch is retried or bisected until it succeeds or is
/// discarded, and blocks all later changes until then.
public struct TriggerDeliveryQueue: Sendable {
    public struct Batch: Sendable {
        public enum State: Equatable, Sendable {
            case due(at: Instant)
            case called(UInt64, since: Instant)
        }

        public var changes: [StreamChangeRecord]
        public var window: TumblingWindow?
        var state: State
        /// A time since which the batch has certainly been waiting.
        var since: Instant
        /// The number of failed calls, excluding those that caused a bisection.
        var failures = 0
        public var calls = 0
        /// Whether the last call processed some of the batch's changes.
        var madeProgress = false
        /// A ``DuplicateDeliveryRule`` has already repeated it.
        var isDuplicate = false

        /// Returns the number of leading changes that a response confirms as processed.
        func processedCount(in response: TriggerInvocationResult, _ settings: TriggerSettings)
            -> Int
        {
            guard case .done(let failures, _) = response else { return 0 }
            guard settings.reportsFailures, !failures.isEmpty else { return self.changes.count }
            // Retry from the first failed change; an unknown sequence number fails the whole batch.
            let positions = failures.map { name in
                self.changes.firstIndex { $0.sequence == name } ?? 0
            }
            return positions.min() ?? 0
        }
    }

    /// The changes that were read but are not in a batch yet.
    private(set) var waiting: [StreamChangeRecord] = []
    private var waitingSince = Instant.zero
    /// The current batch, followed by the halves split off by bisection.
    private(set) var batches: [Batch] = []

    public var isEmpty: Bool { self.waiting.isEmpty && self.batches.isEmpty }
    var callingSince: Instant? {
        if case .called(_, let since)? = self.batches.first?.state { since } else { nil }
    }
    /// The ID of the call in flight.
    var call: UInt64? {
        if case .called(let call, _)? = self.batches.first?.state { call } else { nil }
    }

    /// The oldest unfinished change.
    var first: StreamChangeRecord? {
        self.batches.lazy.compactMap(\.changes.first).first ?? self.waiting.first
    }

    /// A time since which the oldest unfinished change has certainly been waiting.
    var firstSince: Instant? {
        self.batches.first { !$0.changes.isEmpty }?.since
            ?? (self.waiting.isEmpty ? nil : self.waitingSince)
    }

    public init() {}

    public mutating func append(_ change: StreamChangeRecord, now: Instant) {
        if self.waiting.isEmpty { self.waitingSince = now }
        self.waiting.append(change)
    }

    // MARK: Batches

    /// Forms a batch once it is full or the batching window has elapsed.
    ///
    /// `window` is the open tumbling window, if any.
    public mutating func makeBatch(
        _ settings: TriggerSettings,
        _ window: TumblingWindow?,
        bytesMax: Int = 6 << 20,
        now: Instant,
        wall: WallTime
    ) {
        guard self.batches.isEmpty else { return }
        let seconds = UInt64(settings.tumblingWindow)
        if var window, self.hasWindowEnded(window, at: wall) {
            window.isOver = true
            self.batches = [Batch(changes: [], window: window, state: .due(at: now), since: now)]
            return
        }
        guard let first = self.waiting.first else { return }
        var count = 0
        var bytes = 0
        for change in self.waiting.prefix(settings.batchSize) {
            bytes += TriggerLimits.estimatedEventSize(of: change)
            guard count == 0 || bytes <= bytesMax,
                seconds == 0 || change.epochSecond / seconds == first.epochSecond / seconds
            else { break }
            count += 1
        }
        // A batch that cannot include the next change is full.
        let isFull = count == settings.batchSize || count < self.waiting.count
        let timeout = Nanoseconds.seconds(UInt64(settings.batchWindow))
        guard isFull || now.since(self.waitingSince) >= timeout else { return }
        let start = seconds == 0 ? 0 : first.epochSecond / seconds * seconds
        self.batches = [
            Batch(
                changes: Array(self.waiting.prefix(count)),
                window: seconds == 0
                    ? nil : window ?? TumblingWindow(start: start, end: start + seconds),
                state: .due(at: now),
                since: self.waitingSince
            )
        ]
        self.waiting.removeFirst(count)
        self.waitingSince = now
    }

    private func hasWindowEnded(_ window: TumblingWindow, at wall: WallTime) -> Bool {
        if let next = self.waiting.first { return next.epochSecond >= window.end }
        return wall.nanoseconds / 1_000_000_000 >= window.end
    }

    /// The batch that is to be tried now.
    public func nextDueBatch(now: Instant) -> Batch? {
        guard let batch = self.batches.first, case .due(let at) = batch.state, at <= now else {
            return nil
        }
        return batch
    }

    public mutating func markInvoked(_ call: UInt64, now: Instant) {
        precondition(self.call == nil, "a lane has one call in flight")
        self.batches[0].state = .called(call, since: now)
        self.batches[0].calls += 1
    }

    /// Reverts a call that was never made.
    mutating func cancelInvocation() {
        precondition(self.call != nil, "only a call in flight is cancelled")
        precondition(self.batches[0].calls > 0, "a cancelled call was counted")
        self.batches[0].state = .due(at: .zero)
        self.batches[0].calls -= 1
    }

    /// Makes the batch due again, although the function has processed it.
    mutating func scheduleRedelivery() {
        self.cancelInvocation()
        self.batches[0].isDuplicate = true
    }

    /// Removes and returns the next batch's leading changes that exceed the maximum record age.
    public mutating func removeExpiredChanges(_ settings: TriggerSettings, wall: WallTime) -> Batch?
    {
        precondition(self.call == nil, "changes in flight do not expire")
        guard settings.ageMax >= 0, var batch = self.batches.first else { return nil }
        let age = UInt64(settings.ageMax) * 1_000_000_000
        let count = batch.changes.prefix { $0.at.nanoseconds + age < wall.nanoseconds }.count
        guard count > 0 else { return nil }
        batch.changes.removeLast(batch.changes.count - count)
        self.dropOldestChanges(count)
        return batch
    }

    /// Removes and returns the next batch if it has failed; it must not be in flight.
    public mutating func removeFailedBatch() -> Batch? {
        precondition(self.call == nil, "a batch in flight is not discarded")
        guard let first = self.batches.first, first.failures > 0, !first.madeProgress else {
            return nil
        }
        return self.batches.removeFirst()
    }

    // MARK: Responses

    /// Handles the result of the call in flight, and returns its batch if that is discarded.
    public mutating func handleResponse(
        _ response: TriggerInvocationResult,
        _ settings: TriggerSettings,
        now: Instant
    ) -> Batch? {
        precondition(self.call != nil, "only a call in flight has a response")
        if case .rejected = response { return self.handleRejection(now: now) }
        let done = self.batches[0].processedCount(in: response, settings)
        // An empty batch only signals the end of a tumbling window.
        if case .done = response, done == self.batches[0].changes.count {
            self.batches.removeFirst()
            return nil
        }
        self.batches[0].madeProgress = done > 0
        guard done > 0 else { return self.handleFailure(settings, now: now) }
        self.dropOldestChanges(done)
        self.batches[0].failures = 0
        self.batches[0].state = .due(at: now + TriggerLimits.retryDelay(after: 1))
        // This call was the first failure of the remaining changes, unless it acts as a bisection.
        if settings.bisects, self.batches[0].changes.count > 1 { return nil }
        return self.countFailure(settings)
    }

    private mutating func handleFailure(_ settings: TriggerSettings, now: Instant) -> Batch? {
        var batch = self.batches[0]
        let count = batch.changes.count
        batch.state = .due(at: now + TriggerLimits.retryDelay(after: batch.calls))
        if settings.bisects, count > 1 {
            var second = batch
            batch.changes.removeLast(count - count / 2)
            second.changes.removeFirst(count / 2)
            second.calls = 0
            self.batches.replaceSubrange(0...0, with: [batch, second])
            return nil
        }
        self.batches[0] = batch
        return self.countFailure(settings)
    }

    /// Counts a failed call, and removes and returns the batch if it has no retries left.
    private mutating func countFailure(_ settings: TriggerSettings) -> Batch? {
        self.batches[0].failures += 1
        guard settings.retriesMax >= 0, self.batches[0].failures > settings.retriesMax else {
            return nil
        }
        return self.batches.removeFirst()
    }

    /// Splits a rejected batch in two, or removes and returns it if it has a single change.
    private mutating func handleRejection(now: Instant) -> Batch? {
        var first = self.batches[0]
        let count = first.changes.count
        guard count > 1 else { return self.batches.removeFirst() }
        (first.state, first.calls, first.failures) = (.due(at: now), 0, 0)
        var second = first
        first.changes.removeLast(count - count / 2)
        second.changes.removeFirst(count / 2)
        self.batches.replaceSubrange(0...0, with: [first, second])
        return nil
    }

    private mutating func dropOldestChanges(_ count: Int) {
        precondition(count > 0, "a batch shrinks by at least one change")
        self.batches[0].changes.removeFirst(count)
        if self.batches[0].changes.isEmpty { self.batches.removeFirst() }
    }
}

extension StreamChangeRecord {
    fileprivate var epochSecond: UInt64 { self.at.nanoseconds / 1_000_000_000 }
}

/// The buffer and concurrency limits of triggers.
enum TriggerLimits {
    /// Lambda's bound for the event of one call.
    static let eventBytesMax = 6 << 20
    /// Kinesis takes 5 MB at once.
    static let exportBytesMax = 4 << 20
    /// Changes that are read ahead for one trigger and partition.
    static let readBytesMax = 6 << 20
    /// The number of pages that a reader reads in one step.
    static let pagesMax = 4
    static let pageRecords = 1_000
    static let pageBytes = 1 << 20
    /// The maximum size of a tumbling window's state.
    static let stateBytesMax = 1 << 20
    /// The maximum number of invocations in flight per node.
    static let callsMax = 256
    /// The maximum number of failure reports in flight per trigger and partition.
    static let reportsMax = 16
    /// The maximum number of failure reports in flight per node.
    static let allReportsMax = 512
    /// The minimum interval between a trigger's checkpoints.
    static let checkpointInterval: Nanoseconds = .milliseconds(100)

    /// Estimates the size of a change in an event.
    static func estimatedEventSize(of change: StreamChangeRecord) -> Int {
        400 + 2 * change.key.bytes.count
            + 2 * ((change.current?.bytes.count ?? 0) + (change.former?.bytes.count ?? 0))
    }

    /// Returns the exponential backoff after failed calls, from 100 ms to 5 s.
    static func retryDelay(after failures: Int) -> Nanoseconds {
        min(.seconds(5), .milliseconds(100) << UInt64(min(10, max(0, failures - 1))))
    }
}
