/// A policy condition, which compares the request's values for one key with the listed operands.
final class Condition: Sendable {
    private let test: ConditionOperator
    private let key: ContextKey
    private let keyWritten: String
    /// The operands, of which one must match, or none for a negated operator.
    private let operands: [IAMConditionOperand]
    private let operandsWritten: [String]

    /// Whether the principal and the query alone determine the result.
    var needsNoContext: Bool {
        self.key.builtIn != nil && self.operands.allSatisfy { $0.template?.needsNoContext ?? true }
    }

    init(
        _ test: ConditionOperator,
        key: String,
        values: PolicyElement,
        hasVariables: Bool
    ) throws(PolicyError) {
        guard !key.isEmpty else {
            throw values.makeError("needs a key, such as dynamodb:LeadingKeys")
        }
        let elements = try values.asNonEmptyList()
        self.test = test
        self.key = ContextKey(key)
        self.keyWritten = key
        self.operands = try elements.map { (element) throws(PolicyError) in
            try IAMConditionOperand(element, for: test.comparison, hasVariables: hasVariables)
        }
        self.operandsWritten = try elements.map { (element) throws(PolicyError) in
            try element.asScalarText()
        }
    }

    private init(_ other: Condition, operands: [IAMConditionOperand]) {
        self.test = other.test
        self.key = other.key
        self.keyWritten = other.keyWritten
        self.operands = operands
        self.operandsWritten = []
    }

    /// Substitutes the variables known from the principal and query; the result cannot be
    /// explained.
    func partiallyEvaluated(in scope: PolicyEvaluationScope) -> Condition {
        scope.budget.spend(PolicyEvaluationBudget.comparison * self.operands.count)
        guard self.operands.contains(where: { $0.template?.hasVariables == true }) else {
            return self
        }
        return Condition(
            self,
            operands: self.operands.compactMap { $0.partiallyEvaluated(in: scope) }
        )
    }

    func isSatisfied(in scope: PolicyEvaluationScope) -> Bool {
        let values = scope.values(of: self.key)
        if self.test.comparison == .absence {
            return self.matchesAnyOperand(values.isEmpty ? "true" : "false", in: scope)
        }
        if values.isEmpty, self.test.isIfExists { return true }
        let isNegated = self.test.isNegated
        guard let quantifier = self.test.quantifier else {
            return values.contains { self.matchesAnyOperand($0, in: scope) } != isNegated
        }
        // IAM counts an empty string as an empty set.
        if values.count == 1, values[0].isEmpty { return quantifier == .all }
        switch quantifier {
        case .all: return values.allSatisfy { self.matchesAnyOperand($0, in: scope) != isNegated }
        case .any: return values.contains { self.matchesAnyOperand($0, in: scope) != isNegated }
        }
    }

    /// Describes the request's and the policy's values, with variables substituted.
    func explanation(in scope: PolicyEvaluationScope, verdict: String) -> String {
        let values = scope.values(of: self.key)
        scope.budget.spend(
            values.reduce(0) { $0 + PolicyEvaluationBudget.comparison + $1.utf8.count }
        )
        let given = values.isEmpty ? "no such key" : "[\(values.joined(separator: ", "))]"
        let listed = zip(self.operands, self.operandsWritten).map { operand, written in
            operand.template?.displayText(in: scope) ?? written
        }
        return "\(self.test.name) \(self.keyWritten) \(verdict): the request has \(given), "
            + "the policy [\(listed.joined(separator: ", "))]"
    }

    private func matchesAnyOperand(_ value: String, in scope: PolicyEvaluationScope) -> Bool {
        scope.budget.spend(PolicyEvaluationBudget.comparison)
        for index in self.operands.indices {
            guard !scope.budget.isOverdrawn else { return false }
            if self.operands[index].matches(value, in: scope) { return true }
        }
        return false
    }
}
