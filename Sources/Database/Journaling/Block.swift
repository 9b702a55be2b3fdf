import Primitives

/// What one turn adds to the journal: a head, then its records; all of it counts, or nothing.
///
/// ```
/// checksum u64 | segment u64 | turn u64 | length of the records u32 | their number u32
/// ```
///
/// The checksum covers the head and the checksums of the records, which cover the rest. A recycled
/// file still holds the blocks of a former segment; they name that one.
struct Block {
    static let headBytes = 32

    var segment: UInt64
    var turn: UInt64
    /// Where its records lie, in the buffer that the block was read from.
    var records: Range<Int>

    /// Reads the block at an offset; nil when there is none that is whole.
    init?(_ bytes: UnsafeRawBufferPointer, at start: Int) {
        guard start >= 0, start + Self.headBytes <= bytes.count else { return nil }
        self.segment = bytes.u64(at: start + 8)
        self.turn = bytes.u64(at: start + 16)
        let begin = start + Self.headBytes
        let end = begin + Int(bytes.u32(at: start + 24))
        guard end <= bytes.count else { return nil }
        self.records = begin..<end
        var sum: UInt64 = 0
        var count: UInt32 = 0
        var offset = begin
        while offset < end {
            guard let record = Record(bytes, at: offset), record.payload.upperBound <= end,
                record.isSound(bytes)
            else { return nil }
            sum = RecordBuffer.sum(sum, record.checksum)
            count += 1
            offset = record.payload.upperBound
        }
        let head = UnsafeRawBufferPointer(rebasing: bytes[start + 8..<begin])
        guard count == bytes.u32(at: start + 28),
            XXHash64.hash(head, seed: sum) == bytes.u64(at: start)
        else { return nil }
    }

    /// Completes the head of records that are to be written as a block.
    static func seal(_ records: inout RecordBuffer, segment: UInt64, turn: UInt64) {
        let length = UInt32(records.byteCount)
        let count = records.count
        let sum = records.sum
        records.withHead { head in
            head.storeBytes(of: segment.littleEndian, toByteOffset: 8, as: UInt64.self)
            head.storeBytes(of: turn.littleEndian, toByteOffset: 16, as: UInt64.self)
            head.storeBytes(of: length.littleEndian, toByteOffset: 24, as: UInt32.self)
            head.storeBytes(of: count.littleEndian, toByteOffset: 28, as: UInt32.self)
            let summed = UnsafeRawBufferPointer(rebasing: head[8..<Self.headBytes])
            let checksum = XXHash64.hash(summed, seed: sum)
            head.storeBytes(of: checksum.littleEndian, toByteOffset: 0, as: UInt64.self)
        }
    }
}
