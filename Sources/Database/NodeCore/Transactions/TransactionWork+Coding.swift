import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Primitives

extension TransactionWork {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .prepare(let work):
            writer.u8(1)
            work.encode(into: &writer)
        case .commit(let id, let writes, let note, let decidedAt):
            writer.kind(2, or: 11, at: decidedAt)
            id.encode(into: &writer)
            writer.optional(writes) { $0.u8($1) }
            writer.optional(note) { $1.encode(into: &$0) }
        case .cancel(let id):
            writer.u8(3)
            id.encode(into: &writer)
        case .resolve(let ids):
            writer.u8(4)
            writer.transactions(ids)
        case .applyDecisions(let decided):
            writer.u8(10)
            writer.decisions(decided)
        case .deleteRecords(let ids):
            writer.u8(5)
            writer.transactions(ids)
        case .read(let keys, let tellsItems):
            writer.u8(6)
            writer.bool(tellsItems)
            writer.blocks(keys)
        case .claimToken(let use, let id):
            writer.u8(7)
            use.encode(into: &writer)
            id.encode(into: &writer)
        case .releaseToken(let use, let id):
            writer.u8(9)
            use.encode(into: &writer)
            id.encode(into: &writer)
        case .recordToken(let use, let id):
            writer.u8(8)
            use.encode(into: &writer)
            id.encode(into: &writer)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let kind = try reader.u8()
        switch kind {
        case 1: self = .prepare(try PrepareWork(decoding: &reader))
        case 2, 11:
            let decidedAt = kind == 11 ? try reader.time() : nil
            let id = try TransactionID(from: &reader)
            let writes = try reader.bool() ? try reader.u8() : nil
            let note = try reader.bool() ? try CommitDetails(decoding: &reader) : nil
            self = .commit(id, writes: writes, note, decidedAt: decidedAt)
        case 3: self = .cancel(try TransactionID(from: &reader))
        case 4: self = .resolve(try reader.transactions())
        case 5: self = .deleteRecords(try reader.transactions())
        case 6:
            let tellsItems = try reader.bool()
            self = .read(keys: try reader.blocks(), tellsItems: tellsItems)
        case 7:
            self = .claimToken(try TokenUse(decoding: &reader), try TransactionID(from: &reader))
        case 8:
            self = .recordToken(try TokenUse(decoding: &reader), try TransactionID(from: &reader))
        case 9:
            self = .releaseToken(try TokenUse(decoding: &reader), try TransactionID(from: &reader))
        case 10: self = .applyDecisions(try reader.decisions())
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }
}

extension PrepareWork {
    fileprivate func encode(into writer: inout ByteWriter) {
        self.transaction.encode(into: &writer)
        writer.partition(self.home)
        writer.optional(self.token) { $1.encode(into: &$0) }
        writer.bool(self.isOnePhase)
        writer.varint(self.table.number)
        writer.varint(UInt64(self.actions.count))
        for action in self.actions { action.write.encode(into: &writer) }
        writer.bool(self.isCounted)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.transaction = try TransactionTag(from: &reader)
        self.home = try reader.partition()
        self.token = try reader.bool() ? try TokenUse(decoding: &reader) : nil
        self.isOnePhase = try reader.bool()
        self.table = TableID(try reader.varint())
        self.actions = []
        for _ in 0..<(try reader.count()) {
            let offset = reader.offset
            guard let action = try? ActionPlan(try ItemWrite(decoding: &reader)) else {
                throw DecodingError(offset: offset)
            }
            self.actions.append(action)
        }
        self.isCounted = try reader.bool()
    }
}

extension CommitDetails {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.varint(UInt64(self.others.count))
        for partition in self.others { writer.partition(partition) }
        writer.optional(self.token) { $1.encode(into: &$0) }
        writer.varint(UInt64(self.readUnits.count))
        for units in self.readUnits { writer.varint(UInt64(units)) }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        var others: [PartitionID] = []
        for _ in 0..<(try reader.count()) { others.append(try reader.partition()) }
        let token = try reader.bool() ? try TokenUse(decoding: &reader) : nil
        var units: [Int] = []
        for _ in 0..<(try reader.count()) { units.append(try reader.units()) }
        self.init(others: others, token: token, readUnits: units)
    }
}

extension TokenUse {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.block(self.token)
        writer.u64(self.fingerprint)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(token: try reader.block(), fingerprint: try reader.u64())
    }
}

// MARK: Results

extension TransactionResult {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .prepared(let results):
            writer.u8(1)
            writer.varint(UInt64(results.count))
            for result in results { result.encode(into: &writer) }
        case .rejected(let results):
            writer.u8(2)
            writer.varint(UInt64(results.count))
            for result in results { result.encode(into: &writer) }
        case .tooLarge: writer.u8(3)
        case .tokenUsed(let record, let isRunning):
            writer.u8(4)
            writer.block(record.encoded())
            writer.bool(isRunning)
        case .committed(let timestamps, let decidedAt):
            writer.kind(5, or: 12, at: decidedAt)
            writer.varint(UInt64(timestamps.count))
            for timestamp in timestamps { writer.optional(timestamp) { $1.encode(into: &$0) } }
        case .cancelled: writer.u8(6)
        case .observations(let observations):
            writer.u8(7)
            writer.varint(UInt64(observations.count))
            for observation in observations { writer.optional(observation) { $1.encode(into: &$0) } }
        case .token(let fingerprint):
            writer.u8(8)
            writer.u64(fingerprint)
        case .oversized: writer.u8(9)
        case .done: writer.u8(10)
        case .resolved(let decided):
            writer.u8(11)
            writer.decisions(decided)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let kind = try reader.u8()
        switch kind {
        case 1: self = .prepared(try reader.actionResults())
        case 2: self = .rejected(try reader.actionResults())
        case 3: self = .tooLarge
        case 4:
            let start = reader.offset
            guard let record = try? TokenRecord(try reader.block()) else {
                throw DecodingError(offset: start)
            }
            self = .tokenUsed(record, isRunning: try reader.bool())
        case 5, 12:
            let decidedAt = kind == 12 ? try reader.time() : nil
            var timestamps: [HybridTimestamp?] = []
            for _ in 0..<(try reader.count()) {
                timestamps.append(try reader.bool() ? try HybridTimestamp(from: &reader) : nil)
            }
            self = .committed(timestamps, at: decidedAt)
        case 6: self = .cancelled
        case 7:
            var observations: [TransactionalItemRead?] = []
            for _ in 0..<(try reader.count()) {
                observations.append(try reader.bool() ? try TransactionalItemRead(decoding: &reader) : nil)
            }
            self = .observations(observations)
        case 8: self = .token(fingerprint: try reader.u64())
        case 9: self = .oversized
        case 10: self = .done
        case 11: self = .resolved(try reader.decisions())
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }
}

extension TransactionalItemRead {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.optional(self.image) { $0.block($1) }
        switch self.version {
        case .timestamped(let timestamp):
            writer.u8(1)
            timestamp.encode(into: &writer)
        case .absent(let lastRemoval):
            writer.u8(2)
            writer.varint(lastRemoval)
        }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        let image = try reader.optionalBlock()
        switch try reader.u8() {
        case 1: self.init(image: image, version: .timestamped(try HybridTimestamp(from: &reader)))
        case 2: self.init(image: image, version: .absent(lastRemoval: try reader.varint()))
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }
}

extension TransactionActionResult {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.string(self.reason.code.rawValue)
        writer.optional(self.reason.message) { $0.string($1) }
        writer.optional(self.reason.item) { $0.block($1.bytes) }
        writer.bool(self.rejectsRequest)
        writer.optional(self.holder) { $1.encode(into: &$0) }
        self.cost.encode(into: &writer)
        writer.optional(self.collectionKey) { $0.block($1.bytes) }
        writer.varint(UInt64(self.readUnits))
        writer.bool(self.isChange)
        writer.optional(self.note) { $1.encode(into: &$0) }
        writer.optional(self.reason.version) { $1.encode(into: &$0) }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        let start = reader.offset
        guard let code = CancellationReason.Code(rawValue: try reader.string()) else {
            throw DecodingError(offset: start)
        }
        self.reason = CancellationReason(code, try reader.bool() ? try reader.string() : nil)
        self.reason.item = try reader.optionalItem()
        self.rejectsRequest = try reader.bool()
        if try reader.bool() { self.holder = try TransactionID(from: &reader) }
        self.cost = try WriteCost(decoding: &reader)
        self.collectionKey = try reader.optionalItem()
        self.readUnits = try reader.units()
        self.isChange = try reader.bool()
        self.note = try reader.bool() ? try ItemVersionInfo(decoding: &reader) : nil
        self.reason.version = try reader.bool() ? try ItemVersionInfo(decoding: &reader) : nil
    }
}

extension ItemVersionInfo {
    fileprivate func encode(into writer: inout ByteWriter) {
        for timestamp in [self.timestamp, self.previousTimestamp] {
            writer.optional(timestamp) { $1.encode(into: &$0) }
        }
        for write in [self.write, self.previousWrite] { writer.optional(write) { $0.block($1) } }
    }

    fileprivate convenience init(decoding reader: inout ByteReader) throws(DecodingError) {
        let timestamp = try reader.bool() ? try HybridTimestamp(from: &reader) : nil
        let previousTimestamp = try reader.bool() ? try HybridTimestamp(from: &reader) : nil
        self.init(
            timestamp: timestamp,
            write: try reader.optionalBlock(),
            previousTimestamp: previousTimestamp,
            previousWrite: try reader.optionalBlock()
        )
    }
}

extension ByteWriter {
    fileprivate mutating func transactions(_ ids: [TransactionID]) {
        self.varint(UInt64(ids.count))
        for id in ids { id.encode(into: &self) }
    }

    /// Writes the `plain` tag, or the `dated` tag followed by a commit time (format 14 and later).
    fileprivate mutating func kind(_ plain: UInt8, or dated: UInt8, at time: WallTime?) {
        self.u8(time == nil ? plain : dated)
        if let time { self.u64(time.nanoseconds) }
    }

    fileprivate mutating func decisions(_ transactions: [DecidedTransaction]) {
        self.varint(UInt64(transactions.count))
        for transaction in transactions {
            transaction.id.encode(into: &self)
            self.kind(transaction.isCommitted ? 1 : 0, or: 2, at: transaction.at)
            self.optional(transaction.writes) { $0.u8($1) }
        }
    }
}

extension ByteReader {

    fileprivate mutating func transactions() throws(DecodingError) -> [TransactionID] {
        var ids: [TransactionID] = []
        for _ in 0..<(try self.count()) { ids.append(try TransactionID(from: &self)) }
        return ids
    }

    fileprivate mutating func decisions() throws(DecodingError) -> [DecidedTransaction] {
        var transactions: [DecidedTransaction] = []
        for _ in 0..<(try self.count()) {
            let id = try TransactionID(from: &self)
            let kind = try self.u8()
            guard kind <= 2 else { throw DecodingError(offset: self.offset - 1) }
            let time = kind == 2 ? try self.time() : nil
            let writes = try self.bool() ? try self.u8() : nil
            transactions.append(.init(id, isCommitted: kind > 0, writes: writes, at: time))
        }
        return transactions
    }

    fileprivate mutating func actionResults() throws(DecodingError) -> [TransactionActionResult] {
        var results: [TransactionActionResult] = []
        for _ in 0..<(try self.count()) { results.append(try TransactionActionResult(decoding: &self)) }
        return results
    }
}
