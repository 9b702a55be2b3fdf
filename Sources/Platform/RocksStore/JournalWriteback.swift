import OperatingSystem
public import PartitionStore

/// Syncs the full segments of an unsynced journal in the background, one at a time.
///
/// The kernel would write half a minute of every node's journal at once. The event loop's next read
/// or allocation would then wait behind it for a second, and the node would lose its leaderships.
public final class JournalWriteback {
    /// How long a segment waits, so that one that is soon recycled is never written.
    private let delay: Duration
    private var waiting: [(path: String, due: ContinuousClock.Instant)] = []
    private var call: BackgroundStoreCall?
    private var startedAt = ContinuousClock.now
    /// The first error since ``finish()``; the kernel reports a failed write to only one caller.
    private var failure: StoreError?

    public init(delay: Duration = .seconds(3)) { self.delay = delay }

    deinit { self.call?.wait() }

    /// The age of the running sync, as a multiple of the age that shows a saturated disk.
    public var debt: Double {
        guard let call = self.call, call.outcome == nil else { return 0 }
        return (ContinuousClock.now - self.startedAt) / .milliseconds(100)
    }

    /// Adds a full segment, and starts to sync those that are due unless a sync is running.
    public func add(_ path: String) {
        let now = ContinuousClock.now
        self.waiting.append((path, now + self.delay))
        guard self.call == nil || self.call?.outcome != nil else { return }
        self.collectOutcome()
        let paths = self.waiting.prefix { $0.due <= now }.map(\.path)
        guard !paths.isEmpty else { return }
        self.waiting.removeFirst(paths.count)
        self.startedAt = now
        self.call = BackgroundStoreCall { () throws(StoreError) in
            for path in paths { try Self.sync(path) }
        }
    }

    /// Forgets an obsolete segment.
    public func remove(_ path: String) { self.waiting.removeAll { $0.path == path } }

    /// Waits for the running sync, and throws if a sync has failed since the last call.
    public func finish() throws(StoreError) {
        self.collectOutcome()
        if let failure = self.failure.take() { throw failure }
    }

    private func collectOutcome() {
        guard let call = self.call.take() else { return }
        call.wait()
        if case .failure(let error) = call.outcome { self.failure = self.failure ?? error }
    }

    private static func sync(_ path: String) throws(StoreError) {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        // The segment may have been recycled meanwhile.
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        if syncFileData(descriptor) != 0 { throw StoreError(errno: errno, "sync \(path)") }
    }
}
