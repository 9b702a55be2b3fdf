import Journaling
import Primitives

/// Segments that say whatever an input wants, with checksums that hold.
///
/// The input is records: kind and detail in a byte each, group, index and term as varints, and a
/// block for the payload. Kinds that no record has give orders:
///
/// | kind | means |
/// |---|---|
/// | 0x00 | the block ends |
/// | 0x40 | the segment ends; its first turn is off by `index`, its last by `term` |
/// | 0x41 | the same with a seal, which tells of `group` entries |
/// | 0x80 + kind | a record of the segment's contents |
struct ForgedJournal {
    let files = MemorySegmentFiles()
    private var (number, firstTurn, turn) = (UInt64(1), UInt64(1), UInt64(0))
    private var (blocks, contents, records) = ([UInt8](), [UInt8](), [UInt8]())
    private var (sum, count) = (UInt64(0), UInt32(0))

    init(_ reader: inout ByteReader) throws {
        while !reader.isAtEnd {
            let (kind, detail) = try (reader.readU8(), reader.readU8())
            let numbers = try [reader.readVarint(), reader.readVarint(), reader.readVarint()]
            let payload = try reader.readSizedBytes()
            switch kind {
            case 0x00: self.endBlock()
            case 0x40, 0x41: try self.endSegment(numbers, isSealed: kind == 0x41)
            default: self.add(kind, detail, numbers, payload)
            }
        }
    }

    private mutating func add(_ kind: UInt8, _ detail: UInt8, _ numbers: [UInt64], _ rest: [UInt8])
    {
        let summed =
            Self.bytes([UInt32(rest.count)]) + Self.bytes(numbers) + [kind & 0x7F, detail] + rest
        let checksum = UInt32(truncatingIfNeeded: XXHash64.hash(summed))
        guard kind < 0x80 else { return self.contents += Self.bytes([checksum]) + summed }
        self.records += Self.bytes([checksum]) + summed
        self.sum = (self.sum ^ UInt64(checksum)) &* 0x9E37_79B1_85EB_CA87 &+ 1
        self.count += 1
    }

    private mutating func endBlock() {
        self.turn &+= 1
        let head =
            Self.bytes([self.number, self.turn])
            + Self.bytes([UInt32(self.records.count), self.count])
        let checksum = head.withUnsafeBytes { XXHash64.hash($0, seed: self.sum) }
        self.blocks += Self.bytes([checksum]) + head + self.records
        (self.records, self.sum, self.count) = ([], 0, 0)
    }

    private mutating func endSegment(_ numbers: [UInt64], isSealed: Bool) throws {
        func sector(_ fields: [UInt64]) -> [UInt8] {
            let bytes = Self.bytes(fields + [XXHash64.hash(Self.bytes(fields))])
            return bytes + [UInt8](repeating: 0, count: 512 - bytes.count)
        }
        self.turn &+= numbers[2]
        let owner = XXHash64.hash(Array("me".utf8))
        let head = [0x3130_676F_6C6F_7461, self.number, owner, self.firstTurn &+ numbers[1]]
        let start = UInt64(1_024 + self.blocks.count)
        let seal = [
            self.number, start, start + UInt64(self.contents.count), self.turn, numbers[0],
            XXHash64.hash(self.contents),
        ]
        let segment = sector(head) + sector(isSealed ? seal : []) + self.blocks + self.contents
        self.files.create(self.number, bytes: segment.count)
        try segment.withUnsafeBytes { try self.files.write(self.number, at: 0, $0) }
        (self.blocks, self.contents) = ([], [])
        (self.number, self.firstTurn) = (self.number + 1, self.turn &+ 1)
    }

    private static func bytes(_ numbers: [some FixedWidthInteger]) -> [UInt8] {
        numbers.map(\.littleEndian).withUnsafeBytes { Array($0) }
    }
}
