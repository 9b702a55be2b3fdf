import DataModel
import Expressions
import HTTP

/// The members of one request that expressions replaced, typed but not yet checked.
final class LegacyParameters {
    private(set) var expected: [LegacyEntry]?
    private(set) var conditionalOperator: String?
    private(set) var attributeUpdates: [LegacyEntry]?
    private(set) var keyConditions: [LegacyEntry]?
    /// `QueryFilter` or `ScanFilter`.
    private(set) var filter: [LegacyEntry]?
    private(set) var attributesToGet: [[UInt8]]?

    func read(_ parameter: ItemParameter, _ reader: inout RequestReader) throws(ServiceError) {
        switch parameter {
        case .expected:
            self.expected = try LegacyEntry.read(&reader, "ExpectedAttributeValue")
        case .attributeUpdates:
            self.attributeUpdates = try LegacyEntry.read(&reader, "AttributeValueUpdate")
        case .keyConditions: self.keyConditions = try LegacyEntry.read(&reader, "Condition")
        case .queryFilter, .scanFilter: self.filter = try LegacyEntry.read(&reader, "Condition")
        case .conditionalOperator: self.conditionalOperator = try reader.string()
        case .attributesToGet: self.attributesToGet = try ItemParameters.attributeNames(&reader)
        default: preconditionFailure("not a legacy parameter")
        }
    }

    /// The set is the service's own slip: the values are AND and OR.
    private static let badOperator =
        "Failed to satisfy constraint: Member must satisfy enum value set: [ALL, OR]"

    /// Checks a write's `ConditionalOperator`, before what it joins is looked at.
    func checkOperator(_ constraints: inout Constraints) {
        _ = constraints.told(
            self.conditionalOperator,
            of: Choices.conditionalOperator,
            Self.badOperator
        )
    }

    /// Refuses a `ConditionalOperator` with nothing to join.
    func checkJoined(_ style: ValidationStyle) throws(ServiceError) {
        guard self.conditionalOperator != nil else { return }
        switch self.expected?.count ?? self.filter?.count ?? 0 {
        case 0: throw style.error("ConditionalOperator cannot be used without Filter or Expected")
        case 1:
            throw style.error(
                "ConditionalOperator can only be used when Filter or Expected has two or more "
                    + "elements"
            )
        default: return
        }
    }

    /// Checks a read's `ConditionalOperator`: what it joins first, and all of it before the
    /// constraints of other members.
    func checkReadOperator() throws(ServiceError) {
        try self.checkJoined(.plain)
        guard let text = self.conditionalOperator, Choices.conditionalOperator[text] == nil else {
            return
        }
        throw .validation(Self.badOperator)
    }

    /// Checks the members that writes have too.
    func check(_ constraints: inout Constraints) {
        LegacyEntry.check(self.expected, at: "expected", requiresOperator: false, &constraints)
        LegacyEntry.check(updates: self.attributeUpdates, &constraints)
    }

    /// Checks what only reads have.
    func checkConditions(filterAt path: String, _ constraints: inout Constraints) {
        LegacyEntry.check(self.filter, at: path, requiresOperator: true, &constraints)
        LegacyEntry.check(
            self.keyConditions,
            at: "keyConditions",
            requiresOperator: true,
            &constraints
        )
    }
}

extension ItemParameters {
    private func joined(_ conditions: [LegacyCondition]) throws(ServiceError) -> LegacyConditions {
        let isDisjunction = self.legacy?.conditionalOperator == "OR"
        let legacy = LegacyConditions(conditions, isDisjunction: isDisjunction)
        guard legacy.isWithinBounds else { throw self.tooMany }
        return legacy
    }

    private var tooMany: ServiceError {
        self.style.error(AttributeReader.invalid + "Too many conditions in the request")
    }

    /// `Expected` as conditions; nil without it.
    func checkedExpectations() throws(ServiceError) -> LegacyConditions? {
        guard let entries = self.legacy?.expected else { return nil }
        var conditions: [LegacyCondition] = []
        for entry in entries { conditions.append(try entry.expectation(self.style)) }
        return try self.joined(conditions)
    }

    /// `QueryFilter` or `ScanFilter`; nil without it.
    func checkedFilter() throws(ServiceError) -> LegacyConditions? {
        guard let entries = self.legacy?.filter else { return nil }
        var conditions: [LegacyCondition] = []
        for entry in entries { conditions.append(try entry.condition(self.style)) }
        return try self.joined(conditions)
    }

    func checkedKeyConditions() throws(ServiceError) -> [LegacyCondition] {
        var conditions: [LegacyCondition] = []
        guard let entries = self.legacy?.keyConditions else { return conditions }
        for entry in entries { conditions.append(try entry.condition(self.style)) }
        // An index can have several partition and sort key attributes; its schema decides later.
        let countMax = self.index == nil ? 2 : 2 * IndexKeys.attributesMax
        guard (1...countMax).contains(conditions.count) else {
            throw self.style.error(KeyConditionExpression.legacyCountError.message)
        }
        return conditions
    }

    func checkedUpdates() throws(ServiceError) -> [LegacyUpdate] {
        var updates: [LegacyUpdate] = []
        for entry in self.legacy?.attributeUpdates ?? [] {
            updates.append(try entry.update(self.style))
        }
        guard updates.count <= UpdateExpression.legacyMax else { throw self.tooMany }
        return updates
    }

    /// Refuses a `ConditionalOperator` with nothing to join, and names asked for twice.
    func checkLegacyTogether() throws(ServiceError) {
        guard let legacy = self.legacy else { return }
        try legacy.checkJoined(self.style)
        try Self.checkDistinct(legacy.attributesToGet, self.style)
    }

    static func checkDistinct(
        _ attributes: [[UInt8]]?,
        _ style: ValidationStyle
    ) throws(ServiceError) {
        guard let attributes, attributes.count > 1 else { return }
        guard attributes.count <= ProjectionExpression.attributesMax else {
            throw style.error(AttributeReader.invalid + "Too many attributes in the request")
        }
        let sorted = attributes.sorted { ByteOrder.isLess($0, $1) }
        for (left, right) in zip(sorted, sorted.dropFirst()) where left == right {
            throw style.error(
                AttributeReader.invalid + "Duplicate value in attribute name: "
                    + String(decoding: left, as: UTF8.self)
            )
        }
    }
}
