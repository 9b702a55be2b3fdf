import Glibc

/// Ctrl-C for a command that goes on after it, or has something to clear away first.
public enum Interrupt {
    private nonisolated(unsafe) static var flag: sig_atomic_t = 0

    /// Whether it was pressed since ``forget()``.
    public static var hasCome: Bool { self.flag != 0 }

    public static func forget() { self.flag = 0 }

    /// Catches it, and other signals that are to mean the same, while something is done; without
    /// `SA_RESTART`, so that whoever waits for input hears of it.
    public static func whileCaught<Result>(
        also others: [Int32] = [],
        _ body: () throws(ClusterError) -> Result
    ) throws(ClusterError) -> Result {
        self.forget()
        var action = sigaction()
        action.__sigaction_handler.sa_handler = { _ in Interrupt.flag = 1 }
        let formers = ([SIGINT] + others).map { number in
            var former = sigaction()
            sigaction(number, &action, &former)
            return (number, former)
        }
        defer { for (number, var former) in formers { sigaction(number, &former, nil) } }
        return try body()
    }
}
