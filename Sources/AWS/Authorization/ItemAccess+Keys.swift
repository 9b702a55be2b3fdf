import DataModel
import DynamoAPI
import Expressions
import PartiQL
import Primitives

/// DynamoDB's IAM condition keys.
///
/// Input that fails to parse or to match the key schema yields no values. The node uses the same
/// parsers and rejects it.
extension ItemAccess {
    /// Returns the values of a condition key, whose `name` must be lowercase.
    func values(of name: String, _ table: TableAccessMetadata?) -> [String]? {
        switch name {
        case "dynamodb:leadingkeys", "dynamodb:firstpartitionkeyvalues":
            self.partitionKeys(0, table)
        case "dynamodb:attributes": self.attributes
        case "dynamodb:select": self.select.map { [Self.selects[Int($0.rawValue)]] }
        case "dynamodb:returnvalues": self.returnValues.map { [Self.returned[Int($0.rawValue)]] }
        case "dynamodb:returnconsumedcapacity": [Self.capacities[Int(self.capacity.rawValue)]]
        case "dynamodb:enclosingoperation": self.enclosing.map { [$0] }
        case "dynamodb:fulltablescan": self.isFullScan(table).map { [String($0)] }
        case "dynamodb:secondpartitionkeyvalues": self.partitionKeys(1, table)
        case "dynamodb:thirdpartitionkeyvalues": self.partitionKeys(2, table)
        case "dynamodb:fourthpartitionkeyvalues": self.partitionKeys(3, table)
        default: nil
        }
    }

    private static let selects = [
        "ALL_ATTRIBUTES", "ALL_PROJECTED_ATTRIBUTES", "SPECIFIC_ATTRIBUTES", "COUNT",
    ]
    private static let returned = ["NONE", "ALL_OLD", "UPDATED_OLD", "ALL_NEW", "UPDATED_NEW"]
    private static let capacities = ["NONE", "TOTAL", "INDEXES"]

    // MARK: Partition keys

    /// The values of the partition key's attribute at this position; an index may have four.
    private func partitionKeys(_ position: Int, _ table: TableAccessMetadata?) -> [String]? {
        guard let keys = table?.keys(of: self.index), position < keys.partition.count else {
            return nil
        }
        let name = keys.partition[position].name
        switch self.scope {
        case .items(let items): return items.compactMap { $0[name]?.keyText }
        case .scan: return nil
        case .query(let text, let legacy):
            var substitutions = self.substitutions
            let condition =
                text.flatMap { try? KeyConditionExpression(parsing: $0, &substitutions) }
                ?? KeyConditionExpression(legacy)
            let values = (try? condition.resolved(keys: keys))?.partition
            return values?[position].keyText.map { [$0] }
        case .statement(.insert(let insertion)):
            return insertion.item[name]?.keyText.map { [$0] }
        case .statement(.update(let change)), .statement(.delete(let change)):
            return Self.key(name, in: change.condition, keys)
        case .statement(.exists(let selection)):
            return Self.key(name, in: selection.condition, keys)
        case .statement(.select(let selection)):
            return self.plan(selection, keys)?.branches?.compactMap(\.partition.keyText)
        }
    }

    private static func key(_ name: [UInt8], in condition: WhereCondition?, _ keys: IndexKeys)
        -> [String]?
    {
        (try? condition?.key(keys.schema))?.key[name]?.keyText.map { [$0] }
    }

    private func plan(_ selection: SelectStatement, _ keys: IndexKeys) -> ReadPlan? {
        try? ReadPlan(selection, keys: keys.schema, isIndex: self.index != nil)
    }

    /// Returns whether a SELECT scans the entire table, or nil for other operations.
    private func isFullScan(_ table: TableAccessMetadata?) -> Bool? {
        guard case .statement(.select(let selection)) = self.scope,
            let keys = table?.keys(of: self.index)
        else { return nil }
        return self.plan(selection, keys).map { $0.branches == nil } ?? false
    }

    // MARK: Attributes

    /// The top-level attributes that the request names anywhere, each once.
    private var attributes: [String] {
        var names = self.names
        var substitutions = self.substitutions
        for (kind, text) in self.expressions {
            names += (try? Self.attributes(kind, text, &substitutions)) ?? []
        }
        switch self.scope {
        case .items(let items): names += items.flatMap { $0.entries.map(\.name) }
        case .query, .scan: break
        case .statement(.insert(let insertion)): names += insertion.item.entries.map(\.name)
        case .statement(.select(let selection)), .statement(.exists(let selection)):
            names += selection.order.map(\.attribute)
            names += Self.attributes(.condition, selection.condition?.clause)
        case .statement(.update(let change)), .statement(.delete(let change)):
            names += Self.attributes(.update, change.update)
            names += Self.attributes(.condition, change.condition?.clause)
        }
        var seen: Set<[UInt8]> = []
        return names.filter { seen.insert($0).inserted }.map { String(decoding: $0, as: UTF8.self) }
    }

    private static func attributes(
        _ kind: ExpressionKind,
        _ text: [UInt8],
        _ names: inout Substitutions
    ) throws(ExpressionError) -> [[UInt8]] {
        switch kind {
        case .projection: return try ProjectionExpression(parsing: text, &names).attributes
        case .update:
            let update = try UpdateExpression(parsing: text, &names)
            return update.attributes + update.operandAttributes
        case .condition, .filter, .keyCondition, .searchCondition:
            return try ConditionExpression(parsing: text, kind: kind, &names).attributes
        }
    }

    /// Returns a clause's top-level attributes, or all its names, even nested ones, if parsing
    /// fails.
    private static func attributes(_ kind: ExpressionKind, _ clause: TranslatedClause?) -> [[UInt8]] {
        guard let clause else { return [] }
        guard
            var names = try? Substitutions(
                names: clause.names.isEmpty
                    ? nil : clause.namePlaceholders.map { ($0.placeholder, $0.name) },
                values: clause.values.isEmpty
                    ? nil : clause.valuePlaceholders.map { ($0.placeholder, $0.value) },
                isPartiQL: true
            )
        else { return clause.names }
        names.areOperatorsCounted = true
        return (try? self.attributes(kind, clause.text, &names)) ?? clause.names
    }

    private var substitutions: Substitutions {
        let found = try? Substitutions(
            names: self.bindings.names?.map { ($0.placeholder, $0.name) },
            values: self.bindings.values?.map { ($0.placeholder, $0.value) }
        )
        return found ?? Substitutions()
    }
}

extension IndexKeys {
    /// The first partition and sort attributes, since PartiQL supports no multi-attribute keys.
    fileprivate var schema: KeySchema {
        KeySchema(partitionKey: self.partition[0], sortKey: self.sort.first)
    }
}

extension PackedValue {
    /// Most keys are strings, which need no unpacking.
    fileprivate var keyText: String? {
        guard self.type == .string else { return self.unpacked().keyText }
        return String(decoding: self.bytes[self.payload], as: UTF8.self)
    }
}

extension AttributeValue {
    /// The key as IAM conditions compare it: numbers in shortest form and binary values in Base64.
    fileprivate var keyText: String? {
        switch self {
        case .string(let bytes): String(decoding: bytes, as: UTF8.self)
        case .number(let number): String(decoding: number.text, as: UTF8.self)
        case .binary(let bytes): String(decoding: Base64.encoded(bytes), as: UTF8.self)
        case .null, .bool, .list, .map, .stringSet, .numberSet, .binarySet: nil
        }
    }
}
