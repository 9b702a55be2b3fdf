import CommandKit
import EventLoop
import ExperimentMetrics
import HTTP
import JSON
import Primitives
import Services

/// The delivery of one source's messages to its function in one region.
@MainLoop protocol MessageConsumer: AnyObject, Sendable {
    var invoker: FunctionInvoker { get }
    /// The queue in which the messages stay until they are finished, if there is one.
    var queue: EmulatedQueue? { get }
    /// Whether failed messages wait for another attempt.
    var hasRetries: Bool { get }
    /// The time of the first such attempt that is not due yet.
    var nextRetryAt: Nanoseconds? { get }

    func start()
    /// Whether messages remain other than those that wait for a retry; `depth` is the queue's.
    func isBusy(at depth: EmulatedQueue.Depth) -> Bool
    /// Ends the wait of all failed messages.
    func retryNow() async
    /// Returns the number of unfinished messages that are not counted as failed.
    func countRemaining(at depth: EmulatedQueue.Depth) -> Int
}

/// Invokes one function of one copy for one source, and counts the results.
@MainLoop final class FunctionInvoker {
    enum Result {
        case returned([UInt8])
        /// The function failed with Lambda's error object.
        case failed(JSONValue)
        /// The function was throttled, or its copy was killed.
        case unavailable
    }

    /// The pause before a consumer checks again for work that no event announces.
    static let pollMilliseconds: UInt64 = 50
    private static let lockTimeMax: Nanoseconds = .seconds(60)

    let function: FunctionDefinition
    let loop: EventLoop
    /// The most invocations at a time on AWS, if there is a limit.
    private let concurrency: Int?
    /// Atoll's limit on the function's processes.
    private let processesMax: Int
    var outcome: MessageSourceOutcome
    /// The number of batches that have started and are not finished.
    private(set) var runningCount = 0
    /// A number that grows with every start and every end of a batch.
    private(set) var activity = 0
    /// Whether the run waits for the remaining messages, so that no batch waits for its window.
    var isDraining = false
    var isStopped = false
    /// The time before which no invocation starts.
    var heldUntil: Nanoseconds = 0
    /// The time until which an invocation that was killed with its copy may still hold a lock.
    private(set) var lockedUntil: Nanoseconds = 0
    var duplicator: MessageDuplicator?
    private let port: UInt16
    private let copyChanges: ChangeNotifier
    private let isCopyRunning: @MainLoop () -> Bool

    init(
        _ function: FunctionDefinition,
        outcome: MessageSourceOutcome,
        port: UInt16,
        concurrency: Int?,
        processesMax: Int,
        copyChanges: ChangeNotifier,
        on loop: EventLoop,
        isCopyRunning: @escaping @MainLoop () -> Bool
    ) {
        precondition(concurrency != 0 && processesMax > 0, "a consumer could never run")
        (self.function, self.outcome, self.port, self.loop) = (function, outcome, port, loop)
        (self.concurrency, self.isCopyRunning) = (concurrency, isCopyRunning)
        (self.processesMax, self.copyChanges) = (processesMax, copyChanges)
    }

    /// Whether the copy can be invoked; while it cannot, no message uses up an attempt.
    var isUp: Bool { !self.isStopped && self.isCopyRunning() }
    var hasRoom: Bool {
        // One invocation beyond Atoll's limit makes the host report that the limit was reached.
        // That would mislead in the drain, whose early retries come all at once.
        let limit = min(self.concurrency ?? .max, self.processesMax + (self.isDraining ? 0 : 1))
        // For the same reason, the drain causes no throttling.
        let reserved = self.isDraining ? self.function.reservedConcurrency : nil
        return self.isUp && self.runningCount < min(limit, max(1, reserved ?? .max))
    }

    /// Waits briefly; while the copy is down, until a copy changes or the next second begins.
    func pause() async {
        guard !self.isCopyRunning() else {
            return await self.loop.sleep(milliseconds: Self.pollMilliseconds)
        }
        await self.copyChanges.wait(until: self.loop.nextTick(every: .seconds(1)))
    }

    /// Runs the handling of one batch beside the caller.
    func startBatch(_ work: @escaping @MainLoop () async -> Void) {
        self.runningCount += 1
        self.activity += 1
        MainLoop.startTask {
            await work()
            self.runningCount -= 1
            self.activity += 1
        }
    }

    /// Invokes the function with an event of `count` messages, and twice if a fault says so.
    ///
    /// The first success finishes the messages, so the result of the duplicate changes nothing.
    /// `id` is the request ID that all attempts share, if they do. `isComplete` tells from a
    /// response whether all messages succeeded.
    func deliver(
        _ event: JSONValue,
        count: Int,
        id: String? = nil,
        isComplete: ([UInt8]) -> Bool = { _ in true }
    ) async -> Result {
        self.outcome.deliveries += count
        let start = self.loop.now
        let result = await self.invoke(event, id: id ?? Invocation.makeID())
        let period = HistoryInterval(start, self.loop.now)
        if case .returned(let response) = result, isComplete(response) {
            self.outcome.successfulInvocations.append(period)
        } else {
            self.outcome.failedInvocations.append(period)
        }
        if case .returned = result,
            self.duplicator?.shouldDuplicateBatch(in: self.outcome.region, at: self.loop.now)
                == true
        {
            self.outcome.deliveries += count
            // Like any other attempt, the duplicate outlasts throttling and an outage.
            while case .unavailable = await self.invoke(event, id: id ?? Invocation.makeID()),
                !self.isStopped
            {
                await self.pause()
            }
        }
        return result
    }

    private func invoke(_ event: JSONValue, id: String) async -> Result {
        while self.loop.now < self.heldUntil { await self.loop.sleep(milliseconds: 5) }
        let path = "\(FunctionHost.invocationPrefix)\(self.function.id)/invocations"
        var request = HTTPRequestBuilder(method: "POST", target: path, host: "localhost")
        request.setHeader(Invocation.idHeader, id)
        let bytes = request.serialize(body: event.serialized())
        let response: (status: Int, isError: Bool, body: [UInt8])? = await withCheckedContinuation {
            continuation in
            let timeout = EmulatorClient.patientTimeout
            self.loop.sendHTTPRequest(bytes, port: self.port, timeout: timeout) { result in
                let response = try? result.get()
                continuation.resume(
                    returning: response.map { ($0.status, $0.isFunctionError, Array($0.body)) }
                )
            }
        }
        if response == nil {
            self.lockedUntil = self.loop.now + min(self.function.timeout, Self.lockTimeMax)
        }
        guard let response, response.status == 200, !self.isStopped else { return .unavailable }
        guard response.isError else { return .returned(response.body) }
        let error = (try? JSONValue(parsing: response.body)) ?? [:]
        let parts = [error["errorType"]?.string, error["errorMessage"]?.string].compactMap { $0 }
        self.outcome.lastError = String(parts.joined(separator: ": ").prefix(300))
        return .failed(error)
    }
}

extension ReceivedResponse {
    /// Whether the response to an invocation has Lambda's error object.
    var isFunctionError: Bool {
        String(decoding: self.headers, as: UTF8.self).contains("X-Amz-Function-Error:")
    }
}
