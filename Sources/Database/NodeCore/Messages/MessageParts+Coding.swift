import Catalog
import DynamoAPI
import GlobalReplication
import PartitionStore
import Primitives
import Raft
import RaftGroups
import Throttling

extension SnapshotChunk {
    func encode(into writer: inout ByteWriter) {
        writer.partition(self.group)
        writer.replica(self.from)
        writer.replica(self.to)
        writer.varint(self.term)
        writer.varint(self.base.index.value)
        writer.varint(self.base.term.value)
        writer.varint(self.stream)
        writer.varint(self.sequence)
        writer.bool(self.isLast)
        writer.optional(self.header) { writer, beginning in
            writer.varint(beginning.applied.value)
            writer.varint(beginning.membersIndex.value)
            beginning.members.encode(into: &writer)
        }
        writer.position(self.previous)
        writer.entries(self.entries)
        writer.varint(UInt64(self.records.count))
        for record in self.records {
            writer.u8(record.space)
            writer.block(record.key)
            writer.block(record.value)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            group: try reader.partition(),
            from: try reader.replica(),
            to: try reader.replica(),
            term: try reader.varint(),
            base: LogPosition(
                index: LogIndex(try reader.varint()),
                term: Term(try reader.varint())
            ),
            stream: try reader.varint(),
            sequence: try reader.varint(),
            isLast: try reader.bool(),
            records: []
        )
        if try reader.bool() {
            let applied = LogIndex(try reader.varint())
            let membersIndex = LogIndex(try reader.varint())
            let members = try Configuration(decoding: &reader)
            self.header = RaftSnapshotHeader(
                applied: applied,
                members: members,
                membersIndex: membersIndex
            )
        }
        self.previous = try reader.position()
        self.entries = try reader.entries(after: self.previous, atMost: Term(.max))
        for _ in 0..<(try reader.count()) {
            self.records.append(
                Record(space: try reader.u8(), key: try reader.block(), value: try reader.block())
            )
        }
    }
}

extension PartitionWork {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .read(let keys, let isConsistent):
            writer.u8(1)
            writer.bool(isConsistent)
            writer.blocks(keys)
        case .write(let table, let writes, let isCounted):
            writer.u8(2)
            writer.varint(table.number)
            writer.bool(isCounted)
            writer.varint(UInt64(writes.count))
            for write in writes {
                writer.block(write.key)
                writer.optional(write.image) { $0.block($1) }
            }
        case .page(let range, let isConsistent):
            writer.u8(3)
            writer.bool(isConsistent)
            range.encode(into: &writer)
        case .index(let batch):
            writer.u8(4)
            batch.encode(into: &writer)
        case .transaction(let work):
            writer.u8(5)
            work.encode(into: &writer)
        case .shards: writer.u8(6)
        case .transferBatch(let transferBatch):
            writer.u8(7)
            transferBatch.encode(into: &writer)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.u8() {
        case 1:
            let isConsistent = try reader.bool()
            self = .read(keys: try reader.blocks(), isConsistent: isConsistent)
        case 2:
            let table = TableID(try reader.varint())
            let isCounted = try reader.bool()
            var writes: [RecordWrite] = []
            for _ in 0..<(try reader.count()) {
                writes.append(
                    RecordWrite(key: try reader.block(), image: try reader.optionalBlock())
                )
            }
            self = .write(table: table, writes, isCounted: isCounted)
        case 3:
            let isConsistent = try reader.bool()
            self = .page(try ScanRange(decoding: &reader), isConsistent: isConsistent)
        case 4: self = .index(try IndexBatch(from: &reader))
        case 5: self = .transaction(try TransactionWork(decoding: &reader))
        case 6: self = .shards
        case 7: self = .transferBatch(try TransferBatch(from: &reader))
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension ScanRange {
    func encode(into writer: inout ByteWriter) {
        self.keys.encode(into: &writer)
        writer.optional(self.after) { $0.block($1) }
        writer.varint(UInt64(self.itemsMax))
        writer.varint(UInt64(self.bytesMax))
        writer.u8(self.local)
        writer.bool(self.fetchesItems)
        writer.bool(self.isBackward)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.keys = try KeyRange(from: &reader)
        self.after = try reader.optionalBlock()
        self.itemsMax = Int(clamping: try reader.varint())
        self.bytesMax = Int(clamping: try reader.varint())
        self.local = try reader.u8()
        self.fetchesItems = try reader.bool()
        self.isBackward = try reader.bool()
    }
}

extension WorkResult {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .items(let items):
            writer.u8(1)
            writer.varint(UInt64(items.count))
            for item in items { writer.optional(item) { $0.block($1) } }
        case .page(let items, let next, let bytes):
            writer.u8(2)
            writer.blocks(items)
            writer.optional(next) { $0.block($1) }
            writer.varint(UInt64(bytes))
        case .written(let count, let costs):
            writer.u8(3)
            writer.varint(UInt64(count))
            writer.varint(UInt64(costs.count))
            for cost in costs { cost.encode(into: &writer) }
        case .notLeader(let hint):
            writer.u8(4)
            writer.optional(hint) { $0.u16($1.index) }
        case .failed: writer.u8(5)
        case .collectionTooLarge: writer.u8(6)
        case .unknown: writer.u8(7)
        case .throttled(let throttle):
            writer.u8(10)
            throttle.encode(into: &writer)
        case .transaction(let result):
            writer.u8(8)
            result.encode(into: &writer)
        case .shards(let shards):
            writer.u8(9)
            writer.varint(UInt64(shards.count))
            for shard in shards { shard.encode(into: &writer) }
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.u8() {
        case 1:
            var items: [[UInt8]?] = []
            for _ in 0..<(try reader.count()) { items.append(try reader.optionalBlock()) }
            self = .items(items)
        case 2:
            let items = try reader.blocks()
            let next = try reader.optionalBlock()
            self = .page(items: items, next: next, bytes: Int(clamping: try reader.varint()))
        case 3:
            let count = Int(clamping: try reader.varint())
            var costs: [WriteCost] = []
            for _ in 0..<(try reader.count()) { costs.append(try WriteCost(decoding: &reader)) }
            self = .written(count: count, costs)
        case 4: self = .notLeader(hint: try reader.optionalNode())
        case 5: self = .failed
        case 6: self = .collectionTooLarge
        case 7: self = .unknown
        case 10: self = .throttled(try Throttle(decoding: &reader))
        case 8: self = .transaction(try TransactionResult(decoding: &reader))
        case 9:
            var shards: [StreamShard] = []
            for _ in 0..<(try reader.count()) { shards.append(try StreamShard(from: &reader)) }
            self = .shards(shards)
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension Throttle {
    func encode(into writer: inout ByteWriter) {
        writer.u8(self.use.rawValue)
        writer.u8(self.cause.rawValue)
        writer.bool(self.isOnDemand)
        writer.bool(self.isIndex)
        writer.string(self.resource)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            try reader.enumCase(),
            try reader.enumCase(),
            isOnDemand: try reader.bool(),
            isIndex: try reader.bool(),
            resource: try reader.string()
        )
    }
}

extension WriteCost {
    /// Marks the bytes of a vector index, where other indexes have 1 if they are local or else 0.
    private static let vectorTag: UInt8 = 140

    func encode(into writer: inout ByteWriter) {
        writer.varint(UInt64(self.units))
        writer.optional(self.collection) { $0.varint($1) }
        writer.varint(UInt64(self.indexes.count))
        for index in self.indexes {
            writer.string(index.index)
            let isVector = index.vectorBytes > 0
            if isVector { writer.u8(Self.vectorTag) } else { writer.bool(index.isLocal) }
            writer.varint(UInt64(isVector ? index.vectorBytes : index.units))
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(units: try reader.units())
        self.collection = try reader.optionalVarint()
        for _ in 0..<(try reader.count()) {
            let (name, tag, amount) = (try reader.string(), try reader.u8(), try reader.units())
            switch tag {
            case 0, 1:
                self.indexes.append(IndexUnits(index: name, isLocal: tag == 1, units: amount))
            case Self.vectorTag: self.indexes.append(IndexUnits(index: name, vectorBytes: amount))
            default: throw DecodingError(offset: reader.offset)
            }
        }
    }
}

extension PartitionReport {
    func encode(into writer: inout ByteWriter) {
        writer.u8(self.progress.rawValue)
        writer.partition(self.partition)
        writer.u8(self.destination.rank)
        self.joined.encode(into: &writer)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            try reader.enumCase(),
            try reader.partition(),
            to: RegionID(try reader.u8()),
            since: try HybridTimestamp(from: &reader)
        )
    }
}

extension ReplicationBatch {
    func encode(into writer: inout ByteWriter) {
        writer.string(self.table)
        self.id.encode(into: &writer)
        self.joined.encode(into: &writer)
        writer.u16(self.sourceNode.index)
        self.keys.encode(into: &writer)
        writer.varint(self.chunk)
        writer.block(self.batch)
        writer.bool(self.isRelayed)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            table: try reader.string(),
            id: try GlobalTableID(decoding: &reader),
            joined: try HybridTimestamp(from: &reader),
            sourceNode: NodeID(try reader.u16()),
            keys: try KeyRange(from: &reader),
            chunk: try reader.varint(),
            batch: try reader.block(),
            isRelayed: try reader.bool()
        )
    }
}

extension ReplicationResponse {
    func encode(into writer: inout ByteWriter) {
        writer.partition(self.epoch)
        writer.u8(self.destination.rank)
        self.joined.encode(into: &writer)
        self.keys.encode(into: &writer)
        writer.u16(self.leader.index)
        switch self.outcome {
        case .applied(let ordinal):
            writer.u8(1)
            writer.varint(ordinal)
        case .appliedChunk(let chunk):
            writer.u8(2)
            writer.varint(chunk)
        case .gap(let have, let sentAt):
            writer.u8(3)
            writer.varint(have)
            writer.u64(sentAt.nanoseconds)
        case .notAccepted: writer.u8(4)
        case .changeCount(let query, let partition, let changes):
            writer.u8(5)
            writer.varint(query)
            writer.partition(partition)
            writer.varint(changes)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.epoch = try reader.partition()
        self.destination = RegionID(try reader.u8())
        self.joined = try HybridTimestamp(from: &reader)
        self.keys = try KeyRange(from: &reader)
        self.leader = NodeID(try reader.u16())
        switch try reader.u8() {
        case 1: self.outcome = .applied(upTo: try reader.varint())
        case 2: self.outcome = .appliedChunk(try reader.varint())
        case 3: self.outcome = .gap(have: try reader.varint(), sentAt: try reader.instant())
        case 4: self.outcome = .notAccepted
        case 5:
            self.outcome = .changeCount(
                query: try reader.varint(),
                by: try reader.partition(),
                changes: try reader.varint()
            )
        default: throw DecodingError(offset: reader.offset)
        }
    }
}
