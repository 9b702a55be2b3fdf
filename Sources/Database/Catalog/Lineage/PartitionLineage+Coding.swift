public import Primitives

/// The binary encoding of split and merge state, commands and reports.
extension PartitionLineage {
    func encode(into writer: inout ByteWriter) {
        for repartitions in [self.inFlight, self.history] {
            writer.writeList(repartitions) { $1.encode(into: &$0) }
        }
        writer.writeList(self.retired) { writer, retired in
            writer.writePartitionID(retired.id)
            writer.writeVarint(retired.table.number)
            retired.range.encode(into: &writer)
            writer.writeU64(retired.retiredAt.nanoseconds)
            writer.writeBool(retired.hasPendingIndexChanges)
            writer.writeBool(retired.hasUnreplicatedChanges)
            writer.writeVarints(retired.triggersDone)
        }
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        for _ in 0..<(try reader.readCount()) {
            self.inFlight.append(try Repartition(from: &reader))
        }
        for _ in 0..<(try reader.readCount()) {
            self.history.append(try Repartition(from: &reader))
        }
        for _ in 0..<(try reader.readCount()) {
            self.retired.append(
                RetiredPartition(
                    id: try reader.readPartitionID(),
                    table: TableID(try reader.readVarint()),
                    range: try KeyRange(from: &reader),
                    retiredAt: try reader.readWallTime(),
                    hasPendingIndexChanges: try reader.readBool(),
                    hasUnreplicatedChanges: try reader.readBool(),
                    triggersDone: try reader.readVarints()
                )
            )
        }
    }
}

extension Repartition {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.table.number)
        writer.writeVarints(self.parents.map(\.number))
        writer.writeVarints(self.children.map(\.number))
        self.range.encode(into: &writer)
        self.boundary.encode(into: &writer)
        writer.writeU8(self.cause.rawValue)
        writer.writeU8(self.phase.rawValue)
        writer.writeU64(self.beganAt.nanoseconds)
        writer.writeOptional(self.endedAt) { $0.writeU64($1.nanoseconds) }
    }

    fileprivate init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(
            table: TableID(try reader.readVarint()),
            parents: try reader.readVarints().map { PartitionID($0) },
            children: try reader.readVarints().map { PartitionID($0) },
            range: try KeyRange(from: &reader),
            boundary: try KeyBoundary(from: &reader),
            cause: try reader.readEnum(),
            phase: try reader.readEnum(),
            beganAt: try reader.readWallTime(),
            endedAt: try reader.readOptionalTime()
        )
        guard !self.parents.isEmpty, !self.children.isEmpty else {
            throw DecodingError(offset: reader.offset)
        }
    }
}

extension SplitMergeCommand {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .begin(.split(let partition, let boundary), let cause, let time):
            writer.writeLineageHeader(kind: 1, partition: partition)
            boundary.encode(into: &writer)
            writer.writeU8(cause.rawValue)
            writer.writeU64(time.nanoseconds)
        case .begin(.merge(let lower, let upper), let cause, let time):
            writer.writeLineageHeader(kind: 2, partition: lower)
            writer.writePartitionID(upper)
            writer.writeU8(cause.rawValue)
            writer.writeU64(time.nanoseconds)
        case .drain(let id): writer.writeLineageHeader(kind: 8, partition: id)
        case .close(let id): writer.writeLineageHeader(kind: 3, partition: id)
        case .finish(let id, let time):
            writer.writeLineageHeader(kind: 4, partition: id)
            writer.writeU64(time.nanoseconds)
        case .abandon(let id, let time):
            writer.writeLineageHeader(kind: 5, partition: id)
            writer.writeU64(time.nanoseconds)
        case .recordDelivery(let id, let discharge):
            writer.writeLineageHeader(kind: 6, partition: id)
            discharge.encode(into: &writer)
        case .forget(let id): writer.writeLineageHeader(kind: 7, partition: id)
        }
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        let (kind, id) = (try reader.readU8(), try reader.readPartitionID())
        switch kind {
        case 1:
            let split = RepartitionPlan.split(id, at: try KeyBoundary(from: &reader))
            self = .begin(split, try reader.readEnum(), at: try reader.readWallTime())
        case 2:
            let merge = RepartitionPlan.merge(id, try reader.readPartitionID())
            self = .begin(merge, try reader.readEnum(), at: try reader.readWallTime())
        case 3: self = .close(id)
        case 4: self = .finish(id, at: try reader.readWallTime())
        case 5: self = .abandon(id, at: try reader.readWallTime())
        case 6: self = .recordDelivery(id, try RetiredPartitionProgress(from: &reader))
        case 7: self = .forget(id)
        case 8: self = .drain(id)
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension ParentPartitionReport {
    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .parent(let parent, let repartition, let progress):
            writer.writeLineageHeader(kind: 1, partition: parent)
            writer.writePartitionID(repartition)
            writer.writeU8(progress.rawValue)
        case .retired(let id, let discharge, let remains):
            writer.writeLineageHeader(kind: 2, partition: id)
            discharge.encode(into: &writer)
            writer.writeU8(remains.rawValue)
        }
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        let (kind, id) = (try reader.readU8(), try reader.readPartitionID())
        switch kind {
        case 1: self = .parent(id, of: try reader.readPartitionID(), try reader.readEnum())
        case 2:
            self = .retired(id, try RetiredPartitionProgress(from: &reader), try reader.readEnum())
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension RetiredPartitionProgress {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.writeBool(self.indexes)
        writer.writeBool(self.regions)
        writer.writeVarints(self.triggers)
    }

    fileprivate init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(
            indexes: try reader.readBool(),
            regions: try reader.readBool(),
            triggers: try reader.readVarints()
        )
    }
}

extension ByteWriter {
    fileprivate mutating func writeLineageHeader(kind: UInt8, partition: PartitionID) {
        self.writeU8(kind)
        self.writePartitionID(partition)
    }

    mutating func writeVarints(_ numbers: [UInt64]) {
        self.writeList(numbers) { $0.writeVarint($1) }
    }
}

extension ByteReader {
    mutating func readVarints() throws(DecodingError) -> [UInt64] {
        try self.readList { reader throws(DecodingError) in try reader.readVarint() }
    }
}
