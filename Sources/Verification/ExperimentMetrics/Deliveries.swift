import History

extension ExperimentRunLog {
    private struct DeliveredChange: Hashable {
        var key: InternedKey
        var timestamp: HistoryTimestamp
    }

    /// Counts the changes that trigger functions received more than once.
    ///
    /// `undelivered` is the reason why more may follow, or nil if everything was delivered.
    func countDuplicateDeliveries(since: HistoryTime, undelivered: String?) -> MetricReading {
        var counts: [DeliveredChange: Int] = [:]
        for delivery in self.deliveries where delivery.time >= since {
            counts[DeliveredChange(key: delivery.key, timestamp: delivery.timestamp), default: 0] +=
                1
        }
        guard !counts.isEmpty else { return .unknown("no trigger function received a change") }
        let repeated = UInt64(counts.values.count { $0 > 1 })
        return undelivered.map { .atLeast(repeated, $0) } ?? .known(repeated)
    }
}
