import CRocksDB
import Glibc
import Synchronization

/// One compaction of a whole database, on a thread of its own: RocksDB's call waits for its end.
final class Compaction: Sendable {
    /// Safe because RocksDB may be called by any thread, and is closed only after ``wait()``.
    private nonisolated(unsafe) let database: OpaquePointer
    private let thread = Mutex<pthread_t?>(nil)
    private let hasEnded = Atomic(false)

    init(_ database: OpaquePointer) {
        self.database = database
        var thread = pthread_t()
        let context = Unmanaged.passUnretained(self).toOpaque()
        guard pthread_create(&thread, nil, { Compaction.run($0) }, context) == 0 else {
            self.hasEnded.store(true, ordering: .releasing)
            return
        }
        self.thread.withLock { [thread] in $0 = thread }
    }

    private static func run(_ context: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
        guard let context else { return nil }
        let compaction = Unmanaged<Compaction>.fromOpaque(context).takeUnretainedValue()
        rocksdb_compact_range(compaction.database, nil, 0, nil, 0)
        compaction.hasEnded.store(true, ordering: .releasing)
        return nil
    }

    var isOver: Bool { self.hasEnded.load(ordering: .acquiring) }

    /// Returns once its thread is gone; to be called before it is let go.
    func wait() {
        if let thread = self.thread.withLock({ $0.take() }) { pthread_join(thread, nil) }
    }
}
