import GlobalReplication
import PartitionStore
import Primitives
import Raft

/// The readers of a partition's committed log, on the partition's leader.
///
/// The log is the only source of changes. Each reader has a cursor, batches in flight, and possibly
/// a backfill of older items. The log is retained from the lowest cursor on. There are four kinds
/// of readers: other regions, which receive a window of batches; global indexes and child
/// partitions, which receive one batch at a time; and the archive.
struct ChangeFeed {
    /// One replicator for each other region of the table.
    var regions: [RegionReplicator] = []
    /// One reader for each global index of the table.
    var indexes: [GlobalIndexUpdater] = []
    /// The transfer to the children during a split or merge.
    var transfer: ChildPartitionTransfer?
    /// The archiver, while the table has an archive.
    var archive: LogArchiver?
    /// The state of the stream's pause, or nil until the leader first checks it.
    var streamHold: StreamPauseState?
    /// The number of changes that this leader had applied at a disassociation's boundary.
    var boundary: (id: HybridTimestamp, changes: UInt64)?
    /// A cache of recently applied entries, which saves most reads from the store.
    private(set) var recent = RecentEntryCache()

    var hasReaders: Bool {
        !self.regions.isEmpty || !self.indexes.isEmpty || self.transfer != nil
            || self.archive != nil
    }
    /// Whether `cacheEntries` must be called, if only to clear the cache after the last reader
    /// closed.
    var needsEntries: Bool { self.hasReaders || self.recent.count > 0 }

    /// Closes all readers on loss of leadership; the next leader resumes from the recorded cursors.
    mutating func closeReaders() {
        self.regions = []
        self.indexes = []
        self.transfer = nil
        self.archive = nil
        self.streamHold = nil
        self.boundary = nil
        self.recent.removeAll()
    }

    /// Caches the entries that are being applied.
    mutating func cacheEntries(_ entries: [Entry]) {
        guard self.hasReaders else { return self.recent.removeAll() }
        for entry in entries {
            self.recent.append(CachedLogEntry(index: entry.index.value, payload: entry.command))
        }
    }

    /// Passes committed entries from `index` on to `visit`, until it returns false.
    ///
    /// Entries come from the cache or the store; those internal to Raft have no payload. Inlined,
    /// because a call would copy the whole feed.
    @inline(__always)
    func readEntries(
        from index: UInt64,
        through last: LogIndex,
        bytesMax: Int,
        _ log: StoredRaftLog,
        _ visit: (UInt64, [UInt8]?) throws(StoreError) -> Bool
    ) throws(StoreError) {
        try self.recent.readEntries(from: index, through: last, bytesMax: bytesMax, log, visit)
    }

    /// Returns whether an index has its backfill and every change up to a log entry.
    func hasIndexCaughtUp(_ index: TableID, through entry: UInt64) -> Bool {
        self.indexes.contains { $0.id == index && $0.phase == .following && $0.read >= entry }
    }

    /// Evicts the entries that every reader has read.
    mutating func trimCache() {
        guard let first = self.recent.first else { return }
        var read = self.regions.reduce(UInt64.max) { min($0, $1.stream.read.index) }
        read = self.indexes.reduce(read) { min($0, $1.read) }
        read = min(read, self.transfer?.read ?? .max, self.archive?.archivedThrough ?? .max)
        let isRead = read >= first.index ? read - first.index + 1 : 0
        self.recent.removeFirst(Int(min(UInt64(self.recent.count), isRead)))
        self.recent.trimToLimits()
    }

    /// Returns the lowest cursor of any reader, or nil if there is none.
    ///
    /// It uses the recorded cursors, because the next leader resumes there. A region without a
    /// recorded cursor needs the log from the start of its backfill.
    func lowestReaderCursor(
        _ partition: Partition,
        _ regions: [ChangeFeedSubscribers.Region],
        _ lineage: SplitMergeLineage
    ) -> UInt64? {
        let local = self.lowestLocalCursor(partition, lineage: lineage)
        guard let remote = self.lowestRegionCursor(partition, regions: regions) else {
            return local
        }
        return min(local ?? .max, remote)
    }

    /// Returns the lowest cursor of the readers in this region, or nil if there is none.
    func lowestLocalCursor(_ partition: Partition, lineage: SplitMergeLineage) -> UInt64? {
        var lowest = partition.indexes.map(\.cursor).min()
        if let transfer = partition.transfer, !lineage.isRetired {
            lowest = min(lowest ?? .max, transfer.cursor ?? transfer.start)
        }
        if let cursor = partition.unarchivedAfter { lowest = min(lowest ?? .max, cursor) }
        return lowest
    }

    /// Returns the lowest recorded cursor of any other region, or nil if there is none.
    func lowestRegionCursor(_ partition: Partition, regions: [ChangeFeedSubscribers.Region])
        -> UInt64?
    {
        var lowest: UInt64?
        // Include regions that the local catalog does not list yet.
        for outbound in partition.outbound where !outbound.isRemoved {
            lowest = min(lowest ?? .max, outbound.cursor.index)
        }
        for region in regions {
            let index =
                partition.replicationCursor(to: region.region, since: region.joined)?.index
                ?? self.regions.first { $0.replicatesToRegion(region) }?.backfill?.start.index
                ?? 0
            lowest = min(lowest ?? .max, index)
        }
        return lowest
    }

    func checkInvariants(applied: UInt64) -> [String] {
        var broken = InvariantViolations()
        var next = self.recent.first?.index
        for entry in self.recent.all {
            broken.recordUnless(entry.index == next, "recent changes have a gap")
            next = entry.index + 1
        }
        if let next {
            broken.recordUnless(next == applied + 1, "recent changes end before \(applied)")
        }
        return broken.list
    }
}

extension RecentEntryCache {
    func readEntries(
        from index: UInt64,
        through last: LogIndex,
        bytesMax: Int,
        _ log: StoredRaftLog,
        _ visit: (UInt64, [UInt8]?) throws(StoreError) -> Bool
    ) throws(StoreError) {
        if let recent = self.entries(from: index) {
            for entry in recent {
                guard try visit(entry.index, entry.payload) else { return }
            }
            return
        }
        for entry in log.entries(LogIndex(index), through: last, bytesMax: bytesMax) ?? [] {
            guard try visit(entry.index.value, entry.command) else { return }
        }
    }
}

extension Entry {
    /// The payload, or nil for an entry internal to Raft.
    fileprivate var command: [UInt8]? { self.kind == .command ? self.payload : nil }
}
