/// Reads the tokens of one statement from the front.
struct SQLTokenCursor {
    var rest: ArraySlice<SQLToken>
    let format: FileFormat

    /// Consumes these keywords if they come next.
    @discardableResult mutating func consume(_ keywords: String...) -> Bool {
        guard self.rest.lazy.map(\.keyword).starts(with: keywords) else { return false }
        self.rest.removeFirst(keywords.count)
        return true
    }

    /// Advances past the first occurrence of one or two keywords, and returns whether it found
    /// them.
    mutating func skipPast(_ first: String, _ second: String? = nil) -> Bool {
        while let token = self.rest.popFirst() {
            if token.keyword == first, second.map({ self.consume($0) }) ?? true { return true }
        }
        return false
    }

    mutating func readIdentifier() -> String? {
        let name: String
        switch self.rest.first {
        case .word(let word): name = self.format == .postgres ? word.lowercased() : word
        case .name(let quoted): name = quoted
        default: return nil
        }
        self.rest.removeFirst()
        return name
    }

    /// Takes a table's name, with its schema unless that is the default one.
    mutating func readTableName() -> String? {
        guard let first = self.readIdentifier() else { return nil }
        guard self.rest.first == .sign(".") else { return first }
        self.rest.removeFirst()
        return self.readIdentifier().map {
            first == "public" || self.format == .mysql ? $0 : first + "." + $0
        }
    }

    /// Consumes tokens through the next comma or closing bracket at this nesting level.
    mutating func nextListElement() -> (cursor: SQLTokenCursor, isLast: Bool) {
        var depth = 0
        let end = self.rest.firstIndex { token in
            guard case .sign(let sign) = token else { return false }
            if sign == "(" || sign == "[" { depth += 1 }
            if sign == ")" || sign == "]" { depth -= 1 }
            return depth < 0 || depth == 0 && sign == ","
        }
        let part = SQLTokenCursor(
            rest: self.rest[..<(end ?? self.rest.endIndex)],
            format: self.format
        )
        self.rest = self.rest.dropFirst(part.rest.count + 1)
        return (part, end == nil || depth < 0)
    }

    /// Consumes a parenthesized list and returns its comma-separated elements.
    mutating func readParenthesizedList() -> [SQLTokenCursor]? {
        guard self.rest.first == .sign("(") else { return nil }
        self.rest.removeFirst()
        var parts: [SQLTokenCursor] = []
        while true {
            let (part, isLast) = self.nextListElement()
            parts.append(part)
            if isLast { return parts }
        }
    }

    mutating func readIdentifierList() -> [String]? {
        self.readParenthesizedList()?.compactMap { part in
            var part = part
            return part.readIdentifier()
        }
    }

    /// The tokens outside parentheses, with the outermost parentheses themselves.
    var outermost: SQLTokenCursor {
        var depth = 0
        let tokens = self.rest.filter { token in
            if token == .sign(")") { depth -= 1 }
            defer { if token == .sign("(") { depth += 1 } }
            return depth <= 0
        }
        return SQLTokenCursor(rest: tokens[...], format: self.format)
    }

    /// Returns what follows the first occurrence of one or two keywords.
    func tokensAfter(_ first: String, _ second: String? = nil) -> SQLTokenCursor? {
        var cursor = self
        return cursor.skipPast(first, second) ? cursor : nil
    }

    /// The tokens as one literal, or nil if they are an expression.
    ///
    /// `NULL`, `DEFAULT`, `TRUE` and `FALSE` are returned as words in uppercase.
    var literal: SQLToken? {
        var tokens = self.rest.prefix { $0 != .sign(":") }
        let isOnlyCast = self.rest[tokens.endIndex...].allSatisfy { token in
            guard case .sign(let sign) = token else { return true }
            return ":.,()[]".unicodeScalars.contains(sign)
        }
        guard isOnlyCast, let last = tokens.popLast() else { return nil }
        if case .number(let digits) = last {
            var prefix: [UInt8] = []
            if tokens.first == .sign("-") { prefix = [UInt8(ascii: "-")] }
            if tokens.first == .sign("-") || tokens.first == .sign("+") { tokens.removeFirst() }
            if tokens.elementsEqual([.sign(".")]) {
                return .number(prefix + Array("0.".utf8) + digits)
            }
            return tokens.isEmpty ? .number(prefix + digits) : nil
        }
        // A type or a MySQL character set may precede a string.
        if let prefix = tokens.first?.keyword {
            let isType = ["DATE", "TIME", "TIMESTAMP", "TIMESTAMPTZ", "INTERVAL"].contains(prefix)
            guard tokens.count == 1, isType || prefix.first == "_" else { return nil }
            if prefix == "_BINARY", case .text(let bytes) = last { return .bytes(bytes) }
        }
        switch last {
        case .name(let text): return self.format == .postgres ? nil : .text(Array(text.utf8))
        case .word:
            let word = last.keyword
            return ["NULL", "DEFAULT", "TRUE", "FALSE"].contains(word) ? .word(word) : nil
        case .sign: return nil
        default: return last
        }
    }
}

/// An `INSERT`, `REPLACE` or `COPY … FROM stdin` statement.
struct SQLInsert {
    /// What a database does with a row whose key exists.
    enum ConflictRule {
        case replace, ignore, update

        var title: String {
            switch self {
            case .replace: "REPLACE"
            case .ignore: "an INSERT that skips conflicts"
            case .update: "an INSERT that updates on conflict"
            }
        }
    }

    let table: String
    let columns: [String]?
    let isCopy: Bool
    /// Whether the rows are a `VALUES` list, or `COPY` data without options.
    let isSupported: Bool
    private var cursor: SQLTokenCursor
    /// The rule that the keywords before the table's name give.
    private let leadingRule: ConflictRule?

    init?(_ statement: SQLTokenCursor) {
        var cursor = statement
        self.isCopy = cursor.consume("COPY")
        guard self.isCopy || cursor.consume("INSERT") || cursor.consume("REPLACE") else {
            return nil
        }
        if cursor.consume("OR") { _ = cursor.readIdentifier() }
        for word in ["LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "IGNORE", "INTO"]
        where !self.isCopy {
            cursor.consume(word)
        }
        let keywords = statement.rest[..<cursor.rest.startIndex].map(\.keyword)
        self.leadingRule =
            keywords.contains("REPLACE") ? .replace : keywords.contains("IGNORE") ? .ignore : nil
        guard let table = cursor.readTableName() else { return nil }
        (self.table, self.columns) = (table, cursor.readIdentifierList())
        cursor.consume("OVERRIDING", "SYSTEM", "VALUE")
        guard !self.isCopy || cursor.consume("FROM", "STDIN") else { return nil }
        let hasValues = cursor.consume("VALUES") || cursor.consume("VALUE")
        self.isSupported =
            self.isCopy ? cursor.rest.isEmpty : hasValues && cursor.rest.first == .sign("(")
        self.cursor = cursor
    }

    /// Takes the next row of the `VALUES` list.
    mutating func nextRow() -> [SQLTokenCursor]? {
        guard self.isSupported, let values = self.cursor.readParenthesizedList() else { return nil }
        if self.cursor.rest.first == .sign(",") { self.cursor.rest.removeFirst() }
        return values
    }

    /// Whether stray text has ended the `VALUES` list early, once ``nextRow()`` returns nil.
    var hasUnreadRows: Bool {
        self.isSupported && self.cursor.rest.contains(.sign("("))
            && !["ON", "AS", "RETURNING"].contains(self.cursor.rest.first?.keyword)
    }

    /// Whether a clause such as `ON CONFLICT` follows the rows, once all are taken.
    var hasClause: Bool { !self.cursor.rest.isEmpty }

    /// The statement's rule for existing keys, once all rows are taken; nil if they are an error.
    var conflictRule: ConflictRule? {
        let rest = self.cursor
        if rest.tokensAfter("DO", "UPDATE") != nil || rest.tokensAfter("KEY", "UPDATE") != nil {
            return .update
        }
        return rest.tokensAfter("DO", "NOTHING") != nil ? .ignore : self.leadingRule
    }
}
