import History

extension RunLog {
    private struct Change: Hashable {
        var key: KeyName
        var stamp: HistoryStamp
    }

    /// Changes that functions of triggers took more than once.
    ///
    /// `undelivered` tells why more may follow; nil when everything was taken.
    func deliveredTwice(since: HistoryTime, undelivered: String?) -> Reading {
        var counts: [Change: Int] = [:]
        for delivery in self.deliveries where delivery.time >= since {
            counts[Change(key: delivery.key, stamp: delivery.stamp), default: 0] += 1
        }
        guard !counts.isEmpty else { return .unknown("no trigger function received a change") }
        let repeated = UInt64(counts.values.count { $0 > 1 })
        return undelivered.map { .atLeast(repeated, $0) } ?? .known(repeated)
    }
}
