import CommandKit
import DataModel
import UserText

/// Reads the rows of PostgreSQL, MySQL or standard SQL from `INSERT` and `COPY` statements.
///
/// The statements are parsed and never executed, so numbers keep their digits.
final class SQLDumpSource: ImportSource {
    let format: FileFormat
    private(set) var warnings: [String] = []
    private(set) var relations: [ImportSourceTable] = []
    private(set) var firstUpsert: UnappliedWrite?
    private var input: ImportInput
    /// The character set of a MySQL dump's text, which is decoded value by value to spare blobs.
    private var codePage: TextEncoding?
    private var schema: SQLDumpSchema
    private var relationOfTable: [Int] = []
    /// The next number of each counter column, by relation, during one pass over the rows.
    private var counters: [[String: Int]] = []

    init(_ input: ImportInput, format: FileFormat) throws(ClusterError) {
        (self.input, self.format, self.schema) = (input, format, SQLDumpSchema(format: format))
        let isDetected = input.encoding == .detected
        if case .codePage = input.encoding, !Self.hasByteOrderMark(input) {
            self.setEncoding(input.encoding)
        }
        var survey = try SQLDumpSchemaScanner(
            self.makeLexer(),
            format: format,
            stopsAtInvalidText: isDetected
        )
        if isDetected, let line = survey.invalidText?.line, let name = survey.invalidText?.declared
        {
            guard let encoding = TextEncoding(declared: name, format: format) else {
                throw survey.lexer.stream.makeError(
                    "the dump declares the unsupported encoding "
                        + TextEscaper.escapeForTerminal(name),
                    line: line,
                    hint: "Dump it as UTF-8, or convert it: "
                        + "iconv -f \(TextEscaper.quoteForShell(name)) -t UTF-8 "
                        + TextEscaper.quoteForShell(input.name)
                )
            }
            self.setEncoding(encoding)
            survey = try SQLDumpSchemaScanner(
                self.makeLexer(),
                format: format,
                stopsAtInvalidText: false
            )
        } else if let line = survey.invalidText?.line, self.codePage == nil {
            self.warnings = ["line \(line): not UTF-8; name the encoding with --encoding"]
        } else if isDetected, survey.hasNonASCII, let name = survey.declaredEncoding {
            self.warnings = [
                "read as UTF-8, although it declares \(name); override with --encoding"
            ]
        }
        if let change = survey.changes.firstChange {
            guard input.isRowsOnly else {
                throw change.makeError(
                    in: input,
                    effect: "can change the rows, but this file is not executed",
                    advice: "Load the file into its database, and import a dump of that"
                )
            }
            self.warnings.append(
                "only inserted rows are read: \(change.kind) in line \(change.line) and any later "
                    + "changes are ignored"
            )
        }
        self.firstUpsert = survey.changes.firstUpsert
        self.warnings += survey.warnings
        self.schema = survey.schema
        (self.relations, self.relationOfTable) = self.schema.makeRelations()
    }

    private static func hasByteOrderMark(_ input: ImportInput) -> Bool {
        let start = try? ByteStream(path: input.paths.first ?? "", name: input.name).next()
        return [0xEF, 0xFE, 0xFF].contains(start?.first)
    }

    private func setEncoding(_ encoding: TextEncoding) {
        self.input.encoding = self.format == .mysql ? .utf8 : encoding
        self.codePage = self.format == .mysql ? encoding : nil
    }

    private func makeLexer() -> SQLLexer {
        SQLLexer(self.input, format: self.format, codePage: self.codePage)
    }

    func forEachRow(_ take: (SourceRow) throws(ClusterError) -> Bool) throws(ClusterError) {
        var lexer = self.makeLexer()
        self.counters = self.relations.map { _ in [:] }
        while let statement = try lexer.nextStatement() {
            let cursor = SQLTokenCursor(rest: statement.tokens[...], format: self.format)
            guard var insert = SQLInsert(cursor),
                let table = self.schema.index(ofTable: insert.table)
            else {
                if let row = self.makeRejection(of: statement), try !take(row) { return }
                continue
            }
            let relation = self.relationOfTable[table]
            let (given, omitted) = self.schema.columns(of: insert, in: table)
            let (columns, defaults) = (
                given + omitted, omitted.map { _ in SQLToken.word("DEFAULT") }
            )
            func emitRow(
                _ line: Int,
                _ literals: () throws(RowRejection) -> [SQLToken]
            ) throws(ClusterError) -> Bool {
                let cells = Result { () throws(RowRejection) -> SourceRow.Cells in
                    let values = try literals()
                    guard values.count == given.count else {
                        let reason = "the numbers of values and columns differ"
                        throw RowRejection(reason, found: "\(values.count)")
                    }
                    return try self.makeCells(
                        from: values + defaults,
                        columns: columns,
                        relation: relation
                    )
                }
                return try take(SourceRow(relation: relation, line: line, cells: cells))
            }
            if insert.isCopy {
                let isPlain = insert.isSupported
                let continues = try lexer.forEachCopyLine { (number, line) throws(ClusterError) in
                    try emitRow(number) { () throws(RowRejection) in
                        guard isPlain else {
                            throw RowRejection("COPY with options is not supported")
                        }
                        return Self.parseCopyLine(line)
                    }
                }
                guard continues else { return }
            } else if !insert.isSupported {
                let rejection = RowRejection("an INSERT without VALUES (…) is not supported")
                guard try emitRow(statement.line, { () throws(RowRejection) in throw rejection })
                else {
                    return
                }
            }
            while let values = insert.nextRow() {
                let continues = try emitRow(statement.line) { () throws(RowRejection) in
                    try values.map(Self.requireLiteral)
                }
                guard continues else { return }
            }
        }
    }

    /// Returns a rejected row that stands for the rows of a statement that is not executed.
    private func makeRejection(of statement: SQLLexer.Statement) -> SourceRow? {
        guard let name = statement.indirectlyFilledTable(format: self.format),
            let table = self.schema.index(ofTable: name), let kind = statement.unsupportedChange
        else { return nil }
        return SourceRow(
            relation: self.relationOfTable[table],
            line: statement.line,
            cells: .failure(RowRejection("\(kind) is not supported; import its rows separately"))
        )
    }

    private static func parseCopyLine(_ line: [UInt8]) -> [SQLToken] {
        line.split(separator: 0x09, omittingEmptySubsequences: false).map {
            $0.elementsEqual("\\N".utf8)
                ? .word("NULL") : .text(SQLEscapes.unescape($0, format: .postgres))
        }
    }

    private static func requireLiteral(_ cursor: SQLTokenCursor) throws(RowRejection) -> SQLToken {
        if let literal = cursor.literal { return literal }
        throw RowRejection("a value is an expression", found: cursor.rest.first?.keyword ?? "")
    }

    private func makeCells(
        from literals: [SQLToken],
        columns: [SQLDumpColumn],
        relation: Int
    ) throws(RowRejection) -> SourceRow.Cells {
        var cells: SourceRow.Cells = []
        for (column, given) in zip(columns, literals) {
            var literal = given
            switch column.defaultValue {
            case .literal(let value) where given == .word("DEFAULT"): literal = value
            case .counter(let start):
                let next = self.counters[relation][column.name] ?? start
                if given == .word("DEFAULT") || given == .word("NULL") && self.format != .postgres {
                    literal = .number(Array(String(next).utf8))
                }
                switch literal {
                case .number(let digits), .text(let digits):
                    guard let used = Int(String(utf8: digits)), used >= next, used < .max else {
                        break
                    }
                    self.counters[relation][column.name] = used + 1
                default: break
                }
            default: break
            }
            let value = try column.attributeValue(
                of: literal,
                format: self.format,
                codePage: self.codePage
            )
            if let value { cells.append((column.name, value)) }
        }
        return cells
    }
}
