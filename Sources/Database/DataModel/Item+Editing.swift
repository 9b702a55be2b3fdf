extension Item {
    /// The item with one attribute added or replaced.
    public func settingAttribute(_ name: [UInt8], to value: AttributeValue) -> Item {
        self.settingAttribute(name, to: PackedValue(value))
    }

    /// The item with one attribute added or replaced.
    public func settingAttribute(_ name: [UInt8], to value: PackedValue) -> Item {
        var entry: [UInt8] = []
        entry.reserveCapacity(name.count + value.range.count + 4)
        Varint.append(name.count, to: &entry)
        entry.append(contentsOf: name)
        entry.append(contentsOf: value.bytes[value.range])
        switch self.findAttribute(name) {
        case .found(let old, _):
            return self.replacingBytes(in: old, with: entry, attributeCount: self.count)
        case .absent(let position):
            return self.replacingBytes(
                in: position..<position,
                with: entry,
                attributeCount: self.count + 1
            )
        }
    }

    /// The item without one attribute.
    public func removingAttribute(_ name: [UInt8]) -> Item {
        guard case .found(let entry, _) = self.findAttribute(name) else { return self }
        return self.replacingBytes(in: entry, with: [], attributeCount: self.count - 1)
    }

    public mutating func setAttribute(_ name: [UInt8], to value: AttributeValue) {
        self = self.settingAttribute(name, to: value)
    }

    public mutating func setAttribute(_ name: [UInt8], to value: PackedValue) {
        self = self.settingAttribute(name, to: value)
    }

    public mutating func removeAttribute(_ name: [UInt8]) { self = self.removingAttribute(name) }

    /// The item with only those of the named attributes that it has.
    public func projected(_ names: [[UInt8]]) -> Item {
        var kept: [Range<Int>] = []
        for name in AttributeValue.sortedUnique(names) {
            if case .found(let entry, _) = self.findAttribute(name) { kept.append(entry) }
        }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(kept.reduce(5) { $0 + $1.count })
        Varint.append(kept.count, to: &bytes)
        for entry in kept { bytes.append(contentsOf: self.bytes[entry]) }
        return Item(trusted: bytes)
    }

    private func replacingBytes(in old: Range<Int>, with entry: [UInt8], attributeCount: Int)
        -> Item
    {
        let contentStart = Varint.encodedSize(of: self.count)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(self.bytes.count - old.count + entry.count + 1)
        Varint.append(attributeCount, to: &bytes)
        bytes.append(contentsOf: self.bytes[contentStart..<old.lowerBound])
        bytes.append(contentsOf: entry)
        bytes.append(contentsOf: self.bytes[old.upperBound...])
        return Item(trusted: bytes)
    }
}
