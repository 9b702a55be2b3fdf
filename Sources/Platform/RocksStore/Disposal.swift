import CThreads
import Glibc
import Synchronization

/// Deletes files on a thread of its own, which lives as long as there are some.
///
/// To delete a file of a few megabytes takes milliseconds, and a log that was kept for a region
/// that was away for a day leaves thousands of them at once.
final class Disposal: Sendable {
    private struct Work {
        var paths: [String] = []
        var isUnderWay = false
    }

    private let work = Mutex(Work())

    func unlink(_ path: String) {
        let isFirst = self.work.withLock { work in
            work.paths.append(path)
            defer { work.isUnderWay = true }
            return !work.isUnderWay
        }
        guard isFirst else { return }
        var thread = pthread_t()
        let context = Unmanaged.passRetained(self)
        let status = atoll_start_thread(&thread, { Disposal.run($0) }, context.toOpaque())
        if status == 0 { pthread_detach(thread) } else { Disposal.run(context.toOpaque()) }
    }

    private static func run(_ context: UnsafeMutableRawPointer?) {
        guard let context else { return }
        let disposal = Unmanaged<Disposal>.fromOpaque(context).takeRetainedValue()
        while let path = disposal.next() { Glibc.unlink(path) }
    }

    private func next() -> String? {
        self.work.withLock { work in
            if work.paths.isEmpty { work.isUnderWay = false }
            return work.paths.popLast()
        }
    }
}
