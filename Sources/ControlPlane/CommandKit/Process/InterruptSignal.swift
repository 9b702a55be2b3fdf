import OperatingSystem

/// Handles Ctrl-C for a command that must continue or clean up afterwards.
public enum InterruptSignal {
    private nonisolated(unsafe) static var flag: sig_atomic_t = 0

    /// Whether an interrupt has arrived since ``reset()``.
    public static var wasReceived: Bool { self.flag != 0 }

    public static func reset() { self.flag = 0 }

    /// Catches SIGINT and the other given signals while `body` runs.
    ///
    /// `SA_RESTART` is not set, so a signal interrupts a blocking read.
    public static func withHandler<Result>(
        also others: [Int32] = [],
        _ body: () throws(ClusterError) -> Result
    ) throws(ClusterError) -> Result {
        self.reset()
        var action = makeSignalAction { _ in InterruptSignal.flag = 1 }
        let formers = ([SIGINT] + others).map { number in
            var former = sigaction()
            sigaction(number, &action, &former)
            return (number, former)
        }
        defer { for (number, var former) in formers { sigaction(number, &former, nil) } }
        return try body()
    }
}
