import DataModel
public import Primitives

/// Records of a partition on their way to an heir: a part of the copy, or what changed since.
public struct Bequest: Equatable, Sendable {
    /// A stored record under its key; nil where none is left.
    struct Record: Equatable, Sendable {
        var key: [UInt8]
        var value: [UInt8]?
    }

    var portion: Portion
    /// Items and tombstones, or the entries of a global index.
    var items: [Record] = []
    /// Of transactions that happened.
    ///
    /// Nothing tells which items a token's repetition will name first, so each heir gets them all.
    var tokens: [Record] = []

    /// The log entry of the parent that it ends with; zero for a part of the copy.
    public var upTo: UInt64 { self.portion.upTo }
    /// Nothing follows it.
    public var isLast: Bool { self.portion.legacy != nil }
    public var isEmpty: Bool { self.items.isEmpty && self.tokens.isEmpty && !self.isLast }

    /// What concerns one heir.
    public func share(of range: KeyRange) -> Bequest {
        var share = self
        share.items.removeAll { !range.contains($0.key) }
        return share
    }

    public func encode(into writer: inout ByteWriter) {
        self.portion.encode(into: &writer)
        for records in [self.items, self.tokens] {
            writer.varint(UInt64(records.count))
            for record in records {
                writer.block(record.key)
                writer.optional(record.value) { $0.block($1) }
            }
        }
    }

    init(_ portion: Portion) { self.portion = portion }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.portion = try Portion(from: &reader)
        for _ in 0..<(try reader.count()) {
            self.items.append(Record(key: try reader.block(), value: try reader.optionalBlock()))
        }
        for _ in 0..<(try reader.count()) {
            self.tokens.append(Record(key: try reader.block(), value: try reader.optionalBlock()))
        }
    }
}

/// Collects what committed entries of a parent's log change; of several changes of a key the last.
public struct BequestCollector: Sendable {
    /// Everything up to here has been read.
    public private(set) var read: UInt64
    private(set) var items: [Bequest.Record] = []
    private(set) var tokens: [Bequest.Record] = []
    private let tokenPrefix: [UInt8]
    private let bytesMax: Int
    private var bytes = 0
    private var places: [ItemKey: Int] = [:]

    public init(_ partition: PartitionID, after index: UInt64, bytesMax: Int) {
        self.tokenPrefix = PartitionKeys.tokens(partition)
        self.read = index
        self.bytesMax = bytesMax
    }

    public var isFull: Bool { self.bytes >= self.bytesMax }

    /// Takes the next entry; nil for one of consensus' own.
    ///
    /// - Throws: `corrupt` when it cannot be read.
    public mutating func take(_ payload: [UInt8]?, at index: UInt64) throws(StoreError) {
        precondition(index == self.read + 1, "entries are read in order")
        self.read = index
        guard let payload else { return }
        let command = try Command(payload)
        for change in command.changes { self.take(change) }
        guard case .transaction(let transaction) = command else { return }
        for note in transaction.notes where note.key.starts(with: self.tokenPrefix) {
            // Heirs forget old tokens by themselves.
            guard let value = note.value else { continue }
            self.tokens.append(.init(key: Array(note.key[self.tokenPrefix.count...]), value: value))
            self.bytes += note.key.count + value.count
        }
    }

    private mutating func take(_ change: Proposal.Change) {
        let record = Bequest.Record(key: change.key.bytes, value: change.record?.bytes)
        self.bytes += record.key.count + (record.value?.count ?? 0)
        if let place = self.places[change.key] {
            self.items[place] = record
        } else {
            self.places[change.key] = self.items.count
            self.items.append(record)
        }
    }
}

extension Command {
    /// What it stores or removes of a parent's items, in order.
    fileprivate var changes: [Proposal.Change] {
        func change(_ write: WriteCommand) -> Proposal.Change {
            .init(key: write.key, record: write.isRemoval ? nil : write.record)
        }
        switch self {
        case .write(let write): return [change(write)]
        case .transaction(let command): return command.writes.map(change)
        case .remoteBatch(let batch):
            return batch.winners.map { .init(key: $0.key, record: $0.record) }
        case .indexBatch(let batch):
            return batch.entries.map { .init(key: $0.key, record: $0.record) }
        case .tombstonesCollected(let keys): return keys.map { .init(key: $0, record: nil) }
        case .cursorMoved, .tombstonesKept, .localLoss, .indexStarted, .indexMoved, .indexDropped,
            .streamChanged, .readerMoved, .readerGone, .archive, .sharedLog, .handover, .inherited:
            return []
        }
    }
}
