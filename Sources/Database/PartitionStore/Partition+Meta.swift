import GlobalReplication
public import Primitives

extension Partition {
    /// Writes the partition's dirty metadata to the store's batch.
    ///
    /// Call this in every turn that applied an entry, so that items and counters commit atomically.
    public mutating func persistMeta(into store: any Store) {
        guard !self.dirty.isEmpty else { return }
        if self.dirty.contains(.core) {
            store.put(.meta, self.coreKey, self.encodedCore)
        }
        if self.dirty.contains(.outbound) {
            self.persist(.outbound, store) { $0.list(self.outbound) { $1.encode(into: &$0) } }
        }
        if self.dirty.contains(.inbound) {
            var writer = ByteWriter(reserving: 8 + 40 * self.inbound.entries.count)
            self.inbound.encode(into: &writer)
            store.put(.meta, self.inboundKey, writer.bytes)
        }
        if self.dirty.contains(.streams) { self.persist(.streams, store, self.streams.encode) }
        if self.dirty.contains(.readers) { self.persist(.readers, store, self.readers.encode) }
        if self.dirty.contains(.repartition) {
            self.persist(.repartition, store) { self.encodeRepartition(into: &$0) }
        }
        if self.dirty.contains(.archiving) {
            // Include the range, because a checkpoint is read without a catalog.
            self.persist(.archiving, store) { writer in
                self.range.encode(into: &writer)
                self.archiving.encode(into: &writer)
            }
        }
        if self.dirty.contains(.sharedLog) {
            self.persist(.sharedLog, store) { self.sharedLog.encode(into: &$0) }
        }
        if self.dirty.contains(.indexes) {
            self.persist(.indexes, store) { $0.list(self.indexes) { $1.encode(into: &$0) } }
        }
        if self.dirty.contains(.locals) {
            self.persist(.locals, store) { self.encodeLocalCounts(into: &$0) }
        }
        if self.dirty.contains(.fences) { self.persist(.fences, store, self.fences.encode) }
        while let (bucket, sum) = self.digest.takeDirty() {
            let bytes = withUnsafeBytes(of: sum.littleEndian) { Array($0) }
            store.put(.meta, PartitionKeys.meta(self.id, .digest, bucket), bytes)
        }
        self.dirty = []
    }

    @inline(__always)
    private func persist(
        _ kind: PartitionKeys.Kind,
        _ store: any Store,
        _ encode: (inout ByteWriter) -> Void
    ) {
        var writer = ByteWriter(reserving: 128)
        encode(&writer)
        store.put(.meta, PartitionKeys.meta(self.id, kind), writer.bytes)
    }

    /// Loads a partition from the store, or returns an empty one if the store has no records of it.
    ///
    /// - Throws: `corrupt` if its metadata cannot be decoded.
    public static func restored(
        id: PartitionID,
        descriptor: TableDescriptor,
        range: KeyRange,
        region: RegionID,
        isChild: Bool = false,
        from store: any Store
    ) throws(StoreError) -> Partition {
        var partition = Partition(
            id: id,
            descriptor: descriptor,
            range: range,
            region: region,
            isChild: isChild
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
        partition.storeCursor = ReplicationCursor(
            index: partition.appliedIndex,
            totals: partition.totals
        )
        partition.keepsTombstonesCommitted = partition.keepsTombstones
        try partition.restoreIntents(store)
        return partition
    }

    private mutating func restore(_ kind: UInt8, _ value: [UInt8]) throws(DecodingError) {
        var reader = ByteReader(value)
        switch PartitionKeys.Kind(rawValue: kind) {
        case .core: try self.restoreCore(from: &reader)
        case .outbound: self.outbound = try reader.list(OutboundCursor.init(from:))
        case .inbound: self.inbound = try InboundCursors(from: &reader)
        case .indexes:
            self.indexes = try reader.list(MaintainedIndex.init(from:))
            self.refreshIndexKeyNames()
        case .locals: try self.restoreLocalCounts(from: &reader)
        case .fences: self.fences = try IndexFences(from: &reader)
        case .streams: self.streams = try StreamShards(from: &reader)
        case .readers: self.readers = try ReaderCheckpoints(from: &reader)
        case .repartition: try self.restoreRepartition(from: &reader)
        case .archiving:
            _ = try KeyRange(from: &reader)
            self.archiving = try PartitionArchiveState(from: &reader)
        case .sharedLog: self.sharedLog = try SharedLog(from: &reader)
        case .digest, nil:
            guard kind >= PartitionKeys.Kind.digest.rawValue else {
                throw DecodingError(offset: 0)
            }
            let bucket = Int(kind - PartitionKeys.Kind.digest.rawValue)
            self.digest.restore(try reader.u64(), at: bucket)
        }
        guard reader.isAtEnd else { throw DecodingError(offset: reader.offset) }
    }

    private func encodeLocalCounts(into writer: inout ByteWriter) {
        writer.varint(UInt64(self.localCounts.count))
        for counts in self.localCounts {
            writer.varint(counts.items)
            writer.varint(counts.bytes)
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

    private func encodeRepartition(into writer: inout ByteWriter) {
        writer.u8(self.stage.rawValue)
        writer.optional(self.transfer) { $1.encode(into: &$0) }
        writer.list(self.parentTransfers) { $1.encode(into: &$0) }
    }

    private mutating func restoreRepartition(from reader: inout ByteReader) throws(DecodingError) {
        guard let stage = Stage(rawValue: try reader.u8()) else { throw DecodingError(offset: 0) }
        self.stage = stage
        self.transfer = try reader.bool() ? try OutboundTransfer(from: &reader) : nil
        for _ in 0..<(try reader.count()) { self.parentTransfers.append(try ParentTransferProgress(from: &reader)) }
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
        self.newest = try HybridTimestamp(from: &reader)
        self.keepsTombstones = try reader.bool()
        self.streamed.bytes = try reader.varint()
        self.streamed.at = WallTime(nanoseconds: try reader.varint())
    }
}
