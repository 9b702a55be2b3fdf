extension PackedValue {
    /// The result of the `size` function: a string's UTF-16 units, a binary's bytes or a
    /// container's members.
    ///
    /// DynamoDB defines no size for a number, Boolean or null; this returns their stored size.
    public var size: Int {
        switch self.type {
        case .string: self.unitCount
        case .binary: self.payload.count
        case .list, .map, .stringSet, .numberSet, .binarySet: self.count
        case .null, .bool, .number: self.storedSize
        }
    }

    /// The UTF-16 units of the string: one for each first byte, two for the first of four.
    private var unitCount: Int {
        self.bytes.withUnsafeBytes { buffer in
            buffer[self.payload].reduce(into: 0) { units, byte in
                units += (byte & 0xC0 == 0x80 ? 0 : 1) + (byte >= 0xF0 ? 1 : 0)
            }
        }
    }

    /// The bytes that the value counts for in its item's size.
    ///
    /// Rules from the Developer Guide, "DynamoDB item sizes and formats": a string or binary counts
    /// its bytes, a number about a byte for two digits and one more (and one for a sign), which is
    /// its packed length, null and Boolean one, a set its members, a list or map three bytes and
    /// one more for each element besides names and values.
    public var storedSize: Int {
        self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: self.range.lowerBound)
            return cursor.measureStoredSize()
        }
    }

    /// Lists and maps inside each other: 0 for a scalar or a set, 1 for a list of scalars.
    public var depth: Int {
        self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: self.range.lowerBound)
            return cursor.measureNestingDepth()
        }
    }
}
