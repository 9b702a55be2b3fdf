import CommandKit
import EventLoop
import ExperimentMetrics
import JSON
import OperatingSystem
import Primitives

/// An event source mapping: it receives batches, invokes the function, and deletes what succeeded.
///
/// The emulator applies the visibility timeout, a function's changes to it, and the redrive policy.
/// moto reorders a FIFO group if several of its timeouts expire. The poller therefore leases the
/// last message of each group while its batch runs, and then hides only the first that failed.
@MainLoop final class QueuePoller: MessageConsumer {
    private struct Retry {
        var message: JSONValue
        /// The end of the visibility timeout; nil once that has passed.
        var dueAt: Nanoseconds?
    }

    /// The failures during the drain after which a message without a dead-letter queue has failed.
    private static let finalAttempts = 3
    /// The largest `maxReceiveCount` that the drain plays to its end.
    private static let finalReceivesMax = 10
    /// The size from which a batch takes no more messages, so that its event stays under 6 MB.
    private static let batchBytesMax = 3 << 20

    /// The time that Lambda adds when it lengthens a visibility timeout.
    private static let windowMarginSeconds = 30

    let invoker: FunctionInvoker
    private let source: EmulatedQueue
    private let mapping: QueueMapping
    /// The failed messages that have not come back, by ID; a function may hide one for longer.
    private var retries: [String: Retry] = [:]
    /// The number of each unfinished message's failures during the drain.
    private var finalFailures: [String: Int] = [:]
    /// The messages that keep failing, which stay hidden for the rest of the run.
    private var abandoned: Set<String> = []
    /// The number of failed messages that the queue's retention period ended.
    private var expiredCount = 0
    private var isGathering = false
    /// The invoker's activity at the start of the latest receive that returned nothing.
    private var emptyAt: Int?

    init(_ queue: EmulatedQueue, mapping: QueueMapping, invoker: FunctionInvoker) {
        (self.source, self.mapping, self.invoker) = (queue, mapping, invoker)
    }

    var queue: EmulatedQueue? { self.source }
    var hasRetries: Bool { !self.retries.isEmpty }
    var nextRetryAt: Nanoseconds? {
        self.retries.values.compactMap(\.dueAt).filter { $0 > self.now }.min()
    }
    private var now: Nanoseconds { self.invoker.loop.now }

    /// The visibility timeout, which Lambda lengthens if a batch may need longer.
    private var hiddenSeconds: Int {
        let needed = Int((self.mapping.window + self.invoker.function.timeout) / .seconds(1))
        let isTooShort = self.mapping.window > 0 && needed > self.source.visibilitySeconds
        return isTooShort ? needed + Self.windowMarginSeconds : self.source.visibilitySeconds
    }

    func start() {
        MainLoop.startTask {
            while !self.invoker.isStopped {
                self.markDueRetries()
                let batch = self.invoker.hasRoom ? await self.gather() : []
                if batch.isEmpty || self.invoker.isStopped {
                    await self.invoker.pause()
                } else {
                    let last = self.groups(in: batch).compactMap { $0.dropFirst().last }
                    await self.source.hide(last, forSeconds: EmulatedQueue.leaseSeconds)
                    self.invoker.startBatch { await self.process(batch) }
                }
                self.isGathering = false
            }
        }
    }

    func isBusy(at depth: EmulatedQueue.Depth) -> Bool {
        let hidden = self.retries.count + self.abandoned.count
        // A failed message blocks the later ones of its group.
        let isBlocked = self.source.isFIFO && hidden > 0 && self.emptyAt == self.invoker.activity
        return self.isGathering || self.invoker.runningCount > 0 || depth.delayed > 0
            || depth.inFlight > hidden || depth.visible > 0 && !isBlocked
    }

    func countRemaining(at depth: EmulatedQueue.Depth) -> Int {
        max(0, depth.total - self.abandoned.count)
    }

    func retryNow() async {
        let hidden = self.retries.values.map(\.message)
        (self.retries, self.emptyAt) = ([:], nil)
        await self.source.hide(hidden, forSeconds: 0)
    }

    private func markDueRetries() {
        for (id, retry) in self.retries where retry.dueAt.map({ $0 <= self.now }) == true {
            self.retries[id]?.dueAt = nil
            self.emptyAt = nil
        }
    }

    /// Returns the messages of each FIFO group in their order; none for a standard queue.
    private func groups(in messages: [JSONValue]) -> [[JSONValue]] {
        guard self.source.isFIFO else { return [] }
        let groups = Dictionary(grouping: messages) { $0["Attributes"]?["MessageGroupId"]?.string }
        return Array(groups.values)
    }

    /// Receives until the batch is full or its window has passed.
    private func gather() async -> [JSONValue] {
        var (batch, bytes, end) = ([JSONValue](), 0, Nanoseconds.max)
        while !self.invoker.isStopped {
            let activity = self.invoker.activity
            // During a long poll, moto would not notice that a group has become free.
            let hasHidden = self.retries.values.contains { $0.dueAt != nil }
            let hasOpenGroups =
                self.source.isFIFO
                && (self.invoker.runningCount > 0 || hasHidden || !self.abandoned.isEmpty)
            let messages = await self.source.receive(
                atMost: self.mapping.batchSize - batch.count,
                waitSeconds: batch.isEmpty && !hasOpenGroups ? 20 : 0,
                hiddenSeconds: self.hiddenSeconds
            )
            if messages.isEmpty { self.emptyAt = activity }
            guard !messages.isEmpty || !batch.isEmpty else { break }
            self.isGathering = true
            end = min(end, self.now + self.mapping.window)
            for message in await self.removingFiltered(from: messages) {
                // An outage that is longer than the visibility timeout returns a message again.
                batch.removeAll { $0["MessageId"] == message["MessageId"] }
                batch.append(message)
                bytes += message["Body"]?.string?.utf8.count ?? 0
            }
            guard batch.count < self.mapping.batchSize, bytes < Self.batchBytesMax, self.now < end,
                !messages.isEmpty || !self.invoker.isDraining
            else { break }
            if messages.isEmpty { await self.invoker.pause() }
        }
        return batch
    }

    /// Deletes the messages that match no filter, as Lambda does.
    private func removingFiltered(from messages: [JSONValue]) async -> [JSONValue] {
        var (kept, filtered) = ([JSONValue](), [JSONValue]())
        for message in messages {
            if MessageEvents.matches(self.makeRecord(message), filters: self.mapping.filters) {
                kept.append(message)
            } else {
                filtered.append(message)
            }
        }
        self.invoker.outcome.filtered += filtered.count
        await self.source.delete(filtered)
        return kept
    }

    private func makeRecord(_ message: JSONValue) -> JSONValue {
        let (arn, region) = (self.source.arn, self.source.client.region)
        return MessageEvents.makeQueueRecord(message, queueARN: arn, region: region)
    }

    private static func id(of message: JSONValue) -> String { message["MessageId"]?.string ?? "" }

    private func process(_ batch: [JSONValue]) async {
        let ids = Set(batch.map(Self.id))
        for id in ids { self.retries[id] = nil }
        self.abandoned.subtract(ids)
        let dueAt = self.now + .seconds(UInt64(self.hiddenSeconds))
        var failed = ids
        let event: JSONValue = ["Records": .array(batch.map(self.makeRecord))]
        let result = await self.invoker.deliver(event, count: batch.count) { response in
            failed =
                self.mapping.reportsFailures
                ? MessageEvents.readFailures(in: response, among: ids) ?? ids : []
            return failed.isEmpty
        }
        guard !self.invoker.isStopped else { return }
        let succeeded = batch.filter { !failed.contains(Self.id(of: $0)) }
        await self.source.delete(succeeded)
        self.invoker.outcome.processed += succeeded.count
        for message in succeeded { self.finalFailures[Self.id(of: message)] = nil }
        // A throttled or killed invocation says nothing about the message.
        let hasRun = if case .unavailable = result { false } else { true }
        let leased = Set(self.groups(in: batch).compactMap { $0.dropFirst().last }.map(Self.id))
        var (retried, expired, hopeless) = ([JSONValue](), [JSONValue](), [JSONValue]())
        for message in batch where failed.contains(Self.id(of: message)) {
            if self.expires(message, before: dueAt) {
                expired.append(message)
            } else if !hasRun || self.recordFailure(of: message) {
                retried.append(message)
            } else {
                hopeless.append(message)
            }
        }
        await self.source.hide(hopeless, forSeconds: EmulatedQueue.leaseSeconds)
        self.abandoned.formUnion(hopeless.map(Self.id))
        await self.scheduleRetries(of: retried, leased: leased, at: dueAt)
        // moto would keep an expired message without ever returning it.
        await self.source.delete(expired)
        self.expiredCount += expired.count
        self.invoker.outcome.failed = self.abandoned.count + self.expiredCount
    }

    /// Returns whether a message reaches the queue's retention period before its next attempt.
    private func expires(_ message: JSONValue, before dueAt: Nanoseconds) -> Bool {
        guard let retention = self.source.retentionSeconds,
            let sentAt = message["Attributes"]?["SentTimestamp"]?.string.flatMap({ Double($0) })
        else { return false }
        let attemptAt = LocalTimeFormat.now + (max(dueAt, self.now) - self.now)
        return Double(attemptAt / 1_000_000) - sentAt >= Double(retention) * 1_000
    }

    /// Leaves failed messages hidden; in a FIFO group only the first, which blocks the others.
    private func scheduleRetries(
        of messages: [JSONValue],
        leased: Set<String>,
        at dueAt: Nanoseconds
    )
        async
    {
        let groups = self.groups(in: messages)
        let hidden = self.source.isFIFO ? groups.map { $0[0] } : messages
        let seconds = Int((max(dueAt, self.now) - self.now) / .seconds(1))
        await self.source.hide(
            hidden.filter { leased.contains(Self.id(of: $0)) },
            forSeconds: seconds
        )
        await self.source.hide(groups.flatMap { $0.dropFirst() }, forSeconds: 0)
        for message in hidden {
            self.retries[Self.id(of: message)] = Retry(message: message, dueAt: dueAt)
        }
    }

    /// Returns whether the message gets another attempt, or moves to its dead-letter queue.
    private func recordFailure(of message: JSONValue) -> Bool {
        guard self.invoker.isDraining else { return true }
        let count = self.finalFailures[Self.id(of: message), default: 0] + 1
        self.finalFailures[Self.id(of: message)] = count
        guard let limit = self.source.redrive?.receivesMax else {
            return count < Self.finalAttempts
        }
        return count < Self.finalReceivesMax
            || message["Attributes"]?.count("ApproximateReceiveCount") ?? 0 >= limit
    }
}
