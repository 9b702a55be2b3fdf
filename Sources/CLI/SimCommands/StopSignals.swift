import CommandKit
import Glibc

/// Holds back the signals that ask a process to end, so that it can finish what it is at.
public struct StopSignals: Sendable {
    private var signals = sigset_t()

    /// From now on they wait.
    public init() {
        sigemptyset(&self.signals)
        for number in Inheritance.stopSignals { sigaddset(&self.signals, number) }
        sigprocmask(SIG_BLOCK, &self.signals, nil)
    }

    /// Whether one has come.
    public var haveCome: Bool {
        var pending = sigset_t()
        sigpending(&pending)
        return Inheritance.stopSignals.contains { sigismember(&pending, $0) == 1 }
    }

    /// The one that has come is forgotten; the next ends the process at once.
    public func release() {
        var signals = self.signals
        while self.haveCome {
            var number: Int32 = 0
            sigwait(&signals, &number)
        }
        sigprocmask(SIG_UNBLOCK, &signals, nil)
    }
}
