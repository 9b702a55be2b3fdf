import Catalog
import GlobalReplication
public import Primitives
import Raft
import RaftGroups
import Throttling

/// Frames' payloads: one kind byte, then the fields in order of declaration.
extension Message {
    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .heartbeat(let sentAt, let boot):
            writer.writeU8(1)
            writer.writeU64(sentAt.nanoseconds)
            writer.writeU64(boot)
        case .heartbeatResponse(let sentAt):
            writer.writeU8(2)
            writer.writeU64(sentAt.nanoseconds)
        case .clockReading(let at, let wall):
            writer.writeU8(100)
            writer.writeU64(at.nanoseconds)
            writer.writeU64(wall.nanoseconds)
        case .raft(let group, let from, let to, let message):
            writer.writeU8(3)
            writer.writePartitionID(group)
            writer.writeReplicaID(from)
            writer.writeReplicaID(to)
            message.encode(into: &writer)
        case .join(let boot):
            writer.writeU8(4)
            writer.writeU64(boot)
        case .joinResponse(let incarnation, let boot):
            writer.writeU8(5)
            writer.writeU32(incarnation)
            writer.writeU64(boot)
        case .snapshotChunk(let chunk):
            writer.writeU8(6)
            chunk.encode(into: &writer)
        case .snapshotReceived(let group, let from, let stream, let sequence):
            writer.writeU8(7)
            writer.writePartitionID(group)
            writer.writeReplicaID(from)
            writer.writeVarint(stream)
            writer.writeVarint(sequence)
        case .trace(let context):
            writer.writeU8(110)
            context.encode(into: &writer)
        case .quorum(let envelope):
            writer.writeU8(70)
            envelope.encode(into: &writer)
        case .survive(let partition, let log):
            writer.writeU8(71)
            writer.writePartitionID(partition)
            writer.writeU64(log)
        case .partitionLoad(let report):
            writer.writeU8(40)
            report.encode(into: &writer)
        case .capacity(let update):
            writer.writeU8(41)
            update.encode(into: &writer)
        case .lineage(let report):
            writer.writeU8(30)
            report.encode(into: &writer)
        case .operation, .operationResponse, .work, .workDone, .catalogFence, .catalogFenced,
            .statementRequest:
            self.encodeRequestMessage(into: &writer)
        case .partitionReady, .partitionReport, .partitionLost, .partitionEnded, .moveReport,
            .replicate, .replicated, .globalTable, .globalTableResponse, .probe, .probeResponse,
            .probeLoad:
            self.encodeReplicationMessage(into: &writer)
        }
    }

    private func encodeRequestMessage(into writer: inout ByteWriter) {
        switch self {
        case .operation(let call, let request):
            writer.writeU8(8)
            writer.writeVarint(call)
            writer.writeSizedBytes(request)
        case .operationResponse(let call, let response):
            writer.writeU8(9)
            writer.writeVarint(call)
            response.encode(into: &writer)
        case .work(let call, let partition, let work):
            writer.writeU8(10)
            writer.writeVarint(call)
            writer.writePartitionID(partition)
            work.encode(into: &writer)
        case .workDone(let call, let result):
            writer.writeU8(11)
            writer.writeVarint(call)
            result.encode(into: &writer)
        case .catalogFence(let call):
            writer.writeU8(12)
            writer.writeVarint(call)
        case .catalogFenced(let call, let index):
            writer.writeU8(13)
            writer.writeVarint(call)
            writer.writeOptional(index) { $0.writeVarint($1) }
        case .statementRequest(let call, let request):
            writer.writeU8(24)
            writer.writeVarint(call)
            writer.writeSizedBytes(request)
        default:
            preconditionFailure("not a message about work")
        }
    }

    private func encodeReplicationMessage(into writer: inout ByteWriter) {
        switch self {
        case .partitionReady(let table, let partition):
            writer.writeU8(14)
            writer.writeVarint(table.number)
            writer.writePartitionID(partition)
        case .partitionReport(let table, let report):
            writer.writeU8(15)
            writer.writeVarint(table.number)
            report.encode(into: &writer)
        case .partitionLost(let table, let partition):
            writer.writeU8(23)
            writer.writeVarint(table.number)
            writer.writePartitionID(partition)
        case .partitionEnded(let partition):
            writer.writeU8(25)
            writer.writePartitionID(partition)
        case .moveReport(let partition, let since, let isDone):
            writer.writeU8(60)
            writer.writePartitionID(partition)
            writer.writeVarint(since)
            writer.writeBool(isDone)
        case .replicate(let batch):
            writer.writeU8(16)
            batch.encode(into: &writer)
        case .replicated(let response):
            writer.writeU8(17)
            response.encode(into: &writer)
        case .globalTable(let notice):
            writer.writeU8(18)
            notice.encode(into: &writer)
        case .globalTableResponse(let response):
            writer.writeU8(19)
            response.encode(into: &writer)
        case .probe(let id, let sentAt):
            writer.writeU8(20)
            writer.writeU64(id)
            writer.writeU64(sentAt.nanoseconds)
        case .probeResponse(let id, let sentAt, let arrivedAt):
            writer.writeU8(21)
            writer.writeU64(id)
            writer.writeU64(sentAt.nanoseconds)
            writer.writeU64(arrivedAt.nanoseconds)
        case .probeLoad(let id, let sentAt, let padding):
            writer.writeU8(22)
            writer.writeU64(id)
            writer.writeU64(sentAt.nanoseconds)
            writer.writeSizedBytes(padding)
        default:
            preconditionFailure("not a message between regions")
        }
    }

    /// Reads one message; trailing bytes are an error, because a frame holds exactly one.
    public init(decoding bytes: [UInt8], in range: Range<Int>) throws(DecodingError) {
        var reader = ByteReader(bytes, in: range)
        let kind = try reader.readU8()
        switch kind {
        case 1: self = .heartbeat(sentAt: try reader.readInstant(), boot: try reader.readU64())
        case 2: self = .heartbeatResponse(sentAt: try reader.readInstant())
        case 100:
            self = .clockReading(at: try reader.readInstant(), wall: try reader.readWallTime())
        case 3:
            let group = try reader.readPartitionID()
            let from = try reader.readReplicaID()
            let to = try reader.readReplicaID()
            self = .raft(group, from: from, to: to, try RaftMessage(decoding: &reader))
        case 4: self = .join(boot: try reader.readU64())
        case 5: self = .joinResponse(incarnation: try reader.readU32(), boot: try reader.readU64())
        case 6: self = .snapshotChunk(try SnapshotChunk(decoding: &reader))
        case 7:
            self = .snapshotReceived(
                try reader.readPartitionID(),
                from: try reader.readReplicaID(),
                stream: try reader.readVarint(),
                sequence: try reader.readVarint()
            )
        case 110: self = .trace(try PeerTraceContext(decoding: &reader))
        case 70: self = .quorum(try QuorumMessageEnvelope(decoding: &reader))
        case 71: self = .survive(try reader.readPartitionID(), log: try reader.readU64())
        case 40: self = .partitionLoad(try PartitionLoadReport(decoding: &reader))
        case 41: self = .capacity(try TokenBucketSyncMessage(decoding: &reader))
        case 30: self = .lineage(try ParentPartitionReport(from: &reader))
        case 8...13, 24: try self.init(decodingWork: kind, &reader)
        case 14...23, 25, 60: try self.init(decodingReplication: kind, &reader)
        default: throw DecodingError(offset: range.lowerBound)
        }
        guard reader.isAtEnd else { throw DecodingError(offset: reader.offset) }
    }

    private init(decodingWork kind: UInt8, _ reader: inout ByteReader) throws(DecodingError) {
        let call = try reader.readVarint()
        switch kind {
        case 8: self = .operation(call: call, request: try reader.readSizedBytes())
        case 9: self = .operationResponse(call: call, try ForwardedResponse(decoding: &reader))
        case 10:
            let partition = try reader.readPartitionID()
            self = .work(call: call, partition, try PartitionRequest(decoding: &reader))
        case 11: self = .workDone(call: call, try PartitionRequestResult(decoding: &reader))
        case 12: self = .catalogFence(call: call)
        case 24: self = .statementRequest(call: call, request: try reader.readSizedBytes())
        default: self = .catalogFenced(call: call, index: try reader.readOptionalVarint())
        }
    }

    private init(decodingReplication kind: UInt8, _ reader: inout ByteReader)
        throws(DecodingError)
    {
        switch kind {
        case 14:
            self = .partitionReady(TableID(try reader.readVarint()), try reader.readPartitionID())
        case 15:
            let table = TableID(try reader.readVarint())
            self = .partitionReport(table, try PartitionProgressReport(decoding: &reader))
        case 16: self = .replicate(try ReplicationBatch(decoding: &reader))
        case 17: self = .replicated(try ReplicationResponse(decoding: &reader))
        case 18: self = .globalTable(try GlobalTableSyncRequest(decoding: &reader))
        case 19: self = .globalTableResponse(try GlobalTableSyncResponse(decoding: &reader))
        case 23:
            self = .partitionLost(TableID(try reader.readVarint()), try reader.readPartitionID())
        case 60:
            let partition = try reader.readPartitionID()
            self = .moveReport(
                partition,
                since: try reader.readVarint(),
                isDone: try reader.readBool()
            )
        case 25: self = .partitionEnded(try reader.readPartitionID())
        case 20: self = .probe(id: try reader.readU64(), sentAt: try reader.readInstant())
        case 21:
            self = .probeResponse(
                id: try reader.readU64(),
                sentAt: try reader.readInstant(),
                arrivedAt: try reader.readInstant()
            )
        default:
            self = .probeLoad(
                id: try reader.readU64(),
                sentAt: try reader.readInstant(),
                padding: try reader.readSizedBytes()
            )
        }
    }
}
