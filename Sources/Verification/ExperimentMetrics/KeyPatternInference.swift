/// Derives a pattern such as `stock#*` from keys in a history's notation, `pk|sk`.
///
/// Keys with the same ``keyAttributePrefixes(of:)`` belong together. Their pattern keeps the words
/// that they share. Anything with a digit, such as a number, a UUID or a time, becomes a wildcard.
public enum KeyPatternInference {
    private typealias Bytes = ArraySlice<UInt8>

    /// The leading word of each key attribute, as in `stock#` or `user-`; empty if it has none.
    static func keyAttributePrefixes(of key: String) -> [[UInt8]] {
        self.splitKeyAttributes(of: key).map { value in
            let segments = self.splitSegments(of: value)
            if segments.count > 1 { return self.hasNoDigits(segments[0]) ? Array(segments[0]) : [] }
            let stem = self.leadingWord(of: value.prefix { !self.isDigit($0) })
            return self.hasNoDigits(value) ? [] : Array(stem)
        }
    }

    /// The pattern of keys of one table.
    public static func inferPattern(of keys: some Sequence<String>) -> String {
        let keys = keys.map(self.splitKeyAttributes)
        return (0..<(keys.map(\.count).min() ?? 0)).map { index in
            String(decoding: self.inferAttributePattern(keys.map { $0[index] }), as: UTF8.self)
        }.joined(separator: "|")
    }

    private static let star = UInt8(ascii: "*")

    private static func inferAttributePattern(_ values: [Bytes]) -> [UInt8] {
        let rows = values.map(self.splitSegments)
        let count = rows.map(\.count).min() ?? 1
        guard count > 1 else { return self.inferPrefixPattern(values) }
        var pattern: [UInt8] = []
        // The separator after a wildcard; it is dropped if another wildcard follows.
        var pending: [UInt8]?
        for index in 0..<count {
            let segment = rows[0][index]
            let isShared = rows.allSatisfy { $0[index] == segment }
            // A last word that follows another word is an identifier, as in `stock#apple`.
            if isShared, self.hasNoDigits(segment), index < count - 1 || pending != nil {
                pattern += (pending ?? []) + segment
                pending = nil
                continue
            }
            if pending == nil { pattern.append(self.star) }
            guard index < count - 1, rows.allSatisfy({ $0[index].last == segment.last }) else {
                break
            }
            pending = Array(segment.suffix(1))
        }
        return pattern
    }

    private static func inferPrefixPattern(_ values: [Bytes]) -> [UInt8] {
        var prefix = values[0].prefix { !self.isDigit($0) }
        for value in values {
            prefix = prefix.prefix(zip(prefix, value).prefix { $0 == $1 }.count)
        }
        if values.allSatisfy({ $0 == prefix }) { return Array(prefix) }
        let isNumbered = values.allSatisfy { $0.dropFirst(prefix.count).allSatisfy(self.isDigit) }
        return Array(isNumbered ? prefix : self.leadingWord(of: prefix)) + [self.star]
    }

    private static func splitKeyAttributes(of key: String) -> [Bytes] {
        Array(key.utf8).split(separator: UInt8(ascii: "|"), omittingEmptySubsequences: false)
    }

    /// Splits a value after each `#`, `:` and `/`.
    private static func splitSegments(of value: Bytes) -> [Bytes] {
        var (segments, rest) = ([Bytes](), value)
        while let end = rest.firstIndex(where: "#:/".utf8.contains) {
            segments.append(rest[...end])
            rest = rest[(end + 1)...]
        }
        return segments + [rest]
    }

    /// The text up to its first hyphen or underscore, unless that can be the start of a UUID.
    private static func leadingWord(of text: Bytes) -> Bytes {
        guard let end = text.firstIndex(where: "-_".utf8.contains) else { return [] }
        let word = text[..<end]
        let isHexadecimal = word.allSatisfy { "abcdef".utf8.contains($0 | 0x20) }
        return word.isEmpty || (word.count == 8 && isHexadecimal) ? [] : text[...end]
    }

    private static func hasNoDigits(_ text: Bytes) -> Bool { !text.contains(where: self.isDigit) }
    private static func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }
}
