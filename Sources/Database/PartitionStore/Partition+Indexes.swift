public import DataModel
import GlobalReplication
public import Primitives

/// An item and its size as DynamoDB counts it.
typealias SizedItem = (item: Item, size: Int)

extension ItemRecord {
    var sizedItem: SizedItem? { self.item.map { ($0, self.size) } }
}

/// Maintains secondary indexes from a table's partitions.
extension Partition {
    /// Returns the key attributes of all indexes; if there are none, writes skip index maintenance.
    static func indexKeyNames(
        locals: [IndexDefinition],
        globals: [GlobalIndexFeedState]
    ) -> [[UInt8]] {
        let definitions = locals + globals.map(\.definition)
        var names: [[UInt8]] = []
        for attribute in definitions.flatMap(\.keys.attributes)
        where !names.contains(attribute.name) {
            names.append(attribute.name)
        }
        return names
    }

    mutating func refreshIndexKeyNames() {
        self.indexKeyNames = Self.indexKeyNames(
            locals: self.descriptor.locals,
            globals: self.isLeading ? self.pending.indexes : self.indexes
        )
    }

    // MARK: Evaluation

    /// Rejects an item with an invalid index key.
    func checkIndexKeys(_ item: Item, of given: [IndexDefinition]? = nil, isUpdate: Bool)
        throws(WriteError)
    {
        do throws(IndexKeyError) {
            if let given {
                for index in given { try index.validateKeys(of: item) }
            } else {
                for index in self.pending.indexes { try index.definition.validateKeys(of: item) }
            }
            for local in self.descriptor.locals { try local.validateKeys(of: item) }
        } catch {
            throw .indexKey(error, isUpdate: isUpdate)
        }
    }

    /// Returns the index data for a change, or nil if the table has no indexes.
    ///
    /// `pending` holds the item collection sizes after earlier changes of the same batch.
    func makeIndexWriteInfo(
        _ key: ItemKey,
        replacing old: ItemRecord?,
        by new: ItemRecord?,
        pending: [[UInt8]: UInt64] = [:],
        _ store: any Store
    ) throws(StoreError) -> IndexWriteInfo? {
        guard self.isIndexed else { return nil }
        let former = old?.item
        var part = IndexWriteInfo(former: former.map { self.indexKeys(of: $0) })
        guard !self.descriptor.locals.isEmpty else { return part }
        let present = new?.item
        var delta = (new?.size ?? 0) - (old?.size ?? 0)
        for local in self.descriptor.locals {
            let (before, after) = (
                self.indexEntrySize(in: local, of: former),
                self.indexEntrySize(in: local, of: present)
            )
            let change = IndexWriteInfo.LocalIndexDelta(
                items: (after == nil ? 0 : 1) - (before == nil ? 0 : 1),
                bytes: (after ?? 0) - (before ?? 0)
            )
            delta += change.bytes
            part.locals.append(change)
        }
        let prefix = key.partitionPrefix
        var size = pending[prefix]
        if size == nil { size = try self.itemCollectionSize(prefix, in: store) }
        part.collection = UInt64(max(0, Int(clamping: size ?? 0) + delta))
        return part
    }

    /// Returns an item collection's size, including local index entries and pending proposals.
    public func itemCollectionSize(
        _ prefix: [UInt8],
        in store: any Store
    ) throws(StoreError) -> UInt64 {
        if let pending = self.pending.collections[prefix]?.value { return pending }
        let key = PartitionStoreKeys.collectionSizeKey(self.id, prefix: prefix)
        guard let value = try store.get(.index, key) else { return 0 }
        var reader = ByteReader(value)
        do throws(DecodingError) {
            return try reader.readU64()
        } catch {
            throw .corrupt("the size of an item collection")
        }
    }

    /// Write units of each index whose entry a change makes, removes, moves or rewrites.
    func indexWriteUnits(_ key: ItemKey, from old: SizedItem?, to new: SizedItem?)
        -> [IndexWriteUnits]
    {
        var found: [IndexWriteUnits] = []
        let schema = self.descriptor.schema
        for local in self.descriptor.locals {
            var present = new
            if let new, !local.hasEntry(for: new.item) { present = nil }
            let units = local.writeUnits(from: old, to: present, schema)
            guard units > 0 else { continue }
            found.append(IndexWriteUnits(index: local.name, isLocal: true, units: units))
        }
        for index in self.pending.indexes {
            let definition = index.definition
            guard definition.vector == nil else {
                let share = self.vectorIndexWriteCost(definition, from: old?.item, to: new?.item)
                if let share { found.append(share) }
                continue
            }
            var entry: ItemKey?
            if let new { entry = definition.globalEntryKey(of: new.item, at: key) }
            let present = entry == nil ? nil : new
            let units = definition.writeUnits(from: old, to: present, schema)
            guard units > 0 else { continue }
            if entry == nil, let old { entry = definition.globalEntryKey(of: old.item, at: key) }
            var share = IndexWriteUnits(index: definition.name, isLocal: false, units: units)
            if let entry { share.entry = (index.id, entry.bytes) }
            found.append(share)
        }
        return found
    }

    /// Returns the size of an item's index entry, or nil if it has none.
    private func indexEntrySize(in index: IndexDefinition, of item: Item?) -> Int? {
        guard let item, index.hasEntry(for: item) else { return nil }
        return index.projectedSize(of: item, tableSchema: self.descriptor.schema)
    }

    private func makeLocalIndexEntry(
        _ index: IndexDefinition,
        position: Int,
        item: Item?,
        key: ItemKey
    ) -> (key: [UInt8], image: Item)? {
        guard let item, let entry = index.localEntryKey(UInt8(position + 1), of: item, at: key)
        else { return nil }
        return (entry, index.projectItem(item, tableSchema: self.descriptor.schema))
    }

    // MARK: Applying

    mutating func updateLocalIndexes(
        _ part: IndexWriteInfo,
        key: ItemKey,
        record: ItemRecord?,
        store: any Store
    ) throws(StoreError) {
        guard !self.descriptor.locals.isEmpty else { return }
        guard part.locals.count == self.descriptor.locals.count else {
            throw .corrupt("a write of a table with other local indexes")
        }
        let item = record?.item
        for (position, local) in self.descriptor.locals.enumerated() {
            let number = UInt8(position + 1)
            let former = part.former.flatMap { local.localEntryKey(number, of: $0, at: key) }
            let entry = self.makeLocalIndexEntry(local, position: position, item: item, key: key)
            if let former, former != entry?.key, self.bug != .localEntryLeft || entry == nil {
                store.delete(.index, PartitionStoreKeys.itemRecordKey(self.id, former))
            }
            if let entry, let record {
                let stored = ItemRecord(
                    key: ItemKey(trusted: entry.key),
                    version: VersionVector(record.timestamp),
                    image: entry.image.bytes,
                    size: entry.image.size
                )
                store.put(
                    .index,
                    PartitionStoreKeys.itemRecordKey(self.id, entry.key),
                    stored.bytes
                )
            }
            let delta = part.locals[position]
            try Self.adjustCounter(&self.localCounts[position].items, by: delta.items)
            try Self.adjustCounter(&self.localCounts[position].bytes, by: delta.bytes)
        }
        self.dirty.insert(.locals)
        guard let bytes = part.collection else { return }
        let place = PartitionStoreKeys.collectionSizeKey(self.id, prefix: key.partitionPrefix)
        if bytes == 0 {
            store.delete(.index, place)
        } else {
            var writer = ByteWriter(reserving: 8)
            writer.writeU64(bytes)
            store.put(.index, place, writer.bytes)
        }
    }

    mutating func startMaintainingIndex(
        _ id: TableID,
        definition: IndexDefinition,
        isAdded: Bool,
        at index: UInt64
    ) {
        guard !self.indexes.contains(where: { $0.id == id }) else { return }
        let started = GlobalIndexFeedState(
            id: id,
            definition: definition,
            start: index,
            isBackfilled: !isAdded && self.itemCount == 0
        )
        self.indexes.append(started)
        self.dirty.insert(.indexes)
        if !self.pending.indexes.contains(where: { $0.id == id }) {
            self.pending.indexes.append(started)
        }
        self.refreshIndexKeyNames()
    }

    mutating func advanceIndexCursor(_ id: TableID, to index: UInt64) {
        guard let place = self.indexes.firstIndex(where: { $0.id == id }) else { return }
        self.indexes[place].cursor = max(self.indexes[place].cursor, index)
        self.indexes[place].isBackfilled = true
        self.dirty.insert(.indexes)
    }

    mutating func dropIndex(_ id: TableID) {
        self.indexes.removeAll { $0.id == id }
        self.pending.indexes.removeAll { $0.id == id }
        self.dirty.insert(.indexes)
        self.refreshIndexKeyNames()
    }

    // MARK: Commands

    /// Returns a proposal to start maintaining a global index.
    public func makeStartIndexProposal(
        _ id: TableID,
        definition: IndexDefinition,
        isAdded: Bool
    ) -> PartitionLogProposal {
        let started = GlobalIndexFeedState(
            id: id,
            definition: definition,
            start: 0,
            isBackfilled: false
        )
        return PartitionLogProposal(
            payload: PartitionCommand.indexStarted(id, definition, isAdded: isAdded).encoded,
            startedIndex: started
        )
    }

    /// Returns a proposal that advances an index's cursor and records it as backfilled.
    public func makeIndexCursorProposal(for id: TableID, upTo index: UInt64) -> PartitionLogProposal
    {
        PartitionLogProposal(payload: PartitionCommand.indexMoved(id, upTo: index).encoded)
    }

    public func makeDropIndexProposal(_ id: TableID) -> PartitionLogProposal {
        PartitionLogProposal(payload: PartitionCommand.indexDropped(id).encoded, droppedIndex: id)
    }

    /// Whether the index is maintained, counting pending proposals.
    public func maintainsIndex(_ id: TableID) -> Bool {
        self.pending.indexes.contains { $0.id == id }
    }

    /// Whether every maintained index has a stream that delivers its changes.
    public func allIndexesHaveUpdaters(_ hasStream: (TableID) -> Bool) -> Bool {
        self.indexes.allSatisfy { !self.maintainsIndex($0.id) || hasStream($0.id) }
    }
}

extension IndexDefinition {
    /// Returns a change's write units; a key change costs a delete and a put.
    ///
    /// `new` must be nil if the new item has no entry.
    fileprivate func writeUnits(from old: SizedItem?, to new: SizedItem?, _ table: KeySchema) -> Int
    {
        var after = 0
        if let new { after = self.writeUnits(of: new, table) }
        guard let old else { return after }
        if let new, self.hasSameKey(old.item, new.item) {
            return self.hasSameProjection(old.item, new.item)
                ? 0 : max(self.writeUnits(of: old, table), after)
        }
        return self.hasEntry(for: old.item) ? self.writeUnits(of: old, table) + after : after
    }

    /// Returns one unit per KB of the entry, which is never larger than its item.
    private func writeUnits(of version: SizedItem, _ table: KeySchema) -> Int {
        version.size <= 1_024
            ? 1 : (self.projectedSize(of: version.item, tableSchema: table) + 1_023) / 1_024
    }
}

/// A chunk of index entries for items that predate the index.
public struct IndexBackfillChunk: Equatable, Sendable {
    public var changes: [IndexChange] = []
    /// The key to resume after, or nil for the last chunk.
    public var next: ItemKey?
}

extension Partition {
    /// Reads the next bounded chunk of stored items as index entries.
    ///
    /// The store must have committed ``GlobalIndexFeedState/start``, so that any change the scan
    /// misses is in the log after it.
    public func readIndexBackfillChunk(
        _ definition: IndexDefinition,
        after: ItemKey?,
        bytesMax: Int,
        recordsMax: Int = 512,
        _ store: any Store
    ) throws(StoreError) -> IndexBackfillChunk {
        var changes: [IndexChange] = []
        var bytes = 0
        let next = try self.forEachRecord(after: after, recordsMax: recordsMax, store) {
            key,
            record in
            if let item = record.item, let entry = definition.globalEntryKey(of: item, at: key) {
                let change = IndexChange(
                    key: entry.bytes,
                    timestamp: record.timestamp,
                    image: definition.projectItem(item, tableSchema: self.descriptor.schema).bytes
                )
                bytes += change.size
                changes.append(change)
            }
            return bytes < bytesMax
        }
        return IndexBackfillChunk(changes: changes, next: next)
    }

    /// Computes the entry count and digest sum that a caught-up index should have for these items.
    ///
    /// This scans the partition and is meant for verification.
    public func expectedIndexDigest(
        of definition: IndexDefinition,
        in store: any Store
    ) throws(StoreError) -> (count: UInt64, sum: UInt64) {
        var count: UInt64 = 0
        var sum: UInt64 = 0
        try self.forEachRecord(store) { key, record in
            if let item = record.item, let entry = definition.globalEntryKey(of: item, at: key) {
                let image = definition.projectItem(item, tableSchema: self.descriptor.schema).bytes
                count += 1
                sum &+= ItemRecord.digestHash(
                    key: entry.bytes,
                    timestamp: record.timestamp,
                    image: image
                )
            }
            return true
        }
        return (count, sum)
    }

    /// Verifies local index entries, counts and collection sizes against the items.
    ///
    /// This scans the partition. Call it after the turn is committed.
    ///
    /// - Returns: a description of each mismatch.
    func localIndexViolations(_ store: any Store) throws(StoreError) -> [String] {
        guard !self.descriptor.locals.isEmpty else { return [] }
        var wanted: [[UInt8]: UInt64] = [:]
        var sizes: [[UInt8]: UInt64] = [:]
        var counts = self.descriptor.locals.map { _ in LocalIndexCounts() }
        try self.forEachRecord(store) { key, record in
            guard let item = record.item else { return true }
            var bytes = UInt64(record.size)
            for (position, local) in self.descriptor.locals.enumerated() {
                guard
                    let entry = self.makeLocalIndexEntry(
                        local,
                        position: position,
                        item: item,
                        key: key
                    )
                else { continue }
                wanted[entry.key] = ItemRecord.digestHash(
                    key: entry.key,
                    timestamp: record.timestamp,
                    image: entry.image.bytes
                )
                counts[position].items += 1
                counts[position].bytes += UInt64(entry.image.size)
                bytes += UInt64(entry.image.size)
            }
            sizes[key.partitionPrefix, default: 0] += bytes
            return true
        }
        var wrong: [String] = []
        let (from, to) = (
            PartitionStoreKeys.prefix(self.id), PartitionStoreKeys.upperBound(of: self.id)
        )
        try store.forEach(.index, from: from, to: to) { (key, value) throws(StoreError) in
            let place = Array(UnsafeRawBufferPointer(rebasing: key[8...]))
            if place[0] == 0 {
                var reader = ByteReader(Array(value))
                let bytes = try? reader.readU64()
                if sizes.removeValue(forKey: Array(place[1...])) != bytes {
                    wrong.append("the size of an item collection")
                }
            } else if try wanted.removeValue(forKey: place) != ItemRecord(value).hash {
                wrong.append("an entry of local index \(place[0])")
            }
            return true
        }
        if !wanted.isEmpty { wrong.append("\(wanted.count) missing local entries") }
        if !sizes.isEmpty { wrong.append("\(sizes.count) missing collection sizes") }
        if counts != self.localCounts { wrong.append("counts of local indexes") }
        return wrong
    }
}
