extension PackedValue {
    /// A list's elements; empty for the other types.
    public var elements: PackedListElements {
        PackedListElements(self, count: self.type == .list ? self.count : 0)
    }

    /// A map's entries in the order of their names; empty for the other types.
    public var entries: PackedMapEntries {
        guard self.type == .map else { return PackedMapEntries(self.bytes, at: 0, count: 0) }
        return PackedMapEntries(self.bytes, at: self.contentStart, count: self.count)
    }

    /// Where the packed bytes of a set's members lie in ``bytes``; empty for the other types.
    public var members: PackedSetMembers {
        guard self.type.isSet else { return PackedSetMembers(self.bytes, at: 0, count: 0) }
        return PackedSetMembers(self.bytes, at: self.contentStart, count: self.count)
    }

    /// Where the first member of a container begins.
    var contentStart: Int {
        self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: self.range.lowerBound + 1)
            _ = cursor.readVarint()
            _ = cursor.readVarint()
            return cursor.offset
        }
    }
}

/// The elements of a packed list.
public struct PackedListElements: Sequence, IteratorProtocol, Sendable {
    private let bytes: [UInt8]
    private var offset: Int
    private var remaining: Int

    fileprivate init(_ list: PackedValue, count: Int) {
        self.bytes = list.bytes
        self.offset = count > 0 ? list.contentStart : 0
        self.remaining = count
    }

    public mutating func next() -> PackedValue? {
        guard self.remaining > 0 else { return nil }
        self.remaining -= 1
        let range = self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: self.offset)
            return cursor.readValueRange()
        }
        self.offset = range.upperBound
        return PackedValue(self.bytes, range)
    }
}

/// One entry of a packed map or item.
public struct PackedMapEntry: Sendable {
    public let value: PackedValue
    /// Where the name lies in the value's ``PackedValue/bytes``.
    public let nameRange: Range<Int>

    /// A copy of the name.
    public var name: [UInt8] { Array(self.value.bytes[self.nameRange]) }

    /// Whether the entry has this name; copies nothing.
    public func isNamed(_ name: [UInt8]) -> Bool {
        self.value.bytes.withUnsafeBytes { buffer in
            name.withUnsafeBytes {
                ByteComparison.areEqual(
                    UnsafeRawBufferPointer(rebasing: buffer[self.nameRange]),
                    $0
                )
            }
        }
    }
}

/// The entries of a packed map or item in the order of their names.
public struct PackedMapEntries: Sequence, IteratorProtocol, Sendable {
    private let bytes: [UInt8]
    private var offset: Int
    private var remaining: Int

    init(_ bytes: [UInt8], at offset: Int, count: Int) {
        self.bytes = bytes
        self.offset = offset
        self.remaining = count
    }

    public mutating func next() -> PackedMapEntry? {
        guard self.remaining > 0 else { return nil }
        self.remaining -= 1
        let (name, value) = self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: self.offset)
            let name = cursor.readSizedRange()
            return (name, cursor.readValueRange())
        }
        self.offset = value.upperBound
        return PackedMapEntry(value: PackedValue(self.bytes, value), nameRange: name)
    }
}

/// The ranges of a packed set's members: UTF-8, packed numbers or bytes.
public struct PackedSetMembers: Sequence, IteratorProtocol, Sendable {
    private let bytes: [UInt8]
    private var offset: Int
    private var remaining: Int

    fileprivate init(_ bytes: [UInt8], at offset: Int, count: Int) {
        self.bytes = bytes
        self.offset = offset
        self.remaining = count
    }

    public mutating func next() -> Range<Int>? {
        guard self.remaining > 0 else { return nil }
        self.remaining -= 1
        let range = self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: self.offset)
            return cursor.readSizedRange()
        }
        self.offset = range.upperBound
        return range
    }
}
