public import History

/// An experiment's time series, in bins of equal width, for the charts of a report.
public struct ExperimentTimeline: Equatable, Sendable {
    public struct TrafficSeries: Equatable, Sendable {
        public var region: String
        public var served: [Int]
        public var failed: [Int]
        /// Requests without a timely response, counted in every bin in which they waited.
        ///
        /// The calls of a router or a probe count only at their start.
        public var noResponse: [Int]
        /// The p99 latency of each bin, or nil for a bin without responses.
        public var latency99: [HistoryTime?]
    }

    public struct BacklogSeries: Equatable, Sendable {
        public var from: String
        public var to: String
        /// At the end of each bin: the age of the oldest write that has not arrived.
        public var age: [HistoryTime]
        public var count: [Int]
    }

    public struct CacheSeries: Equatable, Sendable {
        public var region: String
        public var hits: [Int]
        public var stale: [Int]
        /// The staleness of each bin's stalest hit, or nil for a bin without reads.
        public var staleness: [HistoryTime?]
    }

    public var start: HistoryTime
    public var step: HistoryTime
    public var traffic: [TrafficSeries]
    public var backlogs: [BacklogSeries]
    public var caches: [CacheSeries]
    /// The probe's calls, in the form of a region's requests; nil without a probe.
    public var probe: TrafficSeries?
    /// The calls that the router carried, in the same form; nil without a router.
    public var routed: TrafficSeries?
}

extension RunMeasurements {
    /// Returns the run's time series in at most `bins` bins.
    public func makeTimeline(bins: Int = 600) -> ExperimentTimeline {
        let steps: [HistoryTime] = [1, 2, 5, 10, 20, 50, 100, 300, 600, 3_600, 86_400]
        let span = self.watchedSpan
        let fits = { (step: HistoryTime) in span.length / step < HistoryTime(bins) }
        let step = steps.map { $0 * 100_000_000 }.first(where: fits) ?? span.length
        let count = Int(span.length / step) + 1
        let binIndex = { span.binIndex(of: $0, width: step) }
        let traffic = self.names.regions.indices.compactMap {
            rank -> ExperimentTimeline.TrafficSeries? in
            let attempts = self.attempts(in: RegionRank(rank))
            guard !attempts.isEmpty else { return nil }
            return self.makeTrafficSeries(
                attempts,
                region: self.names.regions[rank],
                count: count,
                bin: binIndex,
                isGood: \.isGood
            )
        }
        let behind = self.arrivals.routes.map { route -> ExperimentTimeline.BacklogSeries in
            var cursor = ReplicationBacklogCursor(self.arrivals[route])
            let samples = (1...count).map { index in
                cursor.backlog(
                    at: min(self.span.from + HistoryTime(index) * step, self.span.until)
                )
            }
            return ExperimentTimeline.BacklogSeries(
                from: self.names.regions[Int(route.from)],
                to: self.names.regions[Int(route.to)],
                age: samples.map(\.age),
                count: samples.map(\.count)
            )
        }
        return ExperimentTimeline(
            start: self.span.from,
            step: step,
            traffic: traffic,
            backlogs: behind,
            caches: self.names.regions.indices.compactMap {
                self.makeCacheSeries(rank: $0, count: count, bin: binIndex)
            },
            probe: self.observation.probe.map {
                self.makeProbeTrafficSeries($0, count: count, bin: binIndex)
            },
            routed: self.routed.map {
                self.makeTrafficSeries(
                    $0.attempts,
                    region: "router",
                    count: count,
                    countsWaits: false,
                    bin: binIndex,
                    isGood: \.isGood
                )
            }
        )
    }

    private func makeProbeTrafficSeries(
        _ calls: [ServiceProbeResult],
        count: Int,
        bin binIndex: (HistoryTime) -> Int
    )
        -> ExperimentTimeline.TrafficSeries
    {
        let attempts = calls.map { call in
            var attempt = ClientAttempt(start: call.span.from, region: 0, kind: .getItem)
            // A probe is an open loop, so a timeout counts once, at its start.
            attempt.end = call.outcome == .timedOut ? call.span.from : call.span.until
            attempt.outcome =
                call.outcome == .succeeded ? .served : call.outcome == .failed ? .failed : .none
            return attempt
        }
        return self.makeTrafficSeries(attempts, region: "probe", count: count, bin: binIndex) {
            $0.outcome == .served
        }
    }

    private func makeCacheSeries(rank: Int, count: Int, bin binIndex: (HistoryTime) -> Int)
        -> ExperimentTimeline.CacheSeries?
    {
        let reads = self.cached.reads.filter { $0.access.region == rank }
        guard !reads.isEmpty else { return nil }
        var cache = ExperimentTimeline.CacheSeries(
            region: self.names.regions[rank],
            hits: [Int](repeating: 0, count: count),
            stale: [Int](repeating: 0, count: count),
            staleness: [HistoryTime?](repeating: nil, count: count)
        )
        for read in reads {
            let bin = binIndex(read.access.span.from)
            if read.access.kind == .hit { cache.hits[bin] += 1 }
            if read.staleSince != nil { cache.stale[bin] += 1 }
            cache.staleness[bin] = max(cache.staleness[bin] ?? 0, read.staleness)
        }
        return cache
    }

    private func makeTrafficSeries(
        _ attempts: [ClientAttempt],
        region: String,
        count: Int,
        countsWaits: Bool = true,
        bin binIndex: (HistoryTime) -> Int,
        isGood: (ClientAttempt) -> Bool
    ) -> ExperimentTimeline.TrafficSeries {
        let none = [Int](repeating: 0, count: count)
        var traffic = ExperimentTimeline.TrafficSeries(
            region: region,
            served: none,
            failed: none,
            noResponse: none,
            latency99: []
        )
        var spans = [[HistoryTime]](repeating: [], count: count)
        for attempt in attempts {
            let first = binIndex(attempt.start)
            if attempt.outcome != .none { spans[first].append(attempt.end - attempt.start) }
            if isGood(attempt) {
                traffic.served[first] += 1
            } else if attempt.outcome == .failed {
                traffic.failed[first] += 1
            } else {
                let last = countsWaits ? binIndex(attempt.end) : first
                for bin in first...last { traffic.noResponse[bin] += 1 }
            }
        }
        traffic.latency99 = spans.map { spans in
            Self.percentileIndex(990, of: spans.count).map { spans.sorted()[$0] }
        }
        return traffic
    }
}
