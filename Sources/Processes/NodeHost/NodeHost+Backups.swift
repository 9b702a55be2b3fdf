import ControlAPI
import DynamoAPI
import EventLoop
import NodeCore
import PartitionStore
import Primitives
import RaftGroups
import RocksStore
import Topology

/// Writes archive blocks and store copies for backups, and reports their progress.
extension NodeHost {
    private static let copyPoll: Nanoseconds = .milliseconds(5)

    private var backupWriter: BackupStoreWriter {
        let region = self.region.name
        return BackupStoreWriter(
            folder: self.options.backupStore.map { "\($0)/\(region)" },
            isSynced: self.isSynced,
            keys: self.secrets.storage
        )
    }

    func writeArchiveBlock(_ block: ArchiveWrite) {
        let failure = self.backupWriter.append(block)
        let partition = block.file.partition
        self.submit(.archive(.written(partition, sequence: block.sequence, failure: failure)))
    }

    func advanceArchive(_ request: NodeAPI.ArchiveRequest) throws(APIError) -> NodeAPI.Archive {
        guard let report = self.core.report(onArchive: request.archive) else {
            throw APIError(404, "no table here has that archive")
        }
        let time = WallTime(nanoseconds: request.moment)
        self.submit(.archive(.wanted(archive: request.archive, time)))
        let held = report.partitions.filter { report.held[$0]?.nanoseconds ?? 0 >= request.moment }
        return .init {
            $0.node = self.member.name
            $0.version = self.core.node.catalogVersion
            $0.partitions = report.partitions.map(\.number)
            $0.held = held.map(\.number)
            $0.failure = report.failure
            $0.lacksQuorum = report.lacksQuorum
        }
    }

    /// Copies the item store into the backup store, and replies once that is done.
    func copyStore(_ request: NodeAPI.CopyRequest, _ reply: RouteReply<Acknowledgment>)
        throws(APIError)
    {
        let (copy, archive) = (request.copy, request.archive)
        guard let path = self.backupWriter.path(ofCopy: copy, of: archive, by: self.member.name) else {
            throw APIError(500, BackupStoreWriter.absent)
        }
        let busy = APIError(409, "the node has no store, or is copying it")
        guard !self.isCopying, let store = self.disk.items else { throw busy }
        do throws(StoreError) {
            self.isCopying = try store.beginCheckpoint(to: path)
        } catch {
            throw APIError(500, error.message)
        }
        guard self.isCopying else { throw busy }
        self.awaitCopy(reply, store)
    }

    private func awaitCopy(_ reply: RouteReply<Acknowledgment>, _ store: RocksStore) {
        guard let outcome = store.checkpointOutcome else {
            self.loop.timer(afterNanoseconds: Self.copyPoll) { [unowned self] in
                self.awaitCopy(reply, store)
            }
            return
        }
        self.isCopying = false
        switch outcome {
        case .success: reply.send(Acknowledgment())
        case .failure(let error): reply.fail(APIError(500, error.message))
        }
    }

    /// Returns an error if the operation needs a backup or MRSC log format that some node cannot
    /// read.
    func formatRejection(of operation: DynamoAPI.Operation) -> ServiceError? {
        if case .table(.update(let request)) = operation { return self.formatRejection(ofMRSCUpdate: request) }
        guard case .table(.archive(let order)) = operation, order != .list else { return nil }
        let nodes = self.topology.presentNodes.filter { $0.region == self.member.region }
        return self.outdatedNodeError(below: Formats.backups, reason: "has no backups", among: nodes)
    }
}
