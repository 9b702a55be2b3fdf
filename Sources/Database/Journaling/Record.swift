import Primitives
import Raft

/// What a record of the journal tells of its group, or of the items.
enum RecordKind: UInt8 {
    /// An entry of the group's log; what was there from its index on is void.
    case entry = 1
    /// An entry that lay in a segment of which little else was alive.
    case moved = 2
    /// Index and term: the log begins behind this entry.
    case base = 3
    /// Term, and for whom the replica voted in it.
    case vote = 4
    /// Index, and who the group's members are since.
    case members = 5
    /// Index: everything so far is applied.
    case applied = 6
    /// Index and term: the log is void and begins anew behind this entry; the vote stays.
    case restarted = 7
    /// Detail 1: the group is given everything anew, and of no use until it has it; 0: it has.
    case installing = 8
    /// Nothing is left of the group.
    case gone = 9
    /// All that the journal knows of the group, but for where its entries lie.
    case facts = 10
    /// Changes of the items that no entry tells of.
    case put = 11
    case deleteRange = 12
    /// In the contents of a segment: where entries lie, from an index on, all of one term.
    case places = 13
}

/// One record: a head of fixed size, then the payload.
///
/// ```
/// checksum u32 | payload's length u32 | group u64 | index u64 | term u64 | kind u8 | detail u8
/// ```
struct Record {
    static let headBytes = 34

    var checksum: UInt32
    var kind: RecordKind
    var detail: UInt8
    var group: PartitionID
    var index: UInt64
    var term: UInt64
    /// Where the payload lies, in the buffer that the record was read from.
    var payload: Range<Int>

    /// The record at an offset, sound or not; nil when what is there cannot be one.
    init?(_ bytes: UnsafeRawBufferPointer, at start: Int) {
        guard start + Self.headBytes <= bytes.count else { return nil }
        let begin = start + Self.headBytes
        let end = begin + Int(bytes.u32(at: start + 4))
        guard end <= bytes.count, let kind = RecordKind(rawValue: bytes[start + 32]) else {
            return nil
        }
        self.checksum = bytes.u32(at: start)
        self.kind = kind
        self.detail = bytes[start + 33]
        self.group = PartitionID(bytes.u64(at: start + 8))
        self.index = bytes.u64(at: start + 16)
        self.term = bytes.u64(at: start + 24)
        self.payload = begin..<end
    }

    /// The length of what lies at an offset, by its head; nil when not even that is there.
    static func length(_ bytes: UnsafeRawBufferPointer, at start: Int) -> Int? {
        guard start + self.headBytes <= bytes.count else { return nil }
        return self.headBytes + Int(bytes.u32(at: start + 4))
    }

    /// Whether these are the bytes that were written.
    func isSound(_ bytes: UnsafeRawBufferPointer) -> Bool {
        let start = self.payload.lowerBound - Self.headBytes
        return Self.checksum(bytes, start, self.payload.upperBound) == self.checksum
    }

    func bytes(_ buffer: UnsafeRawBufferPointer) -> [UInt8] {
        Array(UnsafeRawBufferPointer(rebasing: buffer[self.payload]))
    }

    /// Of everything behind the checksum.
    fileprivate static func checksum(
        _ bytes: UnsafeRawBufferPointer,
        _ start: Int,
        _ end: Int
    ) -> UInt32 {
        let summed = UnsafeRawBufferPointer(rebasing: bytes[start + 4..<end])
        return UInt32(truncatingIfNeeded: XXHash64.hash(summed))
    }
}

/// Records that collect, in the form in which they are written.
struct RecordBuffer {
    private static let blankHead = [UInt8](repeating: 0, count: Record.headBytes)
    /// A larger buffer gives its memory back.
    private static let retainedBytesMax = 4 << 20

    /// Room for the head of what the records become, then the records.
    private(set) var bytes: [UInt8]
    private(set) var count: UInt32 = 0
    /// The records' checksums in one, in their order.
    private(set) var sum: UInt64 = 0
    private let start: Int

    /// - Parameter start: the bytes kept free before the first record.
    init(behind start: Int = 0) {
        self.start = start
        self.bytes = [UInt8](repeating: 0, count: start)
    }

    var isEmpty: Bool { self.count == 0 }
    /// Of the records alone.
    var byteCount: Int { self.bytes.count - self.start }

    mutating func add(
        _ kind: RecordKind,
        detail: UInt8 = 0,
        _ group: PartitionID,
        index: UInt64 = 0,
        term: UInt64 = 0,
        _ payload: [UInt8] = []
    ) {
        let start = self.bytes.count
        self.bytes.append(contentsOf: Self.blankHead)
        if !payload.isEmpty { self.bytes.append(contentsOf: payload) }
        let checksum = self.bytes.withUnsafeMutableBytes { raw in
            func store<Value: FixedWidthInteger>(_ value: Value, _ offset: Int) {
                raw.storeBytes(of: value.littleEndian, toByteOffset: start + offset, as: Value.self)
            }
            store(UInt32(payload.count), 4)
            store(group.number, 8)
            store(index, 16)
            store(term, 24)
            raw[start + 32] = kind.rawValue
            raw[start + 33] = detail
            let checksum = Record.checksum(UnsafeRawBufferPointer(raw), start, raw.count)
            store(checksum, 0)
            return checksum
        }
        self.sum = Self.sum(self.sum, checksum)
        self.count += 1
    }

    mutating func add(_ kind: RecordKind, _ entries: [Entry], of group: PartitionID) {
        for entry in entries {
            let (index, term) = (entry.index.value, entry.term.value)
            self.add(
                kind,
                detail: entry.kind.rawValue,
                group,
                index: index,
                term: term,
                entry.payload
            )
        }
    }

    /// Writes into the room before the records.
    mutating func withHead(_ write: (UnsafeMutableRawBufferPointer) -> Void) {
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

    static func sum(_ sum: UInt64, _ checksum: UInt32) -> UInt64 {
        (sum ^ UInt64(checksum)) &* 0x9E37_79B1_85EB_CA87 &+ 1
    }
}

extension UnsafeRawBufferPointer {
    func u32(at offset: Int) -> UInt32 {
        UInt32(littleEndian: self.loadUnaligned(fromByteOffset: offset, as: UInt32.self))
    }

    func u64(at offset: Int) -> UInt64 {
        UInt64(littleEndian: self.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
    }
}
