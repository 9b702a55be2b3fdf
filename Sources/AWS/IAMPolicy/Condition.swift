/// One operator on one key: what the request has is held against the values that the policy lists.
final class Condition: Sendable {
    private let test: ConditionOperator
    private let key: ContextKey
    private let keyWritten: String
    /// One that matches suffices; under a negated operator none may.
    private let operands: [Operand]
    private let operandsWritten: [String]

    /// Principal and question decide it.
    var needsNoContext: Bool {
        self.key.own != nil && self.operands.allSatisfy { $0.template?.needsNoContext ?? true }
    }

    init(
        _ test: ConditionOperator,
        key: String,
        values: Element,
        hasVariables: Bool
    ) throws(PolicyFault) {
        guard !key.isEmpty else { throw values.fault("needs a key, such as dynamodb:LeadingKeys") }
        let elements = try values.oneOrMore()
        self.test = test
        self.key = ContextKey(key)
        self.keyWritten = key
        self.operands = try elements.map { (element) throws(PolicyFault) in
            try Operand(element, for: test.comparison, hasVariables: hasVariables)
        }
        self.operandsWritten = try elements.map { (element) throws(PolicyFault) in
            try element.scalar()
        }
    }

    private init(_ other: Condition, operands: [Operand]) {
        self.test = other.test
        self.key = other.key
        self.keyWritten = other.keyWritten
        self.operands = operands
        self.operandsWritten = []
    }

    /// With the variables that principal and question fill; it gives no account of itself.
    func narrowed(in inquiry: Inquiry) -> Condition {
        inquiry.budget.spend(Budget.comparison * self.operands.count)
        guard self.operands.contains(where: { $0.template?.hasVariables == true }) else {
            return self
        }
        return Condition(self, operands: self.operands.compactMap { $0.narrowed(in: inquiry) })
    }

    func holds(in inquiry: Inquiry) -> Bool {
        let values = inquiry.values(of: self.key)
        if self.test.comparison == .absence {
            return self.lists(values.isEmpty ? "true" : "false", in: inquiry)
        }
        if values.isEmpty, self.test.excusesAbsence { return true }
        let isNegated = self.test.isNegated
        guard let quantifier = self.test.quantifier else {
            return values.contains { self.lists($0, in: inquiry) } != isNegated
        }
        // IAM counts an empty string as an empty set.
        if values.count == 1, values[0].isEmpty { return quantifier == .all }
        switch quantifier {
        case .all: return values.allSatisfy { self.lists($0, in: inquiry) != isNegated }
        case .any: return values.contains { self.lists($0, in: inquiry) != isNegated }
        }
    }

    /// Both sides in words, with the variables filled in.
    func account(in inquiry: Inquiry, verdict: String) -> String {
        let values = inquiry.values(of: self.key)
        inquiry.budget.spend(values.reduce(0) { $0 + Budget.comparison + $1.utf8.count })
        let given = values.isEmpty ? "no such key" : "[\(values.joined(separator: ", "))]"
        let listed = zip(self.operands, self.operandsWritten).map { operand, written in
            operand.template?.text(in: inquiry) ?? written
        }
        return "\(self.test.name) \(self.keyWritten) \(verdict): the request has \(given), "
            + "the policy [\(listed.joined(separator: ", "))]"
    }

    private func lists(_ value: String, in inquiry: Inquiry) -> Bool {
        inquiry.budget.spend(Budget.comparison)
        for index in self.operands.indices {
            guard !inquiry.budget.isOverdrawn else { return false }
            if self.operands[index].matches(value, in: inquiry) { return true }
        }
        return false
    }
}
