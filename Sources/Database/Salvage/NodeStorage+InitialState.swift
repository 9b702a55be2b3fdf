public import Catalog
public import Journaling
public import PartitionStore
import Primitives
import Raft

/// Creates Raft replicas in the storage of a node that has never run.
extension NodeStorage {
    /// Creates the catalog's replica and syncs the journal.
    public func commitInitialCatalog(_ catalog: Catalog) throws(StoreError) {
        var checkpoint = ByteWriter()
        checkpoint.writeU64(catalog.version)
        checkpoint.writeSizedBytes(catalog.encoded)
        let voters = catalog.nodeList.voters.map(catalog.currentReplica)
        let members = Configuration(
            voters: voters,
            learners: catalog.replicas.filter { !voters.contains($0) }
        )
        self.put(.meta, PartitionStoreKeys.raftGroupStateKey(.catalog), checkpoint.bytes)
        self.createRaftGroup(.catalog, members: members, applied: catalog.version)
        try self.commit(sync: true)
    }

    /// Creates a Raft replica whose state includes entries `1...applied` and whose log is empty.
    func createRaftGroup(_ id: PartitionID, members: Configuration, applied: UInt64) {
        let base = LogPosition(index: LogIndex(applied), term: applied == 0 ? .zero : Term(1))
        self.journal.resetLog(id, after: base)
        self.journal.setVote(term: base.term, candidate: nil, of: id)
        self.journal.setMembers(members, at: .zero, of: id)
        self.journal.setAppliedIndex(base.index, of: id)
    }
}
