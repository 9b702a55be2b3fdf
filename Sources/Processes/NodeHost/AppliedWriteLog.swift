import DataModel
import EventLoop
import GlobalReplication
import History
import NodeCore
import PartitionStore
import Primitives
import RaftGroups
import Topology

/// Logs every version that a node's replicas applied or rejected, and every trigger delivery, for
/// the history checkers.
///
/// A turn's lines reach the kernel after its commit and before its output is sent. A node that is
/// killed in between reapplies the entries from its journal, so none is missing. Logging before the
/// commit would be too early: a partition's only replica applies an entry in the turn that creates
/// it, and may still lose it. The file continues across restarts under one header, and
/// also under a later node of the same name.
final class AppliedWriteLog {
    private let file: AppendOnlyFile
    private var regions: [String]
    private var writer: HistoryWriter
    private let node: String
    private let region: RegionRank
    /// The operation numbers of TTL deletions that are proposed but not yet applied.
    private var pendingDeletions: [TTLDeletion: UInt64] = [:]
    private static let pendingDeletionsMax = 65_536

    private struct TTLDeletion: Hashable {
        var key: [UInt8]
        var timestamp: HybridTimestamp
    }

    /// Opens the log of `member`, and appends to the file if it exists.
    ///
    /// `recording` is the ID that all files of one recording share. Throws if the file cannot be
    /// written.
    init(
        _ path: String,
        recording: String?,
        _ topology: Topology,
        _ member: Topology.Node,
        now: UInt64
    ) throws(LoopError) {
        self.file = try AppendOnlyFile(path, emptied: false)
        self.regions = topology.regions.map(\.name)
        let header = HistoryHeader(
            host: .gateway,
            recording: recording,
            topology: topology.name,
            regions: self.regions
        )
        self.writer = HistoryWriter(header: header)
        self.node = member.name
        self.region = member.region.rank
        self.file.onFailure = { log("the apply log ends here: \($0.description)") }
        if !self.file.isEmpty {
            let line = self.writer.takeBytes()
            let isCurrent = try self.file.read(0..<min(line.count, self.file.size)) == line
            if !isCurrent { self.appendRegions(now: now) }
        }
        self.flush()
    }

    /// Records the regions if one was added or removed.
    func updateRegions(of topology: Topology, now: UInt64) {
        let regions = topology.regions.map(\.name)
        guard regions != self.regions else { return }
        self.regions = regions
        self.appendRegions(now: now)
        self.flush()
    }

    private func appendRegions(now: UInt64) {
        let change = RegionListChange(self.regions, time: now)
        self.writer.appendEvent(.regions(change), names: HistoryStringTable(regions: self.regions))
    }

    /// The write error that ended the log, if any.
    var failure: String? { self.file.failure?.description }

    /// Adds the lines of one turn.
    func appendAppliedWrites(_ records: [AppliedWriteRecord], now: UInt64, node: borrowing Node) {
        guard self.file.failure == nil else { return }
        // Nothing refers back to names once a line is written.
        var names = HistoryStringTable(regions: self.regions)
        let nodeName = names.internNode(self.node)
        let reporter = node.reporter
        for record in records {
            self.completeTTLDeletion(
                TTLDeletion(key: record.key, timestamp: record.timestamp),
                now: now
            )
            let application = ReplicaApplyEvent(
                node: nodeName,
                region: self.region,
                partition: record.initialPartition.number,
                sequence: record.index,
                key: names.internKey(
                    Self.formatKey(record.key, schema: reporter.keySchema(of: record.partition)),
                    table: record.table
                ),
                write: record.write.map { .write(names.internWrite($0)) } ?? .unknown,
                isDelete: record.isDelete,
                timestamp: HistoryTimestamp(record.timestamp),
                decision: ApplyDecision(record.decision),
                comparedWith: record.previousTimestamp.map { HistoryTimestamp($0) },
                time: now
            )
            self.writer.appendEvent(.apply(application), names: names)
        }
        self.flush()
    }

    /// Adds the changes that trigger functions accepted.
    func appendTriggerDeliveries(
        _ records: [TriggerDeliveryRecord],
        now: UInt64,
        node: borrowing Node
    ) {
        guard self.file.failure == nil else { return }
        var names = HistoryStringTable(regions: self.regions)
        let nodeName = names.internNode(self.node)
        for record in records {
            let key = Self.formatKey(
                record.key,
                schema: node.reporter.keySchema(of: record.partition)
            )
            let delivery = TriggerDeliveryEvent(
                of: HistoryTimestamp(record.timestamp),
                key: names.internKey(key, table: record.table),
                node: nodeName,
                region: self.region,
                time: now
            )
            self.writer.appendEvent(.delivery(delivery), names: names)
        }
        self.flush()
    }

    /// Adds TTL deletions as operations.
    ///
    /// No client requested them, and the checker needs to know why an item is gone.
    func appendTTLDeletions(_ records: [TTLDeletionRecord], now: UInt64, node: borrowing Node) {
        guard self.file.failure == nil else { return }
        for record in records {
            guard let table = node.reporter.tableName(of: record.partition) else { continue }
            var names = HistoryStringTable(regions: self.regions)
            // Other nodes and the gateway count their operations from 1.
            let number = XXHash64.hash(record.key.bytes, seed: record.timestamp.time) | 1 << 63
            let write = "expired-\(record.timestamp.time)-\(record.timestamp.region.rank)"
            let key = names.internKey(
                Self.formatKey(
                    record.key.bytes,
                    schema: node.reporter.keySchema(of: record.partition)
                ),
                table: table
            )
            let found = record.writeID.map { names.internWrite($0) }
            self.writer.appendEvent(
                .invoke(
                    OperationInvocation(
                        id: number,
                        client: UInt32(truncatingIfNeeded: number >> 31),
                        region: self.region,
                        operation: .delete,
                        key: key,
                        write: names.internWrite(Array(write.utf8)),
                        condition: found.map { .previous($0) } ?? .none,
                        time: now
                    )
                ),
                names: names
            )
            // Dropping entries is safe: the checker treats an operation without a completion as
            // unknown.
            if self.pendingDeletions.count >= Self.pendingDeletionsMax {
                self.pendingDeletions = [:]
            }
            self.pendingDeletions[TTLDeletion(key: record.key.bytes, timestamp: record.timestamp)] =
                number
        }
        // Other nodes may apply the deletion even if this node dies in this turn.
        self.flush()
    }

    private func completeTTLDeletion(_ deletion: TTLDeletion, now: UInt64) {
        guard !self.pendingDeletions.isEmpty,
            let number = self.pendingDeletions.removeValue(forKey: deletion)
        else {
            return
        }
        var completion = SuccessfulOperation(id: number, time: now)
        completion.timestamp = HistoryTimestamp(deletion.timestamp)
        self.writer.appendEvent(
            .ok(completion),
            names: HistoryStringTable(regions: self.regions)
        )
    }

    /// Adds the current items of the node's replicas as their final states.
    func appendFinalItemStates(of node: borrowing Node, from store: any Store) throws(StoreError) {
        for location in node.reporter.hostedPartitions {
            try store.scan(
                .item,
                from: PartitionStoreKeys.prefix(location.partition),
                to: PartitionStoreKeys.upperBound(of: location.partition),
                reverse: false
            ) { key, value in
                guard let record = try? ItemRecord(value) else { return true }
                let bytes = Array(UnsafeRawBufferPointer(rebasing: key[8...]))
                self.appendFinalItemState(of: record, key: bytes, in: location)
                return self.file.failure == nil
            }
        }
        self.flush()
    }

    private func appendFinalItemState(
        of record: ItemRecord,
        key: [UInt8],
        in location: HostedPartition
    ) {
        var names = HistoryStringTable(regions: self.regions)
        let state = FinalReplicaState(
            node: names.internNode(self.node),
            region: self.region,
            key: names.internKey(
                Self.formatKey(key, schema: location.schema),
                table: location.table
            ),
            write: record.item?.writeID.map { .write(names.internWrite($0)) } ?? .unknown,
            timestamp: HistoryTimestamp(record.timestamp),
            isDelete: record.isTombstone
        )
        self.writer.appendEvent(.final(state), names: names)
        if self.writer.pendingBytes > AppendOnlyFile.bytesMax { self.flush() }
    }

    /// Formats a key as ``ItemKey/formatted(schema:)`` does, or as hex bytes if its table is gone.
    private static func formatKey(_ key: [UInt8], schema: KeySchema?) -> String {
        let key = ItemKey(trusted: key)
        guard let schema else {
            return key.bytes.map { String($0, radix: 16) }.joined(separator: ".")
        }
        return key.formatted(schema: schema)
    }

    private func flush() {
        let lines = self.writer.takeBytes()
        self.file.append { $0.append(contentsOf: lines) }
        self.file.flush()
    }
}

extension HistoryTimestamp {
    init(_ timestamp: HybridTimestamp) {
        self.init(timestamp.time, timestamp.region.rank)
    }
}

extension ApplyDecision {
    init(_ decision: AppliedWriteRecord.ApplyOutcome) {
        switch decision {
        case .applied: self = .applied
        case .older: self = .older
        case .same: self = .same
        }
    }
}
