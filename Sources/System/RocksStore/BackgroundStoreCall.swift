import OperatingSystem
import PartitionStore
import Synchronization

/// Runs a blocking call to RocksDB or the file system on its own thread.
final class BackgroundStoreCall: Sendable {
    /// Safe because RocksDB may be called by any thread, and is closed only after ``wait()``.
    private nonisolated(unsafe) let call: () throws(StoreError) -> Void
    private let thread = Mutex<pthread_t?>(nil)
    private let result = Mutex<Result<Void, StoreError>?>(nil)

    init(_ call: @escaping () throws(StoreError) -> Void) {
        self.call = call
        let context = Unmanaged.passUnretained(self).toOpaque()
        let thread = startThread(context: context) {
            BackgroundStoreCall.threadMain($0)
            return nil
        }
        guard let thread else {
            self.result.withLock { $0 = .failure(.io("cannot create a thread")) }
            return
        }
        self.thread.withLock { $0 = thread }
    }

    private static func threadMain(_ context: UnsafeMutableRawPointer?) {
        guard let context else { return }
        let own = Unmanaged<BackgroundStoreCall>.fromOpaque(context).takeUnretainedValue()
        let result = Result(catching: own.call)
        own.result.withLock { $0 = result }
    }

    /// The call's result, or nil while it is running.
    var outcome: Result<Void, StoreError>? { self.result.withLock { $0 } }

    /// Joins the thread; call this before releasing the object.
    func wait() {
        if let thread = self.thread.withLock({ $0.take() }) { pthread_join(thread, nil) }
    }
}
