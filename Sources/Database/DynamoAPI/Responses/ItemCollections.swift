public import DataModel
import JSON

/// `ItemCollectionMetrics`: the items of one partition key and their entries in local indexes.
public struct ItemCollectionSize: Equatable, Sendable {
    /// The partition key alone.
    public var key: Item
    public var bytes: UInt64

    public init(key: Item, bytes: UInt64) {
        self.key = key
        self.bytes = bytes
    }
}

/// The item collections of one table that a batch or transaction wrote to.
public struct TableItemCollectionSizes: Equatable, Sendable {
    public var table: String
    public var sizes: [ItemCollectionSize]

    public init(table: String, sizes: [ItemCollectionSize]) {
        self.table = table
        self.sizes = sizes
    }
}

extension JSONWriter {
    /// Writes a collection's metrics; `SizeEstimateRangeGB` is the 1 GB range that contains its
    /// size.
    mutating func writeCollectionSize(_ collection: ItemCollectionSize) {
        self.beginObject()
        self.writeItemMember("ItemCollectionKey", collection.key)
        let gigabytes = collection.bytes >> 30
        self.writeArray("SizeEstimateRangeGB", [gigabytes, gigabytes + 1]) {
            $0.writeNumber("\($1).0")
        }
        self.endObject()
    }

    mutating func writeCollectionMetrics(_ collections: [TableItemCollectionSizes]) {
        guard !collections.isEmpty else { return }
        self.beginObject("ItemCollectionMetrics")
        for table in collections {
            self.writeName(table.table)
            self.beginArray()
            for size in table.sizes { self.writeCollectionSize(size) }
            self.endArray()
        }
        self.endObject()
    }
}
