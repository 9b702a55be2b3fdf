import DataModel
import GlobalReplication
import Primitives

/// A log entry for one step of a transaction.
///
/// A prepare adds write intents, a commit replaces them with writes, and an abort only removes
/// them. A single-partition transaction is one entry of writes. The deciding entry also stores the
/// decision record.
struct TransactionCommand: Equatable, Sendable {
    struct KeyedIntent: Equatable, Sendable {
        var key: ItemKey
        var intent: WriteIntent
    }

    /// A put or delete of a decision or token record in ``StoreKeyspace/transaction``.
    struct RecordUpdate: Equatable, Sendable {
        var key: [UInt8]
        /// The new value, or nil to delete the record.
        var value: [UInt8]?
    }

    var addedIntents: [KeyedIntent] = []
    var removedIntents: [ItemKey] = []
    var writes: [WriteCommand] = []
    /// The conflicts with versions that were replicated between prepare and commit.
    var conflicts: [ConflictRecord] = []
    var records: [RecordUpdate] = []

    func encode(into writer: inout ByteWriter) {
        writer.writeVarint(UInt64(self.addedIntents.count))
        for added in self.addedIntents {
            writer.writeSizedBytes(added.key.bytes)
            added.intent.encode(into: &writer)
        }
        writer.writeVarint(UInt64(self.removedIntents.count))
        for key in self.removedIntents { writer.writeSizedBytes(key.bytes) }
        writer.writeVarint(UInt64(self.writes.count))
        for write in self.writes { writer.writeSizedBytes(write.encoded) }
        writer.writeVarint(UInt64(self.conflicts.count))
        for conflict in self.conflicts { conflict.encode(into: &writer) }
        writer.writeVarint(UInt64(self.records.count))
        for record in self.records {
            writer.writeSizedBytes(record.key)
            writer.writeOptional(record.value) { $0.writeSizedBytes($1) }
        }
    }

    init() {}

    init(from reader: inout ByteReader) throws(DecodingError) {
        for _ in 0..<(try reader.readCount()) {
            let key = try reader.readItemKey()
            self.addedIntents.append(KeyedIntent(key: key, intent: try WriteIntent(from: &reader)))
        }
        for _ in 0..<(try reader.readCount()) {
            self.removedIntents.append(try reader.readItemKey())
        }
        for _ in 0..<(try reader.readCount()) {
            var write = ByteReader(try reader.readSizedBytes())
            guard let kind = PartitionCommand.Kind(rawValue: try write.readU8()),
                [.write, .indexedWrite, .streamedWrite].contains(kind)
            else { throw DecodingError(offset: reader.offset) }
            self.writes.append(try WriteCommand.decode(from: &write, kind))
        }
        for _ in 0..<(try reader.readCount()) {
            self.conflicts.append(try ConflictRecord(from: &reader))
        }
        for _ in 0..<(try reader.readCount()) {
            let key = try reader.readSizedBytes()
            self.records.append(RecordUpdate(key: key, value: try reader.readOptionalBytes()))
        }
    }

    /// The command as a leader appends it.
    var proposal: PartitionLogProposal {
        PartitionLogProposal(
            payload: PartitionCommand.transaction(self).encoded,
            changes: self.writes.map { .init(key: $0.key, record: $0.isRemoval ? nil : $0.record) },
            totals: self.writes.last?.totals,
            streamedAt: self.writes.last?.stream?.at,
            collections: self.writes.compactMap {
                PartitionLogProposal.CollectionSizeUpdate($0.key, $0.index)
            },
            transaction: self
        )
    }
}

extension Partition {
    mutating func applyTransactionCommand(
        _ command: TransactionCommand,
        at index: UInt64,
        _ store: any Store
    ) throws(StoreError) {
        for write in command.writes { try self.applyWrite(write, at: index, store) }
        for conflict in command.conflicts { self.appendConflict(conflict, to: store) }
        for key in command.removedIntents {
            guard self.intents[key] != nil else { throw .corrupt("a missing write intent") }
            store.delete(.transaction, PartitionStoreKeys.intentKey(self.id, item: key))
        }
        for added in command.addedIntents {
            var writer = ByteWriter(reserving: added.intent.size)
            added.intent.encode(into: &writer)
            store.put(
                .transaction,
                PartitionStoreKeys.intentKey(self.id, item: added.key),
                writer.bytes
            )
        }
        for record in command.records {
            let isToken = record.key.starts(
                with: PartitionStoreKeys.idempotencyTokensPrefix(self.id)
            )
            if isToken, self.bug == .tokenForgotten { continue }
            if let value = record.value {
                store.put(.transaction, record.key, value)
            } else {
                store.delete(.transaction, record.key)
            }
        }
        self.intents.apply(command)
    }

    /// Loads the partition's write intents from the store.
    mutating func restoreIntents(_ store: any Store) throws(StoreError) {
        let start = PartitionStoreKeys.intentsPrefix(self.id)
        var found: [(ItemKey, WriteIntent)] = []
        let end = PartitionStoreKeys.decisionsPrefix(self.id)
        try store.forEach(.transaction, from: start, to: end) { (key, value) throws(StoreError) in
            var reader = ByteReader(Array(value))
            guard let intent = try? WriteIntent(from: &reader) else {
                throw .corrupt("a write intent of partition \(self.id.number)")
            }
            found.append((ItemKey(trusted: Array(key.dropFirst(start.count))), intent))
            return true
        }
        // Restore them in creation order, and by key within a transaction.
        found.sort {
            ($0.1.since, $0.1.transaction.id, $0.0) < ($1.1.since, $1.1.transaction.id, $1.0)
        }
        for (key, intent) in found { self.intents.set(key, intent) }
    }
}
