import CommandKit
import EventLoop
import ExperimentMetrics
import JSON
import Primitives

/// An event source mapping: it receives batches, invokes the function, and deletes what succeeded.
///
/// The emulator applies the visibility timeout and the redrive policy. Only the messages of a FIFO
/// queue are leased and released together, because moto reorders a group whose timeouts expire.
@MainLoop final class QueuePoller: MessageConsumer {
    private struct Retry {
        var message: JSONValue
        var dueAt: Nanoseconds
    }

    /// The failures during the drain after which a message without a dead-letter queue has failed.
    private static let finalAttempts = 3
    /// The largest `maxReceiveCount` that the drain plays to its end.
    private static let finalReceivesMax = 10
    /// The size from which a batch takes no more messages, so that its event stays under 6 MB.
    private static let batchBytesMax = 3 << 20

    let invoker: FunctionInvoker
    private let source: EmulatedQueue
    private let mapping: QueueMapping
    /// The failed messages that are still hidden, by ID.
    private var retries: [String: Retry] = [:]
    /// The number of each unfinished message's failures during the drain.
    private var finalFailures: [String: Int] = [:]
    /// The messages that keep failing, which stay hidden for the rest of the run.
    private var abandoned: Set<String> = []
    private var isGathering = false
    /// The invoker's activity at the start of the latest receive that returned nothing.
    private var emptyAt: Int?

    init(_ queue: EmulatedQueue, mapping: QueueMapping, invoker: FunctionInvoker) {
        (self.source, self.mapping, self.invoker) = (queue, mapping, invoker)
    }

    var queue: EmulatedQueue? { self.source }
    var hasRetries: Bool { !self.retries.isEmpty }
    private var now: Nanoseconds { self.invoker.loop.now }

    func start() {
        MainLoop.startTask {
            while !self.invoker.isStopped {
                await self.releaseDueRetries()
                let batch = self.invoker.hasRoom ? await self.gather() : []
                if batch.isEmpty || self.invoker.isStopped {
                    await self.invoker.pause()
                } else {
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
        guard !self.source.isFIFO else {
            // The polling task releases them, so that no receive sees half of a group.
            for id in self.retries.keys { self.retries[id]?.dueAt = 0 }
            while self.retries.values.contains(where: { $0.dueAt == 0 }), self.invoker.isUp {
                await self.invoker.pause()
            }
            return
        }
        let hidden = self.retries.values.filter { $0.dueAt > self.now }.map(\.message)
        self.retries = [:]
        await self.source.hide(hidden, forSeconds: 0)
    }

    private func releaseDueRetries() async {
        let due = self.retries.filter { $0.value.dueAt <= self.now }
        guard !due.isEmpty else { return }
        for id in due.keys { self.retries[id] = nil }
        self.emptyAt = nil
        if self.source.isFIFO { await self.source.hide(due.values.map(\.message), forSeconds: 0) }
    }

    /// Receives until the batch is full or its window has passed.
    private func gather() async -> [JSONValue] {
        var (batch, bytes, end) = ([JSONValue](), 0, Nanoseconds.max)
        while !self.invoker.isStopped {
            let activity = self.invoker.activity
            // During a long poll, moto would not notice that a group has become free.
            let hasOpenGroups =
                self.source.isFIFO
                && (self.invoker.runningCount > 0 || self.hasRetries || !self.abandoned.isEmpty)
            let messages = await self.source.receive(
                atMost: self.mapping.batchSize - batch.count,
                waitSeconds: batch.isEmpty && !hasOpenGroups ? 20 : 0,
                isLeased: self.source.isFIFO
            )
            if messages.isEmpty { self.emptyAt = activity }
            guard !messages.isEmpty || !batch.isEmpty else { break }
            self.isGathering = true
            end = min(end, self.now + self.mapping.window)
            for message in await self.removingFiltered(from: messages) {
                // A window that is longer than the visibility timeout returns a message again.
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
        let dueAt = self.now + .seconds(UInt64(self.source.visibilitySeconds))
        self.invoker.outcome.deliveries += batch.count
        var failed = ids
        let result = await self.invoker.invoke(["Records": .array(batch.map(self.makeRecord))])
        guard !self.invoker.isStopped else { return }
        if case .returned(let response) = result {
            failed =
                self.mapping.reportsFailures
                ? MessageEvents.readFailures(in: response, among: ids) ?? ids : []
        }
        let succeeded = batch.filter { !failed.contains(Self.id(of: $0)) }
        await self.source.delete(succeeded)
        self.invoker.outcome.processed += succeeded.count
        for message in succeeded { self.finalFailures[Self.id(of: message)] = nil }
        // A throttled or killed invocation says nothing about the message.
        let hasRun = if case .unavailable = result { false } else { true }
        var hopeless: [JSONValue] = []
        for message in batch where failed.contains(Self.id(of: message)) {
            if !hasRun || self.recordFailure(of: message) {
                self.retries[Self.id(of: message)] = Retry(message: message, dueAt: dueAt)
            } else {
                hopeless.append(message)
            }
        }
        await self.source.hide(hopeless, forSeconds: EmulatedQueue.leaseSeconds)
        self.abandoned.formUnion(hopeless.map(Self.id))
        self.invoker.outcome.failed = self.abandoned.count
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
