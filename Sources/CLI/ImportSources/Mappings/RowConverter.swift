public import DataModel
import Primitives

/// Converts rows to items by a mapping, and rejects those that DynamoDB would reject.
public struct RowConverter {
    private struct SourceTableRule {
        var added: [(name: [UInt8], template: AttributeTextTemplate, type: ColumnType)]
        var columns: [String: (name: [UInt8], type: ColumnType)] = [:]
    }

    private let schema: KeySchema
    private let indexes: [(name: String, key: ImportMapping.Key)]
    /// The rule for each relation; nil if it is omitted.
    private let rules: [SourceTableRule?]
    /// The decimal separator that the user chose for a CSV file.
    private let decimal: UInt8?
    /// The key attributes whose values have types in the file, and no conversion in the mapping.
    private let convertedKeys: [KeyAttribute]

    public init(_ mapping: ImportMapping, for source: any ImportSource) {
        self.schema = KeySchema(
            partitionKey: mapping.key[0],
            sortKey: mapping.key.dropFirst().first
        )
        self.indexes = mapping.indexes
        self.decimal = (source as? CSVSource)?.options.decimal
        let listed = mapping.rules.flatMap { $0.columns.map(\.name) + $0.added.map(\.name) }
        self.convertedKeys = mapping.keyAttributes.filter {
            source.format == .json && !listed.contains($0.text)
        }
        func keyType(_ name: String) -> ColumnType? {
            mapping.keyAttributes.first { $0.text == name }.map { ColumnType($0.type) }
        }
        self.rules = source.relations.map { relation in
            guard let written = mapping.rules.first(where: { $0.relation == relation.name }) else {
                return nil
            }
            var rule = SourceTableRule(
                added: written.added.map { (Array($0.utf8), $1, keyType($0) ?? .string) }
            )
            // Convert key columns to the key's type, unless the file declares its own types.
            for key in mapping.keyAttributes where source.format != .dynamoDBJSON {
                rule.columns[key.text] = (key.name, ColumnType(key.type))
            }
            for column in written.columns {
                let name = column.attribute ?? column.name
                let type = column.type == .skip ? .skip : keyType(name) ?? column.type
                rule.columns[column.name] = (Array(name.utf8), type)
            }
            return rule
        }
    }

    public func hasRule(for relation: Int) -> Bool { self.rules[relation] != nil }

    /// Returns a row's item and key, or throws the reason that DynamoDB would reject it.
    ///
    /// The row's relation must have a rule. `number` is the row's number within that relation.
    public func makeItem(from row: SourceRow, number: Int) throws(RowRejection) -> (
        key: ItemKey, item: Item
    ) {
        guard let rule = self.rules[row.relation] else { preconditionFailure("it is left out") }
        let cells = try row.cells.get()
        func convertAttribute(_ name: [UInt8], _ value: AttributeValue, _ type: ColumnType)
            throws(RowRejection) -> AttributeValue?
        {
            guard 1...ItemLimits.attributeNameBytesMax ~= name.count else {
                throw RowRejection("an attribute's name is empty or too long")
            }
            do throws(RowRejection) {
                return try type.convertValue(value, decimal: self.decimal)
            } catch {
                throw RowRejection(
                    "\(String(utf8: name.prefix(60))): \(error.reason)",
                    found: error.found
                )
            }
        }
        var entries: [(name: [UInt8], value: AttributeValue)] = []
        for cell in cells {
            let column = rule.columns[cell.name]
            let name = column?.name ?? Array(cell.name.utf8)
            if let value = try convertAttribute(name, cell.value, column?.type ?? .any) {
                entries.append((name, value))
            }
        }
        // Inserting unsorted names would take quadratic time.
        entries.sort { ByteComparison.isLess($0.name, $1.name) }
        for (first, second) in zip(entries, entries.dropFirst())
        where first.name == second.name && first.value != second.value {
            throw RowRejection(
                "\(String(utf8: first.name.prefix(60))): two columns have different values"
            )
        }
        var map = AttributeMap(entries)
        for added in rule.added {
            guard let text = added.template.expand(with: cells, rowNumber: number) else {
                guard self.schema.isKeyAttribute(added.name), map[added.name] == nil else {
                    continue
                }
                throw RowRejection("the key \(added.template.text) lacks a column")
            }
            if let value = try convertAttribute(added.name, .string(text), added.type) {
                map[added.name] = value
            }
        }
        guard map.entries.allSatisfy({ $0.value.depth <= ItemLimits.nestingMax }) else {
            throw RowRejection("nested deeper than DynamoDB allows")
        }
        let item = Item(map)
        guard !item.isTooLarge else {
            throw RowRejection("larger than 400 KB", found: "\(item.size) B")
        }
        return (try self.validatedKey(of: item), item)
    }

    /// Returns the key attributes for which a row of plain JSON has a value of another type.
    public func retypedKeys(in row: SourceRow) -> [KeyAttribute] {
        guard let cells = try? row.cells.get() else { return [] }
        return self.convertedKeys.filter { key in
            cells.contains {
                $0.value.type != key.type.attributeType && $0.name.utf8.elementsEqual(key.name)
            }
        }
    }

    /// Returns the columns of a row that zero-padding does not put in numeric order.
    public func unsortableColumns(in row: SourceRow, number: Int) -> [(name: String, width: Int)] {
        guard let rule = self.rules[row.relation], let cells = try? row.cells.get() else {
            return []
        }
        return rule.added.flatMap {
            $0.type == .number ? [] : $0.template.unsortableColumns(in: cells, rowNumber: number)
        }
    }

    private func validatedKey(of item: Item) throws(RowRejection) -> ItemKey {
        var owner = "the key"
        do throws(KeyError) {
            let key = try ItemKey(self.schema, from: item)
            for index in self.indexes {
                owner = index.name
                for (position, attribute) in index.key.enumerated() {
                    guard let value = item[attribute.name] else { continue }
                    _ = try ItemKey.validatedKeyBytes(value, attribute, isSortKey: position > 0)
                }
            }
            return key
        } catch {
            switch error {
            case .missing(let attribute):
                throw RowRejection("\(attribute.text) of \(owner) is missing")
            case .empty(let attribute): throw RowRejection("\(attribute.text) of \(owner) is empty")
            case .typeMismatch(let attribute, let actual):
                let type = ColumnType(attribute.type).rawValue
                throw RowRejection(
                    "\(attribute.text) of \(owner) is not of type \(type)",
                    found: actual.code
                )
            case .tooLong(let attribute, _, let limit):
                throw RowRejection("\(attribute.text) of \(owner) is longer than \(limit) bytes")
            case .extraAttribute: preconditionFailure("an item may have any attributes")
            }
        }
    }
}
