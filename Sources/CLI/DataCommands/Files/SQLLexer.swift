import CommandKit

/// One word, name, value or sign of SQL.
enum SQLToken: Equatable {
    /// A keyword or a name, as it is written.
    case word(String)
    /// What stood in a name's quotes.
    case name(String)
    case text([UInt8])
    case bytes([UInt8])
    case number([UInt8])
    case sign(Unicode.Scalar)

    /// In capitals; empty for all that is no word.
    var keyword: String { if case .word(let word) = self { word.uppercased() } else { "" } }
}

/// Cuts a dump into statements, by the rules of the program that wrote it.
///
/// It passes over what is no data and may hold statements that look like it: the bodies of
/// triggers and procedures.
struct SQLLexer {
    struct Statement {
        var tokens: [SQLToken] = []
        var line = 0
        /// As it is written; kept for SQLite alone, which reads it again.
        var text: [UInt8] = []

        func starts(with keywords: String...) -> Bool {
            self.tokens.lazy.map(\.keyword).starts(with: keywords)
        }
    }

    private static let tokensMax = 8_000_000

    let stream: InputStream
    private let format: FileFormat
    private var statement = Statement()
    private var length = 0

    init(_ input: Input, format: FileFormat) {
        self.stream = InputStream(input)
        self.format = format
    }

    mutating func next() throws(ClusterError) -> Statement? {
        var isInBody = false
        while let statement = try self.upToSemicolon() {
            if isInBody {
                isInBody = !statement.starts(with: "END")
                continue
            }
            guard statement.starts(with: "CREATE") else { return statement }
            let words = statement.tokens.map(\.keyword)
            let kind = words.dropFirst().first { $0 != "TEMP" && $0 != "TEMPORARY" }
            isInBody =
                self.format == .sqliteDump
                ? kind == "TRIGGER"
                : zip(words, words.dropFirst()).contains { $0 == "BEGIN" && $1 == "ATOMIC" }
                    && words.last != "END"
            if !isInBody { return statement }
        }
        guard !isInBody else { throw self.cutOff }
        return nil
    }

    /// Goes from the word `DELIMITER` to behind the line that makes it a semicolon again.
    private func skipToUsualDelimiter() throws(ClusterError) {
        var start = "DELIMITER"
        while let line = try self.stream.restOfLine() {
            let signs = line.lazy.filter { $0 > 0x20 }.prefix(11)
            if start + String(utf8: Array(signs)).uppercased() == "DELIMITER;" { return }
            start = ""
        }
        throw self.stream.failure(
            "DELIMITER is never reset",
            line: self.statement.line,
            hint: "The file is truncated, or lacks the line: DELIMITER ;"
        )
    }

    private mutating func upToSemicolon() throws(ClusterError) -> Statement? {
        self.statement = Statement()
        var depth = 0
        while true {
            if self.statement.tokens.isEmpty {
                (self.statement.line, self.statement.text, self.length) = (self.stream.line, [], 0)
            }
            guard let first = try self.byte() else { break }
            guard let token = try self.token(first) else { continue }
            if token == .sign("(") { depth += 1 } else if token == .sign(")") { depth -= 1 }
            let isFirst = self.statement.tokens.isEmpty
            if token == .sign(";"), depth <= 0 {
                if !isFirst { return self.statement }
            } else if isFirst, token == .sign("\\") {
                // A command of psql.
                _ = try self.stream.restOfLine()
            } else if isFirst, token.keyword == "DELIMITER" {
                try self.skipToUsualDelimiter()
            } else {
                self.statement.tokens.append(token)
            }
        }
        guard self.statement.tokens.isEmpty else { throw self.cutOff }
        return nil
    }

    var cutOff: ClusterError {
        self.stream.failure(
            "the file ends within this statement",
            line: self.statement.line,
            hint:
                "The file is truncated, or it is not \(self.format.title); set its format with "
                + "--format."
        )
    }

    private mutating func byte() throws(ClusterError) -> UInt8? {
        guard let byte = try self.stream.byte() else { return nil }
        self.length += 1
        guard self.length <= InputStream.recordBytesMax,
            self.statement.tokens.count <= Self.tokensMax
        else { throw self.stream.failure("a statement is too long", line: self.statement.line) }
        if self.format == .sqliteDump { self.statement.text.append(byte) }
        return byte
    }

    private mutating func takes(_ sign: Unicode.Scalar) throws(ClusterError) -> Bool {
        guard try self.stream.peek() == UInt8(ascii: sign) else { return false }
        return try self.byte() != nil
    }

    private mutating func run(
        from first: [UInt8],
        while fits: (_ byte: UInt8, _ before: UInt8) -> Bool
    ) throws(ClusterError) -> [UInt8] {
        var bytes = first
        while let byte = try self.stream.peek(), fits(byte, bytes.last ?? 0) {
            bytes.append(byte)
            _ = try self.byte()
        }
        return bytes
    }

    private static func isOfWord(_ byte: UInt8) -> Bool {
        byte.isDigit || 0x61...0x7A ~= byte | 0x20 || byte >= 0x80 || byte == UInt8(ascii: "_")
    }

    /// Nil for white space and comments.
    private mutating func token(_ first: UInt8) throws(ClusterError) -> SQLToken? {
        let isMySQL = self.format == .mysql
        switch Unicode.Scalar(first) {
        case "\0"..." ": return nil
        case "-" where try self.takes("-"), "#" where isMySQL:
            _ = try self.run(from: []) { byte, _ in byte != 0x0A }
            return nil
        case "/" where try self.takes("*"):
            _ = try self.until(Array("*/".utf8))
            return nil
        case "'": return .text(try self.quoted(first, hasEscapes: isMySQL))
        case "\"", "`":
            let hasEscapes = isMySQL && first == UInt8(ascii: "\"")
            return .name(String(utf8: try self.quoted(first, hasEscapes: hasEscapes)))
        case "[" where self.format == .sqliteDump:
            return .name(String(utf8: try self.until([UInt8(ascii: "]")])))
        case "$" where self.format == .postgres:
            let tag = try self.run(from: [first]) { byte, _ in Self.isOfWord(byte) }
            return try self.takes("$") ? .text(try self.until(tag + [first])) : .sign("$")
        case "0"..."9":
            let bytes = try self.run(from: [first]) { byte, before in
                Self.isOfWord(byte) || byte == UInt8(ascii: ".")
                    || before | 0x20 == UInt8(ascii: "e") && "+-".utf8.contains(byte)
            }
            let hex = bytes.starts(with: "0x".utf8) ? SQLEscapes.hex(bytes.dropFirst(2)) : nil
            return hex.map { .bytes($0) } ?? .number(bytes)
        default:
            return Self.isOfWord(first) ? try self.word(first) : .sign(Unicode.Scalar(first))
        }
    }

    /// A word, or a value with a letter before its quote.
    private mutating func word(_ first: UInt8) throws(ClusterError) -> SQLToken {
        let bytes = try self.run(from: [first]) { byte, _ in
            Self.isOfWord(byte) || byte == UInt8(ascii: "$")
        }
        guard bytes.count == 1, "exbn".utf8.contains(first | 0x20), try self.takes("'") else {
            return .word(String(utf8: bytes))
        }
        let letter = Unicode.Scalar(first | 0x20)
        let hasEscapes = letter == "e" || self.format == .mysql
        let text = try self.quoted(UInt8(ascii: "'"), hasEscapes: hasEscapes)
        return (letter == "x" ? SQLEscapes.hex(text[...]) : nil).map { .bytes($0) } ?? .text(text)
    }

    private mutating func until(_ end: [UInt8]) throws(ClusterError) -> [UInt8] {
        var bytes: [UInt8] = []
        while !bytes.suffix(end.count).elementsEqual(end) {
            guard let byte = try self.byte() else { throw self.cutOff }
            bytes.append(byte)
        }
        return bytes.dropLast(end.count)
    }

    private mutating func quoted(_ quote: UInt8, hasEscapes: Bool) throws(ClusterError) -> [UInt8] {
        var bytes: [UInt8] = []
        while let byte = try self.byte() {
            if byte == quote, try !self.takes(Unicode.Scalar(quote)) {
                return hasEscapes ? SQLEscapes.resolved(bytes[...], self.format) : bytes
            }
            bytes.append(byte)
            if hasEscapes, byte == SQLEscapes.backslash, let next = try self.byte() {
                bytes.append(next)
            }
        }
        throw self.cutOff
    }
}
