public import CommandKit
import EventLoop
import ExperimentMetrics
public import Primitives
import UserText

/// Delivers the messages of a run's queues, topics, buses and schedules, and counts what is left.
///
/// It runs outside the copies, as Lambda's pollers and queues outlast a function. It stops with a
/// region because that region's emulator is frozen, and because it invokes only a running copy.
@MainLoop public final class MessageDelivery {
    /// The result of a wait for the consumers.
    public enum Progress: Equatable, Sendable {
        /// No message was delivered since the previous wait, and none is ready.
        case idle
        /// Messages were delivered since the previous wait, and none is ready now.
        case worked
        /// The wait has ended for this reason before the work did.
        case pending(String)
    }

    /// The time without progress, beyond the functions' timeout, after which a wait ends.
    private static let stallTime: Nanoseconds = .seconds(60)

    /// Whether any message was retried before its time.
    public private(set) var hasShortenedRetries = false
    /// The regions whose consumers cannot finish, and are not awaited.
    public var lostRegions: [String] = []
    /// Whether schedules hold back their events, so that a wait can end.
    public var pausesSchedules = false
    public let duplicator = MessageDuplicator()
    private let loop: EventLoop
    private var consumers: [any MessageConsumer] = []
    /// The queues that receive failed messages, each with the first consumer that sends there.
    private var deadLetterQueues: [(queue: EmulatedQueue, owner: Int)] = []
    /// The consumers of other functions' events, by service, region and function.
    var directInvokers: [[String]: AsynchronousInvoker] = [:]
    private var awaitedActivity = 0
    private var heldUntil: Nanoseconds = 0

    init(on loop: EventLoop) { self.loop = loop }

    public var isEmpty: Bool { self.consumers.isEmpty }

    /// The number of times that a function has got a message, apart from scheduled events.
    public var deliveryCount: Int {
        self.consumers.map(\.invoker.outcome).reduce(0) { $0 + ($1.isSchedule ? 0 : $1.deliveries) }
    }

    func add(_ consumer: any MessageConsumer) {
        consumer.invoker.duplicator = self.duplicator
        consumer.invoker.heldUntil = self.heldUntil
        self.consumers.append(consumer)
        consumer.start()
    }

    /// Counts the messages that a queue holds at the end as dead letters.
    func countDeadLetters(in queue: EmulatedQueue, of consumer: any MessageConsumer) {
        guard let owner = self.consumers.firstIndex(where: { $0 === consumer }),
            !self.deadLetterQueues.contains(where: { $0.queue.isSame(as: queue) })
        else { return }
        self.deadLetterQueues.append((queue, owner))
    }

    public func startSchedules() {
        for case let consumer as AsynchronousInvoker in self.consumers {
            MainLoop.startTask { await consumer.fireSchedule { self.pausesSchedules } }
        }
    }

    private var survivors: [any MessageConsumer] {
        self.consumers.filter { !self.lostRegions.contains($0.invoker.outcome.region) }
    }

    private var activity: Int { self.survivors.reduce(0) { $0 + $1.invoker.activity } }

    /// Delays new invocations until the next wait, or for at most `time`.
    public func hold(atMost time: Nanoseconds) {
        self.heldUntil = self.loop.now + time
        for consumer in self.consumers { consumer.invoker.heldUntil = self.heldUntil }
    }

    /// Ends the batch windows, and waits until only messages that await a retry remain.
    public func awaitIdle(atMost limit: Nanoseconds, isInterrupted: () -> Bool) async -> Progress {
        for consumer in self.consumers { consumer.invoker.isDraining = true }
        self.hold(atMost: 0)
        let timeout = self.consumers.map(\.invoker.function.timeout).max() ?? 0
        let start = self.loop.now
        var progressAt = start
        while true {
            let before = self.activity
            let busy = await self.findBusyConsumer()
            // A function may have sent to a queue that was already checked.
            if busy == nil, self.activity == before { break }
            if busy != nil { await self.loop.sleep(milliseconds: FunctionInvoker.pollMilliseconds) }
            if self.activity != before { progressAt = self.loop.now }
            let deadline = min(start + limit, progressAt + timeout + Self.stallTime)
            guard self.loop.now >= deadline || isInterrupted() else { continue }
            return .pending(Self.describeBacklog(of: busy))
        }
        defer { self.awaitedActivity = self.activity }
        return self.activity == self.awaitedActivity ? .idle : .worked
    }

    private static func describeBacklog(of consumer: (any MessageConsumer)?) -> String {
        guard let name = consumer?.invoker.outcome.name else { return "messages kept arriving" }
        return TextEscaper.escapeForTerminal(name, max: 300) + " had not finished its messages"
    }

    private func findBusyConsumer() async -> (any MessageConsumer)? {
        let survivors = self.survivors
        if let running = survivors.first(where: { $0.invoker.runningCount > 0 }) { return running }
        for consumer in survivors {
            guard let depth = await Self.fetchDepth(of: consumer), !consumer.isBusy(at: depth)
            else { return consumer }
        }
        return nil
    }

    private static func fetchDepth(of consumer: any MessageConsumer) async -> EmulatedQueue.Depth? {
        guard let queue = consumer.queue else { return EmulatedQueue.Depth() }
        return await queue.fetchDepth()
    }

    public var hasRetries: Bool { self.survivors.contains { $0.hasRetries } }

    /// The first time at which AWS would retry a failed message, if that is still to come.
    public var nextRetryAt: Nanoseconds? { self.survivors.compactMap { $0.nextRetryAt }.min() }

    /// Whether an early retry could meet a lock that would have expired before AWS's retry.
    ///
    /// Powertools, for example, keeps a message in progress until its invocation's timeout.
    public var mayMeetLock: Bool {
        self.consumers.contains { $0.invoker.lockedUntil > self.loop.now }
    }

    /// Retries the failed messages at once, instead of after minutes.
    public func retryNow() async {
        for consumer in self.survivors where consumer.hasRetries {
            if consumer.nextRetryAt != nil { self.hasShortenedRetries = true }
            await consumer.retryNow()
        }
    }

    /// Stops all delivery; `thaw` must let a lost region's emulator report its queues.
    func stop(thaw: (_ region: String) -> Void) async -> [MessageSourceOutcome] {
        for consumer in self.consumers { consumer.invoker.isStopped = true }
        if !self.isEmpty { self.lostRegions.forEach(thaw) }
        var outcomes: [MessageSourceOutcome] = []
        var counted: [EmulatedQueue] = []
        // An emulator that does not respond would cost one timeout for each of its queues.
        var silentPorts: Set<UInt16> = []
        func fetchDepth(of queue: EmulatedQueue?) async -> EmulatedQueue.Depth? {
            guard let queue else { return EmulatedQueue.Depth() }
            guard !silentPorts.contains(queue.client.port) else { return nil }
            // Several functions can poll one queue, and one of them a dead-letter queue.
            if counted.contains(where: queue.isSame) { return EmulatedQueue.Depth() }
            let depth = await queue.fetchDepth()
            if depth == nil { silentPorts.insert(queue.client.port) } else { counted.append(queue) }
            return depth
        }
        for consumer in self.consumers {
            let depth = await fetchDepth(of: consumer.queue)
            var outcome = consumer.invoker.outcome
            outcome.isLost = self.lostRegions.contains(outcome.region)
            outcome.remaining = depth.map { consumer.countRemaining(at: $0) }
            outcomes.append(outcome)
        }
        for (queue, owner) in self.deadLetterQueues where owner < outcomes.count {
            let depth = await fetchDepth(of: queue)
            outcomes[owner].deadLetters = outcomes[owner].deadLetters.flatMap { count in
                depth.map { count + $0.total }
            }
        }
        return outcomes
    }
}

extension EmulatedQueue {
    fileprivate func isSame(as other: EmulatedQueue) -> Bool {
        self.name == other.name && self.client.port == other.client.port
    }
}
