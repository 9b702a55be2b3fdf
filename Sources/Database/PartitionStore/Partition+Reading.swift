public import DataModel
public import Expressions
public import Primitives

/// A request for one page of a query or scan.
public struct RangeRead: Sendable {
    /// The keys; a scan's token range or a query's partition key and sort-key bounds.
    public var bounds: KeyBounds
    public var reverse = false
    /// Exclusive start: the key that an earlier page ended with.
    public var after: ItemKey?
    /// DynamoDB's `Limit`: the number of items to scan, before the filter.
    public var itemsMax = Int.max
    /// The page ends with the item at which the scanned bytes reach this limit.
    public var bytesMax = 1 << 20
    /// Records, tombstones included, that one call may touch.
    public var recordsMax = 4_096
    public var filter: ConditionExpression?
    public var projection: ProjectionExpression?
    /// Only the counts are wanted.
    public var countsOnly = false
    /// The keyspace to read, which is `index` for entries of a local index.
    public var space = StoreKeyspace.item
    /// Whether to fetch the base item of each local index entry, for unprojected attributes.
    public var fetchesItems = false

    public init(bounds: KeyBounds) { self.bounds = bounds }

    public init(keys: KeyRange) {
        // No key has a length of 0xFFFF.
        let end = keys.end?.bytes ?? [UInt8](repeating: 0xFF, count: 9)
        self.init(bounds: KeyBounds(from: keys.start.bytes, to: end))
    }
}

/// The result of a ``RangeRead``.
public struct RangeReadPage: Equatable, Sendable {
    /// Why the page ends where it does.
    public enum EndReason: Equatable, Sendable {
        /// The range has no more records.
        case exhausted
        /// A limit was reached; more records may follow ``RangeReadPage/last`` even without items.
        case limit
    }

    public var items: [Item] = []
    /// Items that passed the filter.
    public var count = 0
    /// The number of items scanned, before the filter.
    public var scannedCount = 0
    /// The total size of the scanned items.
    public var scannedBytes = 0
    /// The origins of the matching items that transactions wrote.
    public var origins: [OriginatingTransaction] = []
    /// The 4 KB blocks read to fetch the base items of local index entries.
    public var fetchedBlocks = 0
    /// The last key scanned, which may be a tombstone's, or nil at the end.
    public var last: ItemKey?
    public var end = EndReason.exhausted
}

extension Partition {

    /// Reads an item's committed version or tombstone from the store, bypassing the overlay.
    public func readStoredRecord(_ key: ItemKey, from store: any Store) throws(StoreError)
        -> ItemRecord?
    {
        guard let value = try store.get(.item, PartitionStoreKeys.itemRecordKey(self.id, key))
        else {
            return nil
        }
        return try ItemRecord(value)
    }

    /// Visits stored records and tombstones in key order until `hasRoom` returns false.
    ///
    /// - Returns: the key to resume after, or nil at the end.
    @discardableResult
    func forEachRecord(
        of keys: KeyRange? = nil,
        after: ItemKey? = nil,
        recordsMax: Int = .max,
        _ store: any Store,
        hasRoom: (ItemKey, ItemRecord) -> Bool
    ) throws(StoreError) -> ItemKey? {
        let from = PartitionStoreKeys.itemRecordKey(
            self.id,
            after.map { $0.bytes + [0] } ?? keys?.start.bytes ?? []
        )
        let to =
            keys?.end.map { PartitionStoreKeys.itemRecordKey(self.id, $0.bytes) }
            ?? PartitionStoreKeys.upperBound(of: self.id)
        var next: ItemKey?
        var records = 0
        try store.forEach(.item, from: from, to: to) { (stored, value) throws(StoreError) in
            let key = PartitionStoreKeys.extractItemKey(from: stored)
            records += 1
            if hasRoom(key, try ItemRecord(value)), records < recordsMax { return true }
            next = key
            return false
        }
        return next
    }

    /// Reads a page, in bounded work.
    public func readPage(_ read: RangeRead, from store: any Store) throws(StoreError)
        -> RangeReadPage
    {
        var reader = PageReader(read, self.id, self.descriptor.schema, store)
        let (from, to) = reader.storedBounds
        guard ByteComparison.isLess(from, to), read.itemsMax > 0 else { return RangeReadPage() }
        try store.scan(read.space, from: from, to: to, reverse: read.reverse) { key, value in
            reader.visitRecord(key: key, value: value)
        }
        if let failure = reader.failure { throw failure }
        precondition(reader.page.scannedCount <= read.itemsMax, "a page stops at its item limit")
        return reader.page
    }
}

/// Accumulates a page during a store scan.
private struct PageReader {
    let read: RangeRead
    var page = RangeReadPage()
    var failure: StoreError?
    private var records = 0
    private var work: PageWorkBudget
    private let id: PartitionID
    private let schema: KeySchema
    private let store: any Store

    init(_ read: RangeRead, _ id: PartitionID, _ schema: KeySchema, _ store: any Store) {
        self.read = read
        self.work = PageWorkBudget(filter: read.filter, projection: read.projection)
        self.id = id
        self.schema = schema
        self.store = store
    }

    var storedBounds: (from: [UInt8], to: [UInt8]) {
        var from = PartitionStoreKeys.itemRecordKey(self.id, self.read.bounds.from)
        var to = PartitionStoreKeys.itemRecordKey(self.id, self.read.bounds.to)
        if let after = self.read.after {
            let key = PartitionStoreKeys.itemRecordKey(self.id, after)
            if self.read.reverse {
                if ByteComparison.isLess(key, to) { to = key }
            } else if !ByteComparison.isLess(key, from) {
                from = key + [0]
            }
        }
        return (from, to)
    }

    mutating func visitRecord(key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) -> Bool {
        do throws(StoreError) {
            try self.addRecord(value)
        } catch {
            self.failure = error
            return false
        }
        self.records += 1
        guard
            self.page.scannedCount >= self.read.itemsMax
                || self.page.scannedBytes >= self.read.bytesMax
                || self.records >= self.read.recordsMax || self.work.isExhausted
        else { return true }
        self.page.end = .limit
        self.page.last = PartitionStoreKeys.extractItemKey(from: key)
        return false
    }

    private mutating func addRecord(_ value: UnsafeRawBufferPointer) throws(StoreError) {
        guard case (var item, let size)? = try ItemRecord.decodeItem(from: value) else { return }
        if self.read.fetchesItems { item = try self.fetchBaseItem(of: item) }
        self.page.scannedCount += 1
        self.page.scannedBytes += size
        self.work.charge(for: item)
        if let filter = self.read.filter, !filter.evaluate(on: item) { return }
        self.page.count += 1
        if let origin = ItemRecord.decodeOrigin(from: value) { self.page.origins.append(origin) }
        guard !self.read.countsOnly else { return }
        self.page.items.append(self.read.projection?.apply(to: item) ?? item)
    }

    /// The item that an entry of a local index belongs to.
    private mutating func fetchBaseItem(of entry: Item) throws(StoreError) -> Item {
        guard let key = try? ItemKey(self.schema, from: entry) else {
            throw .corrupt("an entry of a local index without the item's key")
        }
        guard let value = try self.store.get(.item, PartitionStoreKeys.itemRecordKey(self.id, key))
        else {
            throw StoreError.corrupt("an entry of a local index without an item")
        }
        let record = try ItemRecord(value)
        self.page.fetchedBlocks += max(1, (record.size + 4_095) / 4_096)
        return record.item ?? entry
    }
}
