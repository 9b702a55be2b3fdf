import DataModel
public import Primitives

/// Records sent from a parent partition to a child: a chunk of the initial copy, or later changes.
public struct TransferBatch: Equatable, Sendable {
    /// A key and its stored value, or nil for a delete.
    struct Record: Equatable, Sendable {
        var key: [UInt8]
        var value: [UInt8]?
    }

    var progress: ParentTransferProgress
    /// Items and tombstones, or the entries of a global index.
    var items: [Record] = []
    /// The idempotency tokens of committed transactions.
    ///
    /// A retry may name any item first, so every child receives all tokens.
    var tokens: [Record] = []

    /// The parent's last log index in this batch, or zero for a chunk of the initial copy.
    public var upTo: UInt64 { self.progress.upTo }
    /// Whether this is the parent's final batch.
    public var isLast: Bool { self.progress.finalState != nil }
    public var isEmpty: Bool { self.items.isEmpty && self.tokens.isEmpty && !self.isLast }

    /// Returns the batch with only the items in one child's range.
    public func restricted(to range: KeyRange) -> TransferBatch {
        var share = self
        share.items.removeAll { !range.contains($0.key) }
        return share
    }

    public func encode(into writer: inout ByteWriter) {
        self.progress.encode(into: &writer)
        for records in [self.items, self.tokens] {
            writer.varint(UInt64(records.count))
            for record in records {
                writer.block(record.key)
                writer.optional(record.value) { $0.block($1) }
            }
        }
    }

    init(_ progress: ParentTransferProgress) { self.progress = progress }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.progress = try ParentTransferProgress(from: &reader)
        for _ in 0..<(try reader.count()) {
            self.items.append(Record(key: try reader.block(), value: try reader.optionalBlock()))
        }
        for _ in 0..<(try reader.count()) {
            self.tokens.append(Record(key: try reader.block(), value: try reader.optionalBlock()))
        }
    }
}

/// Collects the changes in a parent's committed log entries, keeping the last one per key.
public struct TransferCollector: Sendable {
    /// The last log index read.
    public private(set) var read: UInt64
    private(set) var items: [TransferBatch.Record] = []
    private(set) var tokens: [TransferBatch.Record] = []
    private let tokenPrefix: [UInt8]
    private let bytesMax: Int
    private var bytes = 0
    private var positions: [ItemKey: Int] = [:]

    public init(_ partition: PartitionID, after index: UInt64, bytesMax: Int) {
        self.tokenPrefix = PartitionKeys.tokens(partition)
        self.read = index
        self.bytesMax = bytesMax
    }

    public var isFull: Bool { self.bytes >= self.bytesMax }

    /// Collects the next log entry; `payload` is nil for a Raft-internal entry.
    ///
    /// - Throws: `corrupt` if the entry cannot be decoded.
    public mutating func collect(_ payload: [UInt8]?, at index: UInt64) throws(StoreError) {
        precondition(index == self.read + 1, "entries are read in order")
        self.read = index
        guard let payload else { return }
        let command = try Command(payload)
        for change in command.changes { self.collectChange(change) }
        guard case .transaction(let transaction) = command else { return }
        for record in transaction.records where record.key.starts(with: self.tokenPrefix) {
            // Children expire old tokens themselves.
            guard let value = record.value else { continue }
            self.tokens.append(.init(key: Array(record.key[self.tokenPrefix.count...]), value: value))
            self.bytes += record.key.count + value.count
        }
    }

    private mutating func collectChange(_ change: Proposal.Change) {
        precondition(self.positions.count == self.items.count, "a batch has one record per key")
        let record = TransferBatch.Record(key: change.key.bytes, value: change.record?.bytes)
        self.bytes += record.key.count + (record.value?.count ?? 0)
        if let position = self.positions[change.key] {
            self.items[position] = record
        } else {
            self.positions[change.key] = self.items.count
            self.items.append(record)
        }
    }
}

extension Command {
    /// The item puts and deletes of a parent's command, in order.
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
            .streamChanged, .readerMoved, .readerGone, .archive, .sharedLog, .transfer, .inherited:
            return []
        }
    }
}
