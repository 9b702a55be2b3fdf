public import Primitives

/// The binary encoding of split and merge state, commands and reports.
extension Lineage {
    func encode(into writer: inout ByteWriter) {
        for repartitions in [self.inFlight, self.history] {
            writer.list(repartitions) { $1.encode(into: &$0) }
        }
        writer.list(self.retired) { writer, retired in
            writer.partition(retired.id)
            writer.varint(retired.table.number)
            retired.range.encode(into: &writer)
            writer.u64(retired.retiredAt.nanoseconds)
            writer.bool(retired.hasPendingIndexChanges)
            writer.bool(retired.hasUnreplicatedChanges)
            writer.numbers(retired.triggersDone)
        }
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        for _ in 0..<(try reader.count()) { self.inFlight.append(try Repartition(from: &reader)) }
        for _ in 0..<(try reader.count()) { self.history.append(try Repartition(from: &reader)) }
        for _ in 0..<(try reader.count()) {
            self.retired.append(
                RetiredPartition(
                    id: try reader.partition(),
                    table: TableID(try reader.varint()),
                    range: try KeyRange(from: &reader),
                    retiredAt: try reader.time(),
                    hasPendingIndexChanges: try reader.bool(),
                    hasUnreplicatedChanges: try reader.bool(),
                    triggersDone: try reader.numbers()
                )
            )
        }
    }
}

extension Repartition {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.varint(self.table.number)
        writer.numbers(self.parents.map(\.number))
        writer.numbers(self.children.map(\.number))
        self.range.encode(into: &writer)
        self.boundary.encode(into: &writer)
        writer.u8(self.cause.rawValue)
        writer.u8(self.phase.rawValue)
        writer.u64(self.beganAt.nanoseconds)
        writer.optional(self.endedAt) { $0.u64($1.nanoseconds) }
    }

    fileprivate init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(
            table: TableID(try reader.varint()),
            parents: try reader.numbers().map { PartitionID($0) },
            children: try reader.numbers().map { PartitionID($0) },
            range: try KeyRange(from: &reader),
            boundary: try KeyBoundary(from: &reader),
            cause: try reader.enumCase(),
            phase: try reader.enumCase(),
            beganAt: try reader.time(),
            endedAt: try reader.optionalTime()
        )
        guard !self.parents.isEmpty, !self.children.isEmpty else {
            throw DecodingError(offset: reader.offset)
        }
    }
}

extension LineageCommand {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .begin(.split(let partition, let boundary), let cause, let time):
            writer.lineageHeader(kind: 1, partition: partition)
            boundary.encode(into: &writer)
            writer.u8(cause.rawValue)
            writer.u64(time.nanoseconds)
        case .begin(.merge(let lower, let upper), let cause, let time):
            writer.lineageHeader(kind: 2, partition: lower)
            writer.partition(upper)
            writer.u8(cause.rawValue)
            writer.u64(time.nanoseconds)
        case .drain(let id): writer.lineageHeader(kind: 8, partition: id)
        case .close(let id): writer.lineageHeader(kind: 3, partition: id)
        case .finish(let id, let time):
            writer.lineageHeader(kind: 4, partition: id)
            writer.u64(time.nanoseconds)
        case .abandon(let id, let time):
            writer.lineageHeader(kind: 5, partition: id)
            writer.u64(time.nanoseconds)
        case .recordDelivery(let id, let discharge):
            writer.lineageHeader(kind: 6, partition: id)
            discharge.encode(into: &writer)
        case .forget(let id): writer.lineageHeader(kind: 7, partition: id)
        }
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        let (kind, id) = (try reader.u8(), try reader.partition())
        switch kind {
        case 1:
            let split = RepartitionPlan.split(id, at: try KeyBoundary(from: &reader))
            self = .begin(split, try reader.enumCase(), at: try reader.time())
        case 2:
            let merge = RepartitionPlan.merge(id, try reader.partition())
            self = .begin(merge, try reader.enumCase(), at: try reader.time())
        case 3: self = .close(id)
        case 4: self = .finish(id, at: try reader.time())
        case 5: self = .abandon(id, at: try reader.time())
        case 6: self = .recordDelivery(id, try RetiredDeliveryStatus(from: &reader))
        case 7: self = .forget(id)
        case 8: self = .drain(id)
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension LineageReport {
    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .parent(let parent, let repartition, let progress):
            writer.lineageHeader(kind: 1, partition: parent)
            writer.partition(repartition)
            writer.u8(progress.rawValue)
        case .retired(let id, let discharge, let remains):
            writer.lineageHeader(kind: 2, partition: id)
            discharge.encode(into: &writer)
            writer.u8(remains.rawValue)
        }
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        let (kind, id) = (try reader.u8(), try reader.partition())
        switch kind {
        case 1: self = .parent(id, of: try reader.partition(), try reader.enumCase())
        case 2: self = .retired(id, try RetiredDeliveryStatus(from: &reader), try reader.enumCase())
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension RetiredDeliveryStatus {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.bool(self.indexes)
        writer.bool(self.regions)
        writer.numbers(self.triggers)
    }

    fileprivate init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(
            indexes: try reader.bool(),
            regions: try reader.bool(),
            triggers: try reader.numbers()
        )
    }
}

extension ByteWriter {
    fileprivate mutating func lineageHeader(kind: UInt8, partition: PartitionID) {
        self.u8(kind)
        self.partition(partition)
    }

    mutating func numbers(_ numbers: [UInt64]) { self.list(numbers) { $0.varint($1) } }
}

extension ByteReader {
    mutating func numbers() throws(DecodingError) -> [UInt64] {
        try self.list { reader throws(DecodingError) in try reader.varint() }
    }
}
