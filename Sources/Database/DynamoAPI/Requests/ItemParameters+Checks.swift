import DataModel
import Expressions
import HTTP

/// What the members of a request must satisfy together, in the service's order and words.
extension ItemParameters {
    /// What the model's constraints yield: the enumerations, translated.
    struct Checked {
        var table = ""
        var consumedCapacity: ReturnConsumedCapacity = .none
        var select: Select?
    }

    // MARK: Reads

    /// Checks each member of a GetItem, Query or Scan against the model.
    func checkRead(
        requiresKey: Bool = false,
        isQuery: Bool = false
    ) throws(ServiceError) -> Checked {
        try Constraints.checkTableLength(self.table)
        var constraints = Constraints()
        var checked = Checked()
        checked.consumedCapacity =
            constraints.choice(
                self.consumedCapacity,
                of: Choices.consumedCapacity,
                at: "returnConsumedCapacity"
            ) ?? .none
        if let names = self.legacy?.attributesToGet, names.isEmpty {
            let rule = Constraints.lengthAtLeast + "1"
            if isQuery {
                constraints.violate(hidden: "AttributesToGet", rule)
            } else {
                constraints.violate("[]", at: "attributesToGet", rule)
            }
        }
        constraints.notNull(self.table != nil, at: "tableName")
        constraints.name(self.table, at: "tableName")
        constraints.name(self.index, at: "indexName")
        if requiresKey { constraints.notNull(self.present.contains(.key), at: "key") }
        // Beside expressions it does not belong at all, which is told later.
        if let legacy = self.legacy, legacy.conditionalOperator != nil,
            self.present.isDisjoint(with: Self.readExpressions)
        {
            try constraints.check()
            try legacy.checkReadOperator()
        }
        checked.select = constraints.choice(self.select, of: Choices.select, at: "select")
        if let legacy = self.legacy {
            legacy.check(&constraints)
            let path = self.present.contains(.scanFilter) ? "scanFilter" : "queryFilter"
            legacy.checkConditions(filterAt: path, &constraints)
        }
        constraints.value(self.totalSegments, in: 1...Int.max, at: "totalSegments")
        if let count = self.totalSegments, count > 1_000_000 {
            constraints.violate(hidden: "TotalSegments", Constraints.valueAtMost + "1000000")
        }
        constraints.value(self.segment, in: 0...999_999, at: "segment")
        checked.table = self.table ?? ""
        try constraints.check()
        return checked
    }

    /// A Query tells of its limit without showing it; a Scan shows it.
    func checkLimit(isQuery: Bool) throws(ServiceError) {
        guard let limit = self.limit, limit < 1 else { return }
        var constraints = Constraints()
        let rule = Constraints.valueAtLeast + "1"
        if isQuery {
            constraints.violate(hidden: "Limit", rule)
        } else {
            constraints.violate(String(limit), at: "limit", rule)
        }
        try constraints.check()
    }

    // MARK: Expressions

    func checkMixture(
        _ expressions: [ItemParameter],
        _ legacy: [ItemParameter]
    ) throws(ServiceError) {
        let used = expressions.filter(self.present.contains)
        var old = legacy.filter(self.present.contains)
        // KeyConditions goes with the other expressions of a Query, though not with its own.
        if !self.present.contains(.keyConditionExpression) {
            old.removeAll { $0 == .keyConditions }
        }
        if !used.isEmpty, !old.isEmpty {
            throw self.style.error(
                "Can not use both expression and non-expression parameters in the same request: "
                    + "Non-expression parameters: {\(Self.list(old, ", "))} "
                    + "Expression parameters: {\(Self.list(used, ", "))}"
            )
        }
        if self.present.contains(.expressionAttributeNames), used.isEmpty {
            throw self.style.error(
                "ExpressionAttributeNames can only be specified when using expressions"
            )
        }
        let valued = expressions.filter { $0 != .projectionExpression }
        if self.present.contains(.expressionAttributeValues), !valued.isEmpty,
            !valued.contains(where: self.present.contains)
        {
            throw self.style.error(
                "ExpressionAttributeValues can only be specified when using expressions"
            )
        }
    }

    private static let readExpressions = ItemParameterSet([
        .projectionExpression, .filterExpression, .keyConditionExpression,
    ])

    private static func list(_ parameters: [ItemParameter], _ separator: String) -> String {
        parameters.map { "\($0.name)" }.joined(separator: separator)
    }

    /// Refuses values that cannot be; of names that cannot be is told before.
    func checkValues() throws(ServiceError) {
        guard let problem = self.valuesProblem else { return }
        do throws(ExpressionError) {
            _ = try Substitutions(ExpressionBindings(names: self.names))
        } catch {
            throw self.style.error(error.message)
        }
        throw problem
    }

    func checkStartKey() throws(ServiceError) {
        if let problem = self.startKeyProblem {
            throw .validation("The provided starting key is invalid: " + problem.text)
        }
    }

    /// Checks what `Select` asks for against the projection.
    func checkSelect(_ select: Select?) throws(ServiceError) {
        let projection: String? =
            if self.projection != nil { "ProjectionExpression" } else {
                self.legacy?.attributesToGet == nil ? nil : "AttributesToGet"
            }
        let wanted: String
        switch select {
        case .specificAttributes where projection == nil:
            throw .counted(
                "Must specify the AttributesToGet or ProjectionExpression when choosing to get "
                    + "SPECIFIC_ATTRIBUTES"
            )
        case .specificAttributes, nil: return
        case .allAttributes: wanted = "ALL_ATTRIBUTES"
        case .allProjectedAttributes: wanted = "ALL_PROJECTED_ATTRIBUTES"
        case .count: wanted = "only the Count"
        }
        if let projection {
            throw .counted("Cannot specify the \(projection) when choosing to get \(wanted)")
        }
        if select == .allProjectedAttributes, self.index == nil {
            // The service says so of a Scan too.
            throw .counted(
                "ALL_PROJECTED_ATTRIBUTES can be used only when Querying using an IndexName"
            )
        }
    }
}
