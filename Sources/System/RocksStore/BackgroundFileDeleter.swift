import OperatingSystem
import Synchronization

/// Deletes files on a background thread that exits when its queue is empty.
///
/// Deleting a file of a few megabytes takes milliseconds. A log retained through a day-long region
/// outage releases thousands of them at once.
final class BackgroundFileDeleter: Sendable {
    private struct DeletionQueue {
        var paths: [String] = []
        var isRunning = false
    }

    private let work = Mutex(DeletionQueue())

    func unlink(_ path: String) {
        let isFirst = self.work.withLock { work in
            work.paths.append(path)
            defer { work.isRunning = true }
            return !work.isRunning
        }
        guard isFirst else { return }
        let context = Unmanaged.passRetained(self)
        let thread = startThread(context: context.toOpaque()) {
            BackgroundFileDeleter.threadMain($0)
            return nil
        }
        if let thread {
            pthread_detach(thread)
        } else {
            BackgroundFileDeleter.threadMain(context.toOpaque())
        }
    }

    private static func threadMain(_ context: UnsafeMutableRawPointer?) {
        guard let context else { return }
        let deleter = Unmanaged<BackgroundFileDeleter>.fromOpaque(context).takeRetainedValue()
        while let path = deleter.dequeuePath() { OperatingSystem.unlink(path) }
    }

    private func dequeuePath() -> String? {
        self.work.withLock { work in
            if work.paths.isEmpty { work.isRunning = false }
            return work.paths.popLast()
        }
    }
}
