import Checkers
public import History

/// A strongly consistent read that missed a write which was acknowledged before it began.
public struct OldRead: Equatable, Sendable {
    public var key: String
    public var writer: RegionRank
    public var write: Span
    public var reader: RegionRank
    public var read: Span

    /// From the acknowledgement until the read began.
    public var gap: HistoryTime { self.read.from - self.write.until }
}

/// Figures of whether all regions behave as one.
extension Measures {
    private static let lackOfReads = "no strongly consistent read succeeded"

    private func isStrongRead(_ operation: Operation) -> Bool {
        operation.kind == .get && operation.isConsistent && operation.outcome == .ok
            && operation.invokedAt >= self.span.from
    }

    public var strongReadCount: Int {
        self.file.evidence.operations.count(where: self.isStrongRead)
    }

    /// Without strong reads nearly every history fits, which says nothing of the table.
    func anomalies() -> Reading {
        let result = Judge.acrossRegions(self.record.evidence, self.record.names)
        if case .unknown(let why) = result.verdict { return .unknown(why) }
        guard result.violations > 0 || self.strongReadCount > 0 else {
            return .unknown(Self.lackOfReads)
        }
        return .known(UInt64(result.violations))
    }

    func oldReadCount() -> Reading {
        self.strongReadCount > 0
            ? .known(UInt64(self.oldReads().count)) : .unknown(Self.lackOfReads)
    }

    /// In the order of time, each with the first write that it missed.
    ///
    /// Only the clients' own times count, and no stamps: what was read had been acknowledged before
    /// the missed write began.
    public func oldReads() -> [OldRead] {
        (0..<self.file.keyCount).flatMap(self.oldReads).sorted { $0.read.from < $1.read.from }
    }

    private func oldReads(of key: Int) -> [OldRead] {
        let operations = self.file.operations[key].map(self.file.operation)
        let possible = operations.filter { $0.kind.isWrite && [.ok, .open].contains($0.outcome) }
        let acknowledged = possible.filter { $0.outcome == .ok }
        // By what a read may see: when the last write was over that can have left it.
        var overAt: [Observed: HistoryTime] = [.nothing: 0]
        for write in possible {
            let left = write.kind == .delete ? .nothing : write.write.map(Observed.write)
            if let left { overAt[left] = max(overAt[left] ?? 0, write.returnedAt) }
        }
        return operations.filter(self.isStrongRead).compactMap { read in
            guard let over = overAt[read.seen] else { return nil }
            let later = acknowledged[acknowledged.end { $0.invokedAt <= over }...]
            let missed = later.prefix { $0.invokedAt < read.invokedAt }
                .first { $0.returnedAt < read.invokedAt }
            return missed.map { write in
                OldRead(
                    key: self.names.display(key: read.key),
                    writer: write.region,
                    write: Span(write.invokedAt, write.returnedAt),
                    reader: read.region,
                    read: Span(read.invokedAt, read.returnedAt)
                )
            }
        }
    }

    /// Whether nothing was broken at that time, nor shortly before.
    public func isCalm(_ span: Span) -> Bool {
        self.outages.allSatisfy { outage in
            span.until < outage.from
                || outage.until.map { span.from > $0 + Self.aftermath } ?? false
        }
    }

    /// The median latency of the reads or writes that a region served outside faults.
    ///
    /// A failover region served none before the first fault, so all of its requests count.
    public func usualLatency(ofReads isRead: Bool, in region: RegionRank) -> Reading {
        let served = self.attempts(in: region)
            .filter { $0.kind.isRead == isRead && $0.answer == .served }
        let isFailoverRegion = served.allSatisfy { $0.end >= self.trouble.from }
        let waits: [Wait] =
            served.filter { isFailoverRegion || self.isCalm(Span($0.start, $0.end)) }
            .map { ($0.end - $0.start, true) }
        return Self.percentile(500, of: waits).map { .known($0.length) }
            ?? .unknown("no such request was served outside a fault")
    }
}
