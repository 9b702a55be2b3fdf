import Checkers
public import History

/// A strongly consistent read that missed a write which was acknowledged before it began.
public struct StaleStrongRead: Equatable, Sendable {
    public var key: String
    public var writer: RegionRank
    public var write: HistoryInterval
    public var reader: RegionRank
    public var read: HistoryInterval

    /// From the acknowledgement until the read began.
    public var gap: HistoryTime { self.read.from - self.write.until }
}

/// Cross-region consistency metrics.
extension RunMeasurements {
    private static let noReadsReason = "no strongly consistent read succeeded"

    private func isStrongRead(_ operation: HistoryOperation) -> Bool {
        operation.kind == .get && operation.isConsistent && operation.outcome == .ok
            && operation.invokedAt >= self.span.from
    }

    public var strongReadCount: Int {
        self.history.evidence.operations.count(where: self.isStrongRead)
    }

    /// Whether the run used an MREC table, the only kind whose writes can conflict.
    public var usesEventualTable: Bool {
        (0..<self.history.keyCount).contains { !self.history.isInMRSCTable(key: $0) }
    }

    /// Counts the items that are not linearizable across regions.
    ///
    /// Without strong reads nearly every history passes, so zero is then inconclusive.
    func countNonLinearizableItems() -> MetricReading {
        let result = HistoryChecker.checkAcrossRegions(
            self.rawHistory.evidence,
            names: self.rawHistory.names
        )
        if case .unknown(let why) = result.verdict { return .unknown(why) }
        guard result.violations > 0 || self.strongReadCount > 0 else {
            return .unknown(Self.noReadsReason)
        }
        return .known(UInt64(result.violations))
    }

    func staleStrongReadCount() -> MetricReading {
        self.strongReadCount > 0
            ? .known(UInt64(self.staleStrongReads().count)) : .unknown(Self.noReadsReason)
    }

    /// Returns the stale strong reads in time order, each with the first write that it missed.
    ///
    /// Uses only client times, not version timestamps: the value read was acknowledged before the
    /// missed write began.
    public func staleStrongReads() -> [StaleStrongRead] {
        (0..<self.history.keyCount).flatMap(self.staleStrongReads).sorted {
            $0.read.from < $1.read.from
        }
    }

    private func staleStrongReads(of key: Int) -> [StaleStrongRead] {
        let operations = self.history.operations[key].map(self.history.operationAtRow)
        let possible = operations.filter { $0.kind.isWrite && [.ok, .open].contains($0.outcome) }
        let acknowledged = possible.filter { $0.outcome == .ok }
        // For each readable value, the latest completion of a write that could have produced it.
        var overAt: [ObservedValue: HistoryTime] = [.nothing: 0]
        for write in possible {
            let left = write.kind == .delete ? .nothing : write.write.map(ObservedValue.write)
            if let left { overAt[left] = max(overAt[left] ?? 0, write.returnedAt) }
        }
        return operations.filter(self.isStrongRead).compactMap { read in
            guard let over = overAt[read.seen] else { return nil }
            let later = acknowledged[acknowledged.partitionPoint { $0.invokedAt <= over }...]
            let missed = later.prefix { $0.invokedAt < read.invokedAt }
                .first { $0.returnedAt < read.invokedAt }
            return missed.map { write in
                StaleStrongRead(
                    key: self.names.displayName(key: read.key),
                    writer: write.region,
                    write: HistoryInterval(write.invokedAt, write.returnedAt),
                    reader: read.region,
                    read: HistoryInterval(read.invokedAt, read.returnedAt)
                )
            }
        }
    }

    /// Whether no fault was active during or shortly before the span.
    public func isFaultFree(_ span: HistoryInterval) -> Bool {
        self.outages.allSatisfy { outage in
            span.until < outage.from
                || outage.until.map { span.from > $0 + Self.recoveryGrace } ?? false
        }
    }

    /// The median latency of the reads or writes that a region served outside faults.
    ///
    /// A failover region served none before the first fault, so all of its requests count.
    public func baselineLatency(ofReads isRead: Bool, in region: RegionRank) -> MetricReading {
        let served = self.attempts(in: region)
            .filter { $0.kind.isRead == isRead && $0.outcome == .served }
        let isFailoverRegion = served.allSatisfy { $0.end >= self.faultSpan.from }
        let waits: [LatencySample] =
            served.filter {
                isFailoverRegion || self.isFaultFree(HistoryInterval($0.start, $0.end))
            }
            .map { ($0.end - $0.start, true) }
        return Self.percentile(500, of: waits).map { .known($0.length) }
            ?? .unknown("no such request was served outside a fault")
    }
}
