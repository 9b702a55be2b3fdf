import Glibc
import Primitives

/// SIGTERM asks a bulk put to stop, at a place where it can say how far it has come.
enum Cancellation {
    static let failure = JobFailure("RequestCancelled", "The request was cancelled")

    private static var signals: sigset_t {
        var set = sigset_t()
        sigemptyset(&set)
        sigaddset(&set, SIGTERM)
        return set
    }

    /// From now on the signal waits until it is looked for.
    static func listen() {
        var set = self.signals
        sigprocmask(SIG_BLOCK, &set, nil)
    }

    /// Lets some time pass, unless the signal has come or comes.
    static func check(for time: Nanoseconds) throws(JobFailure) {
        var set = self.signals
        var limit = timespec(tv_sec: Int(time / 1_000_000_000), tv_nsec: Int(time % 1_000_000_000))
        if sigtimedwait(&set, nil, &limit) == SIGTERM { throw self.failure }
    }
}
