import CommandKit
import DataModel

/// What `pg_dump` and `mysqldump` write: tables, constraints, `INSERT` and `COPY`.
///
/// Nothing of it is carried out, so numbers keep their digits and a dump can do no harm.
final class DumpSource: Source {
    let format: FileFormat
    private(set) var remarks: [String] = []
    var relations: [Relation] { self.schema.relations }
    private let input: Input
    private var schema = DumpSchema()

    /// Reads the whole file, since keys and references come behind the rows.
    init(_ input: Input, format: FileFormat) throws(ClusterError) {
        self.input = input
        self.format = format
        var lexer = SQLLexer(input, format: format)
        var changes = 0
        while let statement = try lexer.next() {
            var cursor = SQLCursor(rest: statement.tokens[...], format: format)
            if let head = Head(&cursor) {
                guard head.columns != nil || self.schema.index(of: head.table) != nil else {
                    throw lexer.stream.failure(
                        "found rows of \(head.table), but no column definitions",
                        line: statement.line,
                        hint: "Dump the schema too."
                    )
                }
                self.schema.assume(head.table, columns: head.columns ?? [])
                if head.isCopy { _ = try Self.copied(&lexer) { _, _ in true } }
                continue
            }
            if statement.starts(with: "UPDATE") || statement.starts(with: "DELETE") { changes += 1 }
            do throws(Refusal) {
                try self.schema.take(SQLCursor(rest: statement.tokens[...], format: format))
            } catch {
                throw lexer.stream.failure(error.reason, line: statement.line)
            }
        }
        if changes > 0 {
            self.remarks = ["UPDATE and DELETE statements are ignored: the file has \(changes)"]
        }
    }

    /// What stands before rows.
    private struct Head {
        var table: String
        var columns: [String]?
        var isCopy: Bool

        init?(_ cursor: inout SQLCursor) {
            self.isCopy = cursor.takes("COPY")
            guard self.isCopy || cursor.takes("INSERT") || cursor.takes("REPLACE") else {
                return nil
            }
            for word in ["DELAYED", "IGNORE", "INTO"] { cursor.takes(word) }
            guard let table = cursor.tableName() else { return nil }
            (self.table, self.columns) = (table, cursor.names())
            cursor.takes("OVERRIDING", "SYSTEM", "VALUE")
            guard !self.isCopy || cursor.takes("FROM", "STDIN") else { return nil }
        }
    }

    func read(_ take: (Row) throws(ClusterError) -> Bool) throws(ClusterError) {
        var lexer = SQLLexer(self.input, format: self.format)
        while let statement = try lexer.next() {
            var cursor = SQLCursor(rest: statement.tokens[...], format: self.format)
            guard let head = Head(&cursor), let index = self.schema.index(of: head.table) else {
                continue
            }
            let relation = self.relations[index]
            let columns =
                head.columns?.map { relation.column($0) ?? .init(name: $0, type: .any) }
                ?? relation.columns
            func give(
                _ line: Int,
                _ values: () throws(Refusal) -> [AttributeValue?]
            ) throws(ClusterError) -> Bool {
                let cells = Result { () throws(Refusal) in try self.cells(values(), columns) }
                return try take(Row(relation: index, line: line, cells: cells))
            }
            if head.isCopy {
                let isPlain = cursor.rest.isEmpty
                let goesOn = try Self.copied(&lexer) { (number, line) throws(ClusterError) in
                    try give(number) { () throws(Refusal) in
                        guard isPlain else { throw Refusal("COPY with options is not supported") }
                        return Self.values(ofLine: line)
                    }
                }
                guard goesOn else { return }
            } else if cursor.takes("VALUES"), cursor.rest.first == .sign("(") {
                while let parts = cursor.list() {
                    let goesOn = try give(statement.line) { () throws(Refusal) in
                        try parts.map(Self.value)
                    }
                    guard goesOn else { return }
                    if cursor.rest.first == .sign(",") { cursor.rest.removeFirst() }
                }
            } else {
                let refusal = Refusal("an INSERT without VALUES (…) is not supported")
                guard try give(statement.line, { () throws(Refusal) in throw refusal }) else {
                    return
                }
            }
        }
    }

    /// Gives the lines behind `COPY … FROM stdin`; false when no more are wanted.
    private static func copied(
        _ lexer: inout SQLLexer,
        _ take: (Int, [UInt8]) throws(ClusterError) -> Bool
    ) throws(ClusterError) -> Bool {
        _ = try lexer.stream.restOfLine()
        while true {
            let number = lexer.stream.line
            guard let line = try lexer.stream.restOfLine() else { throw lexer.cutOff }
            guard !line.elementsEqual("\\.".utf8) else { return true }
            guard try take(number, line) else { return false }
        }
    }

    private static func values(ofLine line: [UInt8]) -> [AttributeValue?] {
        line.split(separator: 0x09, omittingEmptySubsequences: false).map {
            $0.elementsEqual("\\N".utf8) ? nil : .string(SQLEscapes.resolved($0, .postgres))
        }
    }

    /// A literal, as text or bytes; nil for NULL.
    private static func value(_ cursor: SQLCursor) throws(Refusal) -> AttributeValue? {
        // Without a cast behind it, and MySQL's name of a character set before it.
        var tokens = cursor.rest.prefix { $0 != .sign(":") }
        if tokens.count == 2, tokens.first?.keyword.first == "_" { tokens.removeFirst() }
        switch (tokens.count, tokens.first, tokens.last) {
        case (1, .text(let text), _), (1, .number(let text), _): return .string(text)
        case (1, .bytes(let bytes), _): return .binary(bytes)
        case (1, .name(let text), _) where cursor.format == .mysql: return .string(Array(text.utf8))
        case (2, .sign("-"), .number(let text)): return .string([UInt8(ascii: "-")] + text)
        case (1, let word?, _) where ["NULL", "DEFAULT"].contains(word.keyword): return nil
        case (1, let word?, _) where ["TRUE", "FALSE"].contains(word.keyword):
            return .bool(word.keyword == "TRUE")
        default:
            throw Refusal("a value is an expression", found: tokens.first?.keyword ?? "")
        }
    }

    private func cells(
        _ values: [AttributeValue?],
        _ columns: [Relation.Column]
    ) throws(Refusal) -> Row.Cells {
        guard values.count == columns.count else {
            throw Refusal("the numbers of values and columns differ", found: "\(values.count)")
        }
        return zip(columns, values).compactMap { column, value in
            guard column.type == .binary, case .string(let text) = value else {
                return value.map { (column.name, $0) }
            }
            guard self.format == .postgres else { return (column.name, .binary(text)) }
            let hex = text.starts(with: "\\x".utf8) ? SQLEscapes.hex(text.dropFirst(2)) : nil
            return (column.name, .binary(hex ?? SQLEscapes.resolved(text[...], .postgres)))
        }
    }
}
