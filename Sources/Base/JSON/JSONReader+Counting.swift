/// Counts values without building them, because a tree can be fifty times as large as its text.
extension JSONReader {
    /// Checks and passes over a value, subtracting it and every value inside it from `valuesLeft`.
    ///
    /// Once `valuesLeft` is negative, the reader stops inside the value and must not be used.
    public mutating func skipValue(countingDown valuesLeft: inout Int) throws(JSONError) {
        valuesLeft -= 1
        switch try self.peekKind() {
        case .object:
            try self.beginObject()
            while valuesLeft >= 0, try self.nextName() != nil {
                try self.skipValue(countingDown: &valuesLeft)
            }
        case .array:
            try self.beginArray()
            while valuesLeft >= 0, try self.nextElement() {
                try self.skipValue(countingDown: &valuesLeft)
            }
        case .string, .number, .isTrue, .isFalse, .null: try self.skipValue()
        }
    }

    /// Whether the next value consists of more than `limit` values, up to its first syntax error.
    public func hasMoreValues(than limit: Int) -> Bool {
        // Every value takes at least one byte.
        guard self.remainingCount > limit else { return false }
        var (reader, valuesLeft) = (self, limit)
        try? reader.skipValue(countingDown: &valuesLeft)
        return valuesLeft < 0
    }

    /// Whether `text` consists of more than `limit` values, up to its first syntax error.
    public static func hasMoreValues(than limit: Int, in text: ArraySlice<UInt8>) -> Bool {
        text.withUnsafeBufferPointer { JSONReader($0).hasMoreValues(than: limit) }
    }
}
