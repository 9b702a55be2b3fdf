import DataModel
import JSON
import PartiQL
import Primitives

extension RequestSummary.Part {
    /// Summarizes an object with the members `Statement` and `AuditParameters`.
    init?(statement json: JSONValue) {
        let parameters = json.list("Parameters").map(Self.value)
        guard let text = json["Statement"]?.string,
            let statement = try? Statement(parsing: Array(text.utf8), parameters: parameters)
        else { return nil }
        self.init(kind: .put, table: statement.table)
        self.isConsistent = json["ConsistentRead"] == true
        switch statement {
        case .insert(let insertion):
            for (name, value) in insertion.item.unpacked().entries { self.set(name, value) }
            self.condition = "attribute_not_exists(key)"
        case .update(let change), .delete(let change):
            self.kind = change.update == nil ? .delete : .update
            self.update = change.update.map(Self.text)
            self.restrict(change.condition)
        case .select(let selection):
            self.index = selection.source.index
            self.restrict(selection.condition)
            self.kind = self.attributes == [:] ? .scan : .query
        case .exists(let selection):
            self.kind = .check
            self.restrict(selection.condition)
        }
    }

    private mutating func restrict(_ condition: WhereCondition?) {
        self.condition = condition.map { Self.text($0.clause) }
        for case .bounds(let name, .equal(let value)) in condition?.logic.conjuncts ?? [] {
            self.set(name, value)
        }
    }

    /// Keeps the attribute if its type can be that of a key.
    private mutating func set(_ name: [UInt8], _ value: AttributeValue) {
        func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
        switch value {
        case .string(let bytes): self.attributes[text(name)] = ["S": .string(text(bytes))]
        case .number(let number): self.attributes[text(name)] = ["N": .string(number.description)]
        case .binary(let bytes):
            self.attributes[text(name)] = ["B": .string(text(Base64.encoded(bytes)))]
        default: break
        }
    }

    private static func text(_ clause: TranslatedClause) -> String {
        RequestSummary.resolve(String(decoding: clause.text, as: UTF8.self)) { placeholder in
            guard let index = Int(placeholder.dropFirst(2)), clause.names.indices.contains(index)
            else { return nil }
            return String(decoding: clause.names[index], as: UTF8.self)
        }
    }

    /// Converts a parameter, so that the statement parses; a set keeps only its type.
    private static func value(_ json: JSONValue) -> AttributeValue {
        guard let member = json.members?.first else { return .null }
        switch member.name {
        case "S": return .string(Array((member.value.string ?? "").utf8))
        case "N":
            return (try? DecimalNumber(text: member.value.string ?? "")).map { .number($0) }
                ?? .null
        case "B": return .binary(json.binary ?? [])
        case "BOOL": return .bool(member.value == true)
        case "L": return .list((member.value.array ?? []).map(self.value))
        case "M":
            let entries = (member.value.members ?? []).map {
                (name: Array($0.name.utf8), value: self.value($0.value))
            }
            return .map(AttributeMap(entries))
        case "SS": return .stringSet([[0x20]])
        case "NS": return .numberSet([DecimalNumber(0)])
        case "BS": return .binarySet([[0]])
        default: return .null
        }
    }
}
