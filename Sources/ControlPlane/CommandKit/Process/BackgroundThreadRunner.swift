public import EventLoop
import Synchronization

/// Work that would hold up the loop, done on another thread.
public enum BackgroundThreadRunner {
    private final class ResultBox<Value: Sendable>: Sendable {
        let value = Mutex<Value?>(nil)
    }

    private static let pollMilliseconds: UInt64 = 20

    /// Returns with the work's outcome; the loop goes on meanwhile.
    @MainLoop public static func run<Value: Sendable>(
        on loop: EventLoop,
        _ work: @escaping @Sendable () -> Value
    ) async -> Value {
        let outcome = ResultBox<Value>()
        Task.detached {
            let value = work()
            outcome.value.withLock { $0 = value }
        }
        while true {
            if let value = outcome.value.withLock({ $0 }) { return value }
            await loop.sleep(milliseconds: self.pollMilliseconds)
        }
    }
}
