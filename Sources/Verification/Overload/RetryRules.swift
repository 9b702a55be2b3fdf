public import Primitives

/// The retries of a journey's step, and of generated load with a number of `retries`.
public enum CustomerBackoff {
    public static let retriesMax = 10

    /// Returns the pause after so many failed attempts: 250 ms, and then double up to 4 s.
    public static func pause(afterAttempts count: Int) -> Nanoseconds {
        .milliseconds(250) << Nanoseconds(min(count - 1, 4))
    }
}

/// A token bucket that limits the retries of all customers to a share of their successful calls.
public struct RetryBudget: Sendable {
    private let share: Double
    private let tokensMax: Double
    private var tokens: Double

    /// Creates a full budget, which saves up one retry for each customer of one second.
    public init(share: Double, rate: Int) {
        (self.share, self.tokensMax, self.tokens) = (share, Double(rate), Double(rate))
    }

    public mutating func recordSuccess() {
        self.tokens = min(self.tokensMax, self.tokens + self.share)
    }

    /// Pays for a retry, and returns false if the budget cannot.
    public mutating func spendRetry() -> Bool {
        guard self.tokens >= 1 else { return false }
        self.tokens -= 1
        return true
    }
}

/// The retries of one DynamoDB client in the AWS SDKs' standard mode.
///
/// The figures are those of `retries/standard.py` and `retries/quota.py` in botocore 1.45.
struct SDKRetryQuota: Sendable {
    private var tokens = Self.tokensMax
    /// The cost of the current request's latest retry; nil before its first.
    private var latestCost: Int?

    static let attemptsMax = 4
    private static let tokensMax = 500
    private static let cost = (transient: 14, throttled: 5)
    private static let backoff: (transient: Nanoseconds, throttled: Nanoseconds) =
        (.milliseconds(25), .seconds(1))

    /// An upper bound of the time in which a client spends its quota on timeouts of 1 s.
    static let exhaustionTime: Nanoseconds = .seconds(60)

    mutating func beginRequest() { self.latestCost = nil }

    mutating func recordSuccess() {
        self.tokens = min(Self.tokensMax, self.tokens + (self.latestCost ?? 1))
    }

    /// Pays for a retry and returns its longest pause, which has full jitter; nil for no retry.
    mutating func spendRetry(afterAttempts count: Int, isThrottled: Bool) -> Nanoseconds? {
        let cost = isThrottled ? Self.cost.throttled : Self.cost.transient
        guard count < Self.attemptsMax, cost <= self.tokens else { return nil }
        self.tokens -= cost
        self.latestCost = cost
        return (isThrottled ? Self.backoff.throttled : Self.backoff.transient) << (count - 1)
    }
}
