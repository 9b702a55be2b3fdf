import Catalog
import DataModel
import GlobalConsensus
import GlobalReplication
import PartitionStore
public import Placement
public import Primitives
import Raft
import RaftGroups

/// What no node of the cluster can have said; the text goes on from "a message".
public enum MessageFault: String, Error, Equatable, Sendable {
    case sender = "speaks for another node than its sender"
    case node = "names a node that this topology has not"
    case region = "names a region that this topology has not"
    case key = "has a key that is too short to be one"
    case stamp = "has a stamp of a far future"
    case unreadable = "holds what cannot be decoded"
}

extension Message {
    /// How far ahead of the receiver's clock a stamp may be.
    ///
    /// Clocks are wrong by weeks at most, even on purpose. A stamp of another age would stay for
    /// ever: no later write could win over it, and hybrid clocks could not count on.
    public static let stampAheadMax: Nanoseconds = .seconds(100 * 366 * 86_400)

    /// What is wrong with the message in this cluster at this time; nil when nothing is.
    ///
    /// Decoding sees only shapes. The core indexes by the nodes and regions that messages name, and
    /// keeps their stamps, so hosts ask here before they pass a message on, and break the stream
    /// of one that is at fault. What a Raft leader proposed is not read again: it was checked where
    /// it came in.
    public func fault(
        from sender: NodeID,
        in layout: ClusterLayout,
        wall: WallTime
    ) -> MessageFault? {
        let ahead = wall.nanoseconds.addingReportingOverflow(Self.stampAheadMax)
        let check = MessageCheck(
            sender: sender,
            layout: layout,
            latest: ahead.overflow ? .max : ahead.partialValue
        )
        do throws(MessageFault) {
            try check.message(self)
            return nil
        } catch {
            return error
        }
    }
}

extension Node {
    /// Does what another node asks, if a node of the cluster can have asked it.
    mutating func receive(_ work: PartitionWork, _ partition: PartitionID, _ origin: WorkOrigin) {
        if self.fits(work, partition) {
            self.perform(work, on: partition, for: origin)
        } else {
            self.workFinished(origin, .failed)
        }
    }

    /// Whether writes that another node asks for are ones of this partition: what is proposed here
    /// is taken as it is from then on, by every replica.
    private func fits(_ work: PartitionWork, _ id: PartitionID) -> Bool {
        guard case .write(_, let writes, _) = work,
            let partition = self.groups[partition: id]?.partition
        else { return true }
        guard partition.descriptor.entriesOf == nil else { return false }
        return writes.allSatisfy { write in
            guard let key = try? ItemKey(validating: write.key, partition.descriptor.schema),
                partition.range.contains(key.bytes)
            else { return false }
            guard let image = write.image else { return true }
            guard let item = try? Item(validating: image) else { return false }
            return (try? ItemKey(partition.descriptor.schema, from: item)) == key
        }
    }
}

/// The checks of one message.
private struct MessageCheck {
    let sender: NodeID
    let layout: ClusterLayout
    /// The greatest time of a stamp.
    let latest: UInt64

    func message(_ message: Message) throws(MessageFault) {
        switch message {
        case .raft(_, let from, let to, let raft):
            try self.speaker(from)
            try self.node(to.node)
            if case .append(let append) = raft { try self.members(append.entries) }
        case .snapshotChunk(let chunk):
            try self.speaker(chunk.from)
            try self.node(chunk.to.node)
            try self.members(chunk.entries)
            try self.records(chunk.records)
        case .snapshotReceived(_, let from, _, _): try self.speaker(from)
        case .work(_, _, let work): try self.work(work)
        case .workDone(_, .page(_, let next, _)):
            if let next { try self.key(next) }
        case .partitionReport(_, let report):
            try self.region(report.destination)
            try self.stamp(report.joined)
        case .replicate(let batch):
            try self.node(batch.sourceNode)
            try self.region(batch.id.region)
            try self.stamp(batch.joined)
            try self.changes(batch.batch)
        case .replicated(let answer):
            try self.node(answer.leader)
            try self.region(answer.destination)
            try self.stamp(answer.joined)
        case .quorum(let post):
            try self.node(post.message.node)
            guard post.message.from != post.message.to else { throw .sender }
        case .globalTable(let notice): try self.notice(notice)
        case .globalTableAnswer(let answer): try self.answer(answer)
        case .trace(let mark):
            guard case .change(let source, _, _, let key) = mark.subject else { break }
            try self.node(source)
            try self.key(key)
        case .greeting, .greetingAcknowledged, .join, .welcome, .operation, .operationAnswer,
            .ask, .workDone, .catalogFence, .catalogFenced, .partitionReady, .partitionLost,
            .partitionEnded, .survive, .moveReport, .lineage, .heat, .capacity, .probe,
            .probeAnswer, .probeLoad, .clockReading:
            break
        }
    }

    private func speaker(_ replica: ReplicaID) throws(MessageFault) {
        guard replica.node == self.sender else { throw .sender }
    }

    private func node(_ id: NodeID) throws(MessageFault) {
        guard self.layout.contains(id) else { throw .node }
    }

    private func region(_ id: RegionID) throws(MessageFault) {
        guard Int(id.rank) < self.layout.regions.count else { throw .region }
    }

    private func key(_ bytes: [UInt8]) throws(MessageFault) {
        guard bytes.count >= ItemKey.bytesMin else { throw .key }
    }

    private func stamp(_ stamp: Stamp) throws(MessageFault) {
        try self.region(stamp.region)
        guard stamp.time <= self.latest else { throw .stamp }
    }

    private func version(_ version: VersionVector) throws(MessageFault) {
        try self.stamp(version.stamp)
        for other in version.others { try self.stamp(other) }
    }

    /// Members, like hints, may name nodes of a layout that is yet to come here.
    private func members(_ entries: [Entry]) throws(MessageFault) {
        for entry in entries where entry.kind == .configuration {
            guard (try? Configuration(payload: entry.payload)) != nil else { throw .unreadable }
        }
    }

    private func records(_ records: [SnapshotChunk.Record]) throws(MessageFault) {
        for record in records where record.space == Space.item.rawValue {
            guard let item = try? ItemRecord(record.value) else { throw .unreadable }
            try self.version(item.version)
        }
    }

    private func work(_ work: PartitionWork) throws(MessageFault) {
        switch work {
        case .read(let keys, _):
            for key in keys { try self.key(key) }
        case .page(let range, _):
            if let after = range.after { try self.key(after) }
        case .index(let batch):
            for change in batch.changes { try self.stamp(change.stamp) }
        case .transaction(.look(let keys, _)):
            for key in keys { try self.key(key) }
        case .transaction, .shards: break
        // Only the partition can tell, see ``Node/receive(_:_:_:)``.
        case .write, .bequest: break
        }
    }

    private func changes(_ bytes: [UInt8]) throws(MessageFault) {
        var reader = ByteReader(bytes)
        guard let batch = try? ChangeBatch(from: &reader) else { throw .unreadable }
        try self.region(batch.source)
        for change in batch.changes { try self.version(change.version) }
    }

    private func notice(_ notice: GlobalTableNotice) throws(MessageFault) {
        switch notice {
        case .inquiry(_, let from, _): try self.node(from)
        case .question(_, let from, _, let id):
            try self.node(from)
            try self.region(id.region)
        case .state(let from, let bytes):
            try self.node(from)
            try self.record(bytes)
        }
    }

    private func answer(_ answer: GlobalTableAnswer) throws(MessageFault) {
        switch answer {
        case .inquired, .present(_, nil): break
        case .present(_, let bytes?): try self.record(bytes)
        case .confirmed(_, let id, let region, let version, _):
            try self.region(id.region)
            try self.region(region)
            try self.version(version)
        case .absent(_, let id, let region, let listed):
            try self.region(id.region)
            try self.region(region)
            try self.stamp(listed)
        }
    }

    private func record(_ bytes: [UInt8]) throws(MessageFault) {
        guard let record = TableRecord(bytes) else { throw .unreadable }
        guard let global = record.global else { return }
        try self.region(global.id.region)
        try self.version(global.version)
        for voter in global.strong?.voters ?? [] { try self.region(voter) }
        for stamp in global.stamps { try self.stamp(stamp) }
        for replica in global.replicas {
            try self.region(replica.region)
            try self.region(replica.sponsor)
            try self.stamp(replica.joined)
        }
    }
}
