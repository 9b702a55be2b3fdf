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
        case .settle(let ids):
            writer.u8(4)
            writer.transactions(ids)
        case .carryOut(let decided):
            writer.u8(10)
            writer.decided(decided)
        case .forget(let ids):
            writer.u8(5)
            writer.transactions(ids)
        case .look(let keys, let tellsItems):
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
        case .noteToken(let use, let id):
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
            let note = try reader.bool() ? try CommitNote(decoding: &reader) : nil
            self = .commit(id, writes: writes, note, decidedAt: decidedAt)
        case 3: self = .cancel(try TransactionID(from: &reader))
        case 4: self = .settle(try reader.transactions())
        case 5: self = .forget(try reader.transactions())
        case 6:
            let tellsItems = try reader.bool()
            self = .look(keys: try reader.blocks(), tellsItems: tellsItems)
        case 7:
            self = .claimToken(try TokenUse(decoding: &reader), try TransactionID(from: &reader))
        case 8:
            self = .noteToken(try TokenUse(decoding: &reader), try TransactionID(from: &reader))
        case 9:
            self = .releaseToken(try TokenUse(decoding: &reader), try TransactionID(from: &reader))
        case 10: self = .carryOut(try reader.decided())
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }
}

extension PrepareWork {
    fileprivate func encode(into writer: inout ByteWriter) {
        self.transaction.encode(into: &writer)
        writer.partition(self.home)
        writer.optional(self.token) { $1.encode(into: &$0) }
        writer.bool(self.isWhole)
        writer.varint(self.table.number)
        writer.varint(UInt64(self.actions.count))
        for action in self.actions { action.write.encode(into: &writer) }
        writer.bool(self.isCounted)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.transaction = try TransactionTag(from: &reader)
        self.home = try reader.partition()
        self.token = try reader.bool() ? try TokenUse(decoding: &reader) : nil
        self.isWhole = try reader.bool()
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

extension CommitNote {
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

// MARK: Answers

extension TransactionResult {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .prepared(let answers):
            writer.u8(1)
            writer.varint(UInt64(answers.count))
            for answer in answers { answer.encode(into: &writer) }
        case .refused(let answers):
            writer.u8(2)
            writer.varint(UInt64(answers.count))
            for answer in answers { answer.encode(into: &writer) }
        case .tooLarge: writer.u8(3)
        case .tokenUsed(let record, let isRunning):
            writer.u8(4)
            writer.block(record.encoded())
            writer.bool(isRunning)
        case .committed(let stamps, let decidedAt):
            writer.kind(5, or: 12, at: decidedAt)
            writer.varint(UInt64(stamps.count))
            for stamp in stamps { writer.optional(stamp) { $1.encode(into: &$0) } }
        case .cancelled: writer.u8(6)
        case .sights(let sights):
            writer.u8(7)
            writer.varint(UInt64(sights.count))
            for sight in sights { writer.optional(sight) { $1.encode(into: &$0) } }
        case .token(let fingerprint):
            writer.u8(8)
            writer.u64(fingerprint)
        case .oversized: writer.u8(9)
        case .done: writer.u8(10)
        case .settled(let decided):
            writer.u8(11)
            writer.decided(decided)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let kind = try reader.u8()
        switch kind {
        case 1: self = .prepared(try reader.answers())
        case 2: self = .refused(try reader.answers())
        case 3: self = .tooLarge
        case 4:
            let start = reader.offset
            guard let record = try? TokenRecord(try reader.block()) else {
                throw DecodingError(offset: start)
            }
            self = .tokenUsed(record, isRunning: try reader.bool())
        case 5, 12:
            let decidedAt = kind == 12 ? try reader.time() : nil
            var stamps: [Stamp?] = []
            for _ in 0..<(try reader.count()) {
                stamps.append(try reader.bool() ? try Stamp(from: &reader) : nil)
            }
            self = .committed(stamps, at: decidedAt)
        case 6: self = .cancelled
        case 7:
            var sights: [ItemSight?] = []
            for _ in 0..<(try reader.count()) {
                sights.append(try reader.bool() ? try ItemSight(decoding: &reader) : nil)
            }
            self = .sights(sights)
        case 8: self = .token(fingerprint: try reader.u64())
        case 9: self = .oversized
        case 10: self = .done
        case 11: self = .settled(try reader.decided())
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }
}

extension ItemSight {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.optional(self.image) { $0.block($1) }
        switch self.version {
        case .stamped(let stamp):
            writer.u8(1)
            stamp.encode(into: &writer)
        case .absent(let lastRemoval):
            writer.u8(2)
            writer.varint(lastRemoval)
        }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        let image = try reader.optionalBlock()
        switch try reader.u8() {
        case 1: self.init(image: image, version: .stamped(try Stamp(from: &reader)))
        case 2: self.init(image: image, version: .absent(lastRemoval: try reader.varint()))
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }
}

extension ActionAnswer {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.string(self.reason.code.rawValue)
        writer.optional(self.reason.message) { $0.string($1) }
        writer.optional(self.reason.item) { $0.block($1.bytes) }
        writer.bool(self.refusesAll)
        writer.optional(self.holder) { $1.encode(into: &$0) }
        self.cost.encode(into: &writer)
        writer.optional(self.collectionKey) { $0.block($1.bytes) }
        writer.varint(UInt64(self.readUnits))
        writer.bool(self.isChange)
        writer.optional(self.note) { $1.encode(into: &$0) }
        writer.optional(self.reason.note) { $1.encode(into: &$0) }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        let start = reader.offset
        guard let code = CancellationReason.Code(rawValue: try reader.string()) else {
            throw DecodingError(offset: start)
        }
        self.reason = CancellationReason(code, try reader.bool() ? try reader.string() : nil)
        self.reason.item = try reader.optionalItem()
        self.refusesAll = try reader.bool()
        if try reader.bool() { self.holder = try TransactionID(from: &reader) }
        self.cost = try WriteCost(decoding: &reader)
        self.collectionKey = try reader.optionalItem()
        self.readUnits = try reader.units()
        self.isChange = try reader.bool()
        self.note = try reader.bool() ? try VersionNote(decoding: &reader) : nil
        self.reason.note = try reader.bool() ? try VersionNote(decoding: &reader) : nil
    }
}

extension VersionNote {
    fileprivate func encode(into writer: inout ByteWriter) {
        for stamp in [self.stamp, self.previousStamp] {
            writer.optional(stamp) { $1.encode(into: &$0) }
        }
        for write in [self.write, self.previousWrite] { writer.optional(write) { $0.block($1) } }
    }

    fileprivate convenience init(decoding reader: inout ByteReader) throws(DecodingError) {
        let stamp = try reader.bool() ? try Stamp(from: &reader) : nil
        let previousStamp = try reader.bool() ? try Stamp(from: &reader) : nil
        self.init(
            stamp: stamp,
            write: try reader.optionalBlock(),
            previousStamp: previousStamp,
            previousWrite: try reader.optionalBlock()
        )
    }
}

extension ByteWriter {
    fileprivate mutating func transactions(_ ids: [TransactionID]) {
        self.varint(UInt64(ids.count))
        for id in ids { id.encode(into: &self) }
    }

    /// A kind; or the one that, since format 14, also tells when a transaction was committed.
    fileprivate mutating func kind(_ plain: UInt8, or dated: UInt8, at time: WallTime?) {
        self.u8(time == nil ? plain : dated)
        if let time { self.u64(time.nanoseconds) }
    }

    fileprivate mutating func decided(_ transactions: [DecidedTransaction]) {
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

    fileprivate mutating func decided() throws(DecodingError) -> [DecidedTransaction] {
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

    fileprivate mutating func answers() throws(DecodingError) -> [ActionAnswer] {
        var answers: [ActionAnswer] = []
        for _ in 0..<(try self.count()) { answers.append(try ActionAnswer(decoding: &self)) }
        return answers
    }
}
