public import History

/// The properties of a journey's step that decide what its responses mean.
public struct JourneyRule: Equatable, Sendable {
    /// The method and the path, such as `GET /orders/{id}`.
    public var name: String
    /// The longest wait that the customer accepts, including retries.
    public var timeout = ClientAttempt.timeout
    /// Whether the step reads data that an earlier step confirmed, so that it can be stale.
    public var readsConfirmedData = false
    /// The age from which stale data is a wrong answer; nil if the file sets none.
    public var stalenessMax: HistoryTime?
    /// Whether a response that reports success can still fail the step.
    public var checksSuccess = false
    /// The status that one copy gave to the second of two rivals; nil unless the step is exclusive.
    public var refusal: Int?

    public init(name: String) { self.name = name }

    var canBeWrong: Bool {
        self.refusal != nil
            || (self.readsConfirmedData ? self.stalenessMax != nil : self.checksSuccess)
    }
}

/// What a customer observed of one call.
///
/// ``JourneyResponses`` decides what that means.
public struct JourneyReply: Hashable, Sendable {
    public enum Result: Sendable {
        case expected
        /// The service responded without a server error, but not as the step expects.
        case mismatch
        /// There was no response, or a status that asks the customer to try again.
        case error

        public init(status: Int?, isExpected: Bool) {
            let hasWorked = status.map { $0 < 500 && $0 != 408 && $0 != 429 } == true
            self = isExpected ? .expected : hasWorked ? .mismatch : .error
        }
    }

    public var result: Result
    /// The number that the journey shares with its rivals; nil if it has none.
    public var contest: Int?
    /// The age of the confirmed data at the start of the last read that lacked it.
    public var staleFor: HistoryTime = 0
    /// The age of the data at the end of the first read that had it; nil if none did.
    public var rightAfter: HistoryTime?

    public init(_ result: Result, contest: Int? = nil) {
        self.result = result
        self.contest = contest
    }
}

/// Decides when a customer repeats a stale read, to find out how long the data stays stale.
///
/// The pauses double, so that a step costs only a few more calls. Without a limit from the file,
/// the reads end as soon as they show that the data is staler than it ever was without faults.
public struct StalenessSchedule: Sendable {
    private let limit: HistoryTime?
    /// The longest staleness of the reads that began before the first fault.
    private var usual: HistoryTime = 0
    /// The number of such reads that are still being repeated.
    private var openCount = 0

    private static let pauseMin: HistoryTime = 100_000_000
    private static let ageMax: HistoryTime = 30_000_000_000

    public init(_ rule: JourneyRule) { self.limit = rule.stalenessMax }

    public mutating func beginRead(isBeforeFaults: Bool) {
        if isBeforeFaults { self.openCount += 1 }
    }

    public mutating func endRead(_ reply: JourneyReply, isBeforeFaults: Bool) {
        guard isBeforeFaults else { return }
        precondition(self.openCount > 0, "a read ends only after it began")
        self.openCount -= 1
        self.usual = max(self.usual, reply.rightAfter ?? 0)
    }

    /// Returns the age at which to read again, after reads at the ages `first` to `last`.
    public func nextAge(first: HistoryTime, last: HistoryTime) -> HistoryTime? {
        precondition(first <= last, "reads follow each other")
        let next = last + max(Self.pauseMin, last - first)
        guard let limit = self.limit else {
            let isSettled = self.openCount == 0 && last > JourneyResponses.overdueAge(self.usual)
            return isSettled || next > first + Self.ageMax ? nil : next
        }
        return last >= limit ? nil : min(next, limit)
    }
}
