import Primitives

/// Sizes and compares index entries without building them.
extension IndexDefinition {
    /// Whether an item has valid values for all of the index's key attributes.
    public func hasEntry(for item: Item) -> Bool {
        self.keys.partition.allSatisfy { Self.keyBytes($0, of: item, isSortKey: false) != nil }
            && self.keys.sort.allSatisfy { Self.keyBytes($0, of: item, isSortKey: true) != nil }
            && self.vector?.isIndexable(item) != false
    }

    /// Returns the size of the item's projection into this index.
    public func projectedSize(of item: Item, tableSchema table: KeySchema) -> Int {
        if case .all = self.projection { return item.size }
        return item.bytes.withUnsafeBytes { buffer in
            var (cursor, size) = (PackedValueCursor(buffer, at: 0), 0)
            for _ in 0..<cursor.readVarint() {
                let name = cursor.readSizedRange()
                guard self.projectsAttribute(cursor.slice(name), tableSchema: table) else {
                    _ = cursor.readPayloadRange()
                    continue
                }
                size += name.count + cursor.measureStoredSize()
            }
            return size
        }
    }

    /// Whether two versions of an item have the same index key.
    public func hasSameKey(_ one: Item, _ other: Item) -> Bool {
        self.keys.partition.allSatisfy { one.hasSameValue(as: other, for: $0.name) }
            && self.keys.sort.allSatisfy { one.hasSameValue(as: other, for: $0.name) }
    }

    /// Whether two versions with the same key also have the same image.
    public func hasSameProjection(_ one: Item, _ other: Item) -> Bool {
        switch self.projection {
        case .all: one == other
        case .keysOnly: true
        case .include(let names): names.allSatisfy { one.hasSameValue(as: other, for: $0) }
        }
    }

    private func projectsAttribute(_ name: UnsafeRawBufferPointer, tableSchema table: KeySchema)
        -> Bool
    {
        let isIt = { (other: [UInt8]) in
            other.withUnsafeBytes { ByteComparison.areEqual($0, name) }
        }
        if case .include(let names) = self.projection, names.contains(where: isIt) { return true }
        return isIt(table.partitionKey.name) || table.sortKey.map { isIt($0.name) } == true
            || self.keys.partition.contains { isIt($0.name) }
            || self.keys.sort.contains { isIt($0.name) }
    }
}

extension Item {
    /// Whether both lack an attribute, or have the same value for it; packing is canonical.
    fileprivate func hasSameValue(as other: Item, for name: [UInt8]) -> Bool {
        switch (self.findAttribute(name), other.findAttribute(name)) {
        case (.absent, .absent): true
        case (.found(_, let own), .found(_, let others)):
            self.bytes.withUnsafeBytes { ownBytes in
                other.bytes.withUnsafeBytes { otherBytes in
                    ByteComparison.compare(
                        UnsafeRawBufferPointer(rebasing: ownBytes[own]),
                        UnsafeRawBufferPointer(rebasing: otherBytes[others])
                    ) == .equal
                }
            }
        case (.absent, .found), (.found, .absent): false
        }
    }
}
