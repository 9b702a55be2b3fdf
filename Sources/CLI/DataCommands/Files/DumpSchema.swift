/// Reads the tokens of one statement from the front.
struct SQLCursor {
    var rest: ArraySlice<SQLToken>
    let format: FileFormat

    /// Passes over these keywords, if they are next.
    @discardableResult mutating func takes(_ keywords: String...) -> Bool {
        guard self.rest.lazy.map(\.keyword).starts(with: keywords) else { return false }
        self.rest.removeFirst(keywords.count)
        return true
    }

    /// Goes behind the first place where they stand.
    mutating func finds(_ first: String, _ second: String? = nil) -> Bool {
        while let token = self.rest.popFirst() {
            if token.keyword == first, second.map({ self.takes($0) }) ?? true { return true }
        }
        return false
    }

    mutating func name() -> String? {
        let name: String
        switch self.rest.first {
        case .word(let word): name = self.format == .postgres ? word.lowercased() : word
        case .name(let quoted): name = quoted
        default: return nil
        }
        self.rest.removeFirst()
        return name
    }

    /// With its schema, unless that is the usual one.
    mutating func tableName() -> String? {
        guard let first = self.name() else { return nil }
        guard self.rest.first == .sign(".") else { return first }
        self.rest.removeFirst()
        return self.name().map {
            first == "public" || self.format == .mysql ? $0 : first + "." + $0
        }
    }

    /// Takes all up to a comma or a closing bracket that is in no other brackets, and that too.
    mutating func part() -> (cursor: SQLCursor, isLast: Bool) {
        var depth = 0
        let end = self.rest.firstIndex { token in
            guard case .sign(let sign) = token else { return false }
            if sign == "(" || sign == "[" { depth += 1 }
            if sign == ")" || sign == "]" { depth -= 1 }
            return depth < 0 || depth == 0 && sign == ","
        }
        let part = SQLCursor(rest: self.rest[..<(end ?? self.rest.endIndex)], format: self.format)
        self.rest = self.rest.dropFirst(part.rest.count + 1)
        return (part, end == nil || depth < 0)
    }

    /// What is in the brackets that are next, from comma to comma.
    mutating func list() -> [SQLCursor]? {
        guard self.rest.first == .sign("(") else { return nil }
        self.rest.removeFirst()
        var parts: [SQLCursor] = []
        while true {
            let (part, isLast) = self.part()
            parts.append(part)
            if isLast { return parts }
        }
    }

    mutating func names() -> [String]? {
        self.list()?.compactMap { part in
            var part = part
            return part.name()
        }
    }
}

/// The tables that a dump of PostgreSQL or MySQL makes, with their keys and references.
struct DumpSchema {
    private(set) var relations: [Relation] = []
    /// Tables that are partitions, and whose.
    private var wholes: [String: String] = [:]

    /// Of the relation that has a table's rows.
    func index(of table: String) -> Int? {
        var name = table
        for _ in 0..<self.wholes.count { name = self.wholes[name] ?? name }
        return self.relations.firstIndex { $0.name == name }
    }

    /// Notes a table of which the dump has rows and nothing else.
    mutating func assume(_ table: String, columns: [String]) {
        guard self.index(of: table) == nil else { return }
        self.relations.append(
            Relation(name: table, columns: columns.map { .init(name: $0, type: .any) })
        )
    }

    mutating func take(_ statement: SQLCursor) throws(Refusal) {
        var cursor = statement
        if cursor.takes("CREATE", "TABLE") || cursor.takes("CREATE", "UNLOGGED", "TABLE") {
            cursor.takes("IF", "NOT", "EXISTS")
            guard let name = cursor.tableName() else { return }
            guard self.index(of: name) == nil else {
                throw Refusal("duplicate table \(name); dump one database at a time")
            }
            if cursor.takes("PARTITION", "OF") { self.wholes[name] = cursor.tableName() }
            guard self.wholes[name] == nil, let parts = cursor.list() else { return }
            var relation = Relation(name: name)
            for part in parts { Self.add(part, to: &relation) }
            if cursor.takes("INHERITS") {
                let parents = (cursor.list() ?? []).compactMap { part in
                    var part = part
                    return part.tableName().flatMap(self.index)
                }
                relation.columns.insert(
                    contentsOf: parents.flatMap { self.relations[$0].columns }
                        .filter { relation.column($0.name) == nil },
                    at: 0
                )
            }
            self.relations.append(relation)
        } else if cursor.takes("ALTER", "TABLE") {
            cursor.takes("IF", "EXISTS")
            cursor.takes("ONLY")
            guard let name = cursor.tableName() else { return }
            if cursor.takes("ATTACH", "PARTITION"), let part = cursor.tableName() {
                self.wholes[part] = name
                self.relations.removeAll { $0.name == part }
            }
            guard let index = self.relations.firstIndex(where: { $0.name == name }) else { return }
            while !cursor.rest.isEmpty {
                var part = cursor.part().cursor
                guard part.takes("ADD") else { continue }
                part.takes("COLUMN")
                Self.add(part, to: &self.relations[index])
            }
        }
    }

    /// Adds a column or a constraint.
    private static func add(_ definition: SQLCursor, to relation: inout Relation) {
        var cursor = definition
        if cursor.takes("CONSTRAINT"), !["PRIMARY", "FOREIGN"].contains(cursor.rest.first?.keyword)
        {
            _ = cursor.name()
        }
        var others = ["UNIQUE", "CHECK", "EXCLUDE", "LIKE", "NOT"]
        if cursor.format == .mysql { others += ["KEY", "INDEX", "FULLTEXT", "SPATIAL", "PERIOD"] }
        if cursor.takes("PRIMARY", "KEY") {
            cursor.rest = cursor.rest.drop { $0 != .sign("(") }
            relation.key = cursor.names() ?? []
        } else if cursor.takes("FOREIGN", "KEY") {
            cursor.rest = cursor.rest.drop { $0 != .sign("(") }
            if let columns = cursor.names() { self.refer(columns, cursor, in: &relation) }
        } else if !others.contains(cursor.rest.first?.keyword ?? ""), let name = cursor.name() {
            var (required, key) = (cursor, cursor)
            relation.columns.append(
                Relation.Column(
                    name: name,
                    type: self.type(cursor),
                    isRequired: required.finds("NOT", "NULL")
                )
            )
            if key.finds("PRIMARY", "KEY") { relation.key = [name] }
            self.refer([name], cursor, in: &relation)
        }
    }

    private static func refer(_ columns: [String], _ cursor: SQLCursor, in relation: inout Relation)
    {
        var cursor = cursor
        guard cursor.finds("REFERENCES"), let other = cursor.tableName() else { return }
        relation.references.append(
            Relation.Reference(
                columns: columns,
                relation: other,
                targets: cursor.names() ?? [],
                isCascading: cursor.finds("DELETE", "CASCADE")
            )
        )
    }

    private static func type(_ cursor: SQLCursor) -> ColumnType {
        let name = cursor.rest.first?.keyword ?? ""
        let isOfOne = cursor.rest.dropFirst().starts(with: [.sign("("), .number([0x31])])
        if isOfOne, name == "TINYINT" || name == "BIT" { return .boolean }
        if name == "BIT", cursor.format == .mysql { return .binary }
        // An array, which stays as PostgreSQL writes it.
        if cursor.rest.contains(.sign("[")) { return .string }
        // MariaDB's JSON is a text with this check.
        if cursor.rest.contains(.word("json_valid")) { return .json }
        return ColumnType(declared: name) ?? .string
    }
}
