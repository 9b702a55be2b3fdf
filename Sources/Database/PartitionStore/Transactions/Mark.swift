import DataModel
import GlobalReplication
public import Primitives

/// What a transaction is about to do with a key, once it is decided.
///
/// While a key is marked nobody else writes there, except other regions: a mark does not freeze its
/// item. Keys without an item are marked like all others, so that what a transaction found absent
/// stays absent until it is over.
struct Mark: Equatable, Sendable {
    enum Change: Equatable, Sendable {
        /// The transaction only rests on what it found.
        case none
        case put([UInt8], size: Int)
        case delete
    }

    var transaction: TransactionTag
    /// The partition whose log decides.
    var home: PartitionID
    /// When the leader set it, on the reference clock.
    var since: Instant
    /// The version that the transaction was judged by, a tombstone's too; nil when there was none.
    var judged: VersionVector?
    var change: Change

    /// About what it takes in memory and in the log.
    var size: Int {
        if case .put(let image, _) = self.change { 96 + image.count } else { 96 }
    }

    func encode(into writer: inout ByteWriter) {
        self.transaction.encode(into: &writer)
        writer.varint(self.home.number)
        writer.u64(self.since.nanoseconds)
        writer.optional(self.judged) { writer, judged in
            judged.stamp.encode(into: &writer)
            judged.encodeOthers(into: &writer)
        }
        switch self.change {
        case .none: writer.u8(0)
        case .put(let image, let size):
            writer.u8(1)
            writer.varint(UInt64(size))
            writer.block(image)
        case .delete: writer.u8(2)
        }
    }
}

extension Mark {
    init(from reader: inout ByteReader) throws(DecodingError) {
        self.transaction = try TransactionTag(from: &reader)
        self.home = try reader.partition()
        self.since = Instant(nanoseconds: try reader.u64())
        if try reader.bool() {
            let stamp = try Stamp(from: &reader)
            self.judged = try VersionVector(stamp: stamp, othersFrom: &reader)
        }
        switch try reader.u8() {
        case 0: self.change = .none
        case 1:
            let size = Int(clamping: try reader.varint())
            self.change = .put(try reader.block(), size: size)
        case 2: self.change = .delete
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }
}

/// A transaction that has marked keys of a partition.
public struct PreparedTransaction: Equatable, Sendable {
    public var id: TransactionID
    public var home: PartitionID
    public var since: Instant
    /// In the order in which they were marked.
    var keys: [ItemKey]

    public var keyCount: Int { self.keys.count }
}

/// All marks of a partition.
struct Marks: Equatable, Sendable {
    /// A transaction that would take the marks beyond this has to wait.
    static let bytesMax = 32 << 20

    private var marks: [ItemKey: Mark] = [:]
    private var owners: [TransactionID: PreparedTransaction] = [:]
    private(set) var bytes = 0

    var isEmpty: Bool { self.owners.isEmpty }

    subscript(key: ItemKey) -> Mark? { self.marks[key] }

    subscript(id: TransactionID) -> PreparedTransaction? { self.owners[id] }

    /// The oldest first.
    var transactions: [PreparedTransaction] {
        self.owners.values.sorted { ($0.since, $0.id) < ($1.since, $1.id) }
    }

    mutating func set(_ key: ItemKey, _ mark: Mark) {
        self.lift(key)
        self.marks[key] = mark
        self.bytes += mark.size
        let id = mark.transaction.id
        let new = PreparedTransaction(id: id, home: mark.home, since: mark.since, keys: [])
        self.owners[id, default: new].keys.append(key)
    }

    mutating func lift(_ key: ItemKey) {
        guard let mark = self.marks.removeValue(forKey: key) else { return }
        self.bytes -= mark.size
        let id = mark.transaction.id
        self.owners[id]?.keys.removeAll { $0 == key }
        if self.owners[id]?.keys.isEmpty == true { self.owners[id] = nil }
    }

    /// What a command does to the marks.
    mutating func follow(_ command: TransactionCommand) {
        for key in command.lifted { self.lift(key) }
        for marked in command.marked { self.set(marked.key, marked.mark) }
    }

    func checkInvariants() -> [String] {
        var broken = BrokenInvariants()
        var count = 0
        var bytes = 0
        for transaction in self.owners.values {
            count += transaction.keys.count
            for key in transaction.keys {
                let mark = self.marks[key]
                bytes += mark?.size ?? 0
                broken.expect(mark?.transaction.id == transaction.id, "a mark of another owner")
            }
        }
        broken.expect(count == self.marks.count, "\(self.marks.count) marks of \(count) keys")
        broken.expect(bytes == self.bytes, "marks of \(bytes) bytes count as \(self.bytes)")
        return broken.list
    }
}
