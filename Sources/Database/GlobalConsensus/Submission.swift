public import Primitives

/// What a region wants in the shared log; with a time it is the payload of an entry.
public struct Submission: Equatable, Sendable {
    public enum Content: Equatable, Sendable {
        /// Nothing: who has applied it has all that was acknowledged before it was asked for.
        case fence
        /// Requests that every region carries out, one for each key.
        case writes(keys: [[UInt8]], body: [UInt8])
        /// The table goes on in one region: no later entry has any effect.
        case end
        /// Its region is to keep the table, unless the log has named another than `inPlaceOf`.
        case survive(inPlaceOf: RegionID?)

        var keys: [[UInt8]] { if case .writes(let keys, _) = self { keys } else { [] } }
        var bytes: Int { if case .writes(_, let body) = self { body.count } else { 0 } }
    }

    /// Orders the submissions of one region.
    struct Number: Comparable, Sendable {
        /// Of the voter that made it; a region's later ones have greater epochs.
        var epoch: UInt64
        var count: UInt64

        static func < (lhs: Self, rhs: Self) -> Bool {
            (lhs.epoch, lhs.count) < (rhs.epoch, rhs.count)
        }
    }

    public let origin: RegionID
    let number: Number
    /// Of the stamp of its first write, given by the log's leader; times rise along the log.
    public internal(set) var time: UInt64 = 0
    /// The machine's time, free of clock faults, at which the log's leader appended the entry.
    ///
    /// Archives use it as the restore time of the writes. It follows the other fields of the
    /// payload, where earlier versions ignore it; their entries have none.
    public internal(set) var appendedAt: WallTime?
    public let content: Content

    /// The time of its last write.
    var lastTime: UInt64 { self.time &+ UInt64(max(1, self.content.keys.count) - 1) }
}

extension Submission {
    var payload: [UInt8] {
        var writer = ByteWriter(reserving: 128 + self.content.bytes)
        self.encode(into: &writer)
        if let time = self.appendedAt { writer.u64(time.nanoseconds) }
        return writer.bytes
    }

    /// Nil for an entry of consensus' own, which is empty.
    init?(payload: [UInt8]) {
        var reader = ByteReader(payload)
        try? self.init(decoding: &reader)
        if !reader.isAtEnd { self.appendedAt = try? reader.time() }
    }

    func encode(into writer: inout ByteWriter) {
        writer.u8(self.origin.rank)
        writer.varint(self.number.epoch)
        writer.varint(self.number.count)
        writer.u64(self.time)
        switch self.content {
        case .fence: writer.u8(1)
        case .end: writer.u8(2)
        case .writes(let keys, let body):
            writer.u8(3)
            writer.varint(UInt64(keys.count))
            for key in keys { writer.block(key) }
            writer.block(body)
        case .survive(let lost):
            writer.u8(4)
            writer.optional(lost) { $0.u8($1.rank) }
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.origin = RegionID(try reader.u8())
        self.number = Number(epoch: try reader.varint(), count: try reader.varint())
        self.time = try reader.u64()
        switch try reader.u8() {
        case 1: self.content = .fence
        case 2: self.content = .end
        case 3:
            var keys: [[UInt8]] = []
            for _ in 0..<(try reader.count()) { keys.append(try reader.block()) }
            self.content = .writes(keys: keys, body: try reader.block())
        case 4:
            let lost = try reader.bool() ? RegionID(try reader.u8()) : nil
            self.content = .survive(inPlaceOf: lost)
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

/// Why a request has no entry that is applied here.
public enum Rejection: UInt8, Equatable, Sendable {
    /// Another region's write of the item was under way; it has no effect.
    case conflict
    /// Too much waits; it has no effect.
    case overloaded
    /// No quorum could be asked; it has no effect.
    case unavailable
    /// It was sent, and may take effect at any later time.
    case unknown
}
