import Catalog
import DataModel
import GlobalReplication
import Journaling
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// A partition's state on one of the old disks.
struct SalvagedPartition {
    let state: Partition
    let store: any Store
    /// The key ranges that children have taken over in a split or merge.
    var superseded: [KeyRange] = []
    /// The writes of committed transactions that the partition had only prepared.
    var committedIntents: [RemoteChange] = []

    func owns(_ key: [UInt8]) -> Bool { !self.superseded.contains { $0.contains(key) } }
}

/// The newest readable state on the disks of one region.
final class SalvagedRegion {
    /// The region's catalog before its first command.
    let empty: Catalog
    let warn: (String) -> Void
    private let disks: [NodeStorage]
    /// The catalog of each disk, newest first.
    private let catalogs: [Catalog]
    private var replicas: [PartitionID: SalvagedPartition?] = [:]

    var id: RegionID { self.empty.region }
    var catalog: Catalog { self.catalogs.first ?? self.empty }

    init(empty: Catalog, disks: [NodeStorage], warn: @escaping (String) -> Void) {
        (self.empty, self.disks, self.warn) = (empty, disks, warn)
        self.catalogs = disks.map { Self.readCatalog(from: $0, empty: empty) }
            .sorted { $0.version > $1.version }
        if self.catalog.version == 0 { warn("no disk has a record of any table") }
    }

    /// Returns the newer of a disk's two stored catalogs, advanced as far as the log allows.
    private static func readCatalog(from disk: NodeStorage, empty: Catalog) -> Catalog {
        let stored = RaftGroupStorage(.catalog, disk)
        var (catalog, copy, reached) = (empty, empty, 0 as UInt64)
        var reader = ByteReader((try? stored.loadCheckpoint()) ?? [])
        if let index = try? reader.readU64(),
            (try? catalog.restore(fromSnapshot: reader.readSizedBytes())) != nil
        {
            reached = index
        }
        if let bytes = try? disk.items.get(.meta, PartitionStoreKeys.catalogCopyKey),
            (try? copy.restore(fromSnapshot: bytes)) != nil, copy.version > reached
        {
            (catalog, reached) = (copy, copy.version)
        }
        try? stored.replayLog(after: LogIndex(reached)) { entry throws(StoreError) in
            guard entry.kind == .command else { return }
            guard let command = try? CatalogCommand(decoding: entry.payload) else {
                throw .newerFormat("entry \(entry.index.value) of the catalog")
            }
            _ = catalog.apply(command, at: entry.index.value)
        }
        return catalog
    }

    /// Returns the partitions that hold a table's items, and warns if keys have none.
    ///
    /// The catalog can be older or newer than a split, so the partitions' own states decide. Of two
    /// that have served a key, the one with the higher ID is the descendant.
    func partitions(of table: TableRecord) -> [SalvagedPartition] {
        let ids = Set(self.catalogs.flatMap { $0.raftGroups(of: table.id) }.map(\.id))
        var found: [SalvagedPartition] = []
        for id in ids.sorted(by: >) {
            guard var partition = self.bestReplica(of: id), partition.state.stage != .inheriting
            else { continue }
            partition.superseded = found.map(\.state.range).filter(partition.state.range.overlaps)
            partition.committedIntents = partition.state.preparedWrites(where: self.isCommitted)
            found.append(partition)
        }
        if table.isServing(in: self.id),
            !KeyRangeWatermarks(covering: found.map(\.state.range)).covers(.whole)
        {
            self.warn("a partition of table \(table.name) has no readable replica")
        }
        return found
    }

    private func isCommitted(_ transaction: PreparedTransaction) -> Bool {
        guard let home = self.bestReplica(of: transaction.home) else { return false }
        let decision = try? home.state.transactionDecision(for: transaction.id, in: home.store)
        return decision?.isCommitted == true
    }

    /// Returns the intact replica that has applied the most entries.
    private func bestReplica(of id: PartitionID) -> SalvagedPartition? {
        if let known = self.replicas[id] { return known }
        let best = self.disks.compactMap { try? self.loadReplica(of: id, from: $0) }
            .sorted { $0.state.appliedIndex > $1.state.appliedIndex }
            // A journal can lack the record that a snapshot was only partly installed.
            .first { (try? $0.state.verifyAgainstStore($0.store))?.isEmpty == true }
        self.replicas.updateValue(best, forKey: id)
        return best
    }

    private func loadReplica(of id: PartitionID, from disk: NodeStorage) throws(StoreError)
        -> SalvagedPartition?
    {
        guard let catalog = self.catalogs.first(where: { $0.placement(of: id) != nil }),
            let placed = catalog.placement(of: id), let table = catalog.baseTable(ofPartition: id)
        else { return nil }
        var state = try Partition.load(
            id: id,
            descriptor: TableDescriptor(of: table),
            range: placed.range,
            region: self.id,
            isChild: placed.generation > 0,
            from: disk.items
        )
        // A missing entry ends the replay, and the entries before it remain valid.
        try? RaftGroupStorage(id, disk).replayLog(after: LogIndex(state.appliedIndex)) {
            entry throws(StoreError) in
            guard entry.kind == .command else { return state.skipEntry(entry.index.value) }
            _ = try state.applyLogEntry(entry.payload, at: entry.index.value, disk.items)
        }
        state.persistMetadata(into: disk.items)
        try disk.commitReplayedWrites()
        state.storeDidCommit()
        return state.appliedIndex > 0 ? SalvagedPartition(state: state, store: disk.items) : nil
    }
}

extension TableDescriptor {
    init(of table: TableRecord) {
        self.init(
            id: table.id,
            name: table.name,
            schema: table.schema,
            isGlobal: table.isGlobal && !table.isStrong,
            locals: table.options.locals
        )
    }
}
