import History

/// Recognizes the requests of a program that serve no customer, so that they cannot decide its RTO.
extension RunMeasurements {
    /// A health check leaves at least this much time between its requests to one region.
    private static let checkIntervalMin: HistoryTime = 190_000_000

    /// Returns a sentence on why the RTO ignores a kind of request; nil if it does not.
    func rtoExclusionReason(of source: Downtime.TrafficSource) -> String? {
        let all = self.attempts.prefix { $0.start <= self.observedUntil }
        let own = all.filter { $0.isRead == (source == .reads) }
        guard !self.isOpenLoop, !own.isEmpty, own.count < all.count else { return nil }
        let before = HistoryInterval(self.span.from, self.faultSpan.from)
        let startupEnd =
            before.length < TrafficBaseline.lengthMin ? 0 : before.from + before.length / 2
        if own.allSatisfy({ $0.end <= startupEnd }) {
            return "The RTO ignores \(source.rawValue): the program sent them only at its start."
        }
        // A program may also read its settings at the start, and verify its data at the end.
        let isInside = { (attempt: ClientAttempt) in
            attempt.end > startupEnd && attempt.start <= self.faultSpan.until
        }
        let reads = source == .reads ? own.filter(isInside) : []
        guard !reads.isEmpty, reads.count * 3 < all.count(where: isInside),
            Self.isHealthCheck(reads)
        else { return nil }
        return "The RTO ignores reads: they slowly poll one item, as a health check does."
    }

    private static func isHealthCheck(_ reads: [ClientAttempt]) -> Bool {
        Dictionary(grouping: reads, by: \.region).values.allSatisfy { reads in
            guard let target = reads[0].target, reads.allSatisfy({ $0.target == target }) else {
                return false
            }
            // The faster quarter shows the rate when no timeout slows the reads down.
            let intervals = zip(reads, reads.dropFirst()).map { $1.start - $0.start }.sorted()
            return intervals.isEmpty || intervals[intervals.count / 4] >= self.checkIntervalMin
        }
    }
}
