import DataModel
import Expressions
import JSON

/// One entry of `Expected`, `KeyConditions`, `QueryFilter`, `ScanFilter` or `AttributeUpdates`,
/// typed but not yet checked.
struct LegacyParameterEntry {
    var attribute: [UInt8] = []
    var comparison: String?
    /// The `Action` of an `AttributeUpdates` entry.
    var action: String?
    /// The `AttributeValueList`, if present.
    var list: [AttributeValue]?
    var value: AttributeValue?
    var exists: Bool?
    /// The first bad value.
    var problem: AttributeViolation?

    /// Reads a map of entries of shape `Condition`, `ExpectedAttributeValue` or
    /// `AttributeValueUpdate`.
    static func readEntries(
        _ reader: inout RequestReader,
        shape: String
    ) throws(ServiceError) -> [LegacyParameterEntry] {
        var found: [LegacyParameterEntry] = []
        try reader.beginObject(.map(of: JSONTypeMismatch.namespace + shape))
        while let name = try reader.nextMember() {
            var entry = LegacyParameterEntry()
            entry.attribute = reader.json.bytes(of: name)
            guard entry.attribute.count <= ItemLimits.attributeNameBytesMax else {
                throw reader.style.makeError(AttributeReader.nameTooLarge)
            }
            try entry.readMembers(&reader, shape)
            found.append(entry)
        }
        guard !ExpressionBindingsReader.hasDuplicate(found.map(\.attribute)) else {
            throw reader.duplicateMemberError()
        }
        return found
    }

    private mutating func readMembers(
        _ reader: inout RequestReader,
        _ shape: String
    ) throws(ServiceError) {
        let isExpected = shape == "ExpectedAttributeValue"
        let isUpdate = shape == "AttributeValueUpdate"
        try reader.beginObject(.valueStructure(shape))
        while let name = try reader.nextMember() {
            if isUpdate, reader.json.stringEquals(name, "Action") {
                self.action = try reader.readString()
            } else if isUpdate, reader.json.stringEquals(name, "Value") {
                // If `Value` is repeated, the last one wins.
                self.problem = nil
                self.value = try self.readValue(&reader, isMember: true)
            } else if isUpdate {
                try reader.skipValue()
            } else if reader.json.stringEquals(name, "ComparisonOperator") {
                self.comparison = try reader.readString()
            } else if reader.json.stringEquals(name, "AttributeValueList") {
                try self.readList(&reader)
            } else if isExpected, reader.json.stringEquals(name, "Value") {
                self.value = try self.readValue(&reader, isMember: true)
            } else if isExpected, reader.json.stringEquals(name, "Exists") {
                self.exists = try reader.readBool()
            } else {
                try reader.skipValue()
            }
        }
    }

    private mutating func readList(_ reader: inout RequestReader) throws(ServiceError) {
        var list: [AttributeValue] = []
        try reader.beginArray(.list)
        while try reader.nextElement() {
            if let value = try self.readValue(&reader) { list.append(value) }
        }
        self.list = list
    }

    private mutating func readValue(
        _ reader: inout RequestReader,
        isMember: Bool = false
    ) throws(ServiceError) -> AttributeValue? {
        var attributes = AttributeReader(reader.style)
        let value = try attributes.readValue(&reader, isMember: isMember)
        self.problem = self.problem ?? attributes.problem
        return value ?? (attributes.problem == nil ? nil : .null)
    }

    /// Validates each entry's comparison operator against the model.
    static func checkOperators(
        _ entries: [LegacyParameterEntry]?,
        at path: String,
        requiresOperator: Bool,
        _ constraints: inout ConstraintValidator
    ) {
        for entry in entries ?? [] {
            var member: String {
                let name = String(decoding: entry.attribute, as: UTF8.self)
                return "\(path).\(name).member.comparisonOperator"
            }
            if requiresOperator { constraints.checkNotNull(entry.comparison != nil, at: member) }
            _ = constraints.parseEnum(
                entry.comparison,
                of: APIEnumNameTables.comparison,
                at: member
            )
        }
    }

    /// The condition of an entry of `KeyConditions`, `QueryFilter` or `ScanFilter`.
    func validatedCondition(_ style: ValidationErrorFormat) throws(ServiceError) -> LegacyCondition
    {
        if let problem = self.problem { throw problem.makeError(style) }
        return try self.makeCondition(self.list ?? [], style)
    }

    /// The condition of an entry of `Expected`.
    func validatedExpectedCondition(_ style: ValidationErrorFormat) throws(ServiceError)
        -> LegacyCondition
    {
        let attribute = String(decoding: self.attribute, as: UTF8.self)
        func attributeError(_ message: String) -> ServiceError {
            style.makeError("\(AttributeReader.invalid)\(message) for Attribute: \(attribute)")
        }
        if self.list != nil, self.value != nil {
            throw attributeError("Value and AttributeValueList cannot be used together")
        }
        if let problem = self.problem { throw problem.makeError(style) }
        if let comparison = self.comparison {
            if self.exists != nil {
                throw attributeError("Exists and ComparisonOperator cannot be used together")
            }
            if comparison != "NULL", comparison != "NOT_NULL", self.list == nil,
                self.value == nil
            {
                throw attributeError(
                    "Value or AttributeValueList must be used with ComparisonOperator: "
                        + comparison
                )
            }
            return try self.makeCondition(self.list ?? self.value.map { [$0] } ?? [], style)
        }
        if self.list != nil {
            throw attributeError("AttributeValueList can only be used with a ComparisonOperator")
        }
        if self.exists ?? true {
            guard let value = self.value else {
                let shown = self.exists.map { String($0) } ?? "null"
                throw attributeError("Value must be provided when Exists is \(shown)")
            }
            return LegacyCondition(attribute: self.attribute, comparison: .equal, values: [value])
        }
        guard self.value == nil else {
            throw attributeError("Value cannot be used when Exists is false")
        }
        return LegacyCondition(attribute: self.attribute, comparison: .null, values: [])
    }

    private func makeCondition(
        _ values: [AttributeValue],
        _ style: ValidationErrorFormat
    ) throws(ServiceError) -> LegacyCondition {
        guard let comparison = APIEnumNameTables.comparison[self.comparison] else {
            preconditionFailure("the operator was checked")
        }
        let condition = LegacyCondition(
            attribute: self.attribute,
            comparison: comparison,
            values: values
        )
        do throws(ExpressionError) {
            try condition.validate()
        } catch {
            throw style.makeError(error.message)
        }
        return condition
    }
}

/// Updates.
extension LegacyParameterEntry {
    static func checkUpdateActions(
        _ entries: [LegacyParameterEntry]?,
        _ constraints: inout ConstraintValidator
    ) {
        for entry in entries ?? [] {
            let name = String(decoding: entry.attribute, as: UTF8.self)
            _ = constraints.parseEnum(
                entry.action,
                of: APIEnumNameTables.updateAction,
                at: "attributeUpdates.\(name).member.action"
            )
        }
    }

    /// Returns the validated update, whose action defaults to PUT.
    func validatedUpdate(_ style: ValidationErrorFormat) throws(ServiceError) -> LegacyUpdate {
        if let problem = self.problem { throw problem.makeError(style) }
        let action = APIEnumNameTables.updateAction[self.action] ?? .put
        let update = LegacyUpdate(attribute: self.attribute, action: action, value: self.value)
        do throws(ExpressionError) {
            try update.validate()
        } catch {
            throw style.makeError(error.message)
        }
        return update
    }
}
