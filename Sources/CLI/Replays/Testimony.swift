import History

/// The lines of a counterexample with their times: `[+1.000000 s … +1.004000 s] us-east-1 client 1:
/// put w12 → ok`.
struct Testimony {
    struct Statement {
        /// When it was asked, and when the answer came; both nil where a line names no time.
        var asked: HistoryTime?
        var answered: HistoryTime?
        /// The line without its times.
        var text: String

        /// A read says something only when it is answered, a write as soon as it is sent.
        var at: HistoryTime? {
            let isRead = self.text.contains(": get") || self.text.contains(": strong get")
            return isRead ? self.answered ?? self.asked : self.asked
        }
    }

    let summary: String
    let statements: [Statement]

    /// - Parameters:
    ///   - text: of a failure that a checker found.
    ///   - start: the history's first event, from which its times count.
    init(_ text: String, since start: HistoryTime) {
        var lines = text.split(separator: "\n")
        // What is found in a cluster stands in one line: first the sum, then each difference.
        if lines.count == 1 { lines = text.split(separator: ";") }
        self.summary = String(lines.first ?? "")
        self.statements = lines.dropFirst().map { Self.statement($0, start) }
    }

    /// The time of the last thing that was said.
    var end: HistoryTime? { self.statements.compactMap { $0.answered ?? $0.asked }.max() }

    private static func statement(_ line: Substring, _ start: HistoryTime) -> Statement {
        let line = line.drop { $0 == " " }
        guard let open = line.firstIndex(of: "["), let close = line.firstIndex(of: "]"),
            open < close, line[open...].hasPrefix("[+")
        else { return Statement(text: String(line)) }
        let times = line[open..<close].split { $0 == "[" || $0 == " " }
            .filter { $0.first == "+" }.compactMap { self.time($0.dropFirst()) }
        let before = line[..<open]
        let after = line[line.index(after: close)...].drop { $0 == " " }
        return Statement(
            asked: times.first.map { start + $0 },
            answered: times.count > 1 ? start + times[1] : nil,
            text: self.withoutStamp(before + after)
        )
    }

    /// Stamps are long numbers, and the path shows where the version went.
    private static func withoutStamp(_ text: Substring) -> String {
        var parts = text.split(separator: ", ", omittingEmptySubsequences: false)
        parts.removeAll { $0.hasPrefix("timestamp ") }
        return parts.joined(separator: ", ")
    }

    /// `1.004000` as nanoseconds.
    private static func time(_ text: Substring) -> UInt64? {
        let parts = text.split(separator: ".")
        guard parts.count == 2, parts[1].utf8.count == 6, let seconds = UInt64(parts[0]),
            let micros = UInt64(parts[1])
        else { return nil }
        return seconds * 1_000_000_000 + micros * 1_000
    }
}
