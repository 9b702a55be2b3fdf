public import Primitives

/// A view of one packed value inside shared bytes; making one allocates nothing.
///
/// ```
/// value := tag u8, payload
///   0 null | 1 false | 2 true
///   3 number: length u8, DecimalNumber.packed
///   4 string, 5 binary: varint length, bytes
///   6 list: varint byte length, varint count, values
///   7 map:  varint byte length, varint count, (varint name length, name, value)…
///   8 string set, 9 number set, 10 binary set:
///           varint byte length, varint count, (varint length, bytes)…
/// ```
///
/// A byte length counts all that follows it, so that a container is skipped in one step. The form
/// is canonical: maps are sorted by name, sets are sorted and without duplicates, numbers are
/// normalised and varints minimal. Equal values therefore have equal bytes.
public struct PackedValue: Equatable, Sendable {
    /// The bytes in which the value lies.
    public let bytes: [UInt8]
    private let start: UInt32
    private let end: UInt32

    /// Views a value that is known to be good, tag included.
    init(_ bytes: [UInt8], _ range: Range<Int>) {
        self.bytes = bytes
        self.start = UInt32(range.lowerBound)
        self.end = UInt32(range.upperBound)
    }

    public init(_ value: AttributeValue) {
        var writer = PackedValueWriter()
        writer.append(value)
        self = writer.finishValue()
    }

    /// Checks that the bytes are exactly one canonical value.
    public init(validating bytes: [UInt8]) throws(DecodingError) {
        var validator = PackedValueValidator(bytes)
        try validator.validateValue(depth: 0)
        try validator.expectEndOfInput()
        self.init(bytes, 0..<bytes.count)
    }

    /// Where the value lies in ``bytes``, tag included.
    public var range: Range<Int> { Int(self.start)..<Int(self.end) }

    private var tag: UInt8 { self.bytes[Int(self.start)] }

    public var type: AttributeType { PackedTypeTag.attributeType(for: self.tag) }

    /// Where the bytes of a number (packed), string or binary lie in ``bytes``; of a container, its
    /// count and content.
    ///
    /// Inline, as every key of every request asks for it.
    @inline(__always)
    public var payload: Range<Int> {
        self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: Int(self.start))
            return cursor.readPayloadRange()
        }
    }

    /// A copy of the packed bytes, tag included.
    public var packed: [UInt8] { Array(self.bytes[self.range]) }

    public var bool: Bool? {
        self.type == .bool ? self.tag == PackedTypeTag.isTrue : nil
    }

    public var number: DecimalNumber? {
        guard self.type == .number else { return nil }
        return self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: Int(self.start))
            let payload = cursor.readPayloadRange()
            return DecimalNumber(trusted: cursor.slice(payload))
        }
    }

    /// A copy of a string's UTF-8.
    public var string: [UInt8]? {
        self.type == .string ? Array(self.bytes[self.payload]) : nil
    }

    /// Members of a list, map or set; 0 for the other types.
    public var count: Int {
        guard self.tag >= PackedTypeTag.list else { return 0 }
        return self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: Int(self.start) + 1)
            _ = cursor.readVarint()
            return cursor.readVarint()
        }
    }

    /// The value of a map's entry; nil when absent or when this is not a map.
    public subscript(name: [UInt8]) -> PackedValue? {
        guard self.tag == PackedTypeTag.map else { return nil }
        let found = self.bytes.withUnsafeBytes { buffer -> Range<Int>? in
            var cursor = PackedValueCursor(buffer, at: Int(self.start) + 1)
            _ = cursor.readVarint()
            let count = cursor.readVarint()
            let search = name.withUnsafeBytes { cursor.findEntry($0, among: count) }
            return if case .found(_, let value) = search { value } else { nil }
        }
        return found.map { PackedValue(self.bytes, $0) }
    }

    /// A list's element; nil when out of range or when this is not a list.
    public subscript(index: Int) -> PackedValue? {
        guard self.tag == PackedTypeTag.list, index >= 0 else { return nil }
        let found = self.bytes.withUnsafeBytes { buffer -> Range<Int>? in
            var cursor = PackedValueCursor(buffer, at: Int(self.start) + 1)
            _ = cursor.readVarint()
            guard index < cursor.readVarint() else { return nil }
            for _ in 0..<index { _ = cursor.readValueRange() }
            return cursor.readValueRange()
        }
        return found.map { PackedValue(self.bytes, $0) }
    }

    public static func == (lhs: Self, rhs: Self) -> Bool {
        lhs.bytes.withUnsafeBytes { left in
            rhs.bytes.withUnsafeBytes { right in
                ByteComparison.areEqual(
                    UnsafeRawBufferPointer(rebasing: left[lhs.range]),
                    UnsafeRawBufferPointer(rebasing: right[rhs.range])
                )
            }
        }
    }

    /// How two numbers, two strings or two binaries compare; nil for other types and for a pair of
    /// different types.
    public func compare(to other: PackedValue) -> ScalarComparisonResult? {
        let tag = self.tag
        guard tag == other.tag, tag > PackedTypeTag.isTrue, tag < PackedTypeTag.list else {
            return nil
        }
        return self.comparePayloads(other, ByteComparison.compare)
    }

    /// Whether a string (or binary) begins with another string (or binary).
    public func hasPrefix(_ prefix: PackedValue) -> Bool {
        guard self.tag == prefix.tag, self.type == .string || self.type == .binary else {
            return false
        }
        return self.comparePayloads(prefix, ByteComparison.hasPrefix)
    }

    /// DynamoDB's `contains`: a substring of a string or binary, a member of a set of its type, or
    /// an element of a list.
    public func contains(_ part: PackedValue) -> Bool {
        switch self.type {
        case .string, .binary:
            self.tag == part.tag && self.comparePayloads(part, ByteComparison.contains)
        case .stringSet, .numberSet, .binarySet:
            self.type.memberType == part.type && self.containsSetMember(part)
        case .list: self.containsElement(part)
        case .null, .bool, .number, .map: false
        }
    }

    private func containsElement(_ part: PackedValue) -> Bool {
        self.bytes.withUnsafeBytes { buffer in
            part.bytes.withUnsafeBytes { other in
                let target = UnsafeRawBufferPointer(rebasing: other[part.range])
                var cursor = PackedValueCursor(buffer, at: self.contentStart)
                for _ in 0..<self.count {
                    let element = cursor.readValueRange()
                    if ByteComparison.areEqual(cursor.slice(element), target) { return true }
                }
                return false
            }
        }
    }

    private func containsSetMember(_ part: PackedValue) -> Bool {
        let wanted = part.payload
        return self.bytes.withUnsafeBytes { buffer in
            part.bytes.withUnsafeBytes { other in
                let target = UnsafeRawBufferPointer(rebasing: other[wanted])
                var cursor = PackedValueCursor(buffer, at: Int(self.start) + 1)
                _ = cursor.readVarint()
                for _ in 0..<cursor.readVarint() {
                    let member = cursor.readSizedRange()
                    if ByteComparison.areEqual(cursor.slice(member), target) { return true }
                }
                return false
            }
        }
    }

    private func comparePayloads<Result>(
        _ other: PackedValue,
        _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Result
    ) -> Result {
        let mine = self.payload
        let theirs = other.payload
        return self.bytes.withUnsafeBytes { left in
            other.bytes.withUnsafeBytes { right in
                body(
                    UnsafeRawBufferPointer(rebasing: left[mine]),
                    UnsafeRawBufferPointer(rebasing: right[theirs])
                )
            }
        }
    }
}
