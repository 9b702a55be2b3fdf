/// The tables that a dump creates, with their keys and references.
struct SQLDumpSchema {
    struct Table {
        let name: String
        /// The columns in declared order, which a partition need not share with its parent.
        fileprivate(set) var columns: [SQLDumpColumn] = []
        fileprivate(set) var key: [String] = []
        fileprivate var references: [ImportSourceTable.ForeignKey] = []
        fileprivate var positions: [String: Int] = [:]
        /// The partitioned table that this table belongs to.
        fileprivate var parent: Int?
        /// Whether the file has a `CREATE TABLE` for this table.
        fileprivate(set) var isDeclared = true
    }

    /// MySQL's limit, which is above PostgreSQL's and SQLite's.
    private static let tableColumnsMax = 4_096
    private static let columnsMax = 500_000

    private(set) var tables: [Table] = []
    private let format: FileFormat
    private var indexes: [String: Int] = [:]
    private var domains: [String: SQLDumpColumn] = [:]
    private var columnCount = 0

    init(format: FileFormat) { self.format = format }

    /// Returns the form in which names are compared; the cursor has folded PostgreSQL's.
    private func normalizeName(_ name: String) -> String {
        self.format == .postgres ? name : name.lowercased()
    }

    func index(ofTable table: String) -> Int? {
        self.indexes[table] ?? self.indexes[self.normalizeName(table)]
    }

    func position(ofColumn column: String, in table: Int) -> Int? {
        self.tables[table].positions[self.normalizeName(column)]
    }

    /// Returns the columns that a statement's rows have, and the omitted ones that have defaults.
    func columns(of insert: SQLInsert, in table: Int) -> (
        given: [SQLDumpColumn], rest: [SQLDumpColumn]
    ) {
        let all = self.tables[table].columns
        guard let names = insert.columns else { return (all, []) }
        let positions = names.map { self.position(ofColumn: $0, in: table) }
        let given = Set(positions)
        return (
            zip(names, positions).map { name, at in at.map { all[$0] } ?? SQLDumpColumn(name: name)
            },
            all.indices.filter { all[$0].defaultValue != nil && !given.contains($0) }.map {
                all[$0]
            }
        )
    }

    mutating func setType(_ type: ColumnType, of column: String, in table: Int) {
        guard let position = self.position(ofColumn: column, in: table) else { return }
        self.tables[table].columns[position].type = type
    }

    /// Returns one relation for each table that is not a partition, and each table's relation.
    mutating func makeRelations() -> (all: [ImportSourceTable], ofTable: [Int]) {
        var (all, relationIndexes) = ([ImportSourceTable](), [Int: Int]())
        for (index, table) in self.tables.enumerated() where table.parent == nil {
            func declaredColumnName(_ name: String) -> String {
                self.position(ofColumn: name, in: index).map { table.columns[$0].name } ?? name
            }
            // Programs rely on data-only MySQL and PostgreSQL dumps being keyed by row number.
            let needsKey = !table.isDeclared && self.format == .sql
            var relation = ImportSourceTable(name: table.name, needsKey: needsKey)
            relation.columns = table.columns.map {
                .init(name: $0.name, type: $0.type, isRequired: $0.isRequired)
            }
            relation.key = table.key.map(declaredColumnName)
            relation.references = table.references.map { reference in
                var reference = reference
                reference.columns = reference.columns.map(declaredColumnName)
                return reference
            }
            relationIndexes[index] = all.count
            all.append(relation)
        }
        let roots = self.tables.indices.map { self.rootPartitionedTable(of: $0) }
        return (all, roots.compactMap { relationIndexes[$0] })
    }

    /// Finds the top of a partition hierarchy, and shortens the path to it.
    private mutating func rootPartitionedTable(of table: Int) -> Int {
        var path = [table]
        while let parent = self.tables[path[path.count - 1]].parent { path.append(parent) }
        let root = path.removeLast()
        for index in path { self.tables[index].parent = root }
        return root
    }

    /// Adds a table for which the dump has only rows, or the columns that such a table lacks.
    mutating func addUndeclaredTable(_ table: String, columns: [String]) throws(RowRejection) -> Int
    {
        let index = self.index(ofTable: table) ?? self.addTable(table)
        self.tables[index].isDeclared = false
        let added = columns.filter { self.position(ofColumn: $0, in: index) == nil }
        try self.addColumns(added.map { SQLDumpColumn(name: $0) }, to: index)
        return index
    }

    /// Applies a statement that defines a table or a type, and ignores any other.
    mutating func applyDDL(_ statement: SQLTokenCursor) throws(RowRejection) {
        var cursor = statement
        if cursor.consume("CREATE") {
            cursor.consume("OR", "REPLACE")
            cursor.consume("UNLOGGED")
            if cursor.consume("TABLE") {
                try self.applyCreateTable(cursor)
            } else if cursor.consume("DOMAIN"), let name = cursor.readTableName() {
                cursor.consume("AS")
                self.domains[name] = SQLDumpColumn(
                    name: "",
                    definition: cursor,
                    domains: self.domains
                )
            }
        } else if cursor.consume("ALTER", "TABLE") {
            cursor.consume("IF", "EXISTS")
            cursor.consume("ONLY")
            guard let index = cursor.readTableName().flatMap(self.index) else { return }
            if cursor.consume("ATTACH", "PARTITION") {
                guard let part = cursor.readTableName().flatMap(self.index) else { return }
                if self.tables[part].parent == nil, self.rootPartitionedTable(of: index) != part {
                    self.tables[part].parent = index
                }
            }
            while !cursor.rest.isEmpty {
                var part = cursor.nextListElement().cursor
                if part.consume("ALTER") { self.alter(column: part, in: index) }
                guard part.consume("ADD") else { continue }
                part.consume("COLUMN")
                part.consume("IF", "NOT", "EXISTS")
                try self.add(definition: part, to: index)
            }
        }
    }

    /// Notes a default that a column gets later, so that a row which omits the column is reported.
    private mutating func alter(column clause: SQLTokenCursor, in table: Int) {
        var cursor = clause
        cursor.consume("COLUMN")
        guard
            let position = cursor.readIdentifier().flatMap({
                self.position(ofColumn: $0, in: table)
            }),
            cursor.consume("SET", "DEFAULT") || cursor.consume("ADD", "GENERATED"),
            self.tables[table].columns[position].defaultValue == nil
        else { return }
        self.tables[table].columns[position].defaultValue = .computed
    }

    private mutating func addTable(_ name: String) -> Int {
        let index = self.tables.count
        self.indexes[name] = index
        if self.indexes[self.normalizeName(name)] == nil {
            self.indexes[self.normalizeName(name)] = index
        }
        self.tables.append(Table(name: name))
        return index
    }

    private mutating func applyCreateTable(_ statement: SQLTokenCursor) throws(RowRejection) {
        var cursor = statement
        cursor.consume("IF", "NOT", "EXISTS")
        guard let name = cursor.readTableName() else { return }
        guard self.indexes[name].map({ self.tables[$0].name }) != name else {
            throw RowRejection("duplicate table \(name); dump one database at a time")
        }
        if cursor.consume("PARTITION", "OF") {
            guard let parent = cursor.readTableName().flatMap(self.index) else { return }
            let index = self.addTable(name)
            self.tables[index].parent = parent
            return try self.addColumns(self.tables[parent].columns, to: index)
        }
        guard let parts = cursor.readParenthesizedList() else { return }
        let index = self.addTable(name)
        // Inherited columns come first, even those that the table declares again.
        for var parent in (cursor.consume("INHERITS") ? cursor.readParenthesizedList() : nil) ?? []
        {
            guard let other = parent.readTableName().flatMap(self.index) else { continue }
            try self.addColumns(self.tables[other].columns, to: index)
        }
        for part in parts { try self.add(definition: part, to: index) }
        guard let start = cursor.tokensAfter("AUTO_INCREMENT")?.integer else { return }
        for (position, column) in self.tables[index].columns.enumerated()
        where column.defaultValue == .counter(start: 1) {
            self.tables[index].columns[position].defaultValue = .counter(start: start)
        }
    }

    private mutating func addColumns(_ columns: [SQLDumpColumn], to table: Int) throws(RowRejection)
    {
        for column in columns {
            if let position = self.position(ofColumn: column.name, in: table) {
                self.tables[table].columns[position] = column
            } else {
                let position = self.tables[table].columns.count
                self.tables[table].positions[self.normalizeName(column.name)] = position
                self.tables[table].columns.append(column)
            }
        }
        self.columnCount += columns.count
        guard self.tables[table].columns.count <= Self.tableColumnsMax,
            self.columnCount <= Self.columnsMax
        else {
            throw RowRejection("too many columns: the limit is 4,096 per table and 500,000 in all")
        }
    }

    /// Adds a column or a constraint.
    private mutating func add(definition: SQLTokenCursor, to table: Int) throws(RowRejection) {
        var cursor = definition
        if cursor.consume("CONSTRAINT"),
            !["PRIMARY", "FOREIGN", "UNIQUE", "CHECK"].contains(cursor.rest.first?.keyword)
        {
            _ = cursor.readIdentifier()
        }
        if cursor.consume("PRIMARY", "KEY") {
            cursor.rest = cursor.rest.drop { $0 != .sign("(") }
            self.tables[table].key = cursor.readIdentifierList() ?? []
        } else if cursor.consume("FOREIGN", "KEY") {
            cursor.rest = cursor.rest.drop { $0 != .sign("(") }
            if let columns = cursor.readIdentifierList() {
                self.addForeignKey(columns: columns, definition: cursor, in: table)
            }
        } else if cursor.consume("LIKE") {
            guard let other = cursor.readTableName().flatMap(self.index) else { return }
            try self.addColumns(self.tables[other].columns, to: table)
        } else if !Self.isIndexOrConstraint(cursor), let name = cursor.readIdentifier() {
            let column = SQLDumpColumn(name: name, definition: cursor, domains: self.domains)
            try self.addColumns([column], to: table)
            if cursor.tokensAfter("PRIMARY", "KEY") != nil { self.tables[table].key = [name] }
            self.addForeignKey(columns: [name], definition: cursor, in: table)
        }
    }

    /// Distinguishes constraints and indexes from columns whose names are unreserved keywords.
    private static func isIndexOrConstraint(_ cursor: SQLTokenCursor) -> Bool {
        let second = cursor.rest.dropFirst().first
        switch cursor.rest.first?.keyword {
        case "UNIQUE", "CHECK", "NOT": return true
        case "EXCLUDE": return second == .sign("(") || second?.keyword == "USING"
        case "PERIOD": return second?.keyword == "FOR"
        case "KEY", "INDEX", "FULLTEXT", "SPATIAL", "VECTOR":
            // An index lists names in its parentheses, and a type lists numbers or strings.
            var list = cursor
            list.rest = list.rest.drop {
                $0 != .sign("(") && !["CHECK", "REFERENCES", "DEFAULT", "AS"].contains($0.keyword)
            }
            guard cursor.format != .postgres, list.rest.popFirst() == .sign("(") else {
                return false
            }
            return list.rest.first == .sign("(") || list.readIdentifier() != nil
        default: return false
        }
    }

    private mutating func addForeignKey(
        columns: [String],
        definition: SQLTokenCursor,
        in table: Int
    ) {
        guard var cursor = definition.tokensAfter("REFERENCES"), let other = cursor.readTableName()
        else {
            return
        }
        self.tables[table].references.append(
            ImportSourceTable.ForeignKey(
                columns: columns,
                relation: other,
                targets: cursor.readIdentifierList() ?? [],
                isCascading: cursor.skipPast("DELETE", "CASCADE")
            )
        )
    }
}
