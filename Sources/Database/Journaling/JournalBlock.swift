import Primitives

/// The records of one turn, written to the journal atomically after a header.
///
/// ```
/// checksum u64 | segment u64 | turn u64 | records' length u32 | record count u32
/// ```
///
/// The checksum covers the header and the records' own checksums. The segment number distinguishes
/// new blocks from stale ones in a recycled file.
struct JournalBlock {
    static let headerBytes = 32

    var segment: UInt64
    var turn: UInt64
    /// The byte range of the records in the buffer that the block was read from.
    var records: Range<Int>

    /// Reads the block at an offset, or returns nil if it is truncated or fails its checksum.
    init?(_ bytes: UnsafeRawBufferPointer, at start: Int) {
        guard start >= 0, start + Self.headerBytes <= bytes.count else { return nil }
        self.segment = bytes.loadUInt64(at: start + 8)
        self.turn = bytes.loadUInt64(at: start + 16)
        let begin = start + Self.headerBytes
        let end = begin + Int(bytes.loadUInt32(at: start + 24))
        guard end <= bytes.count else { return nil }
        self.records = begin..<end
        var sum: UInt64 = 0
        var count: UInt32 = 0
        var offset = begin
        while offset < end {
            guard let record = JournalRecord(bytes, at: offset), record.payload.upperBound <= end,
                record.hasValidChecksum(bytes)
            else { return nil }
            sum = JournalRecordBuffer.combineChecksums(sum, record.checksum)
            count += 1
            offset = record.payload.upperBound
        }
        let head = UnsafeRawBufferPointer(rebasing: bytes[start + 8..<begin])
        guard count == bytes.loadUInt32(at: start + 28),
            XXHash64.hash(head, seed: sum) == bytes.loadUInt64(at: start)
        else { return nil }
    }

    /// Fills in the block header that is reserved at the front of `records`.
    static func writeHeader(into records: inout JournalRecordBuffer, segment: UInt64, turn: UInt64)
    {
        let length = UInt32(records.byteCount)
        let count = records.count
        let sum = records.sum
        records.withMutableHeaderBytes { head in
            head.storeBytes(of: segment.littleEndian, toByteOffset: 8, as: UInt64.self)
            head.storeBytes(of: turn.littleEndian, toByteOffset: 16, as: UInt64.self)
            head.storeBytes(of: length.littleEndian, toByteOffset: 24, as: UInt32.self)
            head.storeBytes(of: count.littleEndian, toByteOffset: 28, as: UInt32.self)
            let summed = UnsafeRawBufferPointer(rebasing: head[8..<Self.headerBytes])
            let checksum = XXHash64.hash(summed, seed: sum)
            head.storeBytes(of: checksum.littleEndian, toByteOffset: 0, as: UInt64.self)
        }
    }
}
