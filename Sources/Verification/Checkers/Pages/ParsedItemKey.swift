import History

/// The type of a key attribute, by which its values are ordered.
enum KeyType: UInt8 {
    case string = 0x53
    case number = 0x4E
    case binary = 0x42
}

/// The values of key attributes, out of a text such as `p3|17`.
struct ParsedItemKey {
    let values: [[UInt8]]

    init(_ text: [UInt8]) {
        self.values = text.split(separator: UInt8(ascii: "|"), omittingEmptySubsequences: false)
            .map(Self.unescaped)
    }

    /// Decodes `%7C` and `%25`, the escapes for `|` and `%`.
    private static func unescaped(_ text: ArraySlice<UInt8>) -> [UInt8] {
        guard text.contains(UInt8(ascii: "%")) else { return Array(text) }
        var out: [UInt8] = []
        var rest = text
        while let byte = rest.first {
            if rest.starts(with: "%7C".utf8) {
                out.append(UInt8(ascii: "|"))
                rest = rest.dropFirst(3)
            } else if rest.starts(with: "%25".utf8) {
                out.append(UInt8(ascii: "%"))
                rest = rest.dropFirst(3)
            } else {
                out.append(byte)
                rest = rest.dropFirst()
            }
        }
        return out
    }

    /// Negative when the first comes first, zero when they are equal.
    static func compareValues(_ left: [UInt8], _ right: [UInt8], as type: KeyType) -> Int {
        switch type {
        // Hexadecimal text sorts like the bytes that it encodes.
        case .string, .binary: self.compareBytes(left[...], right[...])
        case .number: self.compareNumbers(left, right)
        }
    }

    private static func compareBytes(_ left: ArraySlice<UInt8>, _ right: ArraySlice<UInt8>) -> Int {
        if left.elementsEqual(right) { return 0 }
        return left.lexicographicallyPrecedes(right) ? -1 : 1
    }

    /// Plain decimals, as `-12.5`.
    private static func compareNumbers(_ left: [UInt8], _ right: [UInt8]) -> Int {
        let minus = UInt8(ascii: "-")
        let (isLow, isBelow) = (left.first == minus, right.first == minus)
        if isLow != isBelow { return isLow ? -1 : 1 }
        let sign = isLow ? -1 : 1
        let (one, other) = (self.splitDecimal(left), self.splitDecimal(right))
        if one.whole.count != other.whole.count {
            return one.whole.count < other.whole.count ? -sign : sign
        }
        let order = self.compareBytes(one.whole, other.whole)
        return sign * (order != 0 ? order : self.compareBytes(one.fraction, other.fraction))
    }

    private static func splitDecimal(
        _ number: [UInt8]
    ) -> (whole: ArraySlice<UInt8>, fraction: ArraySlice<UInt8>) {
        let digits = number.drop { $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "0") }
        guard let point = digits.firstIndex(of: UInt8(ascii: ".")) else { return (digits, []) }
        return (digits[..<point], digits[(point + 1)...])
    }
}

/// The key condition of a query or scan, parsed for comparison with row keys.
struct KeyConditionBounds {
    let types: [KeyType]
    let prefix: [[UInt8]]
    private let range: SortKeyRangeCondition?
    private let from: [UInt8]
    private let to: [UInt8]

    init(_ request: PageRequest, _ names: HistoryStringTable) {
        self.types = names.bytes(of: request.keyTypes).compactMap { KeyType(rawValue: $0) }
        self.prefix = request.prefix.map { ParsedItemKey(names.bytes(of: $0)).values } ?? []
        self.range = request.range
        let value = { (name: InternedString?) in
            name.flatMap { ParsedItemKey(names.bytes(of: $0)).values.first } ?? []
        }
        self.from = value(request.range?.from)
        self.to = value(request.range?.to)
    }

    /// Whether a row with this key matches, or nil if the key is not enough to decide.
    func contains(_ key: ParsedItemKey) -> Bool? {
        guard key.values.count == self.types.count, self.prefix.count <= key.values.count else {
            return nil
        }
        for (index, value) in self.prefix.enumerated()
        where ParsedItemKey.compareValues(value, key.values[index], as: self.types[index]) != 0 {
            return false
        }
        guard let range = self.range else { return true }
        guard self.prefix.count < key.values.count else { return nil }
        let value = key.values[self.prefix.count]
        let type = self.types[self.prefix.count]
        let order = ParsedItemKey.compareValues(value, self.from, as: type)
        switch range.relation {
        case .less: return order < 0
        case .atMost: return order <= 0
        case .more: return order > 0
        case .atLeast: return order >= 0
        case .between:
            return order >= 0 && ParsedItemKey.compareValues(value, self.to, as: type) <= 0
        case .begins: return value.starts(with: self.from)
        }
    }

    /// Compares two rows of one partition key by their remaining key attributes.
    func compareSortKeys(_ left: ParsedItemKey, _ right: ParsedItemKey) -> Int {
        for index in self.types.indices.dropFirst(self.prefix.count) {
            let order = ParsedItemKey.compareValues(
                left.values[index],
                right.values[index],
                as: self.types[index]
            )
            if order != 0 { return order }
        }
        return 0
    }
}
