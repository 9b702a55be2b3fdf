import AWSProtocols
import AWSServices
import CommandKit
import EventLoop
import ExperimentMetrics
import JSON
import OperatingSystem
import Primitives
import Services
import Topology

/// Lambda's queue of asynchronous invocations, for one source other than a queue.
///
/// The message of a topic or a bus stays leased in its queue until its last attempt has ended. The
/// queue's depth is therefore the number of unfinished events.
@MainLoop final class AsynchronousInvoker: MessageConsumer {
    private struct Event {
        var payload: JSONValue
        let id = Invocation.makeID()
        /// The message in the queue; nil for a scheduled event, or one from a function.
        var message: JSONValue?
        var receivedAt: Nanoseconds
        var attempts = 0
        var dueAt: Nanoseconds = 0
    }

    /// Lambda waits this long before the first retry, and twice as long before the second.
    private static let retryDelay: Nanoseconds = .seconds(60)
    /// Lambda's first pause after a throttled invocation, which uses up no attempt.
    private static let unavailableDelay: Nanoseconds = .seconds(1)
    /// Further messages stay in the emulator, and further scheduled events are left out.
    private static let eventsMax = 10_000

    let invoker: FunctionInvoker
    let queue: EmulatedQueue?
    private let source: MessageSource
    private let retries: AsynchronousRetries
    private let connector: MessageConnector
    private let subscriptionID = Invocation.makeID()
    private var waiting: [Event] = [] { didSet { self.waitingChanges.notify() } }
    private let waitingChanges: ChangeNotifier

    init(
        _ source: MessageSource,
        queue: EmulatedQueue?,
        invoker: FunctionInvoker,
        connector: MessageConnector
    ) {
        (self.source, self.queue, self.invoker) = (source, queue, invoker)
        self.retries = connector.stack.retries[source.function] ?? AsynchronousRetries()
        self.connector = connector
        self.waitingChanges = ChangeNotifier(on: invoker.loop)
    }

    var hasRetries: Bool { self.waiting.contains { $0.attempts > 0 } }
    var nextRetryAt: Nanoseconds? { self.waiting.map(\.dueAt).filter { $0 > self.now }.min() }
    private var now: Nanoseconds { self.invoker.loop.now }

    func start() {
        MainLoop.startTask {
            while !self.invoker.isStopped {
                self.dispatch()
                let due = self.waiting.map(\.dueAt).min() ?? self.now + .seconds(60)
                if due <= self.now, !self.invoker.hasRoom {
                    await self.invoker.pause()
                } else {
                    await self.waitingChanges.wait(until: due)
                }
            }
        }
        if let queue = self.queue { MainLoop.startTask { await self.poll(queue) } }
    }

    func isBusy(at depth: EmulatedQueue.Depth) -> Bool {
        self.invoker.runningCount > 0 || depth.total > self.waiting.count
            || self.waiting.contains { $0.attempts == 0 || $0.dueAt <= self.now }
    }

    func countRemaining(at depth: EmulatedQueue.Depth) -> Int {
        self.queue == nil ? self.waiting.count + self.invoker.runningCount : depth.total
    }

    func retryNow() async {
        for index in self.waiting.indices { self.waiting[index].dueAt = 0 }
        self.dispatch()
    }

    private func poll(_ queue: EmulatedQueue) async {
        while !self.invoker.isStopped {
            let room = Self.eventsMax - self.waiting.count
            let lease = EmulatedQueue.leaseSeconds
            let messages =
                room > 0
                ? await queue.receive(atMost: room, waitSeconds: 20, hiddenSeconds: lease) : []
            for message in messages {
                let body = message["Body"]?.string ?? ""
                var payload = (try? JSONValue(parsing: Array(body.utf8))) ?? .string(body)
                if self.source.service == .sns {
                    payload =
                        MessageEvents.makeTopicEvent(payload, subscriptionID: self.subscriptionID)
                }
                self.enqueue(payload, message: message)
            }
            if messages.isEmpty { await self.invoker.pause() } else { self.dispatch() }
        }
    }

    func enqueue(_ event: JSONValue, message: JSONValue?) {
        let payload = self.source.transformer?.apply(to: event) ?? event
        self.waiting.append(Event(payload: payload, message: message, receivedAt: self.now))
    }

    /// Fires a schedule; after an outage or a pause, the last event that was due comes late.
    func fireSchedule(isPaused: () -> Bool) async {
        guard case .schedule(_, let expression) = self.source.origin else { return }
        var second: Int { Int(LocalTimeFormat.now / 1_000_000_000) }
        let start = second
        var checked = start
        while !self.invoker.isStopped {
            let current = isPaused() || !self.invoker.isUp ? checked : second
            if current > checked, self.waiting.count < Self.eventsMax,
                let due = expression.lastOccurrence(in: (checked + 1)...current, start: start)
            {
                self.enqueue(self.makeScheduledEvent(at: due), message: nil)
            }
            checked = max(checked, current)
            if isPaused() {
                await self.invoker.pause()
            } else {
                // Events are due only at whole seconds.
                let passed = UInt64(LocalTimeFormat.now / 1_000_000 % 1_000)
                await self.invoker.loop.sleep(milliseconds: 1_000 - passed)
            }
        }
    }

    private func makeScheduledEvent(at second: Int) -> JSONValue {
        let region = self.invoker.outcome.region
        let rule = "arn:aws:events:\(region):\(EmulatedAccount.id):rule/\(self.source.function)"
        return [
            "version": "0", "id": .string(Invocation.makeID()), "detail-type": "Scheduled Event",
            "source": "aws.events", "account": .string("\(EmulatedAccount.id)"),
            "time": .string(Self.format(second: second)), "region": .string(region),
            "resources": [.string(rule)], "detail": [:],
        ]
    }

    private static func format(second: Int) -> String { CivilTime.formatISO8601(Double(second)) }

    private func dispatch() {
        while self.invoker.hasRoom,
            let index = self.waiting.firstIndex(where: { $0.dueAt <= self.now })
        {
            let event = self.waiting.remove(at: index)
            self.invoker.startBatch { await self.process(event) }
        }
    }

    private func process(_ event: Event) async {
        var event = event
        guard self.now - event.receivedAt <= self.retries.ageMax else {
            return await self.discard(event, condition: "EventAgeExceeded", error: .null)
        }
        switch await self.invoker.deliver(event.payload, count: 1, id: event.id) {
        case .returned(let result):
            event.attempts += 1
            await self.reportSuccess(of: event, result: result)
            if let message = event.message { await self.queue?.delete([message]) }
            self.invoker.outcome.processed += 1
            return
        case .failed(let error):
            event.attempts += 1
            guard event.attempts <= self.retries.count else {
                return await self.discard(event, condition: "RetriesExhausted", error: error)
            }
            event.dueAt = self.now + Self.retryDelay * UInt64(event.attempts)
        case .unavailable: event.dueAt = self.now + Self.unavailableDelay
        }
        self.waiting.append(event)
    }

    /// A record that its destination does not accept is lost, and so counts as failed.
    private func reportSuccess(of event: Event, result: [UInt8]) async {
        guard let destination = self.retries.onSuccess else { return }
        let payload = (try? JSONValue(parsing: result)) ?? .null
        let record = self.makeRecord(of: event, condition: "Success", response: payload)
        guard await !self.connector.send(record, to: destination, result: "Success") else { return }
        self.invoker.outcome.failed += 1
        self.invoker.outcome.lastError = "its success destination did not accept a record"
    }

    /// Sends an event to the function's destinations for failures; without any, the event is gone.
    private func discard(_ event: Event, condition: String, error: JSONValue) async {
        var record = self.makeRecord(of: event, condition: condition, response: error)
        record["responseContext"]?["functionError"] = "Unhandled"
        var isKept = false
        let deliveries = [
            (self.retries.deadLetters, event.payload), (self.retries.onFailure, record),
        ]
        for case (let destination?, let body) in deliveries {
            // A function with both sends each event to both, and the event counts once.
            guard await self.connector.send(body, to: destination), !isKept else { continue }
            isKept = true
            await self.connector.countDeadLetter(at: destination, of: self)
        }
        if let message = event.message { await self.queue?.delete([message]) }
        if !isKept { self.invoker.outcome.failed += 1 }
    }

    private func makeRecord(of event: Event, condition: String, response: JSONValue) -> JSONValue {
        let arn = self.invoker.function.arn(in: self.invoker.outcome.region) + ":$LATEST"
        let context: JSONValue = [
            "requestId": .string(event.id), "functionArn": .string(arn),
            "condition": .string(condition), "approximateInvokeCount": .integer(event.attempts),
        ]
        let time = Self.format(second: Int(LocalTimeFormat.now / 1_000_000_000))
        return [
            "version": "1.0", "timestamp": .string(time), "requestContext": context,
            "requestPayload": event.payload, "responsePayload": response,
            "responseContext": ["statusCode": 200, "executedVersion": "$LATEST"],
        ]
    }
}
