import CThreads
import Glibc
import PartitionStore
import Synchronization

/// A call of RocksDB that waits for its own end, on a thread of its own.
final class LongCall: Sendable {
    /// Safe because RocksDB may be called by any thread, and is closed only after ``wait()``.
    private nonisolated(unsafe) let call: () throws(StoreError) -> Void
    private let thread = Mutex<pthread_t?>(nil)
    private let result = Mutex<Result<Void, StoreError>?>(nil)

    init(_ call: @escaping () throws(StoreError) -> Void) {
        self.call = call
        var thread = pthread_t()
        let context = Unmanaged.passUnretained(self).toOpaque()
        guard atoll_start_thread(&thread, { LongCall.run($0) }, context) == 0 else {
            self.result.withLock { $0 = .failure(.io("cannot create a thread")) }
            return
        }
        self.thread.withLock { [thread] in $0 = thread }
    }

    private static func run(_ context: UnsafeMutableRawPointer?) {
        guard let context else { return }
        let own = Unmanaged<LongCall>.fromOpaque(context).takeUnretainedValue()
        let result = Result(catching: own.call)
        own.result.withLock { $0 = result }
    }

    /// Nil until it has ended.
    var outcome: Result<Void, StoreError>? { self.result.withLock { $0 } }

    /// Returns once its thread is gone; to be called before it is let go.
    func wait() {
        if let thread = self.thread.withLock({ $0.take() }) { pthread_join(thread, nil) }
    }
}
