import DataModel
import EventLoop
import GlobalReplication
import History
import NodeCore
import PartitionStore
import Primitives
import RaftGroups
import Topology

/// The lines in which a node tells of every version that its replicas applied or refused, and of
/// every change that functions took, for the checkers of histories.
///
/// What a turn applied is handed to the kernel after its commit and before anything of it leaves. A
/// node that is killed in between applies the entries again from its journal, and none is missing.
/// Before the commit would be too early: a partition's only replica applies an entry in the turn
/// that makes it, and may still lose it. The file grows over restarts, behind one header.
final class ApplyLog {
    private let file: AppendFile
    private let header: HistoryHeader
    private var writer: HistoryWriter
    private let node: String
    private let region: RegionRank
    /// Deletions by time to live that are proposed and not applied, by their versions.
    private var sweeps: [Sweep: UInt64] = [:]
    private static let sweepsMax = 65_536

    private struct Sweep: Hashable {
        var key: [UInt8]
        var stamp: Stamp
    }

    /// - Parameters:
    ///   - path: of the file, which goes on if it is there.
    ///   - recording: what all parts of the recording say.
    ///   - topology: the cluster's.
    ///   - member: the node whose log it is.
    /// - Throws: when the file cannot be written.
    init(
        _ path: String,
        recording: String?,
        _ topology: Topology,
        _ member: Topology.Node
    ) throws(LoopError) {
        self.file = try AppendFile(path, emptied: false)
        self.header = HistoryHeader(
            host: .gateway,
            recording: recording,
            topology: topology.name,
            regions: topology.regions.map(\.name)
        )
        self.writer = HistoryWriter(header: self.header)
        self.node = member.name
        self.region = member.region.rank
        if !self.file.isEmpty { _ = self.writer.take() }
        self.file.onFailure = { log("the apply log ends here: \($0.description)") }
        self.flush()
    }

    /// Why no more lines are added.
    var failure: String? { self.file.failure?.description }

    /// Adds the lines of one turn.
    func append(_ records: [ApplyRecord], now: UInt64, _ node: borrowing Node) {
        guard self.file.failure == nil else { return }
        // Nothing refers back to names once a line is written.
        var names = HistoryNames(regions: self.header.regions)
        let nodeName = names.node(self.node)
        for record in records {
            self.end(Sweep(key: record.key, stamp: record.stamp), now)
            let application = Application(
                node: nodeName,
                region: self.region,
                partition: record.founder.number,
                sequence: record.index,
                key: names.key(
                    Self.keyText(record.key, node.keySchema(of: record.partition)),
                    table: record.table
                ),
                write: record.write.map { .write(names.write($0)) } ?? .unknown,
                isDelete: record.isDelete,
                stamp: HistoryStamp(record.stamp),
                decision: ApplyDecision(record.decision),
                against: record.against.map { HistoryStamp($0) },
                time: now
            )
            self.writer.append(.apply(application), names)
        }
        self.flush()
    }

    /// Adds what functions of triggers took.
    func append(_ records: [DeliveryRecord], now: UInt64, _ node: borrowing Node) {
        guard self.file.failure == nil else { return }
        var names = HistoryNames(regions: self.header.regions)
        let nodeName = names.node(self.node)
        for record in records {
            let key = Self.keyText(record.key, node.keySchema(of: record.partition))
            let delivery = Delivery(
                of: HistoryStamp(record.stamp),
                key: names.key(key, table: record.table),
                node: nodeName,
                region: self.region,
                time: now
            )
            self.writer.append(.delivery(delivery), names)
        }
        self.flush()
    }

    /// Adds what time to live deletes, as operations: nobody asked for it, and whoever finds an
    /// item gone has to be told why.
    func append(_ records: [SweepRecord], now: UInt64, _ node: borrowing Node) {
        guard self.file.failure == nil, !records.isEmpty else { return }
        for record in records {
            guard let table = node.tableName(of: record.partition) else { continue }
            var names = HistoryNames(regions: self.header.regions)
            // Other nodes and the gateway count their operations from 1.
            let number = XXHash64.hash(record.key.bytes, seed: record.stamp.time) | 1 << 63
            let write = "expired-\(record.stamp.time)-\(record.stamp.region.rank)"
            let key = names.key(
                Self.keyText(record.key.bytes, node.keySchema(of: record.partition)),
                table: table
            )
            let found = record.write.map { names.write($0) }
            self.writer.append(
                .invoke(
                    Invocation(
                        id: number,
                        client: UInt32(truncatingIfNeeded: number >> 31),
                        region: self.region,
                        operation: .delete,
                        key: key,
                        write: names.write(Array(write.utf8)),
                        condition: found.map { .previous($0) } ?? .none,
                        time: now
                    )
                ),
                names
            )
            // Whoever does not hear that it is over takes it as unknown.
            if self.sweeps.count >= Self.sweepsMax { self.sweeps = [:] }
            self.sweeps[Sweep(key: record.key.bytes, stamp: record.stamp)] = number
        }
        // Other nodes may apply it though this one dies with the turn.
        self.flush()
    }

    private func end(_ sweep: Sweep, _ now: UInt64) {
        guard !self.sweeps.isEmpty, let number = self.sweeps.removeValue(forKey: sweep) else {
            return
        }
        var completion = Completion(id: number, time: now)
        completion.stamp = HistoryStamp(sweep.stamp)
        self.writer.append(.ok(completion), HistoryNames(regions: self.header.regions))
    }

    /// Adds what the node's replicas hold now, as their final states.
    ///
    /// - Throws: what the store answered.
    func appendFinals(_ node: borrowing Node, _ store: any Store) throws(StoreError) {
        for place in node.partitionPlaces {
            try store.scan(
                .item,
                from: PartitionKeys.prefix(place.partition),
                to: PartitionKeys.end(place.partition),
                reverse: false
            ) { key, value in
                guard let record = try? ItemRecord(value) else { return true }
                let bytes = Array(UnsafeRawBufferPointer(rebasing: key[8...]))
                self.append(record, key: bytes, place)
                return self.file.failure == nil
            }
        }
        self.flush()
    }

    private func append(_ record: ItemRecord, key: [UInt8], _ place: PartitionPlace) {
        var names = HistoryNames(regions: self.header.regions)
        let state = FinalState(
            node: names.node(self.node),
            region: self.region,
            key: names.key(Self.keyText(key, place.schema), table: place.table),
            write: record.item?.writeID.map { .write(names.write($0)) } ?? .unknown,
            stamp: HistoryStamp(record.stamp),
            isDelete: record.isTombstone
        )
        self.writer.append(.final(state), names)
        if self.writer.pendingBytes > AppendFile.bytesMax { self.flush() }
    }

    /// As ``ItemKey/text(_:)``; of a table that is gone, the bytes.
    private static func keyText(_ key: [UInt8], _ schema: KeySchema?) -> String {
        let key = ItemKey(trusted: key)
        guard let schema else {
            return key.bytes.map { String($0, radix: 16) }.joined(separator: ".")
        }
        return key.text(schema)
    }

    private func flush() {
        let lines = self.writer.take()
        self.file.append { $0.append(contentsOf: lines) }
        self.file.flush()
    }
}

extension HistoryStamp {
    fileprivate init(_ stamp: Stamp) { self.init(stamp.time, stamp.region.rank) }
}

extension ApplyDecision {
    fileprivate init(_ decision: ApplyRecord.Decision) {
        switch decision {
        case .applied: self = .applied
        case .older: self = .older
        case .same: self = .same
        }
    }
}
