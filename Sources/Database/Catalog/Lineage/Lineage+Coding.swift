public import Primitives

/// The bytes of what the catalog keeps of splits and merges, and of what is said about them.
extension Lineage {
    func encode(into writer: inout ByteWriter) {
        for successions in [self.underWay, self.history] {
            writer.list(successions) { $1.encode(into: &$0) }
        }
        writer.list(self.retired) { writer, retired in
            writer.partition(retired.id)
            writer.varint(retired.home.number)
            retired.range.encode(into: &writer)
            writer.u64(retired.retiredAt.nanoseconds)
            writer.bool(retired.owesIndexes)
            writer.bool(retired.owesRegions)
            writer.numbers(retired.triggersDone)
        }
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        for _ in 0..<(try reader.count()) { self.underWay.append(try Succession(from: &reader)) }
        for _ in 0..<(try reader.count()) { self.history.append(try Succession(from: &reader)) }
        for _ in 0..<(try reader.count()) {
            self.retired.append(
                RetiredPartition(
                    id: try reader.partition(),
                    home: TableID(try reader.varint()),
                    range: try KeyRange(from: &reader),
                    retiredAt: try reader.time(),
                    owesIndexes: try reader.bool(),
                    owesRegions: try reader.bool(),
                    triggersDone: try reader.numbers()
                )
            )
        }
    }
}

extension Succession {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.varint(self.home.number)
        writer.numbers(self.parents.map(\.number))
        writer.numbers(self.heirs.map(\.number))
        self.range.encode(into: &writer)
        self.boundary.encode(into: &writer)
        writer.u8(self.cause.rawValue)
        writer.u8(self.phase.rawValue)
        writer.u64(self.beganAt.nanoseconds)
        writer.optional(self.endedAt) { $0.u64($1.nanoseconds) }
    }

    fileprivate init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(
            home: TableID(try reader.varint()),
            parents: try reader.numbers().map { PartitionID($0) },
            heirs: try reader.numbers().map { PartitionID($0) },
            range: try KeyRange(from: &reader),
            boundary: try KeyBoundary(from: &reader),
            cause: try reader.choice(),
            phase: try reader.choice(),
            beganAt: try reader.time(),
            endedAt: try reader.optionalTime()
        )
        guard !self.parents.isEmpty, !self.heirs.isEmpty else {
            throw DecodingError(offset: reader.offset)
        }
    }
}

extension LineageCommand {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .begin(.split(let partition, let boundary), let cause, let time):
            writer.begin(1, partition)
            boundary.encode(into: &writer)
            writer.u8(cause.rawValue)
            writer.u64(time.nanoseconds)
        case .begin(.merge(let lower, let upper), let cause, let time):
            writer.begin(2, lower)
            writer.partition(upper)
            writer.u8(cause.rawValue)
            writer.u64(time.nanoseconds)
        case .drain(let id): writer.begin(8, id)
        case .close(let id): writer.begin(3, id)
        case .finish(let id, let time):
            writer.begin(4, id)
            writer.u64(time.nanoseconds)
        case .abandon(let id, let time):
            writer.begin(5, id)
            writer.u64(time.nanoseconds)
        case .discharge(let id, let discharge):
            writer.begin(6, id)
            discharge.encode(into: &writer)
        case .forget(let id): writer.begin(7, id)
        }
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        let (kind, id) = (try reader.u8(), try reader.partition())
        switch kind {
        case 1:
            let split = Reshaping.split(id, at: try KeyBoundary(from: &reader))
            self = .begin(split, try reader.choice(), at: try reader.time())
        case 2:
            let merge = Reshaping.merge(id, try reader.partition())
            self = .begin(merge, try reader.choice(), at: try reader.time())
        case 3: self = .close(id)
        case 4: self = .finish(id, at: try reader.time())
        case 5: self = .abandon(id, at: try reader.time())
        case 6: self = .discharge(id, try Discharge(from: &reader))
        case 7: self = .forget(id)
        case 8: self = .drain(id)
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension LineageReport {
    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .parent(let parent, let succession, let progress):
            writer.begin(1, parent)
            writer.partition(succession)
            writer.u8(progress.rawValue)
        case .retired(let id, let discharge, let remains):
            writer.begin(2, id)
            discharge.encode(into: &writer)
            writer.u8(remains.rawValue)
        }
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        let (kind, id) = (try reader.u8(), try reader.partition())
        switch kind {
        case 1: self = .parent(id, of: try reader.partition(), try reader.choice())
        case 2: self = .retired(id, try Discharge(from: &reader), try reader.choice())
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension Discharge {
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
    fileprivate mutating func begin(_ kind: UInt8, _ partition: PartitionID) {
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
