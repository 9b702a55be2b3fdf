/// Finds many values in one item, in logarithmic time each.
///
/// The packed form has no offsets, so a plain lookup walks over all earlier members. This index
/// walks over each container once, when it is first searched.
public final class ItemIndex {
    private let item: Item
    /// The offsets of each indexed container's members, by the offset of its first member.
    private var members: [Int: [UInt32]] = [:]

    public init(_ item: Item) { self.item = item }

    public func attribute(named name: [UInt8]) -> PackedValue? {
        let count = self.item.count
        return self.findEntry(named: name, from: Varint.encodedSize(of: count), count: count)
    }

    /// Returns an entry of `map`, which must lie in the item; nil if absent or not a map.
    public func entry(named name: [UInt8], of map: PackedValue) -> PackedValue? {
        guard map.type == .map else { return nil }
        return self.findEntry(named: name, from: map.contentStart, count: map.count)
    }

    /// Returns an element of `list`, which must lie in the item; nil if absent or not a list.
    public func element(at position: Int, of list: PackedValue) -> PackedValue? {
        guard list.type == .list, (0..<list.count).contains(position) else { return nil }
        let offsets = self.memberOffsets(
            from: list.contentStart,
            count: list.count,
            hasNames: false
        )
        return self.item.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: Int(offsets[position]))
            return PackedValue(self.item.bytes, cursor.readValueRange())
        }
    }

    private func findEntry(named name: [UInt8], from start: Int, count: Int) -> PackedValue? {
        guard count > 0 else { return nil }
        let offsets = self.memberOffsets(from: start, count: count, hasNames: true)
        return self.item.bytes.withUnsafeBytes { buffer in
            var (low, high) = (0, offsets.count)
            while low < high {
                let middle = (low + high) / 2
                var cursor = PackedValueCursor(buffer, at: Int(offsets[middle]))
                let nameRange = cursor.readSizedRange()
                let candidate = cursor.slice(nameRange)
                switch name.withUnsafeBytes({ ByteComparison.compare(candidate, $0) }) {
                case .less: low = middle + 1
                case .equal: return PackedValue(self.item.bytes, cursor.readValueRange())
                case .greater: high = middle
                }
            }
            return nil
        }
    }

    private func memberOffsets(from start: Int, count: Int, hasNames: Bool) -> [UInt32] {
        precondition(count > 0, "an empty container shares its offset with what follows it")
        if let known = self.members[start] { return known }
        var offsets: [UInt32] = []
        offsets.reserveCapacity(count)
        self.item.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: start)
            for _ in 0..<count {
                offsets.append(UInt32(cursor.offset))
                if hasNames { _ = cursor.readSizedRange() }
                _ = cursor.readValueRange()
            }
        }
        self.members[start] = offsets
        return offsets
    }
}
