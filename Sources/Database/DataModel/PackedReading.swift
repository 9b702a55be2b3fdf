import Primitives

/// Tags of packed values.
enum PackedTag {
    static let null: UInt8 = 0
    static let isFalse: UInt8 = 1
    static let isTrue: UInt8 = 2
    static let number: UInt8 = 3
    static let list: UInt8 = 6
    static let map: UInt8 = 7
    static let last: UInt8 = 10

    /// The tag of a type other than Boolean, whose tag is the value.
    static func of(_ type: AttributeType) -> UInt8 { type.rawValue == 0 ? 0 : type.rawValue + 1 }

    static func type(_ tag: UInt8) -> AttributeType {
        guard tag > self.isTrue else { return tag == self.null ? .null : .bool }
        guard let type = AttributeType(rawValue: tag - 1) else {
            preconditionFailure("an unknown packed tag")
        }
        return type
    }
}

/// Checks packed bytes from a peer or a disk once, so that views of them need not.
///
/// Accepts exactly what ``ValueWriter`` writes: canonical order, minimal varints, normalised
/// numbers, UTF-8 strings, no empty set, bounded nesting.
struct PackedValidator {
    private let bytes: [UInt8]
    private var offset = 0

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    private var invalid: DecodingError { DecodingError(offset: self.offset) }

    /// Throws unless all bytes were used.
    func finish() throws(DecodingError) {
        guard self.offset == self.bytes.count else { throw self.invalid }
        guard self.bytes.count <= Int(Int32.max) else { throw self.invalid }
    }

    mutating func value(depth: Int) throws(DecodingError) {
        let tag = try self.byte()
        guard tag <= PackedTag.last else { throw self.invalid }
        switch PackedTag.type(tag) {
        case .null, .bool: return
        case .number: try self.number(self.skip(Int(self.byte())))
        case .string: try self.text(self.block())
        case .binary: _ = try self.block()
        case .list, .map, .stringSet, .numberSet, .binarySet:
            let length = try self.varint()
            guard length <= self.bytes.count - self.offset else { throw self.invalid }
            let end = self.offset + length
            try self.content(PackedTag.type(tag), depth: depth + 1)
            guard self.offset == end else { throw self.invalid }
        }
    }

    /// A count and that many entries in ascending order of their names.
    mutating func entries(depth: Int) throws(DecodingError) {
        let count = try self.varint()
        var last: Range<Int>?
        for _ in 0..<count {
            let name = try self.block()
            guard name.count <= ItemLimits.attributeNameBytesMax else { throw self.invalid }
            try self.text(name)
            try self.checkAscending(from: last, to: name)
            last = name
            try self.value(depth: depth)
        }
    }

    private mutating func content(_ type: AttributeType, depth: Int) throws(DecodingError) {
        switch type {
        case .list:
            guard depth <= ItemLimits.nestingMax else { throw self.invalid }
            let count = try self.varint()
            for _ in 0..<count { try self.value(depth: depth) }
        case .map:
            guard depth <= ItemLimits.nestingMax else { throw self.invalid }
            try self.entries(depth: depth)
        case .stringSet, .numberSet, .binarySet: try self.members(type)
        case .null, .bool, .number, .string, .binary:
            preconditionFailure("a scalar has no content")
        }
    }

    private mutating func members(_ type: AttributeType) throws(DecodingError) {
        let count = try self.varint()
        guard count > 0 else { throw self.invalid }
        var last: Range<Int>?
        for _ in 0..<count {
            let member = try self.block()
            if type == .stringSet { try self.text(member) }
            if type == .numberSet { try self.number(member) }
            try self.checkAscending(from: last, to: member)
            last = member
        }
    }

    private func checkAscending(from last: Range<Int>?, to next: Range<Int>) throws(DecodingError) {
        guard let last else { return }
        let order = self.bytes.withUnsafeBytes { buffer in
            ByteOrder.compare(
                UnsafeRawBufferPointer(rebasing: buffer[last]),
                UnsafeRawBufferPointer(rebasing: buffer[next])
            )
        }
        guard order == .less else { throw self.invalid }
    }

    private func number(_ range: Range<Int>) throws(DecodingError) {
        let isValid = self.bytes.withUnsafeBytes { buffer in
            (try? DecimalNumber(packed: UnsafeRawBufferPointer(rebasing: buffer[range]))) != nil
        }
        guard isValid else { throw self.invalid }
    }

    private func text(_ range: Range<Int>) throws(DecodingError) {
        do {
            _ = try UTF8Span(validating: self.bytes.span.extracting(range))
        } catch {
            throw self.invalid
        }
    }

    private mutating func byte() throws(DecodingError) -> UInt8 {
        guard self.offset < self.bytes.count else { throw self.invalid }
        defer { self.offset += 1 }
        return self.bytes[self.offset]
    }

    /// A minimal varint below 2^31.
    private mutating func varint() throws(DecodingError) -> Int {
        var value = 0
        var shift = 0
        while true {
            let byte = try self.byte()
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

    private mutating func skip(_ count: Int) throws(DecodingError) -> Range<Int> {
        guard count <= self.bytes.count - self.offset else { throw self.invalid }
        defer { self.offset += count }
        return self.offset..<self.offset + count
    }

    private mutating func block() throws(DecodingError) -> Range<Int> {
        try self.skip(try self.varint())
    }
}

/// Walks packed bytes that were validated or written here.
///
/// Bad bytes would be a broken invariant: they trap, and are never read past their end.
struct PackedCursor {
    let buffer: UnsafeRawBufferPointer
    var offset: Int

    init(_ buffer: UnsafeRawBufferPointer, at offset: Int) {
        self.buffer = buffer
        self.offset = offset
    }

    mutating func byte() -> UInt8 {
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
    mutating func varint() -> Int {
        let first = self.byte()
        return first < 0x80 ? Int(first) : self.longVarint(first)
    }

    @inline(never)
    private mutating func longVarint(_ first: UInt8) -> Int {
        var value = Int(first & 0x7F)
        var shift = 7
        while true {
            let byte = self.byte()
            precondition(shift < 35)
            value |= Int(byte & 0x7F) << shift
            if byte < 0x80 { return value }
            shift += 7
        }
    }

    /// The range of the next `count` bytes, which are passed over.
    mutating func skip(_ count: Int) -> Range<Int> {
        precondition(count <= self.buffer.count - self.offset)
        defer { self.offset += count }
        return self.offset..<self.offset + count
    }

    /// A varint length and the bytes that follow it.
    mutating func block() -> Range<Int> { self.skip(self.varint()) }

    func slice(_ range: Range<Int>) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(rebasing: self.buffer[range])
    }

    /// Passes over a whole value and returns the range of its payload: the bytes of a scalar or, of
    /// a container, the count and all that follows.
    mutating func payload() -> Range<Int> {
        let tag = self.byte()
        if tag <= PackedTag.isTrue { return self.offset..<self.offset }
        if tag == PackedTag.number { return self.skip(Int(self.byte())) }
        return self.block()
    }

    /// Passes over a whole value and returns its range with the tag.
    mutating func value() -> Range<Int> {
        let start = self.offset
        _ = self.payload()
        return start..<self.offset
    }

    /// Finds an entry among `count` sorted entries that begin here.
    ///
    /// Stops early at a greater name. Returns the ranges of the whole entry and of its value, or
    /// where it would have to be inserted.
    mutating func find(_ name: UnsafeRawBufferPointer, among count: Int) -> EntrySearch {
        for _ in 0..<count {
            let start = self.offset
            let candidate = self.block()
            switch ByteOrder.compare(self.slice(candidate), name) {
            case .less: _ = self.value()
            case .equal:
                let value = self.value()
                return .found(entry: start..<value.upperBound, value: value)
            case .greater: return .absent(insertAt: start)
            }
        }
        return .absent(insertAt: self.offset)
    }
}

extension PackedCursor {
    /// The size of the value here, which is passed over.
    mutating func storedSize() -> Int {
        switch PackedTag.type(self.peek()) {
        case .null, .bool:
            _ = self.byte()
            return 1
        case .number, .string, .binary: return self.payload().count
        case .list:
            var size = 3
            for _ in 0..<self.enterContainer() { size += 1 + self.storedSize() }
            return size
        case .map:
            let count = self.enterContainer()
            return 3 + count + self.entriesSize(count)
        case .stringSet, .numberSet, .binarySet:
            var size = 0
            for _ in 0..<self.enterContainer() { size += self.block().count }
            return size
        }
    }

    /// The size of the names and values of the entries here.
    mutating func entriesSize(_ count: Int) -> Int {
        var size = 0
        for _ in 0..<count {
            size += self.block().count
            size += self.storedSize()
        }
        return size
    }

    /// The depth of the value here, which is passed over.
    mutating func depth() -> Int {
        let type = PackedTag.type(self.peek())
        guard type == .list || type == .map else {
            _ = self.payload()
            return 0
        }
        var deepest = 0
        for _ in 0..<self.enterContainer() {
            if type == .map { _ = self.block() }
            deepest = max(deepest, self.depth())
        }
        return deepest + 1
    }

    /// Passes over a container's tag, byte length and count; returns the count.
    private mutating func enterContainer() -> Int {
        _ = self.byte()
        _ = self.varint()
        return self.varint()
    }
}

/// The result of ``PackedCursor/find(_:among:)``.
enum EntrySearch {
    case found(entry: Range<Int>, value: Range<Int>)
    case absent(insertAt: Int)
}

/// Sizes of varints.
enum Varint {
    static func size(_ value: Int) -> Int {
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
