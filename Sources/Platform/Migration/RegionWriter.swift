import Catalog
import Journaling
import PartitionStore
import Placement
import Primitives
import Raft
import RocksStore
import Topology

/// Creates the data directories of one region's nodes in the current format.
struct RegionWriter {
    let id: RegionID
    private(set) var catalog: Catalog
    private var nodes:
        [NodeID: (items: RocksStore, files: JournalDirectory, storage: NodeStorage)] = [:]

    init(_ id: RegionID, _ membership: ClusterMembership, in folder: String) throws {
        let layout = membership.layout
        self.id = id
        self.catalog = Catalog(
            region: id,
            ring: layout.initialRing(of: id),
            replicationFactor: membership.replicationFactor
        )
        for node in layout.nodes(in: id) {
            let name = layout.member(node).name
            let path = "\(folder)/\(name)/data"
            let identity = StoreIdentity(
                cluster: membership.cluster,
                node: name,
                incarnation: 1,
                membership: membership.text
            )
            let items = try RocksStore(path: path, identity: identity, create: true)
            let files = try JournalDirectory(path, isSynced: true)
            self.nodes[node] = (
                items, files, try NodeStorage(files, items, owner: identity.description)
            )
        }
    }

    func storage(of node: NodeID) -> NodeStorage {
        guard let node = self.nodes[node] else { preconditionFailure("a node of another region") }
        return node.storage
    }

    /// Adds a table to the catalog and returns it with its ids assigned.
    ///
    /// Tables keep their old ids if the caller adds them in ascending order.
    mutating func createTable(_ plan: TableMigrationPlan) -> TableRecord {
        let index = max(self.catalog.version + 1, plan.local?.record.id.number ?? 0)
        _ = self.catalog.apply(.createTable(plan.record), at: index)
        guard let table = self.catalog.table(TableID(index)) else {
            preconditionFailure("a region has one plan for each table name")
        }
        return table
    }

    /// Writes the catalog to every node, then syncs and closes the stores.
    func finish() throws {
        var checkpoint = ByteWriter()
        checkpoint.writeU64(self.catalog.version)
        checkpoint.writeSizedBytes(self.catalog.encoded)
        let voters = self.catalog.nodeList.voters.map(self.catalog.currentReplica)
        let members = Configuration(
            voters: voters,
            learners: self.catalog.replicas.filter { !voters.contains($0) }
        )
        for (items, files, storage) in self.nodes.values {
            storage.put(.meta, PartitionStoreKeys.raftGroupStateKey(.catalog), checkpoint.bytes)
            storage.createRaftGroup(.catalog, members: members, applied: self.catalog.version)
            try storage.commit(sync: true)
            try items.flush(waits: true)
            items.close()
            files.close()
        }
    }
}

extension NodeStorage {
    /// Creates a Raft replica whose state includes entries `1...applied` and whose log is empty.
    func createRaftGroup(_ id: PartitionID, members: Configuration, applied: UInt64) {
        let base = LogPosition(index: LogIndex(applied), term: applied == 0 ? .zero : Term(1))
        self.journal.resetLog(id, after: base)
        self.journal.setVote(term: base.term, candidate: nil, of: id)
        self.journal.setMembers(members, at: .zero, of: id)
        self.journal.setAppliedIndex(base.index, of: id)
    }
}
