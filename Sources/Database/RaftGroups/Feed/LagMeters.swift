public import GlobalReplication
import PartitionStore
public import Primitives

/// The lag of what a node applied, by table and source region.
public struct LagMeters {
    public struct Entry {
        public let table: TableID
        public let source: RegionID
        public fileprivate(set) var meter = LagMeter()
        fileprivate var untold = Histogram()
    }

    public private(set) var entries: [Entry] = []
    /// By source region, of all tables.
    public private(set) var recent: [(source: RegionID, arrivals: RecentArrivals)] = []

    /// A batch of a region's changes was applied.
    mutating func applied(_ batch: Applied.Inbound, of table: TableID, at now: Instant) {
        guard !batch.committedAt.isEmpty else { return }
        let known = self.entries.firstIndex { $0.source == batch.source && $0.table == table }
        let place = known ?? self.entries.count
        if known == nil { self.entries.append(Entry(table: table, source: batch.source)) }
        let region = self.place(of: batch.source)
        for instant in batch.committedAt {
            self.entries[place].meter.applied(
                committedAt: instant,
                sentAt: batch.sentAt,
                appliedAt: now
            )
            self.recent[region].arrivals.arrived(now.since(instant), at: now)
            // What was committed before the machine was started anew has no lag that is known.
            if instant.since(now) < .seconds(1) {
                self.entries[place].untold.record(now.since(instant))
            }
        }
    }

    /// The lags of the changes that have arrived since the last call.
    public mutating func takeUntold() -> [(table: TableID, source: RegionID, lags: Histogram)] {
        self.entries.indices.filter { !self.entries[$0].untold.isEmpty }.map { place in
            let entry = self.entries[place]
            self.entries[place].untold = Histogram()
            return (entry.table, entry.source, entry.untold)
        }
    }

    private mutating func place(of source: RegionID) -> Int {
        if let known = self.recent.firstIndex(where: { $0.source == source }) { return known }
        self.recent.append((source, RecentArrivals()))
        return self.recent.count - 1
    }

    public mutating func forget(_ table: TableID) { self.entries.removeAll { $0.table == table } }
}

/// The lag of the indexes of tables with partitions led on a node.
public struct IndexMeters {
    public struct Entry {
        public let id: TableID
        public fileprivate(set) var meter = LagMeter()
    }

    public private(set) var entries: [Entry] = []

    mutating func applied(_ id: TableID, _ committedAt: [Instant], now: Instant) {
        guard !committedAt.isEmpty else { return }
        let place = self.entries.firstIndex { $0.id == id } ?? self.entries.count
        if place == self.entries.count { self.entries.append(Entry(id: id)) }
        for instant in committedAt {
            self.entries[place].meter.applied(committedAt: instant, appliedAt: now)
        }
    }

    public mutating func forget(_ id: TableID) { self.entries.removeAll { $0.id == id } }
}
