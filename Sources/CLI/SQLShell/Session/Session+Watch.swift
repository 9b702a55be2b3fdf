import CommandKit
import EventLoop
import Glibc
import Topology

extension Session {
    private static let defaultPeriod: UInt64 = 2_000_000_000
    private static let periodMin: UInt64 = 100_000_000

    /// Repeats a query until Ctrl-C, given `1s SELECT …` with either part optional.
    func watch(_ argument: String) throws(ClusterError) -> Outcome {
        let first = String(argument.prefix { !$0.isWhitespace })
        guard first.first?.isNumber == true else {
            return try self.watchQuery(argument, every: nil)
        }
        return try self.watchQuery(String(argument.dropFirst(first.count)), every: first)
    }

    /// Repeats a SELECT or a `\regions` query, by default the last one.
    ///
    /// `time` is a duration such as `1s`.
    func watchQuery(_ query: String, every time: String?) throws(ClusterError) -> Outcome {
        var period = Self.defaultPeriod
        if let time {
            guard let given = try? Quantity.duration(time), given >= Self.periodMin else {
                return self.reject(
                    "\(time) is too short, or not a duration",
                    hint: "For example: 1s"
                )
            }
            period = given
        }
        guard let query = query.trimmed.isEmpty ? self.lastQuery : query.trimmed else {
            return self.reject(
                "there is nothing to repeat yet",
                hint: "For example: \\watch 1s SELECT * FROM music"
            )
        }
        let isForAll = query.hasPrefix("\\regions")
        let statement = isForAll ? String(query.dropFirst(8)).trimmed : query
        guard statement.isEmpty || self.validate(statement) else { return .rejected }
        guard statement.isEmpty || Self.isRead(statement) else {
            return self.reject("only a SELECT or \\regions can be repeated")
        }
        return try self.repeatUntilInterrupted(query, every: period)
    }

    private func repeatUntilInterrupted(_ query: String, every period: UInt64) throws(ClusterError) -> Outcome {
        let isScreen = self.console.style.width != nil
        return try Interrupt.withHandler { () throws(ClusterError) in
            var outcome = Outcome.done
            while !Interrupt.wasReceived {
                // Keep the previous output until the response arrives.
                if isScreen { self.bufferedOutput = "" }
                defer { self.bufferedOutput = nil }
                outcome = try self.perform(query)
                if let held = self.bufferedOutput, !Interrupt.wasReceived {
                    self.bufferedOutput = nil
                    let time = TimeText.localTime(TimeText.now).prefix { $0 != "." }
                    let head = "\(time) · every \(DisplayFormat.duration(period)) · Ctrl-C to stop"
                    // Errors are on the screen already.
                    if outcome == .done { self.console.printVerbatim("\u{1B}[2J\u{1B}[H") }
                    try self.print(self.console.style.dim(head) + "\n" + held)
                }
                // A signal interrupts the wait.
                if !Interrupt.wasReceived { poll(nil, 0, Int32(clamping: period / 1_000_000)) }
            }
            try self.print("\n")
            return outcome
        }
    }
}
