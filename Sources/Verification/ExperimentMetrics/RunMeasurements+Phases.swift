import Checkers
public import History

/// One part of a run, with what happened in it.
public struct ExperimentPhase: Sendable {
    public enum Name: String, Sendable { case before, outage, failback, after }

    public var name: Name
    public var span: HistoryInterval
    /// The router's or the probe's calls that started in the phase, or else the DynamoDB requests.
    public var requests: Int
    public var failed: Int
    public var downtime: HistoryTime
    public var medianLatency: MetricReading
    public var latency99: MetricReading
    public var lost: MetricReading
    public var conflicts: MetricReading
}

/// Splits a run into the time before, during and after its faults.
extension RunMeasurements {
    /// When clients had returned and recovered, and the writes around their return had replicated.
    private func failbackCompletionTime(healedAt: HistoryTime, downtime: [HistoryInterval])
        -> HistoryTime
    {
        let back = self.failbackTime ?? healedAt
        let recovered = downtime.filter { $0.from <= back + Self.recoveryGrace }.map(\.until).max()
        let arrivals = self.arrivals.routes.flatMap { self.arrivals[$0] }
            .filter { $0.acknowledged <= back }.map(\.arrived)
        return max(back, recovered ?? 0, arrivals.max() ?? 0)
    }

    /// The phases that the run reached, in order; none without a fault.
    public func splitIntoPhases() -> [ExperimentPhase] {
        guard !self.outages.isEmpty else { return [] }
        // Unless the RTO is exact, a phase's downtime is a lower bound.
        let isExact = self.measureMetric(MetricSelector(.rto)).caveat == nil
        let downtime = self.measureDowntimes().flatMap {
            isExact ? $0.periods : $0.certain.intervals
        }
        var starts: [(name: ExperimentPhase.Name, time: HistoryTime)] = [
            (.before, self.span.from), (.outage, max(self.span.from, self.faultSpan.from)),
        ]
        if let healedAt = self.healedAt {
            let settled = self.failbackCompletionTime(healedAt: healedAt, downtime: downtime)
            starts +=
                self.failbackTime == nil
                ? [(.after, healedAt)] : [(.failback, healedAt), (.after, settled)]
        }
        let end = self.watchedSpan.until
        let spans = zip(starts, starts.dropFirst().map(\.time) + [end])
            .map { (name: $0.name, span: HistoryInterval($0.time, min($1, end))) }
            .filter { $0.span.length > 0 }
        let (losses, conflicts) = (self.lossTimes, self.conflictTimes)
        let totals = (
            self.measureMetric(MetricSelector(.lost)),
            self.measureMetric(MetricSelector(.conflicts))
        )
        return spans.enumerated().map { index, phase in
            // The outer phases take all earlier and later times, so that the counts add up.
            let from = index == 0 ? 0 : phase.span.from
            let range = from..<(index == spans.count - 1 ? .max : phase.span.until)
            let requests = self.requests(startingIn: range)
            return ExperimentPhase(
                name: phase.name,
                span: phase.span,
                requests: requests.count,
                failed: requests.count { !$0.isSuccess },
                downtime: IntervalSet(downtime).intersection(IntervalSet([phase.span])).length,
                medianLatency: Self.latencyPercentile(500, of: requests.map(\.wait)),
                latency99: Self.latencyPercentile(990, of: requests.map(\.wait)),
                lost: totals.0.replacingValue(UInt64(losses.count { range.contains($0) })),
                conflicts: totals.1.replacingValue(UInt64(conflicts.count { range.contains($0) }))
            )
        }
    }

    private func requests(startingIn range: Range<HistoryTime>) -> [(
        wait: LatencySample, isSuccess: Bool
    )] {
        let routed = self.routed?.routes.flatMap { $0.route.attempts } ?? []
        // A probe that is a command makes calls which the router counts as a customer's.
        let probe =
            routed.isEmpty || self.routed?.probeRoutes.isEmpty == false
            ? self.observation.probe : nil
        let probed: [(wait: LatencySample, isSuccess: Bool)] = (probe ?? []).filter {
            range.contains($0.span.from)
        }
        .map { ($0.latencySample, $0.outcome == .succeeded) }
        let attempts = probe == nil && self.routed == nil ? self.attempts : routed
        let end = self.watchedSpan.until
        return probed
            + attempts.filter { range.contains($0.start) }.map {
                (
                    (min($0.end, end) - $0.start, $0.outcome != .none),
                    [.served, .rejected].contains($0.outcome)
                )
            }
    }

    // MARK: When writes were lost

    /// Returns when a write was lost: when the winning region first wrote the item without it.
    ///
    /// Replicas discard the write only when they meet, which would blame every loss on the heal. A
    /// write without a winner is lost when its region fails.
    func timeWriteWasLost(_ write: LostWrite) -> HistoryTime {
        guard let winner = write.winner else {
            return max(write.acknowledgedAt, self.faultSpan.from)
        }
        return self.firstWriteTime(of: write.key, in: winner.region, since: write.acknowledgedAt)
    }

    /// Returns `time` itself if the region made no later write.
    private func firstWriteTime(of key: InternedKey, in region: RegionRank, since time: HistoryTime)
        -> HistoryTime
    {
        let rows = self.history.operations[Int(key.number)]
        let later = rows[
            rows.partitionPoint { self.history.operationAtRow($0).invokedAt < time }...
        ]
        return later.lazy.map(self.history.operationAtRow).first {
            $0.kind.isWrite && $0.region == region && $0.outcome == .ok
        }?.returnedAt ?? time
    }

    private var lossTimes: [HistoryTime] {
        self.lost.map(self.timeWriteWasLost) + self.strandedWrites.map(\.returnedAt)
    }

    private var conflictTimes: [HistoryTime] {
        Dictionary(grouping: self.conflicts, by: \.key).flatMap { key, conflicts in
            let writes = AcknowledgedWrites(Int(key.number), self.history).known
            let rows = Dictionary(writes.map { ($0.timestamp, $0.row) }) { first, _ in first }
            return conflicts.map { conflict -> HistoryTime in
                guard let row = rows[conflict.loser] else { return conflict.detectedAt }
                let time = min(self.history.operationAtRow(row).returnedAt, conflict.detectedAt)
                return self.firstWriteTime(of: key, in: conflict.winner.region, since: time)
            }
        }
    }
}
