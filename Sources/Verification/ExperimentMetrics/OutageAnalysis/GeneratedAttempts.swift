public import History

/// The recent requests of `atoll load`, including those that never reached an endpoint.
public struct GeneratedAttempts: Sendable {
    /// In the order of their starts.
    public private(set) var attempts: [ClientAttempt] = []
    private var trimmedCount = 0

    public init() {}

    public var isFull: Bool { self.attempts.count >= TrafficWindow.operationsMax }

    /// Adds a request that a client sends to a region, and returns its ID.
    public mutating func startRequest(at time: HistoryTime, in region: RegionRank, isRead: Bool)
        -> Int
    {
        precondition(time >= self.attempts.last?.start ?? 0, "requests start in order")
        self.attempts.append(
            ClientAttempt(start: time, region: region, kind: isRead ? .getItem : .putItem)
        )
        return self.trimmedCount + self.attempts.count - 1
    }

    public mutating func finishRequest(
        _ id: Int,
        outcome: ClientAttempt.Outcome,
        at time: HistoryTime
    ) {
        let index = id - self.trimmedCount
        guard self.attempts.indices.contains(index) else { return }
        precondition(time >= self.attempts[index].start, "a request ends after its start")
        self.attempts[index].end = time
        self.attempts[index].outcome = outcome
    }

    /// Drops the requests that no outage needs which begins at `time` or later.
    public mutating func trim(keepingLookbackOf time: HistoryTime) {
        let start = time - min(time, ClientDowntime.lookback)
        let count = self.attempts.prefix { $0.start < start }.count
        // Waiting until there are many makes each call cheap on average.
        guard 4 * count >= self.attempts.count else { return }
        self.attempts.removeFirst(count)
        self.trimmedCount += count
        if self.attempts.isEmpty { self.attempts = [] }
    }
}
