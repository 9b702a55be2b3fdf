/// The known fields of a history line.
enum HistoryField: UInt8, CaseIterable {
    case type, format, host, seed, recording, topology, regions
    case id, client, region, operation, table, key, write, condition, consistent
    case previous, stamp, error
    case node, partition, sequence, delete, decision, against, text
    case index, order, prefix, `where`, from, to, segment, segments, filter, partial, backward,
        limit
    case after, last, place
    case monotonic, virtual
    case transaction, loaded, strong, hit
    case api, updateExpression, conditionExpression, effect, digest, value, attributes
    case returnsValues, caller, faultId, injected

    /// The JSON field names, which are the case names.
    private static let names = Self.allCases.map { Array("\($0)".utf8) }
    private var name: [UInt8] { Self.names[Int(self.rawValue)] }

    var label: String { "\"\(self)\"" }

    /// The type of value that the field must hold.
    var valueType: ValueType {
        switch self {
        case .format, .id, .client, .partition, .sequence, .segment, .segments, .limit, .monotonic,
            .virtual, .transaction, .digest, .attributes:
            .number
        case .consistent, .delete, .partial, .backward, .loaded, .strong, .hit, .returnsValues:
            .flag
        case .stamp, .against: .timestamp
        case .write, .previous: .nameOrNull
        case .regions: .names
        case .condition: .condition
        case .injected: .fault
        case .type, .host, .seed, .recording, .topology, .region, .operation, .table, .key, .error,
            .node, .decision, .text, .index, .order, .prefix, .where, .from, .to, .filter, .after,
            .last, .place, .api, .updateExpression, .conditionExpression, .effect, .value, .caller,
            .faultId:
            .name
        }
    }

    enum ValueType {
        case number, flag, timestamp, name, nameOrNull, names, condition, fault

        var mayBeNull: Bool { self == .timestamp || self == .nameOrNull || self == .condition }
    }

    /// Names by their first eight bytes and their lengths, which tell them apart.
    static let known: [(head: UInt64, length: Int, field: HistoryField)] = Self.allCases.map {
        (EightByteStringPrefix.pack($0.name), $0.name.count, $0)
    }

    func isNamed(_ text: ArraySlice<UInt8>) -> Bool { text.elementsEqual(self.name) }
}

/// The first eight bytes of a text as one number, by which short texts compare at once.
enum EightByteStringPrefix {
    static func pack(_ text: some Collection<UInt8>) -> UInt64 {
        var head: UInt64 = 0
        for byte in text.prefix(8) { head = head << 8 | UInt64(byte) }
        return head
    }
}

/// A field's value as it stood in the line.
enum HistoryFieldValue: Equatable {
    case absent, null
    case number(UInt64)
    case flag(Bool)
    /// Decoded, a range of the parser's text.
    case name(Range<Int>)
    /// The parser's list.
    case names
    /// The parser's fault.
    case fault
    case timestamp(HistoryTimestamp)
    case previous(Range<Int>)
    case exists(Bool)
}

/// A parse error in one line, to which the reader adds the line number.
struct HistoryLineError: Error, Equatable {
    var message: String
    init(_ message: String) { self.message = message }
}

/// Parses one line of strict JSON (RFC 8259), of bounded depth, into named fields.
///
/// Unknown fields are checked for syntax and then dropped. A duplicate field, a value of the wrong
/// type, and bytes after the object are errors.
struct HistoryLineParser {
    static let depthMax = 16

    /// The values by field, valid only for fields marked in `present`.
    private var values = [HistoryFieldValue](repeating: .absent, count: HistoryField.allCases.count)
    private var present: UInt64 = 0
    /// The texts of the line's list.
    private(set) var list: [Range<Int>] = []
    /// The value of `injected`, valid only if the line has that field.
    private(set) var fault: RecordedFault?
    private let fields = HistoryField.known
    /// The decoded texts of the line, end to end.
    private(set) var text: [UInt8] = []
    /// The line that is being parsed, and how far.
    private var line = UnsafeRawBufferPointer(start: nil, count: 0)
    private var offset = 0

    subscript(field: HistoryField) -> HistoryFieldValue {
        self.present & 1 << field.rawValue == 0 ? .absent : self.values[Int(field.rawValue)]
    }

    mutating func parse(_ line: UnsafeRawBufferPointer) throws(HistoryLineError) {
        self.line = line
        defer { self.line = UnsafeRawBufferPointer(start: nil, count: 0) }
        self.present = 0
        self.list.removeAll(keepingCapacity: true)
        self.text.removeAll(keepingCapacity: true)
        self.offset = 0
        try self.expectByte(UInt8(ascii: "{"), description: "a JSON object")
        if !self.consumeIfPresent(UInt8(ascii: "}")) {
            repeat {
                try self.parseMember()
            } while try self.consumeSeparator(orEnd: UInt8(ascii: "}"))
        }
        self.skipWhitespace()
        guard self.offset == self.line.count else {
            throw HistoryLineError("unexpected \(self.describeNextByte()) after the object")
        }
    }

    private mutating func parseMember() throws(HistoryLineError) {
        let name = try self.parseString("a field name")
        let field = self.field(named: name)
        self.text.removeLast(name.count)
        try self.expectByte(UInt8(ascii: ":"), description: "\":\"")
        guard let field else { return try self.skipValue(depth: 1) }
        guard self[field] == .absent else { throw HistoryLineError("\(field.label) appears twice") }
        self.values[Int(field.rawValue)] = try self.parseValue(of: field)
        self.present |= 1 << field.rawValue
    }

    private func field(named name: Range<Int>) -> HistoryField? {
        let head = EightByteStringPrefix.pack(self.text[name])
        for entry in self.fields where entry.head == head && entry.length == name.count {
            // Longer names may agree in their beginnings.
            return name.count <= 8 || entry.field.isNamed(self.text[name]) ? entry.field : nil
        }
        return nil
    }

    private mutating func parseValue(of field: HistoryField) throws(HistoryLineError)
        -> HistoryFieldValue
    {
        self.skipWhitespace()
        if self.peek() == UInt8(ascii: "n"), field.valueType.mayBeNull {
            try self.expectLiteral("null")
            return .null
        }
        switch field.valueType {
        case .number: return .number(try self.parseNumber(field.label))
        case .flag: return .flag(try self.parseBool(field.label))
        case .timestamp: return .timestamp(try self.parseTimestamp(field.label))
        case .name: return .name(try self.parseString("\(field.label) as a string"))
        case .nameOrNull: return .name(try self.parseString("\(field.label) as a string or null"))
        case .names:
            try self.parseList(field.label)
            return .names
        case .condition: return try self.parseCondition()
        case .fault:
            self.fault = try self.parseFault()
            return .fault
        }
    }

    private mutating func parseTimestamp(
        _ label: @autoclosure () -> String
    ) throws(HistoryLineError) -> HistoryTimestamp {
        try self.expectByte(UInt8(ascii: "["), description: "\(label()) as [time, rank]")
        let time = try self.parseNumber("the time of \(label())")
        try self.expectByte(UInt8(ascii: ","), description: "a \",\" and the rank of \(label())")
        let rank = try self.parseNumber("the rank of \(label())")
        try self.expectByte(UInt8(ascii: "]"), description: "the end of \(label())")
        guard let region = RegionRank(exactly: rank) else {
            throw HistoryLineError("the rank of \(label()) must be at most 255, not \(rank)")
        }
        return HistoryTimestamp(time, region)
    }

    private mutating func parseList(_ label: @autoclosure () -> String) throws(HistoryLineError) {
        try self.expectByte(UInt8(ascii: "["), description: "\(label()) as a list of strings")
        if self.consumeIfPresent(UInt8(ascii: "]")) { return }
        repeat {
            self.list.append(try self.parseString("a string in \(label())"))
        } while try self.consumeSeparator(orEnd: UInt8(ascii: "]"))
    }

    private mutating func parseCondition() throws(HistoryLineError) -> HistoryFieldValue {
        let expected = "{\"previous\": WRITE} or {\"exists\": true or false}"
        try self.expectByte(UInt8(ascii: "{"), description: "\"condition\" as \(expected)")
        let name = try self.parseString("\"previous\" or \"exists\"")
        let isPrevious = self.text[name].elementsEqual("previous".utf8)
        guard isPrevious || self.text[name].elementsEqual("exists".utf8) else {
            throw HistoryLineError("\"condition\" must be \(expected)")
        }
        try self.expectByte(UInt8(ascii: ":"), description: "\":\"")
        let value: HistoryFieldValue =
            isPrevious
            ? .previous(try self.parseString("the name of the previous write"))
            : .exists(try self.parseBool("\"exists\""))
        try self.expectByte(UInt8(ascii: "}"), description: "the end of \"condition\"")
        return value
    }

    // MARK: JSON

    private func peek() -> UInt8? { self.offset < self.line.count ? self.line[self.offset] : nil }

    private mutating func skipWhitespace() {
        while self.offset < self.line.count {
            switch self.line[self.offset] {
            case 0x20, 0x09, 0x0D, 0x0A: self.offset += 1
            default: return
            }
        }
    }

    /// Consumes the next byte if it matches.
    mutating func consumeIfPresent(_ byte: UInt8) -> Bool {
        self.skipWhitespace()
        guard self.peek() == byte else { return false }
        self.offset += 1
        return true
    }

    mutating func expectByte(
        _ byte: UInt8,
        description what: @autoclosure () -> String
    ) throws(HistoryLineError) {
        guard self.consumeIfPresent(byte) else { throw self.makeSyntaxError(expected: what()) }
    }

    /// Whether a comma follows rather than the end.
    mutating func consumeSeparator(orEnd end: UInt8) throws(HistoryLineError) -> Bool {
        if self.consumeIfPresent(UInt8(ascii: ",")) { return true }
        try self.expectByte(
            end,
            description: end == UInt8(ascii: "}") ? "\",\" or \"}\"" : "\",\" or \"]\""
        )
        return false
    }

    private mutating func expectLiteral(_ word: StaticString) throws(HistoryLineError) {
        for offset in 0..<word.utf8CodeUnitCount {
            guard self.offset + offset < self.line.count,
                self.line[self.offset + offset] == word.utf8Start[offset]
            else { throw self.makeSyntaxError(expected: "\"\(word)\"") }
        }
        self.offset += word.utf8CodeUnitCount
    }

    mutating func parseBool(_ what: @autoclosure () -> String) throws(HistoryLineError)
        -> Bool
    {
        self.skipWhitespace()
        switch self.peek() {
        case UInt8(ascii: "t"):
            try self.expectLiteral("true")
            return true
        case UInt8(ascii: "f"):
            try self.expectLiteral("false")
            return false
        default: throw self.makeSyntaxError(expected: "\(what()) as true or false")
        }
    }

    /// A whole number without sign, fraction or exponent.
    private mutating func parseNumber(_ what: @autoclosure () -> String) throws(HistoryLineError)
        -> UInt64
    {
        self.skipWhitespace()
        let start = self.offset
        var value: UInt64 = 0
        while let byte = self.peek(), byte >= 0x30, byte <= 0x39 {
            let (tens, overflow) = value.multipliedReportingOverflow(by: 10)
            let (sum, carry) = tens.addingReportingOverflow(UInt64(byte - 0x30))
            guard !overflow, !carry else {
                throw HistoryLineError("\(what()) must be below 2^64")
            }
            value = sum
            self.offset += 1
        }
        let digits = self.offset - start
        guard digits > 0 else {
            throw self.makeSyntaxError(expected: "\(what()) as a whole number")
        }
        guard digits == 1 || self.line[start] != 0x30 else {
            throw HistoryLineError("\(what()) starts with a zero")
        }
        switch self.peek() {
        case UInt8(ascii: "."), UInt8(ascii: "e"), UInt8(ascii: "E"):
            throw HistoryLineError("\(what()) must be a whole number")
        default: return value
        }
    }

    /// A string, decoded into `text`.
    mutating func parseString(
        _ what: @autoclosure () -> String
    ) throws(HistoryLineError) -> Range<Int> {
        try self.expectByte(UInt8(ascii: "\""), description: what())
        let start = self.text.count
        while true {
            guard let byte = self.peek() else {
                throw HistoryLineError("unterminated string")
            }
            switch byte {
            case UInt8(ascii: "\""):
                self.offset += 1
                return start..<self.text.count
            case UInt8(ascii: "\\"): try self.parseEscape()
            case ..<0x20:
                throw HistoryLineError(
                    "a string contains the control byte \(byte); write it as \\u00xx"
                )
            case ..<0x80:
                let start = self.offset
                repeat {
                    self.offset += 1
                } while self.peek().map(HistoryWriter.needsNoEscape) == true
                self.text.append(contentsOf: self.line[start..<self.offset])
            default:
                let length = UTF8Sequence.length(in: self.line, at: self.offset)
                guard length > 0 else {
                    throw HistoryLineError(
                        "byte \(self.offset + 1) is not valid UTF-8; write raw bytes as "
                            + "\\udc80…\\udcff"
                    )
                }
                self.text.append(contentsOf: self.line[self.offset..<self.offset + length])
                self.offset += length
            }
        }
    }

    private mutating func parseEscape() throws(HistoryLineError) {
        guard self.offset + 1 < self.line.count else {
            throw HistoryLineError("unterminated string")
        }
        let letter = self.line[self.offset + 1]
        self.offset += 2
        switch letter {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): self.text.append(letter)
        case UInt8(ascii: "b"): self.text.append(0x08)
        case UInt8(ascii: "f"): self.text.append(0x0C)
        case UInt8(ascii: "n"): self.text.append(0x0A)
        case UInt8(ascii: "r"): self.text.append(0x0D)
        case UInt8(ascii: "t"): self.text.append(0x09)
        case UInt8(ascii: "u"): try self.parseUnicodeEscape()
        default: throw HistoryLineError("byte \(self.offset): invalid JSON escape")
        }
    }

    /// Four digits after `\u`, and the other half of a pair if there is one.
    private mutating func parseUnicodeEscape() throws(HistoryLineError) {
        let unit = try self.parseHexDigits()
        switch unit {
        case 0xDC80...0xDCFF: self.text.append(UInt8(unit - 0xDC00))
        case 0xD800...0xDBFF:
            guard self.offset + 1 < self.line.count, self.line[self.offset] == UInt8(ascii: "\\"),
                self.line[self.offset + 1] == UInt8(ascii: "u")
            else { throw HistoryLineError("byte \(self.offset): unpaired surrogate") }
            self.offset += 2
            let low = try self.parseHexDigits()
            guard 0xDC00...0xDFFF ~= low else {
                throw HistoryLineError("byte \(self.offset): unpaired surrogate")
            }
            self.appendScalar(0x10000 + (UInt32(unit) - 0xD800) << 10 + (UInt32(low) - 0xDC00))
        case 0xDC00...0xDFFF: throw HistoryLineError("byte \(self.offset): unpaired surrogate")
        default: self.appendScalar(UInt32(unit))
        }
    }

    private mutating func appendScalar(_ value: UInt32) {
        guard let scalar = Unicode.Scalar(value) else { return }
        self.text.append(contentsOf: UTF8.encode(scalar) ?? UTF8.encodedReplacementCharacter)
    }

    private mutating func parseHexDigits() throws(HistoryLineError) -> UInt16 {
        var value: UInt16 = 0
        for _ in 0..<4 {
            switch self.peek() {
            case .some(let digit) where digit >= 0x30 && digit <= 0x39:
                value = value << 4 | UInt16(digit - 0x30)
            case .some(let digit) where digit | 0x20 >= 0x61 && digit | 0x20 <= 0x66:
                value = value << 4 | UInt16((digit | 0x20) - 0x61 + 10)
            default: throw self.makeSyntaxError(expected: "four hexadecimal digits")
            }
            self.offset += 1
        }
        return value
    }

    /// Skips the value of an unknown field.
    mutating func skipValue(depth: Int) throws(HistoryLineError) {
        guard depth <= Self.depthMax else {
            throw HistoryLineError("values nest deeper than \(Self.depthMax)")
        }
        self.skipWhitespace()
        switch self.peek() {
        case UInt8(ascii: "{"), UInt8(ascii: "["): try self.skipNested(depth: depth)
        case UInt8(ascii: "\""): self.text.removeLast(try self.parseString("a string").count)
        case UInt8(ascii: "t"): try self.expectLiteral("true")
        case UInt8(ascii: "f"): try self.expectLiteral("false")
        case UInt8(ascii: "n"): try self.expectLiteral("null")
        default: try self.skipNumber()
        }
    }

    private mutating func skipNested(depth: Int) throws(HistoryLineError) {
        let isObject = self.peek() == UInt8(ascii: "{")
        let end = isObject ? UInt8(ascii: "}") : UInt8(ascii: "]")
        self.offset += 1
        if self.consumeIfPresent(end) { return }
        repeat {
            if isObject {
                self.text.removeLast(try self.parseString("a field name").count)
                try self.expectByte(UInt8(ascii: ":"), description: "\":\"")
            }
            try self.skipValue(depth: depth + 1)
        } while try self.consumeSeparator(orEnd: end)
    }

    /// A number of any form: sign, digits, fraction, exponent.
    private mutating func skipNumber() throws(HistoryLineError) {
        if self.peek() == UInt8(ascii: "-") { self.offset += 1 }
        let start = self.offset
        let whole = self.skipDigits()
        guard whole > 0 else { throw self.makeSyntaxError(expected: "a value") }
        guard whole == 1 || self.line[start] != 0x30 else {
            throw HistoryLineError("a number starts with a zero")
        }
        if self.peek() == UInt8(ascii: ".") {
            self.offset += 1
            guard self.skipDigits() > 0 else { throw self.makeSyntaxError(expected: "a digit") }
        }
        if let byte = self.peek(), byte | 0x20 == UInt8(ascii: "e") {
            self.offset += 1
            if let sign = self.peek(), sign == UInt8(ascii: "+") || sign == UInt8(ascii: "-") {
                self.offset += 1
            }
            guard self.skipDigits() > 0 else { throw self.makeSyntaxError(expected: "a digit") }
        }
    }

    private mutating func skipDigits() -> Int {
        let start = self.offset
        while let byte = self.peek(), byte >= 0x30, byte <= 0x39 { self.offset += 1 }
        return self.offset - start
    }

    private func makeSyntaxError(expected what: String) -> HistoryLineError {
        HistoryLineError(
            "expected \(what) at byte \(self.offset + 1), found \(self.describeNextByte())"
        )
    }

    private func describeNextByte() -> String {
        guard let byte = self.peek() else { return "the end of the line" }
        guard byte > 0x20, byte < 0x7F else { return "byte \(byte)" }
        return "\"\(Character(Unicode.Scalar(byte)))\""
    }
}
