public import CommandKit
import DataModel
import UserText

/// Proposes a mapping from primary keys and references.
///
/// One relation keeps its key. Several share one table: a relation that others refer to heads item
/// collections, so that a reference leads to it by one GetItem; one that nobody refers to lies in
/// the collections of its parent; every other reference is answered by a global index.
public struct Proposal {
    /// As many as a table can have.
    private static let indexesMax = 20
    /// Digits of whole numbers in sort keys.
    private static let width = 10

    private let relations: [Relation]
    private let format: FileFormat

    public init(_ source: any Source) {
        self.relations = source.relations
        self.format = source.format
    }

    /// For a new table.
    ///
    /// - Parameters:
    ///   - table: its name.
    ///   - key: the columns that somebody has chosen; none where nobody has.
    /// - Returns: a mapping of every relation.
    /// - Throws: when the file has no such columns.
    public func mapping(table: String, key: [String] = []) throws(ClusterError) -> Mapping {
        guard self.relations.count == 1 else {
            guard key.isEmpty else {
                throw ClusterError(
                    "--key requires a file with one table, but this file has "
                        + "\(self.relations.count)",
                    hint: "Edit the keys in a mapping: --write-mapping FILE"
                )
            }
            var mapping = Mapping(table: table, key: self.newKey("PK", "SK"))
            self.share(&mapping, mayAddIndexes: true)
            return mapping
        }
        var relation = self.relations[0]
        try self.require(key, in: relation, hint: "--key takes one or two columns.")
        if !key.isEmpty { relation.key = key }
        var mapping = self.alone(relation, table: table)
        if !key.isEmpty { mapping.comment = "" }
        return mapping
    }

    /// For a table that is there, of which `existing` has the keys.
    public func mapping(into existing: Mapping) throws(ClusterError) -> Mapping {
        var mapping = existing
        let names = existing.key.map(\.text)
        let isShared = existing.key.map(\.type) == [.string, .string]
        if self.relations.count == 1 {
            try self.require(
                names,
                in: self.relations[0],
                hint: "That is a key of \(existing.table). A mapping can add it or rename a "
                    + "column; see \"atoll help table import\"."
            )
            mapping.rules = [self.rule(self.relations[0], keys: existing.keyAttributes)]
        } else if isShared, names.allSatisfy({ self.unused($0) == $0 }) {
            self.share(&mapping, mayAddIndexes: false)
        } else {
            throw ClusterError(
                "\(self.relations.count) tables do not fit the key of \(existing.table), "
                    + Mapping.text(of: existing.key),
                hint:
                    "Import them into a new table, or use a mapping of your own; "
                    + "see \"atoll help table import\"."
            )
        }
        return mapping
    }

    private func require(_ names: [String], in relation: Relation, hint: String)
        throws(ClusterError)
    {
        guard let name = names.first(where: { relation.column($0) == nil }) else { return }
        let known = relation.columns.prefix(30).map(\.name).joined(separator: ", ")
        throw ClusterError(
            Escape.terminal("the file has no column \(name); its columns are: \(known)", max: .max),
            hint: hint
        )
    }

    // MARK: One relation

    private func alone(_ relation: Relation, table: String) -> Mapping {
        func attribute(_ name: String) -> KeyAttribute {
            KeyAttribute(name, relation.column(name)?.type.keyType ?? .string)
        }
        var mapping = Mapping(table: table, key: relation.key.prefix(2).map(attribute))
        var added: [(name: String, template: Template)] = []
        mapping.comment =
            relation.name == Relation.rows
            ? "guessed from the first rows; override with --key COLUMN[,COLUMN]" : "the primary key"
        if relation.key.isEmpty {
            mapping.key = [KeyAttribute(self.unused("row"), .number)]
            mapping.comment =
                "row number, because no key was found; set one with --key COLUMN[,COLUMN]"
            added = [
                (mapping.key[0].text, Template(parts: [.column(Template.rowNumber, width: 0)]))
            ]
        } else if relation.key.count > 2 {
            mapping.key[1] = KeyAttribute(self.unused("SK"), .string)
            let rest = self.path(relation, Array(relation.key.dropFirst()), isSorted: true)
            added = [(mapping.key[1].text, Template(parts: Array(rest.parts.dropFirst(2))))]
        }
        for reference in relation.references.prefix(Self.indexesMax)
        where reference.columns.count == 1 && reference.columns[0] != relation.key.first {
            let name = Self.tableName("by-" + reference.columns[0])
            guard !mapping.indexes.contains(where: { $0.name == name }) else { continue }
            mapping.indexes.append((name, [attribute(reference.columns[0])]))
        }
        mapping.rules = [self.rule(relation, keys: mapping.keyAttributes)]
        mapping.rules[0].added = added
        return mapping
    }

    private func rule(_ relation: Relation, keys: Mapping.Key = []) -> Mapping.Rule {
        var rule = Mapping.Rule(relation: relation.name)
        for column in relation.columns where !self.format.isJSON {
            let key = keys.first { $0.text == column.name }
            rule.columns.append(
                .init(name: column.name, type: key.map { ColumnType($0.type) } ?? column.type)
            )
        }
        return rule
    }

    // MARK: Several in one table

    private func share(_ mapping: inout Mapping, mayAddIndexes: Bool) {
        let referred = Set(self.relations.flatMap(self.references).map(\.relation))
        for relation in self.relations {
            var references = self.references(of: relation)
            var rule = self.rule(relation)
            var keys = [self.path(relation, relation.key), Template(parts: [.text(relation.name)])]
            rule.comment = "one item collection per row"
            if !referred.contains(relation.name), let parent = self.parent(relation, references) {
                let own = relation.key.filter { !parent.columns.contains($0) }
                keys[0] = self.path(relation, parent.columns, as: parent.relation)
                if !own.isEmpty || relation.key.isEmpty {
                    keys[1] = self.path(relation, own, isSorted: true)
                }
                rule.comment = "in the item collections of \(parent.relation)"
                references.removeAll { $0 == parent }
            }
            rule.added = Array(zip(mapping.key.map(\.text), keys))
            rule.added.append((self.unused("entity"), Template(parts: [.text(relation.name)])))
            for (place, reference) in references.enumerated() {
                let name = "GSI\(place + 1)"
                if mayAddIndexes, place == mapping.indexes.count, place < Self.indexesMax {
                    mapping.indexes.append((name, self.newKey(name + "PK", name + "SK")))
                }
                let columns = reference.columns.joined(separator: ", ")
                guard let index = mapping.indexes.first(where: { $0.name == name }) else {
                    rule.comment += "; no index for \(columns)"
                    continue
                }
                rule.added += zip(
                    index.key.map(\.text),
                    [
                        self.path(relation, reference.columns, as: reference.relation),
                        self.path(relation, relation.key, isSorted: true),
                    ]
                ).map { ($0, $1) }
                rule.comment += "; by \(columns) in \(name)"
            }
            mapping.rules.append(rule)
        }
    }

    /// Those that lead to a relation of the file, with columns in the order of its primary key.
    ///
    /// Where they name other columns than that key, `targets` is left to say so.
    private func references(of relation: Relation) -> [Relation.Reference] {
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

    /// The reference that the primary key begins with, else one that rows are deleted by, else any;
    /// of those that every row has.
    private func parent(
        _ relation: Relation,
        _ references: [Relation.Reference]
    ) -> Relation.Reference? {
        let possible = references.filter { reference in
            reference.targets.isEmpty
                && reference.columns.allSatisfy {
                    relation.key.contains($0) || relation.column($0)?.isRequired == true
                }
        }
        return possible.first { Set(relation.key.prefix($0.columns.count)) == Set($0.columns) }
            ?? possible.first(where: \.isCascading) ?? possible.first
    }

    /// `orders#{id}`; without columns, rows are counted.
    private func path(
        _ relation: Relation,
        _ columns: [String],
        as name: String? = nil,
        isSorted: Bool = false
    ) -> Template {
        let parts = (columns.isEmpty ? [Template.rowNumber] : columns).flatMap { column in
            let isNumber = relation.column(column).map { $0.type == .number } ?? true
            let width = isSorted && isNumber ? Self.width : 0
            return [Template.Part.text("#"), .column(column, width: width)]
        }
        return Template(parts: [.text(name ?? relation.name)] + parts)
    }

    // MARK: Names

    private func newKey(_ partition: String, _ sort: String) -> Mapping.Key {
        [partition, sort].map { KeyAttribute(self.unused($0), .string) }
    }

    /// A name like this one that no column has.
    private func unused(_ name: String) -> String {
        var name = name
        while self.relations.contains(where: { $0.column(name) != nil }) { name = "_" + name }
        return name
    }

    /// A text as the name of a table or an index.
    static func tableName(_ text: String) -> String {
        let name = String(
            text.prefix(255).map {
                $0.isASCII && ($0.isLetter || $0.isNumber || "_.".contains($0)) ? $0 : "-"
            }
        )
        return name.count < 3 ? name + "-items" : name
    }
}
