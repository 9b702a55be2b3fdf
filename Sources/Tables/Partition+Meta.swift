public import Primitives
import Replication

extension Partition {
    /// Puts what changed of the partition's own records into the store's batch.
    ///
    /// Must be called in each turn that applied something, so that items and counts are committed
    /// together.
    public mutating func persistMeta(into store: any Store) {
        guard !self.dirty.isEmpty else { return }
        if self.dirty.contains(.core) {
            store.put(.meta, self.coreKey, self.encodedCore)
        }
        if self.dirty.contains(.outbound) {
            var writer = ByteWriter(reserving: 64)
            writer.varint(UInt64(self.outbound.count))
            for cursor in self.outbound { cursor.encode(into: &writer) }
            store.put(.meta, PartitionKeys.meta(self.id, .outbound), writer.bytes)
        }
        if self.dirty.contains(.inbound) {
            var writer = ByteWriter(reserving: 64)
            self.inbound.encode(into: &writer)
            store.put(.meta, self.inboundKey, writer.bytes)
        }
        if self.dirty.contains(.streams) {
            var writer = ByteWriter(reserving: 128)
            self.streams.encode(into: &writer)
            store.put(.meta, PartitionKeys.meta(self.id, .streams), writer.bytes)
        }
        if self.dirty.contains(.readers) {
            var writer = ByteWriter(reserving: 64)
            self.readers.encode(into: &writer)
            store.put(.meta, PartitionKeys.meta(self.id, .readers), writer.bytes)
        }
        if self.dirty.contains(.succession) {
            store.put(.meta, PartitionKeys.meta(self.id, .succession), self.encodedSuccession)
        }
        if self.dirty.contains(.archiving) {
            // With the range, for whoever reads a copy of the store without a catalog.
            var writer = ByteWriter(reserving: 64)
            self.range.encode(into: &writer)
            self.archiving.encode(into: &writer)
            store.put(.meta, PartitionKeys.meta(self.id, .archiving), writer.bytes)
        }
        if self.dirty.contains(.sharedLog) {
            var writer = ByteWriter(reserving: 64)
            self.sharedLog.encode(into: &writer)
            store.put(.meta, PartitionKeys.meta(self.id, .sharedLog), writer.bytes)
        }
        self.persistIndexMeta(into: store)
        while let (bucket, sum) = self.digest.takeDirty() {
            let bytes = withUnsafeBytes(of: sum.littleEndian) { Array($0) }
            store.put(.meta, PartitionKeys.meta(self.id, .digest, bucket), bytes)
        }
        self.dirty = []
    }

    /// A partition as a store holds it; without items when the store holds nothing of it.
    ///
    /// - Throws: `corrupt` when its records cannot be read.
    public static func restored(
        id: PartitionID,
        descriptor: TableDescriptor,
        range: KeyRange,
        region: RegionID,
        isHeir: Bool = false,
        from store: any Store
    ) throws(StoreError) -> Partition {
        var partition = Partition(
            id: id,
            descriptor: descriptor,
            range: range,
            region: region,
            isHeir: isHeir
        )
        var records: [(kind: UInt8, value: [UInt8])] = []
        try store.scan(
            .meta,
            from: PartitionKeys.prefix(id),
            to: PartitionKeys.end(id),
            reverse: false
        ) { key, value in
            guard key.count == 9, key[8] < PartitionKeys.firstForeignKind else { return false }
            records.append((key[8], Array(value)))
            return true
        }
        for (kind, value) in records {
            do throws(DecodingError) {
                try partition.restore(kind, value)
            } catch {
                throw .corrupt("record \(kind) of partition \(id.number)")
            }
        }
        partition.settled = ReplicationCursor(
            index: partition.appliedIndex,
            totals: partition.totals
        )
        partition.showsTombstones = partition.keepsTombstones
        try partition.restoreMarks(store)
        return partition
    }

    private mutating func restore(_ kind: UInt8, _ value: [UInt8]) throws(DecodingError) {
        var reader = ByteReader(value)
        switch kind {
        case PartitionKeys.Kind.core.rawValue: try self.restoreCore(from: &reader)
        case PartitionKeys.Kind.outbound.rawValue:
            for _ in 0..<(try reader.count()) {
                self.outbound.append(try OutboundCursor(from: &reader))
            }
        case PartitionKeys.Kind.inbound.rawValue:
            self.inbound = try InboundCursors(from: &reader)
        case PartitionKeys.Kind.indexes.rawValue:
            for _ in 0..<(try reader.count()) {
                self.indexes.append(try MaintainedIndex(from: &reader))
            }
            self.refreshIndexKeyNames()
        case PartitionKeys.Kind.locals.rawValue: try self.restoreLocalCounts(from: &reader)
        case PartitionKeys.Kind.fences.rawValue: self.fences = try IndexFences(from: &reader)
        case PartitionKeys.Kind.streams.rawValue: self.streams = try StreamShards(from: &reader)
        case PartitionKeys.Kind.readers.rawValue: self.readers = try ReaderPlaces(from: &reader)
        case PartitionKeys.Kind.succession.rawValue: try self.restoreSuccession(from: &reader)
        case PartitionKeys.Kind.archiving.rawValue:
            _ = try KeyRange(from: &reader)
            self.archiving = try Archiving(from: &reader)
        case PartitionKeys.Kind.sharedLog.rawValue: self.sharedLog = try SharedLog(from: &reader)
        default:
            guard kind >= PartitionKeys.Kind.digest.rawValue else {
                throw DecodingError(offset: 0)
            }
            let bucket = Int(kind - PartitionKeys.Kind.digest.rawValue)
            self.digest.restore(try reader.u64(), at: bucket)
        }
        guard reader.isAtEnd else { throw DecodingError(offset: reader.offset) }
    }

    private func persistIndexMeta(into store: any Store) {
        if self.dirty.contains(.indexes) {
            var writer = ByteWriter(reserving: 128)
            writer.varint(UInt64(self.indexes.count))
            for index in self.indexes { index.encode(into: &writer) }
            store.put(.meta, PartitionKeys.meta(self.id, .indexes), writer.bytes)
        }
        if self.dirty.contains(.locals) {
            var writer = ByteWriter(reserving: 32)
            writer.varint(UInt64(self.localCounts.count))
            for counts in self.localCounts {
                writer.varint(counts.items)
                writer.varint(counts.bytes)
            }
            store.put(.meta, PartitionKeys.meta(self.id, .locals), writer.bytes)
        }
        if self.dirty.contains(.fences) {
            var writer = ByteWriter(reserving: 64)
            self.fences.encode(into: &writer)
            store.put(.meta, PartitionKeys.meta(self.id, .fences), writer.bytes)
        }
    }

    private mutating func restoreLocalCounts(from reader: inout ByteReader) throws(DecodingError) {
        guard try reader.count() == self.localCounts.count else {
            throw DecodingError(offset: reader.offset)
        }
        for position in self.localCounts.indices {
            self.localCounts[position].items = try reader.varint()
            self.localCounts[position].bytes = try reader.varint()
        }
    }

    private var encodedSuccession: [UInt8] {
        var writer = ByteWriter(reserving: 64)
        writer.u8(self.stage.rawValue)
        writer.optional(self.handover) { $1.encode(into: &$0) }
        writer.varint(UInt64(self.portions.count))
        for portion in self.portions { portion.encode(into: &writer) }
        return writer.bytes
    }

    private mutating func restoreSuccession(from reader: inout ByteReader) throws(DecodingError) {
        guard let stage = Stage(rawValue: try reader.u8()) else { throw DecodingError(offset: 0) }
        self.stage = stage
        self.handover = try reader.bool() ? try Handover(from: &reader) : nil
        for _ in 0..<(try reader.count()) { self.portions.append(try Portion(from: &reader)) }
    }

    private var encodedCore: [UInt8] {
        var writer = ByteWriter(reserving: 64)
        writer.varint(self.appliedIndex)
        writer.varint(self.itemCount)
        writer.varint(self.sizeBytes)
        writer.varint(self.tombstoneCount)
        self.totals.encode(into: &writer)
        writer.varint(self.ledger.entries)
        writer.varint(self.ledger.concurrent)
        writer.varint(self.ledger.skewInversions)
        self.newest.encode(into: &writer)
        writer.bool(self.keepsTombstones)
        writer.varint(self.streamed.bytes)
        writer.varint(self.streamed.at.nanoseconds)
        return writer.bytes
    }

    private mutating func restoreCore(from reader: inout ByteReader) throws(DecodingError) {
        self.appliedIndex = try reader.varint()
        self.itemCount = try reader.varint()
        self.sizeBytes = try reader.varint()
        self.tombstoneCount = try reader.varint()
        self.totals = try ChangeTotals(from: &reader)
        self.ledger.entries = try reader.varint()
        self.ledger.concurrent = try reader.varint()
        self.ledger.skewInversions = try reader.varint()
        self.newest = try Stamp(from: &reader)
        self.keepsTombstones = try reader.bool()
        self.streamed.bytes = try reader.varint()
        self.streamed.at = WallTime(nanoseconds: try reader.varint())
    }
}
