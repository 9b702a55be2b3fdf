public import History

/// How an experiment went, in bins of equal width, as a report draws it.
public struct Timeline: Equatable, Sendable {
    public struct Traffic: Equatable, Sendable {
        public var region: String
        public var served: [Int]
        public var failed: [Int]
        /// Requests that waited in vain, in every bin in which they did.
        public var unanswered: [Int]
        /// Nil where nothing was answered.
        public var latency99: [HistoryTime?]
    }

    public struct Behind: Equatable, Sendable {
        public var from: String
        public var to: String
        /// At the end of each bin: the age of the oldest write that has not arrived.
        public var age: [HistoryTime]
        public var count: [Int]
    }

    public struct Cache: Equatable, Sendable {
        public var region: String
        public var hits: [Int]
        public var stale: [Int]
        /// Of the stalest hit; nil where nothing was read.
        public var staleness: [HistoryTime?]
    }

    public var start: HistoryTime
    public var step: HistoryTime
    public var traffic: [Traffic]
    public var behind: [Behind]
    public var caches: [Cache]
    /// The probe's calls, in the form of a region's requests; nil without a probe.
    public var probe: Traffic?
}

extension Measures {
    /// How it went, in at most so many bins.
    public func timeline(bins: Int = 600) -> Timeline {
        let steps: [HistoryTime] = [1, 2, 5, 10, 20, 50, 100, 300, 600, 3_600, 86_400]
        let span = self.watchedSpan
        let fits = { (step: HistoryTime) in span.length / step < HistoryTime(bins) }
        let step = steps.map { $0 * 100_000_000 }.first(where: fits) ?? span.length
        let count = Int(span.length / step) + 1
        let place = { span.bin(of: $0, width: step) }
        let traffic = self.names.regions.indices.compactMap { rank -> Timeline.Traffic? in
            let attempts = Array(self.attempts(in: RegionRank(rank)))
            guard !attempts.isEmpty else { return nil }
            return self.traffic(attempts, self.names.regions[rank], count, place, isGood: \.isGood)
        }
        let behind = self.arrivals.routes.map { route -> Timeline.Behind in
            var follower = Follower(self.arrivals[route])
            let places = (1...count).map { index in
                follower.behind(
                    at: min(self.span.from + HistoryTime(index) * step, self.span.until)
                )
            }
            return Timeline.Behind(
                from: self.names.regions[Int(route.from)],
                to: self.names.regions[Int(route.to)],
                age: places.map(\.age),
                count: places.map(\.count)
            )
        }
        return Timeline(
            start: self.span.from,
            step: step,
            traffic: traffic,
            behind: behind,
            caches: self.names.regions.indices.compactMap { self.cache($0, count, place) },
            probe: self.observation.probe.map { self.probe($0, count, place) }
        )
    }

    private func probe(_ calls: [ProbeCall], _ count: Int, _ place: (HistoryTime) -> Int)
        -> Timeline.Traffic
    {
        let attempts = calls.map { call in
            var attempt = Attempt(start: call.span.from, region: 0, kind: .getItem)
            // A probe is an open loop, so a timeout counts once, at its start.
            attempt.end = call.outcome == .timedOut ? call.span.from : call.span.until
            attempt.answer =
                call.outcome == .succeeded ? .served : call.outcome == .failed ? .failed : .none
            return attempt
        }
        return self.traffic(attempts, "probe", count, place) { $0.answer == .served }
    }

    private func cache(_ rank: Int, _ count: Int, _ place: (HistoryTime) -> Int) -> Timeline.Cache?
    {
        let reads = self.cached.reads.filter { $0.visit.region == rank }
        guard !reads.isEmpty else { return nil }
        var cache = Timeline.Cache(
            region: self.names.regions[rank],
            hits: [Int](repeating: 0, count: count),
            stale: [Int](repeating: 0, count: count),
            staleness: [HistoryTime?](repeating: nil, count: count)
        )
        for read in reads {
            let bin = place(read.visit.span.from)
            if read.visit.kind == .hit { cache.hits[bin] += 1 }
            if read.staleSince != nil { cache.stale[bin] += 1 }
            cache.staleness[bin] = max(cache.staleness[bin] ?? 0, read.staleness)
        }
        return cache
    }

    private func traffic(
        _ attempts: [Attempt],
        _ region: String,
        _ count: Int,
        _ place: (HistoryTime) -> Int,
        isGood: (Attempt) -> Bool
    ) -> Timeline.Traffic {
        let none = [Int](repeating: 0, count: count)
        var traffic = Timeline.Traffic(
            region: region,
            served: none,
            failed: none,
            unanswered: none,
            latency99: []
        )
        var spans = [[HistoryTime]](repeating: [], count: count)
        for attempt in attempts {
            let first = place(attempt.start)
            if attempt.answer != .none { spans[first].append(attempt.end - attempt.start) }
            if isGood(attempt) {
                traffic.served[first] += 1
            } else if attempt.answer == .failed {
                traffic.failed[first] += 1
            } else {
                for bin in first...place(attempt.end) { traffic.unanswered[bin] += 1 }
            }
        }
        traffic.latency99 = spans.map { spans in
            Self.place(990, of: spans.count).map { spans.sorted()[$0] }
        }
        return traffic
    }
}
