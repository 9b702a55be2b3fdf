import CText
import Primitives

/// Why a text is not JSON (RFC 8259), and at which byte that shows.
public struct JSONError: Error, Equatable, Sendable {
    /// The kind of syntax error, with its message.
    public enum Reason: String, Sendable {
        case unexpectedEnd = "the text ends too early"
        case unexpectedByte = "unexpected character"
        case badEscape = "bad escape"
        case badUTF8 = "bad UTF-8"
        case badNumber = "bad number"
        case tooDeep = "too deep"
        case duplicateName = "an object has a duplicate key"
        case trailingBytes = "unexpected data after the value"
    }

    public var reason: Reason
    public var offset: Int

    public init(_ reason: Reason, at offset: Int) {
        self.reason = reason
        self.offset = offset
    }
}

/// The type of a JSON value, determined by its first byte.
public enum JSONKind: Equatable, Sendable {
    case object, array, string, number, isTrue, isFalse, null
}

/// A string of the input: a range of the input itself or, when it held escapes, of the reader's
/// decoded bytes.
public struct JSONStringSpan: Sendable {
    public var range: Range<Int>
    public var isDecoded: Bool
}

/// Walks over JSON text value by value, strictly: UTF-8 is checked, escapes must pair their
/// surrogates, depth is bounded, and nothing may follow the value.
///
/// The caller knows which value it expects and asks for it; nothing is built. The reader borrows
/// the input, so it lives only inside the closure that lends the buffer. Every access is preceded
/// by a check of the end, because the buffer itself does not check.
public struct JSONReader {
    private let input: UnsafeBufferPointer<UInt8>
    public private(set) var offset: Int
    /// The contents of all strings with escapes, one after another.
    private var decoded: [UInt8] = []
    private var depth = 0
    /// A container was just opened: no comma comes before what follows.
    private var isFirst = false

    /// Lists and maps of DynamoDB take two levels each, of at most 31, and a few lie around them.
    public static let depthMax = 256

    public init(_ input: UnsafeBufferPointer<UInt8>, at offset: Int = 0) {
        self.input = input
        self.offset = offset
    }

    /// The number of input bytes that are still to be read.
    public var remainingCount: Int { self.input.count - self.offset }

    // MARK: Values

    /// Returns the next value's type, consuming only whitespace.
    public mutating func peekKind() throws(JSONError) -> JSONKind {
        switch try self.peek() {
        case UInt8(ascii: "{"): return .object
        case UInt8(ascii: "["): return .array
        case UInt8(ascii: "\""): return .string
        case UInt8(ascii: "t"): return .isTrue
        case UInt8(ascii: "f"): return .isFalse
        case UInt8(ascii: "n"): return .null
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): return .number
        default: throw JSONError(.unexpectedByte, at: self.offset)
        }
    }

    public mutating func beginObject() throws(JSONError) {
        try self.beginContainer(UInt8(ascii: "{"))
    }
    public mutating func beginArray() throws(JSONError) {
        try self.beginContainer(UInt8(ascii: "["))
    }

    /// The name of the next member, or nil when the object ended.
    public mutating func nextName() throws(JSONError) -> JSONStringSpan? {
        guard try self.hasNextElement(closingByte: UInt8(ascii: "}")) else { return nil }
        let name = try self.readString()
        try self.expect(UInt8(ascii: ":"))
        return name
    }

    /// Whether another element follows; false when the array ended.
    public mutating func nextElement() throws(JSONError) -> Bool {
        try self.hasNextElement(closingByte: UInt8(ascii: "]"))
    }

    public mutating func expectNull() throws(JSONError) { try self.expectLiteral("null") }
    public mutating func expectTrue() throws(JSONError) { try self.expectLiteral("true") }
    public mutating func expectFalse() throws(JSONError) { try self.expectLiteral("false") }

    /// Opens an object or array if one is next.
    @inline(__always)
    public mutating func beginContainerIfNext(_ byte: UInt8) throws(JSONError) -> Bool {
        guard try self.peek() == byte else { return false }
        try self.beginContainer(byte)
        return true
    }

    /// The string that is next, or nil when something else is.
    @inline(__always)
    public mutating func readStringIfNext() throws(JSONError) -> JSONStringSpan? {
        guard try self.peek() == UInt8(ascii: "\"") else { return nil }
        return try self.readString()
    }

    /// Consumes `{"S":` or its like and returns the letter, unless a null follows.
    ///
    /// Most attributes begin this way. Python's SDKs put a space after each colon.
    @inline(__always)
    public mutating func beginTypeTaggedValue() throws(JSONError) -> UInt8? {
        let quote = UInt8(ascii: "\"")
        self.skipSpace()
        let start = self.offset
        guard start + 7 <= self.input.count, self.input[start] == UInt8(ascii: "{"),
            self.input[start + 1] == quote, self.input[start + 3] == quote,
            self.input[start + 4] == UInt8(ascii: ":"),
            Self.isUnescapedASCII(self.input[start + 2])
        else { return nil }
        let value = self.input[start + 5] == 0x20 ? start + 6 : start + 5
        guard self.input[value] > 0x20, self.input[value] != UInt8(ascii: "n") else { return nil }
        try self.beginContainer(UInt8(ascii: "{"))
        self.isFirst = false
        self.offset = value
        return self.input[start + 2]
    }

    /// Closes an object whose brace is the very next byte.
    @inline(__always)
    public mutating func endTypeTaggedValue() -> Bool {
        guard self.offset < self.input.count, self.input[self.offset] == UInt8(ascii: "}") else {
            return false
        }
        self.offset += 1
        self.depth -= 1
        self.isFirst = false
        return true
    }

    /// Whether a null is next.
    @inline(__always)
    public mutating func isNullNext() throws(JSONError) -> Bool {
        try self.peek() == UInt8(ascii: "n")
    }

    /// Nothing but white space may be left.
    public mutating func expectEndOfInput() throws(JSONError) {
        self.skipSpace()
        guard self.offset == self.input.count else {
            throw JSONError(.trailingBytes, at: self.offset)
        }
    }

    /// Checks and passes over any value.
    public mutating func skipValue() throws(JSONError) {
        switch try self.peekKind() {
        case .object:
            try self.beginObject()
            while try self.nextName() != nil { try self.skipValue() }
        case .array:
            try self.beginArray()
            while try self.nextElement() { try self.skipValue() }
        case .string: _ = try self.readString()
        case .number: _ = try self.readNumber()
        case .isTrue: try self.expectTrue()
        case .isFalse: try self.expectFalse()
        case .null: try self.expectNull()
        }
    }

    /// The range of a number's text in the input, and whether it has a fraction or an exponent.
    public mutating func readNumber() throws(JSONError) -> (range: Range<Int>, isDecimal: Bool) {
        let start = try self.skipToValueStart()
        var index = start
        if index < self.input.count, self.input[index] == UInt8(ascii: "-") { index += 1 }
        let integer = self.endOfDigits(from: index)
        guard integer > index, self.input[index] != UInt8(ascii: "0") || integer == index + 1
        else { throw JSONError(.badNumber, at: index) }
        index = integer
        var isDecimal = false
        if index < self.input.count, self.input[index] == UInt8(ascii: ".") {
            let end = self.endOfDigits(from: index + 1)
            guard end > index + 1 else { throw JSONError(.badNumber, at: index) }
            isDecimal = true
            index = end
        }
        if index < self.input.count, self.input[index] | 0x20 == UInt8(ascii: "e") {
            var first = index + 1
            if first < self.input.count,
                self.input[first] == UInt8(ascii: "+") || self.input[first] == UInt8(ascii: "-")
            {
                first += 1
            }
            let end = self.endOfDigits(from: first)
            guard end > first else { throw JSONError(.badNumber, at: index) }
            isDecimal = true
            index = end
        }
        self.offset = index
        return (start..<index, isDecimal)
    }

    /// The elements of an array of strings at `offset`, which were passed over before.
    public func readStringArray(at offset: Int) -> [String] {
        var reader = JSONReader(self.input, at: offset)
        var strings: [String] = []
        do throws(JSONError) {
            try reader.beginArray()
            while try reader.nextElement() {
                let text = try reader.readString()
                strings.append(reader.decodeString(text))
            }
        } catch {
            preconditionFailure("a validated array cannot be parsed: \(error)")
        }
        return strings
    }

    // MARK: Text

    /// Lends the bytes of a string.
    public func withBytes<Result, Failure>(
        of text: JSONStringSpan,
        _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        if text.isDecoded {
            return try self.decoded.withUnsafeBufferPointer { (decoded) throws(Failure) in
                try body(UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: decoded[text.range])))
            }
        }
        return try body(
            UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: self.input[text.range]))
        )
    }

    public func bytes(of text: JSONStringSpan) -> [UInt8] {
        text.isDecoded ? Array(self.decoded[text.range]) : Array(self.input[text.range])
    }

    public func bytes(of range: Range<Int>) -> [UInt8] { Array(self.input[range]) }

    public func decodeString(_ text: JSONStringSpan) -> String {
        self.withBytes(of: text) { String(decoding: $0, as: UTF8.self) }
    }

    public func stringEquals(_ text: JSONStringSpan, _ literal: StaticString) -> Bool {
        guard text.range.count == literal.utf8CodeUnitCount else { return false }
        return self.withBytes(of: text) { bytes in
            for index in 0..<bytes.count where bytes[index] != literal.utf8Start[index] {
                return false
            }
            return true
        }
    }

    // MARK: Strings

    private static func isUnescapedASCII(_ byte: UInt8) -> Bool {
        byte >= 0x20 && byte < 0x80 && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
    }

    /// The first byte from `start` on that is a quote, an escape, a control or not ASCII; the end
    /// of the input when there is none.
    @inline(__always)
    private func endOfUnescapedASCII(from start: Int) -> Int {
        atoll_find_escape_or_multibyte(self.input.baseAddress, start, self.input.count)
    }

    public mutating func readString() throws(JSONError) -> JSONStringSpan {
        try self.expect(UInt8(ascii: "\""))
        let start = self.offset
        var index = start
        let end = self.input.count
        while true {
            index = self.endOfUnescapedASCII(from: index)
            guard index < end else { throw JSONError(.unexpectedEnd, at: end) }
            let byte = self.input[index]
            if byte == UInt8(ascii: "\"") {
                self.offset = index + 1
                return JSONStringSpan(range: start..<index, isDecoded: false)
            }
            if byte == UInt8(ascii: "\\") {
                return try self.readEscapedString(from: start, firstEscape: index)
            }
            guard byte >= 0x80 else { throw JSONError(.unexpectedByte, at: index) }
            index = try self.validateMultibyte(at: index)
        }
    }

    /// The rest of a string whose first escape is at `first`.
    private mutating func readEscapedString(from start: Int, firstEscape first: Int)
        throws(JSONError) -> JSONStringSpan
    {
        let decodedStart = self.decoded.count
        var index = first
        var runStart = start
        let end = self.input.count
        while true {
            index = self.endOfUnescapedASCII(from: index)
            guard index < end else { throw JSONError(.unexpectedEnd, at: end) }
            let byte = self.input[index]
            if byte >= 0x80 {
                index = try self.validateMultibyte(at: index)
                continue
            }
            self.decoded.append(
                contentsOf: UnsafeBufferPointer(rebasing: self.input[runStart..<index])
            )
            if byte == UInt8(ascii: "\"") {
                self.offset = index + 1
                return JSONStringSpan(range: decodedStart..<self.decoded.count, isDecoded: true)
            }
            guard byte == UInt8(ascii: "\\") else {
                throw JSONError(.unexpectedByte, at: index)
            }
            index = try self.decodeEscape(at: index)
            runStart = index
        }
    }

    /// Decodes the escape at `index` and returns where it ends.
    private mutating func decodeEscape(at index: Int) throws(JSONError) -> Int {
        guard index + 1 < self.input.count else {
            throw JSONError(.unexpectedEnd, at: self.input.count)
        }
        let plain: UInt8
        switch self.input[index + 1] {
        case UInt8(ascii: "\""): plain = UInt8(ascii: "\"")
        case UInt8(ascii: "\\"): plain = UInt8(ascii: "\\")
        case UInt8(ascii: "/"): plain = UInt8(ascii: "/")
        case UInt8(ascii: "b"): plain = 0x08
        case UInt8(ascii: "f"): plain = 0x0C
        case UInt8(ascii: "n"): plain = 0x0A
        case UInt8(ascii: "r"): plain = 0x0D
        case UInt8(ascii: "t"): plain = 0x09
        case UInt8(ascii: "u"): return try self.decodeUnicodeEscape(at: index)
        default: throw JSONError(.badEscape, at: index)
        }
        self.decoded.append(plain)
        return index + 2
    }

    private mutating func decodeUnicodeEscape(at index: Int) throws(JSONError) -> Int {
        let unit = try self.parseHexCodeUnit(at: index + 2)
        if unit & 0xF800 != 0xD800 {
            guard let scalar = Unicode.Scalar(unit) else { throw JSONError(.badEscape, at: index) }
            self.decoded.append(contentsOf: UTF8.encode(scalar) ?? .init())
            return index + 6
        }
        // A high surrogate must be followed by the escape of a low one.
        guard unit & 0xFC00 == 0xD800, index + 7 < self.input.count,
            self.input[index + 6] == UInt8(ascii: "\\"), self.input[index + 7] == UInt8(ascii: "u")
        else { throw JSONError(.badEscape, at: index) }
        let low = try self.parseHexCodeUnit(at: index + 8)
        guard low & 0xFC00 == 0xDC00,
            let scalar = Unicode.Scalar(0x10000 + (unit & 0x3FF) << 10 + low & 0x3FF)
        else { throw JSONError(.badEscape, at: index) }
        self.decoded.append(contentsOf: UTF8.encode(scalar) ?? .init())
        return index + 12
    }

    private func parseHexCodeUnit(at start: Int) throws(JSONError) -> UInt32 {
        guard start + 4 <= self.input.count else {
            throw JSONError(.unexpectedEnd, at: self.input.count)
        }
        var unit: UInt32 = 0
        for index in start..<start + 4 {
            guard let digit = HexDigit.parse(self.input[index]) else {
                throw JSONError(.badEscape, at: index)
            }
            unit = unit << 4 | UInt32(digit)
        }
        return unit
    }

    /// Checks the multi-byte character at `index` (Unicode 15, table 3-7) and returns its end.
    private func validateMultibyte(at index: Int) throws(JSONError) -> Int {
        let lead = self.input[index]
        let second: ClosedRange<UInt8>
        let count: Int
        switch lead {
        case 0xC2...0xDF: (second, count) = (0x80...0xBF, 2)
        case 0xE0: (second, count) = (0xA0...0xBF, 3)
        case 0xE1...0xEC, 0xEE, 0xEF: (second, count) = (0x80...0xBF, 3)
        case 0xED: (second, count) = (0x80...0x9F, 3)
        case 0xF0: (second, count) = (0x90...0xBF, 4)
        case 0xF1...0xF3: (second, count) = (0x80...0xBF, 4)
        case 0xF4: (second, count) = (0x80...0x8F, 4)
        default: throw JSONError(.badUTF8, at: index)
        }
        guard index + count <= self.input.count, second.contains(self.input[index + 1]) else {
            throw JSONError(.badUTF8, at: index)
        }
        for next in index + 2..<index + count where self.input[next] & 0xC0 != 0x80 {
            throw JSONError(.badUTF8, at: index)
        }
        return index + count
    }

    // MARK: Tokens

    @inline(__always)
    private mutating func skipSpace() {
        while self.offset < self.input.count, self.input[self.offset] <= 0x20 {
            switch self.input[self.offset] {
            case 0x20, 0x0A, 0x0D, 0x09: self.offset += 1
            default: return
            }
        }
    }

    @inline(__always)
    private mutating func peek() throws(JSONError) -> UInt8 {
        self.skipSpace()
        guard self.offset < self.input.count else {
            throw JSONError(.unexpectedEnd, at: self.offset)
        }
        return self.input[self.offset]
    }

    private mutating func skipToValueStart() throws(JSONError) -> Int {
        _ = try self.peek()
        return self.offset
    }

    @inline(__always)
    private mutating func expect(_ byte: UInt8) throws(JSONError) {
        guard try self.peek() == byte else { throw JSONError(.unexpectedByte, at: self.offset) }
        self.offset += 1
    }

    @inline(__always)
    private mutating func beginContainer(_ byte: UInt8) throws(JSONError) {
        try self.expect(byte)
        self.depth += 1
        guard self.depth <= Self.depthMax else { throw JSONError(.tooDeep, at: self.offset - 1) }
        self.isFirst = true
    }

    @inline(__always)
    private mutating func hasNextElement(closingByte close: UInt8) throws(JSONError) -> Bool {
        let byte = try self.peek()
        if byte == close {
            self.offset += 1
            self.depth -= 1
            self.isFirst = false
            return false
        }
        if self.isFirst {
            self.isFirst = false
            return true
        }
        guard byte == UInt8(ascii: ",") else { throw JSONError(.unexpectedByte, at: self.offset) }
        self.offset += 1
        // A comma must be followed by a member: `[1,]` is an error.
        guard try self.peek() != close else { throw JSONError(.unexpectedByte, at: self.offset) }
        return true
    }

    private mutating func expectLiteral(_ word: StaticString) throws(JSONError) {
        let start = try self.skipToValueStart()
        for index in 0..<word.utf8CodeUnitCount {
            guard start + index < self.input.count else {
                throw JSONError(.unexpectedEnd, at: self.input.count)
            }
            guard self.input[start + index] == word.utf8Start[index] else {
                throw JSONError(.unexpectedByte, at: start + index)
            }
        }
        self.offset = start + word.utf8CodeUnitCount
    }

    private func endOfDigits(from start: Int) -> Int {
        var index = start
        while index < self.input.count, self.input[index] &- UInt8(ascii: "0") <= 9 { index += 1 }
        return index
    }
}
