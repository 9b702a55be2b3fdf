public import ClockControl

/// A run that could not keep to its skipping clock.
public struct VoidRun: Equatable, Sendable {
    public enum Cause: Equatable, Sendable {
        /// This machine or binary cannot provide the clock.
        case unavailable(String)
        /// `command` is the start of the process's command line, which is the user's text.
        case escape(ClockEscape, command: [String])
    }

    public let cause: Cause
    /// The paths that the run created.
    public var leftovers: [String] = []

    init(cause: Cause) { self.cause = cause }

    /// The cause as a clause, with unescaped text of the user.
    public var explanation: String {
        let (escape, command): (ClockEscape, [String])
        switch self.cause {
        case .unavailable(let reason): return reason
        case .escape(let found, let words): (escape, command) = (found, words)
        }
        let behavior =
            switch escape {
            case .noLibrary: "cannot load the clock's library, like any static program"
            case .timedSystemCall(let number):
                "gives the kernel a timeout directly (system call \(number)), as Go programs and "
                    + "DNS lookups do"
            case .hidden: "hides its system calls, or this system forbids ptrace"
            case .wakeSignal: "handles or blocks SIGURG, as Go programs do"
            case .kernelTimer: "depends on a kernel timer that the clock cannot move"
            case .socketTimeout: "sets a socket timeout that the kernel keeps in real time"
            case .uptime: "reads /proc/uptime, which keeps real time"
            case .outsideServer(let address): "connects to a server outside the run (\(address))"
            case .lateMessage: "received a message only after the clock had jumped past it"
            }
        let line = command.joined(separator: " ")
        return "\"\(line.prefix(120))\(line.count > 120 ? "…" : "")\" \(behavior)"
    }
}
