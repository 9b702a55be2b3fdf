import JSON

/// Puts one record of Ion's text into DynamoDB's JSON.
///
/// It takes the types that the service takes: string, decimal, bool, blob, null, list, struct, and
/// lists annotated as sets. Even an integer is none of them.
struct IonTranslator: ~Copyable {
    private static let depthMax = 100
    private static let unsupported = FormatError(
        "Expected an Ion string, decimal (such as 7. or 1.5), bool, blob, null, list or struct"
    )

    private(set) var scanner: IonScanner
    private var json = JSONWriter()

    init(_ bytes: UnsafeBufferPointer<UInt8>, at offset: Int) {
        self.scanner = IonScanner(bytes, at: offset)
    }

    /// The next record; nil after one of the things that may stand between records.
    mutating func next() throws(FormatError) -> [UInt8]? {
        guard try self.scanner.take("{") else {
            // The developer guide also shows records as the elements of a list.
            for between: StaticString in ["$ion_1_0", "[", ",", "]"]
            where try self.scanner.take(between) {
                return nil
            }
            if try self.scanner.skipComment() { return nil }
            let isBinary = try self.scanner.peek() == 0xE0
            throw FormatError(isBinary ? "Expected Ion text, not binary Ion" : "Unexpected token")
        }
        try self.fields { (ion, name) throws(FormatError) in
            if name.elementsEqual("ConditionExpression".utf8) { return try ion.string() }
            guard try ion.scanner.takeToken("{") else { return try ion.value(depth: 1) }
            let isOfNames = name.elementsEqual("ExpressionAttributeNames".utf8)
            try ion.fields { (ion, _) throws(FormatError) in
                if isOfNames { try ion.string() } else { try ion.value(depth: 1) }
            }
        }
        return self.json.bytes
    }

    /// The rest of a struct.
    private mutating func fields(
        _ value: (inout IonTranslator, _ name: [UInt8]) throws(FormatError) -> Void
    ) throws(FormatError) {
        self.json.beginObject()
        while try !self.scanner.takeToken("}") {
            var text = try self.scanner.string()
            if text == nil { text = try self.scanner.symbol() }
            guard let name = text else { throw FormatError("Expected the name of a field") }
            name.withUnsafeBytes { self.json.name($0) }
            try self.scanner.expect(":")
            try self.scanner.skipSpace()
            try value(&self, name)
            if try self.scanner.takeToken(",") { continue }
            try self.scanner.expect("}")
            break
        }
        self.json.endObject()
    }

    /// The rest of a list.
    private mutating func elements(_ value: (inout IonTranslator) throws(FormatError) -> Void)
        throws(FormatError)
    {
        self.json.beginArray()
        while try !self.scanner.takeToken("]") {
            try value(&self)
            if try self.scanner.takeToken(",") { continue }
            try self.scanner.expect("]")
            break
        }
        self.json.endArray()
    }

    private mutating func value(depth: Int) throws(FormatError) {
        guard depth <= Self.depthMax else { throw FormatError("Values are nested too deeply") }
        self.json.beginObject()
        let first = try self.scanner.peek()
        if let text = try self.scanner.string() {
            self.json.member("S", text)
        } else if first.isDigit || first == UInt8(ascii: "-") {
            self.json.name("N")
            try self.decimal()
        } else if try self.scanner.take("[") {
            self.json.name("L")
            try self.elements { (ion) throws(FormatError) in try ion.value(depth: depth + 1) }
        } else if first == UInt8(ascii: "{"), try self.scanner.peek(1) == first {
            self.json.name("B")
            try self.blob()
        } else if try self.scanner.take("{") {
            self.json.name("M")
            try self.fields { (ion, _) throws(FormatError) in try ion.value(depth: depth + 1) }
        } else {
            try self.word(isQuoted: first == .apostrophe)
        }
        self.json.endObject()
    }

    /// A keyword, or an annotation with its set.
    private mutating func word(isQuoted: Bool) throws(FormatError) {
        let word = String(decoding: try self.scanner.symbol() ?? [], as: UTF8.self)
        switch word {
        case "true" where !isQuoted, "false" where !isQuoted:
            self.json.member("BOOL", word == "true")
        case "null" where !isQuoted:
            if try self.scanner.take("."), try !self.scanner.take("null") { throw Self.unsupported }
            self.json.member("NULL", true)
        case "$dynamodb_SS": try self.set("SS") { (ion) throws(FormatError) in try ion.string() }
        case "$dynamodb_NS": try self.set("NS") { (ion) throws(FormatError) in try ion.decimal() }
        case "$dynamodb_BS": try self.set("BS") { (ion) throws(FormatError) in try ion.blob() }
        default: throw Self.unsupported
        }
    }

    private mutating func set(
        _ code: StaticString,
        _ member: (inout IonTranslator) throws(FormatError) -> Void
    ) throws(FormatError) {
        try self.scanner.expect("::")
        try self.scanner.expect("[")
        self.json.name(code)
        try self.elements(member)
    }

    private mutating func string() throws(FormatError) {
        guard let text = try self.scanner.string() else { throw FormatError("Expected a string") }
        self.json.string(text)
    }

    private mutating func decimal() throws(FormatError) {
        var text = try self.scanner.run { $0.isOfIdentifier || "+-.".utf8.contains($0) }
        text.removeAll { $0 == UInt8(ascii: "_") }
        // With an `e` it is a float, and with neither a point nor a `d` an integer.
        let exponent = text.firstIndex { $0 | 0x20 == UInt8(ascii: "d") }
        guard !text.contains(where: { $0 | 0x20 == UInt8(ascii: "e") }),
            exponent != nil || text.contains(UInt8(ascii: "."))
        else { throw Self.unsupported }
        if let exponent { text[exponent] = UInt8(ascii: "e") }
        self.json.string(text)
    }

    private mutating func blob() throws(FormatError) {
        guard try self.scanner.take("{{") else { throw FormatError("Expected a blob") }
        var text = try self.scanner.run {
            $0.isOfIdentifier || $0.isSpace || "+/=".utf8.contains($0)
        }
        guard try self.scanner.take("}}") else { throw Self.unsupported }
        text.removeAll { $0.isSpace }
        self.json.string(text)
    }
}
