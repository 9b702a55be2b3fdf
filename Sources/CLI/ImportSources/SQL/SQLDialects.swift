import CommandKit

/// The dialects in which a file of SQL can be written.
struct SQLDialects: OptionSet {
    static let sqlite = SQLDialects(rawValue: 1)
    static let postgres = SQLDialects(rawValue: 2)
    static let mysql = SQLDialects(rawValue: 4)
    static let all: SQLDialects = [.sqlite, .postgres, .mysql]

    let rawValue: UInt8

    /// Keeps only the given dialects; earlier evidence wins a contradiction.
    mutating func narrowCandidates(to others: SQLDialects) {
        if !self.isDisjoint(with: others) { self.formIntersection(others) }
    }

    /// The format of the only dialect, or nil if there are several.
    private var format: FileFormat? {
        self == .sqlite
            ? .sqliteDump : self == .postgres ? .postgres : self == .mysql ? .mysql : nil
    }

    /// Reads statements until their syntax leaves one dialect.
    ///
    /// A file that fits several is read in a way that keeps its values. If the dialects disagree on
    /// them, the error asks for `--format`.
    static func detectFormat(of input: ImportInput) throws(ClusterError) -> FileFormat {
        var (lexer, script) = (SQLLexer(input, format: .sql), SQLScriptAnalyzer())
        var isAtEnd = false
        while !isAtEnd {
            // The reader reports errors; a statement that fails here can still show its dialect.
            isAtEnd = (try? lexer.nextStatement()) == nil
            lexer.dialects.narrowCandidates(by: lexer.statement)
            if let format = lexer.dialects.format, format != .sqliteDump { return format }
            if !isAtEnd { script.analyze(lexer.statement) }
            if lexer.dialects == .sqlite, let lacksSchema = script.lacksSchema {
                return lacksSchema ? .sql : .sqliteDump
            }
        }
        try InterruptSignal.throwIfReceived()
        var (dialects, likely) = (lexer.dialects, lexer.dialects)
        for column in script.schema.tables.lazy.flatMap(\.columns) {
            // Only SQLite allows a column without a type.
            if column.typeName.isEmpty { dialects.narrowCandidates(to: .sqlite) }
            likely.narrowCandidates(to: self.typeNames[column.typeName] ?? .all)
            if case .counter = column.defaultValue { likely.narrowCandidates(to: .mysql) }
        }
        if let format = dialects.format { return format }
        let isComputed = script.computedLine != nil && dialects.contains(.sqlite)
        if !isComputed, let format = likely.format { return format }
        if let line = lexer.backslashLine, dialects.contains(.mysql), likely != .postgres {
            throw lexer.stream.makeError(
                "cannot determine the SQL dialect: only MySQL reads a backslash as an escape",
                line: line,
                hint: "Add --format mysql, or keep backslashes with --format postgres or "
                    + (script.lacksSchema == true ? "--format sql." : "--format sqlite-dump.")
            )
        }
        guard dialects.contains(.sqlite), script.lacksSchema != true else { return .sql }
        guard let (line, value) = script.changedValue else {
            guard let change = script.firstChange else { return .sqliteDump }
            guard !input.isRowsOnly else { return .sql }
            // SQLite compares text differently, and here runs neither cascades nor triggers.
            throw change.makeError(
                in: input,
                effect: "can change the rows, and the SQL dialect is unknown",
                advice:
                    "To execute it in SQLite, without cascades and triggers: --format sqlite-dump"
            )
        }
        guard let computedLine = script.computedLine else { return .sql }
        throw lexer.stream.makeError(
            "cannot determine the SQL dialect: SQLite would round or convert \(value)",
            line: line,
            hint: "--format sql keeps the value, but does not execute line \(computedLine); "
                + "--format sqlite-dump executes it."
        )
    }

    /// Types that suggest a dialect, but prove none: SQLite accepts any name.
    private static let typeNames: [String: SQLDialects] = [
        "SERIAL": .postgres, "BIGSERIAL": .postgres, "SMALLSERIAL": .postgres, "BYTEA": .postgres,
        "TIMESTAMPTZ": .postgres, "MEDIUMTEXT": .mysql, "LONGTEXT": .mysql, "LONGBLOB": .mysql,
    ]

    private static func indexDialectsByKeyword(_ lists: [(SQLDialects, String)]) -> [String:
        SQLDialects]
    {
        let pairs = lists.flatMap { dialects, list in
            list.split(separator: ", ").map { (String($0), dialects) }
        }
        return Dictionary(uniqueKeysWithValues: pairs)
    }

    /// The first one or two tokens of statements that only some dialects have.
    private static let openings = indexDialectsByKeyword([
        (.sqlite, "PRAGMA, INSERT OR, CREATE VIRTUAL"),
        (.postgres, "COPY, COMMENT ON, CREATE EXTENSION, CREATE TYPE, CREATE DOMAIN, DO $"),
        (.postgres, "CREATE UNLOGGED, SET CLIENT_ENCODING, SET SEARCH_PATH, SET STATEMENT_TIMEOUT"),
        (.postgres, "SET STANDARD_CONFORMING_STRINGS, SELECT PG_CATALOG, SELECT SETVAL"),
        (.mysql, "#, USE, LOCK TABLES, INSERT IGNORE, SET NAMES, SET @, SET SQL_MODE"),
        (.mysql, "SET FOREIGN_KEY_CHECKS, SET AUTOCOMMIT"),
        ([.postgres, .mysql], "SET, START TRANSACTION, TRUNCATE, CREATE DATABASE, CREATE SCHEMA"),
        ([.postgres, .mysql], "DROP DATABASE, DROP SCHEMA, CREATE SEQUENCE, GRANT"),
        ([.postgres, .sqlite], "BEGIN TRANSACTION"),
        ([.mysql, .sqlite], "REPLACE INTO"),
    ])

    /// Adjacent tokens that only some dialects have; `'` stands for a string.
    private static let pairs = indexDialectsByKeyword([
        (.sqlite, "KEY AUTOINCREMENT, AUTOINCREMENT ), WITHOUT ROWID, ) STRICT, TABLE [, INTO ["),
        (.sqlite, "EXISTS [, COLLATE NOCASE, TABLE ', EXISTS '"),
        (.postgres, ": :, $ $, AS $, [ ], ARRAY [, PUBLIC ., TABLE ONLY, OWNER TO, AS IDENTITY"),
        (.postgres, "PARTITION OF, ) INHERITS"),
        (.mysql, ") ENGINE, DEFAULT CHARSET, NULL AUTO_INCREMENT, KEY AUTO_INCREMENT, ENUM ("),
        (.mysql, "AUTO_INCREMENT PRIMARY, DUPLICATE KEY, _BINARY ', UNIQUE KEY, ) UNSIGNED"),
        ([.postgres, .mysql], "ADD CONSTRAINT, ADD PRIMARY, ADD FOREIGN, NOW (, COMMENT '"),
        ([.postgres, .sqlite], "ON CONFLICT"),
    ])

    private mutating func narrowCandidates(by statement: SQLLexer.Statement) {
        if statement.isOnSQLiteTable { self.narrowCandidates(to: .sqlite) }
        let isInsert = statement.starts(with: "INSERT")
        var (previous, endsInEscape) = ("", false)
        for (position, token) in statement.tokens.enumerated() where self.format == nil {
            var word = token.keyword
            // Standard rules end the string at the quote in 'it\'s', and leave a stray word.
            if endsInEscape, !word.isEmpty, word != "WHERE", word != "AS" {
                self.narrowCandidates(to: .mysql)
            }
            endsInEscape = false
            switch token {
            case .sign(let sign): word = String(sign)
            case .text(let text):
                (word, endsInEscape) = ("'", isInsert && text.last == SQLEscapes.backslash)
            default: break
            }
            let pair = position == 0 ? word : previous + " " + word
            if position < 2, let dialects = Self.openings[pair] {
                self.narrowCandidates(to: dialects)
            }
            if let dialects = Self.pairs[pair] { self.narrowCandidates(to: dialects) }
            previous = word
        }
    }
}
