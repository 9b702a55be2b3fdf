/// Finds the first statement of a dump that would change the imported rows if it were executed.
///
/// Dump programs drop or empty a table before they fill it, which changes no imported row. Where
/// the effect of a statement is unknown, the detector assumes a change.
struct SQLChangeDetector {
    /// A column, by its positions in the schema.
    private struct ColumnID: Hashable {
        let table: Int
        let position: Int
    }

    /// Verbs that the parser does not follow, but that touch no row.
    private static let harmlessVerbs: Set<String> = [
        "CHANGE", "STOP", "INSTALL", "SECURITY", "REASSIGN", "SAVEPOINT", "RELEASE", "OPTIMIZE",
        "CHECKPOINT", "REINDEX", "CLUSTER", "DISCARD", "DESCRIBE", "DESC",
    ]
    /// What `ALTER TABLE` can drop or rename without an effect on the rows.
    private static let constraintWords = [
        "CONSTRAINT", "INDEX", "KEY", "PRIMARY", "FOREIGN", "CHECK",
    ]

    private let format: FileFormat
    private var firstStatement: UnappliedWrite?
    /// The first `INSERT` whose effect depends on whether its keys repeat.
    private(set) var firstUpsert: UnappliedWrite?
    /// The unqualified names of the tables that have rows.
    private var filledTables: Set<String> = []
    private var lowercaseFilledTables: Set<String> = []
    /// The lowercase names of the schemas and databases that may hold those tables.
    private var namespaces: Set<String> = ["public"]
    /// The lowercase names of views, partitions and their parents, whose rows are in other tables.
    private var linkedTables: Set<String> = []
    /// The tables with rows from a plain `INSERT` or `COPY`, by their index in the schema.
    private var plainlyFilledTables: Set<Int> = []
    private var defaultedColumns: Set<ColumnID> = []
    private var defaultChanges: [ColumnID: UnappliedWrite] = [:]

    init(format: FileFormat) { self.format = format }

    /// The first statement that changes the rows, among all that were observed.
    var firstChange: UnappliedWrite? {
        let defaults = self.defaultChanges.filter { self.defaultedColumns.contains($0.key) }
        return ([self.firstStatement].compactMap { $0 } + defaults.values).min { $0.line < $1.line }
    }

    /// Records that a row takes a column's default.
    mutating func observeUseOfDefault(ofColumn position: Int, in table: Int) {
        self.defaultedColumns.insert(ColumnID(table: table, position: position))
    }

    /// Records that a table has rows.
    mutating func observeRows(in qualifiedName: String) {
        let parts = qualifiedName.split(separator: ".").map(String.init)
        let name = parts.last ?? qualifiedName
        self.filledTables.insert(name)
        self.lowercaseFilledTables.insert(name.lowercased())
        self.namespaces.formUnion(parts.dropLast().map { $0.lowercased() })
    }

    /// Records an `INSERT` or `COPY` whose rows have all been read.
    mutating func observe(_ insert: SQLInsert, into table: Int, omitsKey: Bool, line: Int) {
        self.observeRows(in: insert.table)
        guard let rule = insert.conflictRule else {
            self.plainlyFilledTables.insert(table)
            return
        }
        // Dump programs can write REPLACE or DO NOTHING, but then for all rows and with their keys.
        let upsert = UnappliedWrite(kind: rule.title, line: line)
        if rule == .update || omitsKey || self.plainlyFilledTables.contains(table) {
            self.firstStatement = self.firstStatement ?? upsert
        }
        self.firstUpsert = self.firstUpsert ?? upsert
    }

    /// Records any other statement, before the schema applies it.
    mutating func observe(_ statement: SQLLexer.Statement, schema: SQLDumpSchema) {
        guard self.firstStatement == nil, let kind = self.changeKind(of: statement, schema: schema)
        else { return }
        self.firstStatement = UnappliedWrite(kind: kind, line: statement.line)
    }

    private mutating func changeKind(of statement: SQLLexer.Statement, schema: SQLDumpSchema)
        -> String?
    {
        var cursor = SQLTokenCursor(rest: statement.tokens[...], format: self.format)
        let verb = cursor.rest.popFirst()?.keyword ?? ""
        let hasRows = !self.filledTables.isEmpty
        switch verb {
        case "UPDATE", "DELETE":
            return self.namesFilledTable(cursor) ? verb : nil
        case "TRUNCATE":
            cursor.consume("TABLE")
            let cascades = hasRows && cursor.tokensAfter("CASCADE") != nil
            return cascades || self.namesFilledTable(cursor) ? verb : nil
        case "DROP":
            return self.changeKind(ofDrop: cursor)
        case "ROLLBACK", "ABORT":
            return hasRows ? verb : nil
        case "DO" where self.format == .mysql:
            // MariaDB's dumps set a sequence with DO SETVAL(…).
            return cursor.consume("SETVAL") ? nil : verb
        case "USE":
            self.namespaces.formUnion(Self.names(in: cursor).map { $0.lowercased() })
            return nil
        case "ALTER":
            guard cursor.consume("TABLE") else { return nil }
            self.recordLinkedTables(in: cursor)
            return self.changeKind(ofAlterTable: cursor, line: statement.line, schema: schema)
        case "CREATE":
            self.recordLinkedTables(in: cursor)
            return statement.unsupportedChange
        case "COPY", "LOAD":
            // Rows from another file are reported as rejected rows of their table.
            let table = statement.indirectlyFilledTable(format: self.format)
            return table.map { schema.index(ofTable: $0) == nil } == true
                ? statement.unsupportedChange : nil
        default:
            return Self.harmlessVerbs.contains(verb) ? nil : statement.unsupportedChange
        }
    }

    private func changeKind(ofDrop statement: SQLTokenCursor) -> String? {
        var cursor = statement
        let object = cursor.rest.popFirst()?.keyword ?? ""
        cursor.consume("IF", "EXISTS")
        let dropsRows =
            switch object {
            // mysqldump drops each table after the rows of others, whose names may differ in case.
            case "TABLE": self.namesFilledTable(cursor, ignoresCase: self.format != .mysql)
            case "SCHEMA", "DATABASE":
                !self.filledTables.isEmpty
                    && Self.names(in: cursor).contains { self.namespaces.contains($0.lowercased()) }
            default: false
            }
        return dropsRows ? "DROP \(object)" : nil
    }

    private mutating func changeKind(
        ofAlterTable statement: SQLTokenCursor,
        line: Int,
        schema: SQLDumpSchema
    ) -> String? {
        var cursor = statement
        cursor.consume("IF", "EXISTS")
        cursor.consume("ONLY")
        guard let table = cursor.readTableName().flatMap(schema.index(ofTable:)) else { return nil }
        while !cursor.rest.isEmpty {
            var clause = cursor.nextListElement().cursor.outermost
            let action = clause.rest.popFirst()?.keyword ?? ""
            switch action {
            case "DROP", "RENAME", "CHANGE", "TRUNCATE":
                guard !Self.constraintWords.contains(clause.rest.first?.keyword ?? "") else {
                    continue
                }
                return "ALTER TABLE … \(action)"
            case "ALTER" where clause.tokensAfter("USING") != nil:
                return "ALTER TABLE … USING"
            case "ALTER" where clause.tokensAfter("DEFAULT") != nil:
                clause.consume("COLUMN")
                guard let name = clause.readIdentifier(),
                    let position = schema.position(ofColumn: name, in: table)
                else { continue }
                self.defaultChanges[ColumnID(table: table, position: position)] =
                    UnappliedWrite(kind: "ALTER TABLE … DEFAULT", line: line)
            default: continue
            }
        }
        return nil
    }

    private mutating func recordLinkedTables(in cursor: SQLTokenCursor) {
        if var view = cursor.tokensAfter("VIEW") {
            view.consume("IF", "NOT", "EXISTS")
            let name = view.readTableName()?.split(separator: ".").last
            if let name { self.linkedTables.insert(name.lowercased()) }
        }
        let isLink =
            cursor.tokensAfter("INHERITS") != nil || cursor.tokensAfter("PARTITION", "OF") != nil
            || cursor.tokensAfter("ATTACH", "PARTITION") != nil
        if isLink { self.linkedTables.formUnion(Self.names(in: cursor).map { $0.lowercased() }) }
    }

    /// Whether any name in a statement can stand for a table that has rows.
    private func namesFilledTable(_ cursor: SQLTokenCursor, ignoresCase: Bool = true) -> Bool {
        !self.filledTables.isEmpty
            && Self.names(in: cursor).contains { name in
                self.filledTables.contains(name)
                    || ignoresCase && self.lowercaseFilledTables.contains(name.lowercased())
                    || self.linkedTables.contains(name.lowercased())
            }
    }

    /// Returns a statement's words and quoted names.
    private static func names(in cursor: SQLTokenCursor) -> [String] {
        cursor.rest.compactMap { token -> String? in
            switch token {
            case .word(let name), .name(let name): name
            default: nil
            }
        }
    }
}
