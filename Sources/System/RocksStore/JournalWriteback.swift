import OperatingSystem
public import PartitionStore
import Synchronization

/// Syncs the full segments of an unsynced journal in the background, one at a time.
///
/// The kernel would write half a minute of every node's journal at once. The event loop's next read
/// or allocation would then wait behind it for a second, and the node would lose its leaderships.
public final class JournalWriteback {
    /// The unsynced segments that make a debt of 1; a disk that keeps up has at most one.
    private static let backlogMax = 1.5

    private let queue = SegmentSyncQueue()
    private var worker: BackgroundStoreCall?

    public init() {}

    deinit {
        self.queue.state.withLock { $0.paths = [] }
        self.worker?.wait()
    }

    /// The full segments that are not yet on disk, as a multiple of the tolerated number.
    public var debt: Double {
        let count = self.queue.state.withLock { $0.paths.count + ($0.isSyncing ? 1 : 0) }
        return Double(count) / Self.backlogMax
    }

    /// Queues a full segment.
    public func add(_ path: String) {
        let hadWorker = self.queue.state.withLock { state in
            state.paths.append(path)
            return exchange(&state.hasWorker, with: true)
        }
        guard !hadWorker else { return }
        self.worker?.wait()
        self.worker = BackgroundStoreCall { [queue] in queue.drain() }
        // The call fails only if no thread could start.
        if case .failure = self.worker?.outcome { self.queue.drain() }
    }

    /// Forgets an obsolete segment.
    public func remove(_ path: String) {
        self.queue.state.withLock { $0.paths.removeAll { $0 == path } }
    }

    /// Waits for the queued segments, and throws if a sync has ever failed.
    public func finish() throws(StoreError) {
        self.worker.take()?.wait()
        if let failure = self.queue.state.withLock({ $0.failure }) { throw failure }
    }
}

/// The state that ``JournalWriteback`` shares with its thread.
private final class SegmentSyncQueue: Sendable {
    struct State {
        var paths: [String] = []
        var hasWorker = false
        /// Whether the worker holds a segment that has left `paths`.
        var isSyncing = false
        /// The first error; the kernel reports it once, so a later sync succeeds without the data.
        var failure: StoreError?
    }

    let state = Mutex(State())

    func drain() {
        while let path = self.dequeue() {
            let descriptor = open(path, O_RDONLY | O_CLOEXEC)
            // The segment may have been recycled meanwhile.
            guard descriptor >= 0 else { continue }
            defer { close(descriptor) }
            guard syncFileData(descriptor) != 0 else { continue }
            let error = StoreError(errno: errno, "sync \(path)")
            self.state.withLock { $0.failure = $0.failure ?? error }
        }
    }

    private func dequeue() -> String? {
        self.state.withLock { state in
            state.isSyncing = !state.paths.isEmpty
            state.hasWorker = state.isSyncing
            return state.isSyncing ? state.paths.removeFirst() : nil
        }
    }
}
