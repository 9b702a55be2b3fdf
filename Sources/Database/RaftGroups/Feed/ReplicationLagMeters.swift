public import GlobalReplication
import PartitionStore
public import Primitives

/// The replication lag of the changes that a node applied, by table and source region.
public struct ReplicationLagMeters {
    public struct Entry {
        public let table: TableID
        public let source: RegionID
        public fileprivate(set) var meter = LagMeter()
        fileprivate var unreported = Histogram()
    }

    public private(set) var entries: [Entry] = []
    /// The recent arrivals from each region, across all tables.
    public private(set) var recent: [(source: RegionID, arrivals: RecentReplicationLag)] = []
    public internal(set) var gaps = LagSampleGaps()

    /// Records the lag of each write of a batch that readers can see.
    mutating func recordVisible(
        _ visible: BatchVisibilityTracker.Batch,
        of table: TableID,
        now: Instant
    ) {
        let batch = visible.info
        let known = self.entries.firstIndex { $0.source == batch.source && $0.table == table }
        let index = known ?? self.entries.count
        if known == nil { self.entries.append(Entry(table: table, source: batch.source)) }
        let region = self.findOrAddRegion(batch.source)
        for instant in batch.committedAt {
            let lag = self.entries[index].meter.record(
                committedAt: instant,
                sentAt: batch.sentAt,
                appliedAt: visible.visibleAt,
                now: now
            )
            self.recent[region].arrivals.record(lag: lag ?? 0, at: now)
            if let lag { self.entries[index].unreported.record(lag) }
        }
    }

    /// The lags of the changes that have arrived since the last call.
    public mutating func takeUnreportedLags() -> [(
        table: TableID, source: RegionID, lags: Histogram
    )] {
        self.entries.indices.filter { !self.entries[$0].unreported.isEmpty }.map { index in
            let entry = self.entries[index]
            self.entries[index].unreported = Histogram()
            return (entry.table, entry.source, entry.unreported)
        }
    }

    private mutating func findOrAddRegion(_ source: RegionID) -> Int {
        if let known = self.recent.firstIndex(where: { $0.source == source }) { return known }
        self.recent.append((source, RecentReplicationLag()))
        return self.recent.count - 1
    }

    public mutating func removeTable(_ table: TableID) {
        self.entries.removeAll { $0.table == table }
    }
}

/// The lag of the indexes of tables with partitions led on a node.
public struct IndexLagMeters {
    public struct Entry {
        public let id: TableID
        public fileprivate(set) var meter = LagMeter()
        fileprivate var unreported = Histogram()
    }

    public private(set) var entries: [Entry] = []
    /// When an index last applied writes whose lag is unknown.
    public internal(set) var latestGap: Instant?

    mutating func recordApplied(to id: TableID, committedAt: [Instant], now: Instant) {
        guard !committedAt.isEmpty else { return }
        let index = self.entries.firstIndex { $0.id == id } ?? self.entries.count
        if index == self.entries.count { self.entries.append(Entry(id: id)) }
        for instant in committedAt {
            let lag = self.entries[index].meter.record(committedAt: instant, appliedAt: now)
            if let lag { self.entries[index].unreported.record(lag) }
        }
    }

    /// The lags of the changes that indexes have applied since the last call.
    public mutating func takeUnreportedLags() -> [(index: TableID, lags: Histogram)] {
        self.entries.indices.filter { !self.entries[$0].unreported.isEmpty }.map { index in
            let entry = self.entries[index]
            self.entries[index].unreported = Histogram()
            return (entry.id, entry.unreported)
        }
    }

    public mutating func removeIndex(_ id: TableID) { self.entries.removeAll { $0.id == id } }
}
