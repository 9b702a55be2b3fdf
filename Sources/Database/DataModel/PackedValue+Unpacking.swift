extension PackedValue {
    /// The value in tree form.
    public func unpacked() -> AttributeValue {
        self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: self.range.lowerBound)
            return cursor.unpack()
        }
    }
}

extension PackedValueCursor {
    mutating func unpack() -> AttributeValue {
        let tag = self.readByte()
        switch PackedTypeTag.attributeType(for: tag) {
        case .null: return .null
        case .bool: return .bool(tag == PackedTypeTag.isTrue)
        case .number: return .number(self.decodeNumber(in: self.skipBytes(Int(self.readByte()))))
        case .string: return .string(Array(self.slice(self.readSizedRange())))
        case .binary: return .binary(Array(self.slice(self.readSizedRange())))
        case .list:
            _ = self.readVarint()
            let count = self.readVarint()
            var elements: [AttributeValue] = []
            elements.reserveCapacity(count)
            for _ in 0..<count { elements.append(self.unpack()) }
            return .list(elements)
        case .map:
            _ = self.readVarint()
            return .map(self.unpackEntries())
        case .stringSet: return .stringSet(self.unpackSetMembers())
        case .numberSet: return .numberSet(self.unpackNumbers())
        case .binarySet: return .binarySet(self.unpackSetMembers())
        }
    }

    /// A count and that many entries.
    mutating func unpackEntries() -> AttributeMap {
        let count = self.readVarint()
        var entries: [(name: [UInt8], value: AttributeValue)] = []
        entries.reserveCapacity(count)
        for _ in 0..<count {
            let name = Array(self.slice(self.readSizedRange()))
            entries.append((name, self.unpack()))
        }
        return AttributeMap(sorted: entries)
    }

    private mutating func unpackSetMembers() -> [[UInt8]] {
        _ = self.readVarint()
        let count = self.readVarint()
        var members: [[UInt8]] = []
        members.reserveCapacity(count)
        for _ in 0..<count { members.append(Array(self.slice(self.readSizedRange()))) }
        return members
    }

    private mutating func unpackNumbers() -> [DecimalNumber] {
        _ = self.readVarint()
        let count = self.readVarint()
        var members: [DecimalNumber] = []
        members.reserveCapacity(count)
        for _ in 0..<count { members.append(self.decodeNumber(in: self.readSizedRange())) }
        return members
    }

    private func decodeNumber(in range: Range<Int>) -> DecimalNumber {
        DecimalNumber(trusted: self.slice(range))
    }
}
