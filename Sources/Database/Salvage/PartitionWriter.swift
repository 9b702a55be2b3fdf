public import Catalog
import DataModel
public import DynamoAPI
public import GlobalReplication
public import Journaling
public import PartitionStore
import Placement
public import Primitives
import Raft

/// Builds all replicas of one partition by applying the same commands to each, without consensus.
///
/// The commands go to the item stores only. The result looks like a partition whose log has been
/// compacted up to its last entry.
public final class PartitionWriter {
    /// The size of one page of items or index entries.
    static let batchBytes = 256 << 10
    /// The tag of the log command that records one conflict.
    private static let conflictCommand: UInt8 = 5

    private var replicas: [(state: Partition, storage: NodeStorage)]
    private let members: [ReplicaID]

    public var state: Partition { self.replicas[0].state }
    public var store: any Store { self.replicas[0].storage.items }

    private init(_ empty: Partition, members: [ReplicaID], on storage: (NodeID) -> NodeStorage) {
        var state = empty
        state.becameLeader()
        self.members = members
        self.replicas = members.map { (state, storage($0.node)) }
    }

    /// Returns a writer for each partition of a table, or of one of its global indexes.
    public static func makeWriters(
        for table: TableRecord,
        index: IndexRecord? = nil,
        in catalog: Catalog,
        on storage: (NodeID) -> NodeStorage
    ) -> [PartitionWriter] {
        var descriptor = TableDescriptor(of: table)
        if let index {
            descriptor = TableDescriptor(
                id: index.id,
                name: table.name,
                schema: table.schema,
                isGlobal: false,
                entriesOf: index.definition
            )
        }
        return catalog.partitions(of: descriptor.id).map { placed in
            let empty = Partition(
                id: placed.id,
                descriptor: descriptor,
                range: placed.range,
                region: catalog.region
            )
            return PartitionWriter(empty, members: placed.replicas, on: storage)
        }
    }

    /// Fills and finalizes the partitions of a global index from those of its table.
    public static func buildIndex(
        _ targets: [PartitionWriter],
        from sources: [PartitionWriter],
        progress: (Int) -> Void
    ) throws(StoreError) {
        guard let definition = targets.first?.state.descriptor.entriesOf else {
            preconditionFailure("the targets are partitions of an index")
        }
        for source in sources {
            var cursor: ItemKey?
            repeat {
                let batch = try source.state.readIndexBackfillChunk(
                    definition,
                    after: cursor,
                    bytesMax: Self.batchBytes,
                    source.store
                )
                for target in targets {
                    let range = target.state.range
                    let entries = batch.changes.filter { range.contains($0.key) }
                    if !entries.isEmpty { try target.addIndexEntries(entries, from: source.state) }
                }
                progress(batch.changes.count)
                cursor = batch.next
            } while cursor != nil
        }
        for target in targets { try target.finalizePartition() }
    }

    /// Opens an empty MRSC log whose entries get timestamps after `latest`.
    func openSharedLog(_ id: UInt64, after latest: UInt64) throws(StoreError) {
        let commands: [SharedLogCommand] = [
            .opened(id: id, catalog: 0), .appended(from: 1, [], latest: latest),
        ]
        for command in commands {
            try self.applyToReplicas(self.state.makeSharedLogProposal(command).payload)
        }
    }

    /// Merges versions by last writer wins, keeping their timestamps and recording conflicts.
    public func mergeChanges(
        _ changes: [RemoteChange],
        from source: RegionID,
        clocks: inout NodeClocks
    ) throws(StoreError) {
        var batch = ChangeBatch(source: source, epoch: 0, extent: .backfill, changes: changes)
        while !batch.changes.isEmpty {
            let store = self.store
            let outcome = try self.replicas[0].state.evaluateRemoteBatch(
                batch,
                clocks: &clocks,
                store: store
            )
            guard case .proposal(let proposal, let counts) = outcome else { throw self.invalidItem }
            let index = self.state.appliedIndex + 1
            self.replicas[0].state.didPropose(proposal, at: index)
            try self.applyToReplicas(proposal.payload)
            batch.changes.removeFirst(counts.decided ?? batch.changes.count)
        }
    }

    /// Adds entries to a partition of a global index.
    private func addIndexEntries(_ entries: [IndexChange], from source: Partition)
        throws(StoreError)
    {
        let batch = IndexUpdateBatch(
            source: source.id,
            range: source.range,
            extent: .backfill,
            changes: entries
        )
        guard
            case .proposal(let proposal) = try self.state.evaluateIndexBatch(
                batch,
                store: self.store
            )
        else {
            throw self.invalidItem
        }
        try self.applyToReplicas(proposal.payload)
    }

    /// Records an old conflict, with the winning item if that is still the current version.
    public func recordConflict(_ old: ConflictRecord) throws(StoreError) {
        var conflict = old
        let stored = try self.state.readStoredRecord(ItemKey(trusted: old.key), from: self.store)
        if let stored, stored.timestamp == old.winner {
            conflict.winnerImage = ConflictRecord.sizeLimitedImage(stored.image)
        }
        var writer = ByteWriter()
        writer.writeU8(Self.conflictCommand)
        conflict.encode(into: &writer)
        try self.applyToReplicas(writer.bytes)
    }

    /// Marks the global indexes and other regions as caught up, and creates the Raft group.
    public func finalizePartition(
        indexes: [IndexRecord] = [],
        regions: [GlobalTableState.Replica] = []
    )
        throws(StoreError)
    {
        if !regions.isEmpty, let proposal = self.state.tombstoneProposal {
            try self.applyToReplicas(proposal.payload)
        }
        for index in indexes {
            try self.applyToReplicas(
                self.state.makeStartIndexProposal(
                    index.id,
                    definition: index.definition,
                    isAdded: false
                ).payload
            )
        }
        // Each cursor takes one more command, and must point at the last: no log precedes it.
        let end = self.state.appliedIndex + UInt64(indexes.count + regions.count)
        for index in indexes {
            try self.applyToReplicas(
                self.state.makeIndexCursorProposal(for: index.id, upTo: end).payload
            )
        }
        for other in regions {
            let cursor = OutboundCursor(to: other.region, since: other.joined, .init(index: end))
            try self.applyToReplicas(self.state.makeReplicationCursorProposal(cursor).payload)
        }
        for (state, storage) in self.replicas {
            storage.createRaftGroup(
                state.id,
                members: Configuration(voters: self.members),
                applied: end
            )
        }
    }

    private var invalidItem: StoreError {
        .corrupt("an item does not match the key schema of table \(self.state.descriptor.name)")
    }

    private func applyToReplicas(_ command: [UInt8]) throws(StoreError) {
        let index = self.state.appliedIndex + 1
        for slot in self.replicas.indices {
            let storage = self.replicas[slot].storage
            try self.replicas[slot].state.applyLogEntry(command, at: index, storage.items)
            self.replicas[slot].state.persistMetadata(into: storage.items)
            try storage.commitReplayedWrites()
            self.replicas[slot].state.storeDidCommit()
        }
    }
}
