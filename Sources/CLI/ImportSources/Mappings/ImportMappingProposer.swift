public import CommandKit
import DataModel
import UserText

/// Proposes a mapping from primary and foreign keys.
///
/// A single relation keeps its key. Several share one table: a referenced relation heads its own
/// item collections, so one GetItem follows a reference; an unreferenced one goes into its parent's
/// collections; every other foreign key gets a global index.
public struct ImportMappingProposer {
    /// DynamoDB's limit on global indexes per table.
    private static let indexesMax = 20
    /// The width to which integers in sort keys are padded.
    private static let width = 10

    private let source: any ImportSource
    private let relations: [ImportSourceTable]
    private let format: FileFormat

    public init(_ source: any ImportSource) {
        self.source = source
        self.relations = source.relations
        self.format = source.format
    }

    /// Proposes a mapping of every relation into a new table.
    ///
    /// `key` lists the user's key columns, if any. Throws if the file lacks them.
    public func proposeMapping(table: String, key: [String] = []) throws(ClusterError)
        -> ImportMapping
    {
        guard self.relations.count == 1 else {
            guard key.isEmpty else {
                throw ClusterError(
                    "--key requires a file with one table, but this file has "
                        + "\(self.relations.count)",
                    hint: "Edit the keys in a mapping: --write-mapping FILE"
                )
            }
            var mapping = ImportMapping(
                table: table,
                key: self.makeKeySchema(partition: "PK", sort: "SK")
            )
            self.addSingleTableDesignRules(&mapping, mayAddIndexes: true)
            return mapping
        }
        var relation = self.relations[0]
        try self.requireColumns(key, in: relation, hint: "--key takes one or two columns.")
        if !key.isEmpty {
            relation.key = key
        } else if relation.needsKey {
            relation.key = try ImportRowSample(self.source).guessKey()
        }
        var mapping = self.mappingForOneSourceTable(relation, table: table)
        if !key.isEmpty { mapping.comment = "" }
        return mapping
    }

    /// Proposes a mapping into an existing table, whose keys are in `existing`.
    public func proposeMapping(into existing: ImportMapping) throws(ClusterError) -> ImportMapping {
        var mapping = existing
        let names = existing.key.map(\.text)
        let isShared = existing.key.map(\.type) == [.string, .string]
        if self.relations.count == 1 {
            try self.requireColumns(
                names,
                in: self.relations[0],
                hint: "That is a key of \(existing.table). A mapping can add it or rename a "
                    + "column; see \"atoll help table import\"."
            )
            mapping.rules = [self.makeRule(for: self.relations[0], keys: existing.keyAttributes)]
        } else if isShared, names.allSatisfy({ self.unusedName($0) == $0 }) {
            self.addSingleTableDesignRules(&mapping, mayAddIndexes: false)
        } else {
            throw ClusterError(
                "\(self.relations.count) tables do not fit the key of \(existing.table), "
                    + ImportMapping.formatKeySchema(existing.key),
                hint:
                    "Import them into a new table, or use a mapping of your own; "
                    + "see \"atoll help table import\"."
            )
        }
        return mapping
    }

    private func requireColumns(_ names: [String], in relation: ImportSourceTable, hint: String)
        throws(ClusterError)
    {
        guard let name = names.first(where: { relation.column(named: $0) == nil }) else { return }
        let known = relation.columns.prefix(30).map(\.name).joined(separator: ", ")
        throw ClusterError(
            TextEscaper.escapeForTerminal(
                "the file has no column \(name); its columns are: \(known)",
                max: .max
            ),
            hint: hint
        )
    }

    // MARK: One relation

    private func mappingForOneSourceTable(_ relation: ImportSourceTable, table: String)
        -> ImportMapping
    {
        func makeKeyAttribute(_ name: String) -> KeyAttribute {
            KeyAttribute(name, relation.column(named: name)?.type.keyType ?? .string)
        }
        var mapping = ImportMapping(table: table, key: relation.key.prefix(2).map(makeKeyAttribute))
        var added: [(name: String, template: AttributeTextTemplate)] = []
        mapping.comment =
            relation.needsKey
            ? "guessed from the rows; override with --key COLUMN[,COLUMN]" : "the primary key"
        if relation.key.isEmpty {
            mapping.key = [KeyAttribute(self.unusedName("row"), .number)]
            mapping.comment =
                "row number, because no key was found; set one with --key COLUMN[,COLUMN]"
            added = [
                (
                    mapping.key[0].text,
                    AttributeTextTemplate(parts: [
                        .column(AttributeTextTemplate.rowNumber, width: 0)
                    ])
                )
            ]
        } else if relation.key.count > 2 {
            mapping.key[1] = KeyAttribute(self.unusedName("SK"), .string)
            let rest = self.makeKeyTemplate(
                relation,
                columns: Array(relation.key.dropFirst()),
                isSorted: true
            )
            added = [
                (mapping.key[1].text, AttributeTextTemplate(parts: Array(rest.parts.dropFirst(2))))
            ]
        }
        for reference in relation.references.prefix(Self.indexesMax)
        where reference.columns.count == 1 && reference.columns[0] != relation.key.first {
            let name = Self.sanitizeTableName("by-" + reference.columns[0])
            guard !mapping.indexes.contains(where: { $0.name == name }) else { continue }
            mapping.indexes.append((name, [makeKeyAttribute(reference.columns[0])]))
        }
        mapping.rules = [self.makeRule(for: relation, keys: mapping.keyAttributes)]
        mapping.rules[0].added = added
        return mapping
    }

    private func makeRule(for relation: ImportSourceTable, keys: ImportMapping.Key = [])
        -> ImportMapping.SourceTableRule
    {
        var rule = ImportMapping.SourceTableRule(relation: relation.name)
        for column in relation.columns where !self.format.isJSON {
            let key = keys.first { $0.text == column.name }
            rule.columns.append(
                .init(name: column.name, type: key.map { ColumnType($0.type) } ?? column.type)
            )
        }
        return rule
    }

    // MARK: Several in one table

    private func addSingleTableDesignRules(_ mapping: inout ImportMapping, mayAddIndexes: Bool) {
        let referred = Set(self.relations.flatMap(self.foreignKeys).map(\.relation))
        for relation in self.relations {
            var references = self.foreignKeys(of: relation)
            var rule = self.makeRule(for: relation)
            var keys = [
                self.makeKeyTemplate(relation, columns: relation.key),
                AttributeTextTemplate(parts: [.text(relation.name)]),
            ]
            rule.comment = "one item collection per row"
            if !referred.contains(relation.name),
                let parent = self.parentForeignKey(of: relation, among: references)
            {
                let own = relation.key.filter { !parent.columns.contains($0) }
                keys[0] = self.makeKeyTemplate(
                    relation,
                    columns: parent.columns,
                    as: parent.relation
                )
                if !own.isEmpty || relation.key.isEmpty {
                    keys[1] = self.makeKeyTemplate(relation, columns: own, isSorted: true)
                }
                rule.comment = "in the item collections of \(parent.relation)"
                references.removeAll { $0 == parent }
            }
            rule.added = Array(zip(mapping.key.map(\.text), keys))
            rule.added.append(
                (self.unusedName("entity"), AttributeTextTemplate(parts: [.text(relation.name)]))
            )
            for (position, reference) in references.enumerated() {
                let name = "GSI\(position + 1)"
                if mayAddIndexes, position == mapping.indexes.count, position < Self.indexesMax {
                    mapping.indexes.append(
                        (name, self.makeKeySchema(partition: name + "PK", sort: name + "SK"))
                    )
                }
                let columns = reference.columns.joined(separator: ", ")
                guard let index = mapping.indexes.first(where: { $0.name == name }) else {
                    rule.comment += "; no index for \(columns)"
                    continue
                }
                rule.added += zip(
                    index.key.map(\.text),
                    [
                        self.makeKeyTemplate(
                            relation,
                            columns: reference.columns,
                            as: reference.relation
                        ),
                        self.makeKeyTemplate(relation, columns: relation.key, isSorted: true),
                    ]
                ).map { ($0, $1) }
                rule.comment += "; by \(columns) in \(name)"
            }
            mapping.rules.append(rule)
        }
    }

    /// Returns the foreign keys to relations in the file, in the order of the target's primary key.
    ///
    /// `targets` is kept only if a foreign key references other columns.
    private func foreignKeys(of relation: ImportSourceTable) -> [ImportSourceTable.ForeignKey] {
        relation.references.compactMap { reference in
            let other =
                self.relations.first { $0.name == reference.relation }
                ?? self.relations.first { $0.name.lowercased() == reference.relation.lowercased() }
            guard let other else { return nil }
            var found = reference
            found.relation = other.name
            let pairs = zip(reference.targets, reference.columns)
            let ordered = other.key.compactMap { name in
                pairs.first { $0.0.lowercased() == name.lowercased() }?.1
            }
            if ordered.count == other.key.count, ordered.count == reference.columns.count {
                (found.columns, found.targets) = (ordered, [])
            }
            return found
        }
    }

    /// Chooses the parent among the foreign keys that every row has.
    ///
    /// It prefers a prefix of the primary key, then a cascading key, then the first.
    private func parentForeignKey(
        of relation: ImportSourceTable,
        among references: [ImportSourceTable.ForeignKey]
    ) -> ImportSourceTable.ForeignKey? {
        let possible = references.filter { reference in
            reference.targets.isEmpty
                && reference.columns.allSatisfy {
                    relation.key.contains($0) || relation.column(named: $0)?.isRequired == true
                }
        }
        return possible.first { Set(relation.key.prefix($0.columns.count)) == Set($0.columns) }
            ?? possible.first(where: \.isCascading) ?? possible.first
    }

    /// Returns a template such as `orders#{id}`, using the row number if there are no columns.
    private func makeKeyTemplate(
        _ relation: ImportSourceTable,
        columns: [String],
        as name: String? = nil,
        isSorted: Bool = false
    ) -> AttributeTextTemplate {
        let parts = (columns.isEmpty ? [AttributeTextTemplate.rowNumber] : columns).flatMap {
            column in
            let isNumber = relation.column(named: column).map { $0.type == .number } ?? true
            let width = isSorted && isNumber ? Self.width : 0
            return [AttributeTextTemplate.Part.text("#"), .column(column, width: width)]
        }
        return AttributeTextTemplate(parts: [.text(name ?? relation.name)] + parts)
    }

    // MARK: Names

    private func makeKeySchema(partition: String, sort: String) -> ImportMapping.Key {
        [partition, sort].map { KeyAttribute(self.unusedName($0), .string) }
    }

    /// A name like this one that no column has.
    private func unusedName(_ name: String) -> String {
        var name = name
        while self.relations.contains(where: { $0.column(named: name) != nil }) {
            name = "_" + name
        }
        return name
    }

    /// Converts text to a valid table or index name.
    public static func sanitizeTableName(_ text: String) -> String {
        let name = String(
            text.prefix(255).map {
                $0.isASCII && ($0.isLetter || $0.isNumber || "_.".contains($0)) ? $0 : "-"
            }
        )
        return name.count < 3 ? name + "-items" : name
    }
}
