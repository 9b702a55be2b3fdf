import Primitives

/// Tags of packed values.
enum PackedTypeTag {
    static let null: UInt8 = 0
    static let isFalse: UInt8 = 1
    static let isTrue: UInt8 = 2
    static let number: UInt8 = 3
    static let list: UInt8 = 6
    static let map: UInt8 = 7
    static let last: UInt8 = 10

    /// The tag of a type other than Boolean, whose tag is the value.
    static func tag(for type: AttributeType) -> UInt8 { type.rawValue == 0 ? 0 : type.rawValue + 1 }

    static func attributeType(for tag: UInt8) -> AttributeType {
        guard tag > self.isTrue else { return tag == self.null ? .null : .bool }
        guard let type = AttributeType(rawValue: tag - 1) else {
            preconditionFailure("an unknown packed tag")
        }
        return type
    }
}

/// Checks packed bytes from a peer or a disk once, so that views of them need not.
///
/// Accepts exactly what ``PackedValueWriter`` writes: canonical order, minimal varints, normalised
/// numbers, UTF-8 strings, no empty set, bounded nesting.
struct PackedValueValidator {
    private let bytes: [UInt8]
    private var offset = 0

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    private var invalid: DecodingError { DecodingError(offset: self.offset) }

    /// Throws unless all bytes were used.
    func expectEndOfInput() throws(DecodingError) {
        guard self.offset == self.bytes.count else { throw self.invalid }
        guard self.bytes.count <= Int(Int32.max) else { throw self.invalid }
    }

    mutating func validateValue(depth: Int) throws(DecodingError) {
        let tag = try self.readByte()
        guard tag <= PackedTypeTag.last else { throw self.invalid }
        switch PackedTypeTag.attributeType(for: tag) {
        case .null, .bool: return
        case .number: try self.validateNumber(self.skipBytes(Int(self.readByte())))
        case .string: try self.validateUTF8(self.readSizedRange())
        case .binary: _ = try self.readSizedRange()
        case .list, .map, .stringSet, .numberSet, .binarySet:
            let length = try self.readVarint()
            guard length <= self.bytes.count - self.offset else { throw self.invalid }
            let end = self.offset + length
            try self.validateContainer(PackedTypeTag.attributeType(for: tag), depth: depth + 1)
            guard self.offset == end else { throw self.invalid }
        }
    }

    /// A count and that many entries in ascending order of their names.
    mutating func validateEntries(depth: Int) throws(DecodingError) {
        let count = try self.readVarint()
        var last: Range<Int>?
        for _ in 0..<count {
            let name = try self.readSizedRange()
            guard name.count <= ItemLimits.attributeNameBytesMax else { throw self.invalid }
            try self.validateUTF8(name)
            try self.checkAscending(from: last, to: name)
            last = name
            try self.validateValue(depth: depth)
        }
    }

    private mutating func validateContainer(_ type: AttributeType, depth: Int) throws(DecodingError)
    {
        switch type {
        case .list:
            guard depth <= ItemLimits.nestingMax else { throw self.invalid }
            let count = try self.readVarint()
            for _ in 0..<count { try self.validateValue(depth: depth) }
        case .map:
            guard depth <= ItemLimits.nestingMax else { throw self.invalid }
            try self.validateEntries(depth: depth)
        case .stringSet, .numberSet, .binarySet: try self.validateSetMembers(type)
        case .null, .bool, .number, .string, .binary:
            preconditionFailure("a scalar has no content")
        }
    }

    private mutating func validateSetMembers(_ type: AttributeType) throws(DecodingError) {
        let count = try self.readVarint()
        guard count > 0 else { throw self.invalid }
        var last: Range<Int>?
        for _ in 0..<count {
            let member = try self.readSizedRange()
            if type == .stringSet { try self.validateUTF8(member) }
            if type == .numberSet { try self.validateNumber(member) }
            try self.checkAscending(from: last, to: member)
            last = member
        }
    }

    private func checkAscending(from last: Range<Int>?, to next: Range<Int>) throws(DecodingError) {
        guard let last else { return }
        let order = self.bytes.withUnsafeBytes { buffer in
            ByteComparison.compare(
                UnsafeRawBufferPointer(rebasing: buffer[last]),
                UnsafeRawBufferPointer(rebasing: buffer[next])
            )
        }
        guard order == .less else { throw self.invalid }
    }

    private func validateNumber(_ range: Range<Int>) throws(DecodingError) {
        let isValid = self.bytes.withUnsafeBytes { buffer in
            (try? DecimalNumber(packed: UnsafeRawBufferPointer(rebasing: buffer[range]))) != nil
        }
        guard isValid else { throw self.invalid }
    }

    private func validateUTF8(_ range: Range<Int>) throws(DecodingError) {
        do {
            _ = try UTF8Span(validating: self.bytes.span.extracting(range))
        } catch {
            throw self.invalid
        }
    }

    private mutating func readByte() throws(DecodingError) -> UInt8 {
        guard self.offset < self.bytes.count else { throw self.invalid }
        defer { self.offset += 1 }
        return self.bytes[self.offset]
    }

    /// A minimal varint below 2^31.
    private mutating func readVarint() throws(DecodingError) -> Int {
        var value = 0
        var shift = 0
        while true {
            let byte = try self.readByte()
            value |= Int(byte & 0x7F) << shift
            guard value <= Int(Int32.max) else { throw self.invalid }
            if byte < 0x80 {
                guard byte != 0 || shift == 0 else { throw self.invalid }
                return value
            }
            shift += 7
            guard shift < 35 else { throw self.invalid }
        }
    }

    private mutating func skipBytes(_ count: Int) throws(DecodingError) -> Range<Int> {
        guard count <= self.bytes.count - self.offset else { throw self.invalid }
        defer { self.offset += count }
        return self.offset..<self.offset + count
    }

    private mutating func readSizedRange() throws(DecodingError) -> Range<Int> {
        try self.skipBytes(try self.readVarint())
    }
}

/// Walks packed bytes that were validated or written here.
///
/// Bad bytes would be a broken invariant: they trap, and are never read past their end.
struct PackedValueCursor {
    let buffer: UnsafeRawBufferPointer
    var offset: Int

    init(_ buffer: UnsafeRawBufferPointer, at offset: Int) {
        self.buffer = buffer
        self.offset = offset
    }

    mutating func readByte() -> UInt8 {
        precondition(self.offset < self.buffer.count)
        defer { self.offset &+= 1 }
        return self.buffer[self.offset]
    }

    func peek() -> UInt8 {
        precondition(self.offset < self.buffer.count)
        return self.buffer[self.offset]
    }

    /// Nearly all lengths and counts fit one byte, so that case is worth inlining.
    @inline(__always)
    mutating func readVarint() -> Int {
        let first = self.readByte()
        return first < 0x80 ? Int(first) : self.readMultibyteVarint(first)
    }

    @inline(never)
    private mutating func readMultibyteVarint(_ first: UInt8) -> Int {
        var value = Int(first & 0x7F)
        var shift = 7
        while true {
            let byte = self.readByte()
            precondition(shift < 35)
            value |= Int(byte & 0x7F) << shift
            if byte < 0x80 { return value }
            shift += 7
        }
    }

    /// The range of the next `count` bytes, which are passed over.
    mutating func skipBytes(_ count: Int) -> Range<Int> {
        precondition(count <= self.buffer.count - self.offset)
        defer { self.offset += count }
        return self.offset..<self.offset + count
    }

    /// A varint length and the bytes that follow it.
    mutating func readSizedRange() -> Range<Int> { self.skipBytes(self.readVarint()) }

    func slice(_ range: Range<Int>) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(rebasing: self.buffer[range])
    }

    /// Passes over a whole value and returns the range of its payload: the bytes of a scalar or, of
    /// a container, the count and all that follows.
    mutating func readPayloadRange() -> Range<Int> {
        let tag = self.readByte()
        if tag <= PackedTypeTag.isTrue { return self.offset..<self.offset }
        if tag == PackedTypeTag.number { return self.skipBytes(Int(self.readByte())) }
        return self.readSizedRange()
    }

    /// Passes over a whole value and returns its range with the tag.
    mutating func readValueRange() -> Range<Int> {
        let start = self.offset
        _ = self.readPayloadRange()
        return start..<self.offset
    }

    /// Finds an entry among `count` sorted entries that begin here.
    ///
    /// Stops early at a greater name. Returns the ranges of the whole entry and of its value, or
    /// where it would have to be inserted.
    mutating func findEntry(_ name: UnsafeRawBufferPointer, among count: Int)
        -> AttributeSearchResult
    {
        for _ in 0..<count {
            let start = self.offset
            let candidate = self.readSizedRange()
            switch ByteComparison.compare(self.slice(candidate), name) {
            case .less: _ = self.readValueRange()
            case .equal:
                let value = self.readValueRange()
                return .found(entry: start..<value.upperBound, value: value)
            case .greater: return .absent(insertAt: start)
            }
        }
        return .absent(insertAt: self.offset)
    }
}

extension PackedValueCursor {
    /// The size of the value here, which is passed over.
    mutating func measureStoredSize() -> Int {
        switch PackedTypeTag.attributeType(for: self.peek()) {
        case .null, .bool:
            _ = self.readByte()
            return 1
        case .number, .string, .binary: return self.readPayloadRange().count
        case .list:
            var size = 3
            for _ in 0..<self.enterContainer() { size += 1 + self.measureStoredSize() }
            return size
        case .map:
            let count = self.enterContainer()
            return 3 + count + self.measureEntriesSize(count)
        case .stringSet, .numberSet, .binarySet:
            var size = 0
            for _ in 0..<self.enterContainer() { size += self.readSizedRange().count }
            return size
        }
    }

    /// The size of the names and values of the entries here.
    mutating func measureEntriesSize(_ count: Int) -> Int {
        var size = 0
        for _ in 0..<count {
            size += self.readSizedRange().count
            size += self.measureStoredSize()
        }
        return size
    }

    /// The depth of the value here, which is passed over.
    mutating func measureNestingDepth() -> Int {
        let type = PackedTypeTag.attributeType(for: self.peek())
        guard type == .list || type == .map else {
            _ = self.readPayloadRange()
            return 0
        }
        var deepest = 0
        for _ in 0..<self.enterContainer() {
            if type == .map { _ = self.readSizedRange() }
            deepest = max(deepest, self.measureNestingDepth())
        }
        return deepest + 1
    }

    /// Passes over a container's tag, byte length and count; returns the count.
    private mutating func enterContainer() -> Int {
        _ = self.readByte()
        _ = self.readVarint()
        return self.readVarint()
    }
}

/// The result of searching a packed map or item for a name.
enum AttributeSearchResult {
    case found(entry: Range<Int>, value: Range<Int>)
    case absent(insertAt: Int)
}

/// Sizes of varints.
enum Varint {
    static func encodedSize(of value: Int) -> Int {
        var size = 1
        var rest = value
        while rest >= 0x80 {
            size += 1
            rest >>= 7
        }
        return size
    }

    static func append(_ value: Int, to bytes: inout [UInt8]) {
        var rest = value
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }
}
