import Primitives
import Raft

/// The type of a journal record.
enum JournalRecordKind: UInt8 {
    /// A Raft log entry, which replaces any entries from its index onward.
    case entry = 1
    /// An entry that compaction copied from an older segment.
    case moved = 2
    /// Truncates the log through this index and term.
    case base = 3
    /// The replica's term and its vote in that term.
    case vote = 4
    /// The group's configuration as of this index.
    case members = 5
    /// The group's applied index.
    case applied = 6
    /// Discards the log and restarts it after this index and term, keeping the vote.
    case restarted = 7
    /// Starts (detail 1) or completes (detail 0) a snapshot install; the replica is unusable in
    /// between.
    case installing = 8
    /// Deletes the group.
    case removed = 9
    /// A full copy of the group's ``RaftGroupMetadata``.
    case metadata = 10
    /// Direct writes to the item store, without a Raft entry.
    case put = 11
    case deleteRange = 12
    /// In a segment index, the offsets of consecutive entries of one term.
    case offsets = 13
}

/// A journal record: a fixed-size header followed by the payload.
///
/// ```
/// checksum u32 | payload length u32 | group u64 | index u64 | term u64 | kind u8 | detail u8
/// ```
struct JournalRecord {
    static let headerBytes = 34

    var checksum: UInt32
    var kind: JournalRecordKind
    var detail: UInt8
    var group: PartitionID
    var index: UInt64
    var term: UInt64
    /// The byte range of the payload in the buffer that the record was read from.
    var payload: Range<Int>

    /// Parses the record at an offset without verifying its checksum; nil if truncated or of
    /// unknown kind.
    init?(_ bytes: UnsafeRawBufferPointer, at start: Int) {
        guard start + Self.headerBytes <= bytes.count else { return nil }
        let begin = start + Self.headerBytes
        let end = begin + Int(bytes.loadUInt32(at: start + 4))
        guard end <= bytes.count, let kind = JournalRecordKind(rawValue: bytes[start + 32]) else {
            return nil
        }
        self.checksum = bytes.loadUInt32(at: start)
        self.kind = kind
        self.detail = bytes[start + 33]
        self.group = PartitionID(bytes.loadUInt64(at: start + 8))
        self.index = bytes.loadUInt64(at: start + 16)
        self.term = bytes.loadUInt64(at: start + 24)
        self.payload = begin..<end
    }

    /// Returns the total length of the record at an offset, or nil if its header is truncated.
    static func length(_ bytes: UnsafeRawBufferPointer, at start: Int) -> Int? {
        guard start + self.headerBytes <= bytes.count else { return nil }
        return self.headerBytes + Int(bytes.loadUInt32(at: start + 4))
    }

    func hasValidChecksum(_ bytes: UnsafeRawBufferPointer) -> Bool {
        let start = self.payload.lowerBound - Self.headerBytes
        return Self.checksum(of: bytes, from: start, to: self.payload.upperBound) == self.checksum
    }

    func payloadBytes(in buffer: UnsafeRawBufferPointer) -> [UInt8] {
        Array(UnsafeRawBufferPointer(rebasing: buffer[self.payload]))
    }

    /// Computes the checksum of a record's bytes after the checksum field.
    fileprivate static func checksum(
        of bytes: UnsafeRawBufferPointer,
        from start: Int,
        to end: Int
    ) -> UInt32 {
        let summed = UnsafeRawBufferPointer(rebasing: bytes[start + 4..<end])
        return UInt32(truncatingIfNeeded: XXHash64.hash(summed))
    }
}

/// Accumulates records in their on-disk encoding.
struct JournalRecordBuffer {
    private static let blankHeader = [UInt8](repeating: 0, count: JournalRecord.headerBytes)
    /// The capacity above which ``clear()`` frees the buffer.
    private static let retainedBytesMax = 4 << 20

    /// The space reserved for a block header, followed by the records.
    private(set) var bytes: [UInt8]
    private(set) var count: UInt32 = 0
    /// An order-dependent combination of the records' checksums.
    private(set) var sum: UInt64 = 0
    private let start: Int

    /// - Parameter start: the bytes kept free before the first record.
    init(reservingHeader start: Int = 0) {
        self.start = start
        self.bytes = [UInt8](repeating: 0, count: start)
    }

    var isEmpty: Bool { self.count == 0 }
    /// The size of the records, excluding the reserved header.
    var byteCount: Int { self.bytes.count - self.start }

    mutating func appendRecord(
        _ kind: JournalRecordKind,
        detail: UInt8 = 0,
        _ group: PartitionID,
        index: UInt64 = 0,
        term: UInt64 = 0,
        _ payload: [UInt8] = []
    ) {
        let start = self.bytes.count
        // Appending the arrays themselves would retain and release each.
        Self.blankHeader.withUnsafeBufferPointer { self.bytes.append(contentsOf: $0) }
        if !payload.isEmpty {
            payload.withUnsafeBufferPointer { self.bytes.append(contentsOf: $0) }
        }
        let checksum = self.bytes.withUnsafeMutableBytes { raw in
            func storeInteger<Value: FixedWidthInteger>(_ value: Value, _ offset: Int) {
                raw.storeBytes(of: value.littleEndian, toByteOffset: start + offset, as: Value.self)
            }
            storeInteger(UInt32(payload.count), 4)
            storeInteger(group.number, 8)
            storeInteger(index, 16)
            storeInteger(term, 24)
            raw[start + 32] = kind.rawValue
            raw[start + 33] = detail
            let checksum = JournalRecord.checksum(
                of: UnsafeRawBufferPointer(raw),
                from: start,
                to: raw.count
            )
            storeInteger(checksum, 0)
            return checksum
        }
        self.sum = Self.combineChecksums(self.sum, checksum)
        self.count += 1
    }

    mutating func appendEntries(
        _ kind: JournalRecordKind,
        _ entries: [Entry],
        of group: PartitionID
    ) {
        for entry in entries {
            let (index, term) = (entry.index.value, entry.term.value)
            self.appendRecord(
                kind,
                detail: entry.kind.rawValue,
                group,
                index: index,
                term: term,
                entry.payload
            )
        }
    }

    /// Calls `write` with the space reserved for the header.
    mutating func withMutableHeaderBytes(_ write: (UnsafeMutableRawBufferPointer) -> Void) {
        self.bytes.withUnsafeMutableBytes {
            write(UnsafeMutableRawBufferPointer(rebasing: $0[..<self.start]))
        }
    }

    mutating func clear() {
        if self.bytes.capacity > Self.retainedBytesMax {
            self.bytes = [UInt8](repeating: 0, count: self.start)
        } else {
            self.bytes.removeSubrange(self.start...)
        }
        self.count = 0
        self.sum = 0
    }

    static func combineChecksums(_ sum: UInt64, _ checksum: UInt32) -> UInt64 {
        (sum ^ UInt64(checksum)) &* 0x9E37_79B1_85EB_CA87 &+ 1
    }
}

extension UnsafeRawBufferPointer {
    func loadUInt32(at offset: Int) -> UInt32 {
        UInt32(littleEndian: self.loadUnaligned(fromByteOffset: offset, as: UInt32.self))
    }

    func loadUInt64(at offset: Int) -> UInt64 {
        UInt64(littleEndian: self.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
    }
}
