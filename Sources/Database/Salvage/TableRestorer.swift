import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import Journaling
import PartitionStore
import Primitives

/// Fills one table of one region, and its indexes, from salvaged partitions.
struct TableRestorer {
    private let table: TableRecord
    private let catalog: Catalog
    private let partitions: [PartitionWriter]
    /// The partitions of each global index.
    private let indexes: [[PartitionWriter]]
    /// Supplies the time of the conflicts that the merge decides.
    private var clocks: NodeClocks

    init(
        _ table: TableRecord,
        in catalog: Catalog,
        on storage: (NodeID) -> NodeStorage,
        now: Instant,
        wall: WallTime
    ) {
        (self.table, self.catalog) = (table, catalog)
        self.partitions = PartitionWriter.makeWriters(for: table, in: catalog, on: storage)
        self.indexes = table.options.globals.map {
            PartitionWriter.makeWriters(for: table, index: $0, in: catalog, on: storage)
        }
        let clock = HybridClock(mode: .hybrid, region: catalog.region)
        self.clocks = NodeClocks(clock, now: now, wall: wall)
    }

    /// Copies the items, rebuilds the indexes, and returns the number of items.
    mutating func restore(_ plan: TableRepairPlan, progress: (Int) -> Void) throws(StoreError)
        -> UInt64
    {
        for source in plan.local?.partitions ?? [] { try self.copyConflicts(of: source) }
        let sources = Self.sources(of: plan)
        for source in sources where !self.table.isWitness(in: self.catalog.region) {
            try self.copyItems(of: source, progress: progress)
        }
        for targets in self.indexes {
            try PartitionWriter.buildIndex(targets, from: self.partitions, progress: progress)
        }
        var others = self.table.global?.destinations ?? []
        others.removeAll { $0.region == self.catalog.region || self.table.isStrong }
        // A witness can lead, and must then issue timestamps above those of the items.
        let latest = sources.map(\.state.newestTimestamp.time).max() ?? 0
        for partition in self.partitions {
            if let global = self.table.global, self.table.isStrong {
                try partition.openSharedLog(global.id.sharedLog, after: latest)
            }
            try partition.finalizePartition(indexes: self.table.options.globals, regions: others)
        }
        return self.partitions.reduce(0) { $0 + $1.state.itemCount }
    }

    /// Returns the partitions to merge.
    ///
    /// Merging the regions of an MRSC table would resurrect deleted items. They apply one log, so
    /// the partition with the newest timestamp includes the others.
    private static func sources(of plan: TableRepairPlan) -> [SalvagedPartition] {
        let copies = [plan.local].compactMap { $0 } + plan.remote
        let all = copies.flatMap(\.partitions)
        guard copies.contains(where: \.record.isStrong) else { return all }
        var newest: [SalvagedPartition] = []
        for var source in all.sorted(by: { $0.state.newestTimestamp > $1.state.newestTimestamp }) {
            source.superseded += newest.filter { $0.state.region != source.state.region }
                .map(\.state.range)
            newest.append(source)
        }
        return newest
    }

    private func copyConflicts(of source: SalvagedPartition) throws(StoreError) {
        var cursor: UInt64 = 0
        while let page = try? source.state.readConflicts(
            after: cursor,
            max: 256,
            from: source.store
        ), let last = page.last {
            for (_, conflict) in page {
                try self.partitions.first { $0.state.range.contains(conflict.key) }?
                    .recordConflict(conflict)
            }
            cursor = last.number
        }
    }

    private mutating func copyItems(of source: SalvagedPartition, progress: (Int) -> Void)
        throws(StoreError)
    {
        let replaced = Set(source.committedIntents.map(\.key))
        var cursor: ItemKey?
        repeat {
            let chunk = try source.state.readBackfillChunk(
                after: cursor,
                bytesMax: PartitionWriter.batchBytes,
                excluding: [],
                store: source.store
            )
            try self.merge(chunk.changes.filter { !replaced.contains($0.key) }, from: source)
            progress(chunk.changes.count)
            cursor = chunk.next
        } while cursor != nil
        try self.merge(source.committedIntents, from: source)
    }

    private mutating func merge(_ changes: [RemoteChange], from source: SalvagedPartition)
        throws(StoreError)
    {
        for partition in self.partitions {
            let range = partition.state.range
            let own = changes.filter { range.contains($0.key) && source.owns($0.key) }
            try partition.mergeChanges(own, from: source.state.region, clocks: &self.clocks)
        }
    }
}
