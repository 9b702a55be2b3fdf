import DataModel
import GlobalReplication
import Primitives

/// What one log entry does for transactions.
///
/// An entry that prepares marks keys. One that commits writes what was marked and lifts the marks;
/// one that cancels only lifts them. A transaction that has all its items in one partition is a
/// single entry that writes. With the decision goes what is put on record of it.
struct TransactionCommand: Equatable, Sendable {
    struct Marked: Equatable, Sendable {
        var key: ItemKey
        var mark: Mark
    }

    /// A record about a transaction or a token, under its key in ``Space/transaction``.
    struct Note: Equatable, Sendable {
        var key: [UInt8]
        /// Nil removes it.
        var value: [UInt8]?
    }

    var marked: [Marked] = []
    var lifted: [ItemKey] = []
    var writes: [WriteCommand] = []
    /// Other regions' versions that came in between, or that won.
    var conflicts: [ConflictRecord] = []
    var notes: [Note] = []

    func encode(into writer: inout ByteWriter) {
        writer.varint(UInt64(self.marked.count))
        for marked in self.marked {
            writer.block(marked.key.bytes)
            marked.mark.encode(into: &writer)
        }
        writer.varint(UInt64(self.lifted.count))
        for key in self.lifted { writer.block(key.bytes) }
        writer.varint(UInt64(self.writes.count))
        for write in self.writes { writer.block(write.encoded) }
        writer.varint(UInt64(self.conflicts.count))
        for conflict in self.conflicts { conflict.encode(into: &writer) }
        writer.varint(UInt64(self.notes.count))
        for note in self.notes {
            writer.block(note.key)
            writer.optional(note.value) { $0.block($1) }
        }
    }

    init() {}

    init(from reader: inout ByteReader) throws(DecodingError) {
        for _ in 0..<(try reader.count()) {
            let key = try reader.itemKey()
            self.marked.append(Marked(key: key, mark: try Mark(from: &reader)))
        }
        for _ in 0..<(try reader.count()) { self.lifted.append(try reader.itemKey()) }
        for _ in 0..<(try reader.count()) {
            var write = ByteReader(try reader.block())
            guard let kind = Command.Kind(rawValue: try write.u8()),
                [.write, .indexedWrite, .streamedWrite].contains(kind)
            else { throw DecodingError(offset: reader.offset) }
            self.writes.append(try WriteCommand(from: &write, kind))
        }
        for _ in 0..<(try reader.count()) {
            self.conflicts.append(try ConflictRecord(from: &reader))
        }
        for _ in 0..<(try reader.count()) {
            let key = try reader.block()
            self.notes.append(Note(key: key, value: try reader.optionalBlock()))
        }
    }

    /// The command as a leader appends it.
    var proposal: Proposal {
        Proposal(
            payload: Command.transaction(self).encoded,
            changes: self.writes.map { .init(key: $0.key, record: $0.isRemoval ? nil : $0.record) },
            totals: self.writes.last?.totals,
            streamedAt: self.writes.last?.stream?.at,
            collections: self.writes.compactMap { Proposal.Collection($0.key, $0.index) },
            transaction: self
        )
    }
}

extension Partition {
    mutating func apply(
        _ command: TransactionCommand,
        at index: UInt64,
        _ store: any Store
    ) throws(StoreError) {
        for write in command.writes { try self.apply(write, at: index, store) }
        for conflict in command.conflicts { self.enter(conflict, store) }
        for key in command.lifted {
            guard self.marks[key] != nil else { throw .corrupt("a missing write intent") }
            store.delete(.transaction, PartitionKeys.mark(self.id, key))
        }
        for marked in command.marked {
            var writer = ByteWriter(reserving: marked.mark.size)
            marked.mark.encode(into: &writer)
            store.put(.transaction, PartitionKeys.mark(self.id, marked.key), writer.bytes)
        }
        for note in command.notes {
            let isToken = note.key.starts(with: PartitionKeys.tokens(self.id))
            if isToken, self.bug == .tokenForgotten { continue }
            if let value = note.value {
                store.put(.transaction, note.key, value)
            } else {
                store.delete(.transaction, note.key)
            }
        }
        self.marks.follow(command)
    }

    /// Reads the marks back that a store holds.
    mutating func restoreMarks(_ store: any Store) throws(StoreError) {
        let start = PartitionKeys.marks(self.id)
        var found: [(ItemKey, Mark)] = []
        let end = PartitionKeys.decisions(self.id)
        try store.each(.transaction, from: start, to: end) { (key, value) throws(StoreError) in
            var reader = ByteReader(Array(value))
            guard let mark = try? Mark(from: &reader) else {
                throw .corrupt("a write intent of partition \(self.id.number)")
            }
            found.append((ItemKey(trusted: Array(key.dropFirst(start.count))), mark))
            return true
        }
        // In the order in which they were set: of one transaction, by key.
        found.sort {
            ($0.1.since, $0.1.transaction.id, $0.0) < ($1.1.since, $1.1.transaction.id, $1.0)
        }
        for (key, mark) in found { self.marks.set(key, mark) }
    }
}
