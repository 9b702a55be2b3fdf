public import EventLoop
import OperatingSystem
import Synchronization

/// The one thread on which the supervisor and the commands run their asynchronous code.
///
/// A fault is a sequence (ask, wait, probe, compare, undo), and a sequence reads best as `async`
/// code. The executor of this actor is the event loop itself: jobs are queued while callbacks run
/// and drained at the end of the loop's turn, so there is no second thread and nothing to lock.
@globalActor public actor MainLoop {
    public static let shared = MainLoop()

    private let executor = LoopExecutor()

    public nonisolated var unownedExecutor: UnownedSerialExecutor {
        self.executor.asUnownedSerialExecutor()
    }

    /// Starts asynchronous work beside the caller; plain `Task { }` would leave the loop's thread.
    public static func startTask(_ body: @escaping @MainLoop () async -> Void) {
        Task(executorPreference: MainLoop.shared.executor) { await body() }
    }

    /// Runs a loop on this thread until `body` has returned; one at a time per process.
    public static func run<Value: Sendable>(
        _ body: @escaping @MainLoop (EventLoop) async throws(ClusterError) -> Value
    ) throws(ClusterError) -> Value {
        try self.runToCompletion { loop -> Result<Value, ClusterError> in
            do throws(ClusterError) {
                return .success(try await body(loop))
            } catch {
                return .failure(error)
            }
        }.get()
    }

    private static func runToCompletion<Result: Sendable>(
        _ body: @escaping @MainLoop (EventLoop) async -> Result
    ) throws(ClusterError) -> Result {
        let executor = MainLoop.shared.executor
        executor.bindToCurrentThread()
        defer { executor.unbindFromThread() }
        // Safe because the executor runs every job on the thread that is in this function.
        nonisolated(unsafe) let loop: EventLoop
        do throws(LoopError) {
            loop = try EventLoop()
        } catch {
            throw ClusterError(error)
        }
        let outcome = Mutex<Result?>(nil)
        loop.onTurnEnd = { executor.runQueuedJobs() }
        MainLoop.startTask {
            let result = await body(loop)
            outcome.withLock { $0 = result }
            loop.stop()
        }
        // A loop with nothing to wait for returns at once, without ending a turn.
        executor.runQueuedJobs()
        var hasAdvanced = true
        while true {
            if let result = outcome.withLock({ $0 }) { return result }
            precondition(hasAdvanced, "no event can resume the task")
            loop.run()
            hasAdvanced = executor.runQueuedJobs()
        }
    }
}

extension MainLoop {
    /// Runs a temporary loop and polls until there is a result; nil on timeout.
    public static func poll<Found: Sendable>(
        for timeout: UInt64,
        every milliseconds: UInt64,
        _ check: @escaping @MainLoop () -> Found?
    ) throws(ClusterError) -> Found? {
        try self.run { loop in await loop.retry(for: timeout, every: milliseconds) { check() } }
    }
}

extension EventLoop {
    /// Repeats `attempt` until it returns a value; returns nil after `timeout` nanoseconds.
    @MainLoop public func retry<Value, Failure>(
        for timeout: UInt64,
        every milliseconds: UInt64,
        _ attempt: @MainLoop () async throws(Failure) -> Value?
    ) async throws(Failure) -> Value? {
        let deadline = self.now + timeout
        while true {
            if let value = try await attempt() { return value }
            guard self.now < deadline else { return nil }
            await self.sleep(milliseconds: milliseconds)
        }
    }
}

/// Runs jobs on an event loop's thread, at the end of each loop iteration.
///
/// It is both the actor's executor and the tasks' preferred executor, because a continuation
/// resumes on the latter, which by default is a thread pool.
///
/// @unchecked Sendable: Safe because jobs are enqueued and run only on the owning thread.
private final class LoopExecutor: SerialExecutor, TaskExecutor, @unchecked Sendable {
    private var jobs: [UnownedJob] = []
    private var owner: pthread_t?
    private var claimed = pthread_mutex_t()

    init() { pthread_mutex_init(&self.claimed, nil) }

    func bindToCurrentThread() {
        pthread_mutex_lock(&self.claimed)
        self.owner = pthread_self()
    }

    func unbindFromThread() {
        self.jobs.removeAll()
        self.owner = nil
        pthread_mutex_unlock(&self.claimed)
    }

    func enqueue(_ job: consuming ExecutorJob) {
        self.checkIsolated()
        self.jobs.append(UnownedJob(job))
    }

    /// Runs every job, also those that jobs add; false when there was none.
    @discardableResult
    func runQueuedJobs() -> Bool {
        var index = 0
        while index < self.jobs.count {
            let job = self.jobs[index]
            index += 1
            job.runSynchronously(
                isolatedTo: self.asUnownedSerialExecutor(),
                taskExecutor: self.asUnownedTaskExecutor()
            )
        }
        self.jobs.removeAll(keepingCapacity: true)
        return index > 0
    }

    func checkIsolated() {
        guard let owner = self.owner, pthread_equal(owner, pthread_self()) != 0 else {
            preconditionFailure("the main loop is used from outside its thread")
        }
    }
}

extension EventLoop {
    /// Returns after a time.
    public func sleep(milliseconds: UInt64) async {
        await withCheckedContinuation { continuation in
            _ = self.startTimer(afterNanoseconds: milliseconds * 1_000_000) {
                continuation.resume()
            }
        }
    }
}
