import Primitives

extension SharedLog {
    /// The flag in the stage byte that marks a following survivor, since format 16.
    private static let hasSurvivor: UInt8 = 0x80

    func encode(into writer: inout ByteWriter) {
        writer.u8(self.stage.rawValue | (self.survivor == nil ? 0 : Self.hasSurvivor))
        if let survivor { writer.u8(survivor.rank) }
        writer.u64(self.id)
        writer.varint(self.catalog)
        writer.varint(self.term)
        writer.vote(self.vote)
        writer.position(self.base)
        writer.position(self.last)
        writer.varint(self.applied)
        writer.u64(self.latest)
        writer.u64(self.written)
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        let first = try reader.u8()
        guard let stage = Stage(rawValue: first & ~Self.hasSurvivor) else {
            throw DecodingError(offset: 0)
        }
        self.stage = stage
        if first & Self.hasSurvivor != 0 { self.survivor = RegionID(try reader.u8()) }
        self.id = try reader.u64()
        self.catalog = try reader.varint()
        self.term = try reader.varint()
        self.vote = try reader.vote()
        self.base = try reader.position()
        self.last = try reader.position()
        self.applied = try reader.varint()
        self.latest = try reader.u64()
        self.written = try reader.u64()
    }
}

extension SharedLog.Entry {
    func encode(into writer: inout ByteWriter) {
        writer.varint(self.term)
        writer.block(self.payload)
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(term: try reader.varint(), payload: try reader.block())
    }
}

extension SharedLogCommand {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .opened(let id, let catalog):
            writer.u8(1)
            writer.u64(id)
            writer.varint(catalog)
        case .voted(let term, let vote):
            writer.u8(2)
            writer.varint(term)
            writer.vote(vote)
        case .appended(let first, let entries, let latest):
            writer.u8(3)
            writer.varint(first)
            writer.varint(UInt64(entries.count))
            for entry in entries { entry.encode(into: &writer) }
            writer.u64(latest)
        case .advanced(let applied, let base):
            writer.u8(4)
            writer.varint(applied)
            writer.position(base)
        case .ended(let index):
            writer.u8(5)
            writer.varint(index)
        case .closed(let catalog):
            writer.u8(6)
            writer.varint(catalog)
        case .survivorChosen(let region, let index):
            writer.u8(7)
            writer.u8(region.rank)
            writer.varint(index)
        }
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        switch try reader.u8() {
        case 1: self = .opened(id: try reader.u64(), catalog: try reader.varint())
        case 2: self = .voted(term: try reader.varint(), try reader.vote())
        case 3:
            let first = try reader.varint()
            var entries: [SharedLog.Entry] = []
            for _ in 0..<(try reader.count()) { entries.append(try .init(from: &reader)) }
            self = .appended(from: first, entries, latest: try reader.u64())
        case 4: self = .advanced(applied: try reader.varint(), base: try reader.position())
        case 5: self = .ended(at: try reader.varint())
        case 6: self = .closed(catalog: try reader.varint())
        case 7: self = .survivorChosen(survivor: RegionID(try reader.u8()), at: try reader.varint())
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension ByteWriter {
    fileprivate mutating func vote(_ region: RegionID?) { self.optional(region) { $0.u8($1.rank) } }

    fileprivate mutating func position(_ position: SharedLog.Position) {
        self.varint(position.index)
        self.varint(position.term)
    }
}

extension ByteReader {
    fileprivate mutating func vote() throws(DecodingError) -> RegionID? {
        try self.bool() ? RegionID(try self.u8()) : nil
    }

    fileprivate mutating func position() throws(DecodingError) -> SharedLog.Position {
        .init(index: try self.varint(), term: try self.varint())
    }
}
