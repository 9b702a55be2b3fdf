public import History

/// A stretch of time, in nanoseconds of the history's clock.
public struct Span: Equatable, Sendable {
    public var from: HistoryTime
    public var until: HistoryTime

    public init(_ from: HistoryTime, _ until: HistoryTime) {
        self.from = from
        self.until = until
    }

    public var length: HistoryTime { self.until - min(self.from, self.until) }

    /// The bin of some width in which a time lies; the first or the last for one outside.
    func bin(of time: HistoryTime, width: HistoryTime) -> Int {
        Int((min(max(time, self.from), self.until) - self.from) / width)
    }
}

/// When a region's clients were not served.
///
/// Time is cut into bins of 100 ms. A request counts in the bin of its start; one that fails, or
/// takes longer than a client's patience, in every bin until its end, so that a region that is
/// merely silent is unavailable from the first unanswered request. A bin is down when fewer than
/// 99 % of its requests were good.
struct Availability {
    private static let bin: HistoryTime = 100_000_000
    /// Down bins closer than this are one window, though something succeeded between them.
    private static let gap: HistoryTime = 1_000_000_000

    /// Whether so many good requests of all are enough.
    static func isEnough(_ good: Int, of all: Int) -> Bool { good * 100 >= all * 99 }

    /// Windows in which the region of these attempts was down; nothing after the span is known.
    static func windows(_ attempts: some Sequence<Attempt>, in span: Span) -> [Span] {
        let count = Int(span.length / self.bin) + 1
        var all = [Int](repeating: 0, count: count + 1)
        var bad = [Int](repeating: 0, count: count + 1)
        for attempt in attempts where attempt.end >= span.from && attempt.start <= span.until {
            let first = span.bin(of: attempt.start, width: self.bin)
            // What is counted is the difference to the bin before.
            let last = attempt.isGood ? first : span.bin(of: attempt.end, width: self.bin)
            all[first] += 1
            all[last + 1] -= 1
            guard !attempt.isGood else { continue }
            bad[first] += 1
            bad[last + 1] -= 1
        }
        var windows: [Span] = []
        var hasSucceeded = true
        var (here, failed) = (0, 0)
        for index in 0..<count {
            here += all[index]
            failed += bad[index]
            guard here > 0 else { continue }
            guard !self.isEnough(here - failed, of: here) else {
                hasSucceeded = true
                continue
            }
            let from = span.from + HistoryTime(index) * self.bin
            let until = min(from + self.bin, span.until)
            // Between two failures with nothing good between them nobody was served either.
            if let last = windows.last, !hasSucceeded || from - last.until < self.gap {
                windows[windows.count - 1].until = until
            } else {
                windows.append(Span(from, until))
            }
            hasSucceeded = false
        }
        return windows
    }

    /// When an alarm would have gone off: fewer than 99 % of what clients learned within the last
    /// second was good.
    ///
    /// - Returns: nil when it never does.
    static func alarm(_ attempts: some Sequence<Attempt>, in span: Span) -> HistoryTime? {
        // What was good in the second before counts against the first failures.
        let known = attempts.filter { $0.knownAt + 1_000_000_000 >= span.from }
            .map { (time: $0.knownAt, isGood: $0.isGood) }
            .filter { $0.time <= span.until }
            .sorted { $0.time < $1.time }
        var first = 0
        var good = 0
        for (index, answer) in known.enumerated() {
            if answer.isGood { good += 1 }
            while known[first].time + 1_000_000_000 < answer.time {
                if known[first].isGood { good -= 1 }
                first += 1
            }
            guard !answer.isGood, answer.time >= span.from else { continue }
            if !self.isEnough(good, of: index - first + 1) { return answer.time }
        }
        return nil
    }
}
