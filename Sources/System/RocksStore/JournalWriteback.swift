import OperatingSystem
public import PartitionStore
import Synchronization

/// Syncs the files of an unsynced journal in the background, one at a time and in order.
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
        self.queue.state.withLock { $0.files = [] }
        self.worker?.wait()
    }

    /// The full segments that are not yet on disk, as a multiple of the tolerated number.
    public var debt: Double {
        let count = self.queue.state.withLock { state in
            state.files.count(where: \.isFullSegment) + (state.isSyncingFullSegment ? 1 : 0)
        }
        return Double(count) / Self.backlogMax
    }

    /// Queues a file or a directory, unless it is waiting already.
    public func add(_ path: String, isFullSegment: Bool) {
        let file = SegmentSyncQueue.File(path: path, isFullSegment: isFullSegment)
        let hadWorker = self.queue.state.withLock { state in
            if !state.files.contains(file) { state.files.append(file) }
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
        self.queue.state.withLock { $0.files.removeAll { $0.path == path } }
    }

    /// Waits for the queued segments, and throws if a sync has ever failed.
    public func finish() throws(StoreError) {
        self.worker.take()?.wait()
        if let failure = self.queue.state.withLock({ $0.failure }) { throw failure }
    }
}

/// The state that ``JournalWriteback`` shares with its thread.
private final class SegmentSyncQueue: Sendable {
    struct File: Equatable {
        var path: String
        var isFullSegment: Bool
    }

    struct State {
        var files: [File] = []
        var hasWorker = false
        /// Whether the worker holds a full segment that has left `files`.
        var isSyncingFullSegment = false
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
            let file = state.files.isEmpty ? nil : state.files.removeFirst()
            state.hasWorker = file != nil
            state.isSyncingFullSegment = file?.isFullSegment == true
            return file?.path
        }
    }
}
