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
            writer.u8(1)
            writer.u64(sentAt.nanoseconds)
            writer.u64(boot)
        case .heartbeatResponse(let sentAt):
            writer.u8(2)
            writer.u64(sentAt.nanoseconds)
        case .clockReading(let at, let wall):
            writer.u8(100)
            writer.u64(at.nanoseconds)
            writer.u64(wall.nanoseconds)
        case .raft(let group, let from, let to, let message):
            writer.u8(3)
            writer.partition(group)
            writer.replica(from)
            writer.replica(to)
            message.encode(into: &writer)
        case .join(let boot):
            writer.u8(4)
            writer.u64(boot)
        case .joinResponse(let incarnation, let boot):
            writer.u8(5)
            writer.u32(incarnation)
            writer.u64(boot)
        case .snapshotChunk(let chunk):
            writer.u8(6)
            chunk.encode(into: &writer)
        case .snapshotReceived(let group, let from, let stream, let sequence):
            writer.u8(7)
            writer.partition(group)
            writer.replica(from)
            writer.varint(stream)
            writer.varint(sequence)
        case .trace(let context):
            writer.u8(110)
            context.encode(into: &writer)
        case .quorum(let envelope):
            writer.u8(70)
            envelope.encode(into: &writer)
        case .survive(let partition, let log):
            writer.u8(71)
            writer.partition(partition)
            writer.u64(log)
        case .partitionLoad(let report):
            writer.u8(40)
            report.encode(into: &writer)
        case .capacity(let update):
            writer.u8(41)
            update.encode(into: &writer)
        case .lineage(let report):
            writer.u8(30)
            report.encode(into: &writer)
        case .operation, .operationResponse, .work, .workDone, .catalogFence, .catalogFenced, .statementRequest:
            self.encodeWork(into: &writer)
        case .partitionReady, .partitionReport, .partitionLost, .partitionEnded, .moveReport,
            .replicate, .replicated, .globalTable, .globalTableResponse, .probe, .probeResponse,
            .probeLoad:
            self.encodeReplication(into: &writer)
        }
    }

    private func encodeWork(into writer: inout ByteWriter) {
        switch self {
        case .operation(let call, let request):
            writer.u8(8)
            writer.varint(call)
            writer.block(request)
        case .operationResponse(let call, let response):
            writer.u8(9)
            writer.varint(call)
            response.encode(into: &writer)
        case .work(let call, let partition, let work):
            writer.u8(10)
            writer.varint(call)
            writer.partition(partition)
            work.encode(into: &writer)
        case .workDone(let call, let result):
            writer.u8(11)
            writer.varint(call)
            result.encode(into: &writer)
        case .catalogFence(let call):
            writer.u8(12)
            writer.varint(call)
        case .catalogFenced(let call, let index):
            writer.u8(13)
            writer.varint(call)
            writer.optional(index) { $0.varint($1) }
        case .statementRequest(let call, let request):
            writer.u8(24)
            writer.varint(call)
            writer.block(request)
        default:
            preconditionFailure("not a message about work")
        }
    }

    private func encodeReplication(into writer: inout ByteWriter) {
        switch self {
        case .partitionReady(let table, let partition):
            writer.u8(14)
            writer.varint(table.number)
            writer.partition(partition)
        case .partitionReport(let table, let report):
            writer.u8(15)
            writer.varint(table.number)
            report.encode(into: &writer)
        case .partitionLost(let table, let partition):
            writer.u8(23)
            writer.varint(table.number)
            writer.partition(partition)
        case .partitionEnded(let partition):
            writer.u8(25)
            writer.partition(partition)
        case .moveReport(let partition, let since, let isDone):
            writer.u8(60)
            writer.partition(partition)
            writer.varint(since)
            writer.bool(isDone)
        case .replicate(let batch):
            writer.u8(16)
            batch.encode(into: &writer)
        case .replicated(let response):
            writer.u8(17)
            response.encode(into: &writer)
        case .globalTable(let notice):
            writer.u8(18)
            notice.encode(into: &writer)
        case .globalTableResponse(let response):
            writer.u8(19)
            response.encode(into: &writer)
        case .probe(let id, let sentAt):
            writer.u8(20)
            writer.u64(id)
            writer.u64(sentAt.nanoseconds)
        case .probeResponse(let id, let sentAt, let arrivedAt):
            writer.u8(21)
            writer.u64(id)
            writer.u64(sentAt.nanoseconds)
            writer.u64(arrivedAt.nanoseconds)
        case .probeLoad(let id, let sentAt, let padding):
            writer.u8(22)
            writer.u64(id)
            writer.u64(sentAt.nanoseconds)
            writer.block(padding)
        default:
            preconditionFailure("not a message between regions")
        }
    }

    /// Reads one message; trailing bytes are an error, because a frame holds exactly one.
    public init(decoding bytes: [UInt8], in range: Range<Int>) throws(DecodingError) {
        var reader = ByteReader(bytes, in: range)
        let kind = try reader.u8()
        switch kind {
        case 1: self = .heartbeat(sentAt: try reader.instant(), boot: try reader.u64())
        case 2: self = .heartbeatResponse(sentAt: try reader.instant())
        case 100: self = .clockReading(at: try reader.instant(), wall: try reader.time())
        case 3:
            let group = try reader.partition()
            let from = try reader.replica()
            let to = try reader.replica()
            self = .raft(group, from: from, to: to, try RaftMessage(decoding: &reader))
        case 4: self = .join(boot: try reader.u64())
        case 5: self = .joinResponse(incarnation: try reader.u32(), boot: try reader.u64())
        case 6: self = .snapshotChunk(try SnapshotChunk(decoding: &reader))
        case 7:
            self = .snapshotReceived(
                try reader.partition(),
                from: try reader.replica(),
                stream: try reader.varint(),
                sequence: try reader.varint()
            )
        case 110: self = .trace(try PeerTraceContext(decoding: &reader))
        case 70: self = .quorum(try QuorumEnvelope(decoding: &reader))
        case 71: self = .survive(try reader.partition(), log: try reader.u64())
        case 40: self = .partitionLoad(try PartitionLoadReport(decoding: &reader))
        case 41: self = .capacity(try CapacityUpdate(decoding: &reader))
        case 30: self = .lineage(try LineageReport(from: &reader))
        case 8...13, 24: try self.init(decodingWork: kind, &reader)
        case 14...23, 25, 60: try self.init(decodingReplication: kind, &reader)
        default: throw DecodingError(offset: range.lowerBound)
        }
        guard reader.isAtEnd else { throw DecodingError(offset: reader.offset) }
    }

    private init(decodingWork kind: UInt8, _ reader: inout ByteReader) throws(DecodingError) {
        let call = try reader.varint()
        switch kind {
        case 8: self = .operation(call: call, request: try reader.block())
        case 9: self = .operationResponse(call: call, try ForwardedResponse(decoding: &reader))
        case 10:
            let partition = try reader.partition()
            self = .work(call: call, partition, try PartitionWork(decoding: &reader))
        case 11: self = .workDone(call: call, try WorkResult(decoding: &reader))
        case 12: self = .catalogFence(call: call)
        case 24: self = .statementRequest(call: call, request: try reader.block())
        default: self = .catalogFenced(call: call, index: try reader.optionalVarint())
        }
    }

    private init(decodingReplication kind: UInt8, _ reader: inout ByteReader)
        throws(DecodingError)
    {
        switch kind {
        case 14: self = .partitionReady(TableID(try reader.varint()), try reader.partition())
        case 15:
            let table = TableID(try reader.varint())
            self = .partitionReport(table, try PartitionReport(decoding: &reader))
        case 16: self = .replicate(try ReplicationBatch(decoding: &reader))
        case 17: self = .replicated(try ReplicationResponse(decoding: &reader))
        case 18: self = .globalTable(try GlobalTableSyncRequest(decoding: &reader))
        case 19: self = .globalTableResponse(try GlobalTableSyncResponse(decoding: &reader))
        case 23: self = .partitionLost(TableID(try reader.varint()), try reader.partition())
        case 60:
            let partition = try reader.partition()
            self = .moveReport(partition, since: try reader.varint(), isDone: try reader.bool())
        case 25: self = .partitionEnded(try reader.partition())
        case 20: self = .probe(id: try reader.u64(), sentAt: try reader.instant())
        case 21:
            self = .probeResponse(
                id: try reader.u64(),
                sentAt: try reader.instant(),
                arrivedAt: try reader.instant()
            )
        default:
            self = .probeLoad(
                id: try reader.u64(),
                sentAt: try reader.instant(),
                padding: try reader.block()
            )
        }
    }
}
