/// The storage keys between two boundaries: what a partition holds.
///
/// Never empty.
public struct KeyRange: Hashable, Sendable {
    public let start: KeyBoundary
    /// The exclusive upper bound, or nil for the end of the key space.
    public let end: KeyBoundary?

    public static let whole = KeyRange(first: 0, last: .max)

    /// Nil where no key lies between the two.
    public init?(start: KeyBoundary, end: KeyBoundary?) {
        if let end, end <= start { return nil }
        self.start = start
        self.end = end
    }

    /// All keys of these tokens, both included.
    public init(first: HashToken, last: HashToken) {
        precondition(first <= last)
        self.start = KeyBoundary(first)
        self.end = last == .max ? nil : KeyBoundary(last + 1)
    }

    /// The lowest and the highest token of which it has keys.
    public var first: HashToken { self.start.token }
    public var last: HashToken {
        guard let end = self.end else { return .max }
        return end.rest.isEmpty ? end.token - 1 : end.token
    }

    public func contains(_ key: [UInt8]) -> Bool {
        !self.start.isAfterKey(key) && self.end?.isAfterKey(key) != false
    }

    /// Whether the range contains the first key after a boundary.
    public func contains(_ boundary: KeyBoundary) -> Bool {
        self.start <= boundary && self.endsAfter(boundary)
    }

    public func overlaps(_ other: KeyRange) -> Bool {
        self.endsAfter(other.start) && other.endsAfter(self.start)
    }

    public func covers(_ other: KeyRange) -> Bool {
        guard self.start <= other.start else { return false }
        guard let end = self.end else { return true }
        return other.end.map { $0 <= end } ?? false
    }

    public func intersection(_ other: KeyRange) -> KeyRange? {
        let end = self.end.map { min($0, other.end ?? $0) } ?? other.end
        return KeyRange(start: max(self.start, other.start), end: end)
    }

    /// The two sides of a boundary; nil unless it lies inside.
    public func split(at boundary: KeyBoundary) -> (lower: KeyRange, upper: KeyRange)? {
        guard let lower = KeyRange(start: self.start, end: boundary),
            let upper = KeyRange(start: boundary, end: self.end)
        else { return nil }
        return (lower, upper)
    }

    /// Returns the union with the range that directly follows, or nil if `next` does not.
    public func joined(with next: KeyRange) -> KeyRange? {
        self.end == next.start ? KeyRange(start: self.start, end: next.end) : nil
    }

    private func endsAfter(_ boundary: KeyBoundary) -> Bool {
        self.end.map { boundary < $0 } ?? true
    }

    /// Cuts the token space into `count` ranges whose sizes differ by at most one token.
    public static func splitEvenly(_ count: Int) -> [KeyRange] {
        precondition(count >= 1)
        // `index · 2⁶⁴ / count`, rounded down.
        func firstHashToken(_ index: Int) -> HashToken {
            UInt64(count).dividingFullWidth((high: UInt64(index), low: 0)).quotient
        }
        return (0..<count).map { index in
            KeyRange(
                first: firstHashToken(index),
                last: index == count - 1 ? .max : firstHashToken(index + 1) - 1
            )
        }
    }

    public func encode(into writer: inout ByteWriter) {
        self.start.encode(into: &writer)
        writer.writeOptional(self.end) { $1.encode(into: &$0) }
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        let start = try KeyBoundary(from: &reader)
        let end = try reader.readBool() ? try KeyBoundary(from: &reader) : nil
        guard let range = KeyRange(start: start, end: end) else {
            throw DecodingError(offset: reader.offset)
        }
        self = range
    }
}
