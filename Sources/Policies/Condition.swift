/// One operator on one key: what the request has is held against the values that the policy lists.
struct Condition: Sendable {
    private let test: ConditionOperator
    private let key: ContextKey
    private let keyWritten: String
    /// One that matches suffices; under a negated operator none may.
    private let operands: [Operand]
    private let operandsWritten: [String]

    var keys: [ContextKey] { [self.key] + self.operands.flatMap { $0.template?.keys ?? [] } }

    init(
        _ test: ConditionOperator,
        key: String,
        values: Element,
        hasVariables: Bool
    ) throws(PolicyFault) {
        guard !key.isEmpty else { throw values.fault("needs a key, as dynamodb:LeadingKeys") }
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

    func holds(in inquiry: Inquiry<some RequestContext>) -> Bool {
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
    func account(in inquiry: Inquiry<some RequestContext>, verdict: String) -> String {
        let values = inquiry.values(of: self.key)
        let given = values.isEmpty ? "no such key" : "[\(values.joined(separator: ", "))]"
        let listed = zip(self.operands, self.operandsWritten).map { operand, written in
            operand.template?.text(in: inquiry) ?? written
        }
        return "\(self.test.name) \(self.keyWritten) \(verdict): the request has \(given), "
            + "the policy [\(listed.joined(separator: ", "))]"
    }

    private func lists(_ value: String, in inquiry: Inquiry<some RequestContext>) -> Bool {
        self.operands.contains { $0.matches(value, in: inquiry) }
    }
}
