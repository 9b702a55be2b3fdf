import DynamoAPI
import EventLoop
import JSON
import NodeCore
import PartitionStore
import Primitives
import RaftGroups
import RocksStore
import Topology

/// The node's part in backups: blocks for the vault, copies of its store, and how far it is.
extension NodeHost {
    private static let copyPoll: Nanoseconds = .milliseconds(5)

    private var vault: VaultWriter {
        let region = self.region.name
        return VaultWriter(
            folder: self.options.vault.map { "\($0)/\(region)" },
            isSynced: self.isSynced,
            keys: self.secrets.storage
        )
    }

    func archive(_ block: ArchiveWrite) {
        let failure = self.vault.append(block)
        let partition = block.file.partition
        self.take(.archive(.written(partition, sequence: block.sequence, failure: failure)))
    }

    /// Has leaders here bring an archive up to a moment, and tells what a copy would have.
    func tellArchive(_ body: JSONValue) throws(ControlFault) -> JSONValue {
        guard let archive = body["archive"]?.uint64, let moment = body["moment"]?.uint64,
            let report = self.turns.report(onArchive: archive)
        else { throw ControlFault(404, "no table here has that archive") }
        self.take(.archive(.wanted(archive: archive, WallTime(nanoseconds: moment))))
        let held = report.partitions.filter { report.held[$0]?.nanoseconds ?? 0 >= moment }
        return [
            "node": .string(self.member.name),
            "version": .integer(self.turns.node.catalogVersion),
            "partitions": .array(report.partitions.map { .integer($0.number) }),
            "held": .array(held.map { .integer($0.number) }),
            "failure": report.failure.map { .string($0) } ?? .null,
            "lacksQuorum": .bool(report.lacksQuorum),
        ]
    }

    /// Copies the store into the vault, and answers once that is done.
    func copyStore(_ request: ClientFront.ControlRequest, _ body: JSONValue) throws(ControlFault) {
        guard let archive = body["archive"]?.uint64, let copy = body["copy"]?.uint64 else {
            throw ControlFault(400, "'archive' and 'copy' are needed")
        }
        guard let path = self.vault.path(ofCopy: copy, of: archive, by: self.member.name) else {
            throw ControlFault(500, VaultWriter.absent)
        }
        let busy = ControlFault(409, "the node has no store, or is copying it")
        guard !self.isCopying, let store = self.disk.items else { throw busy }
        do throws(StoreError) {
            self.isCopying = try store.beginCopy(to: path)
        } catch {
            throw ControlFault(500, error.message)
        }
        guard self.isCopying else { throw busy }
        self.awaitCopy(request, store)
    }

    private func awaitCopy(_ request: ClientFront.ControlRequest, _ store: RocksStore) {
        guard let outcome = store.copyOutcome else {
            self.loop.timer(afterNanoseconds: Self.copyPoll) { [unowned self] in
                self.awaitCopy(request, store)
            }
            return
        }
        self.isCopying = false
        switch outcome {
        case .success: self.reply(request, ["ok": true])
        case .failure(let error): self.refuse(request, 500, error.message)
        }
    }

    /// Why a table cannot be archived, loaded or strong yet: a node could not read its log.
    func refusal(of operation: DynamoAPI.Operation) -> ServiceError? {
        if case .table(.update(let request)) = operation { return self.refusal(ofStrong: request) }
        guard case .table(.archive(let order)) = operation, order != .list else { return nil }
        let nodes = self.topology.presentNodes.filter { $0.region == self.member.region }
        return self.refusal(below: Formats.backups, "has no backups", among: nodes)
    }
}
