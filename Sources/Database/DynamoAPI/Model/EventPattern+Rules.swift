import DataModel

extension EventPattern {
    /// The reason why the pattern is malformed or can never match, or nil if it is valid.
    public var validationError: String? { Self.validationError(in: self.members) }

    private static func validationError(in pattern: AttributeMap) -> String? {
        for (name, wanted) in pattern.entries {
            let name = String(decoding: name, as: UTF8.self)
            switch wanted {
            case .map(let members):
                if let problem = self.validationError(in: members) { return problem }
            case .list(let choices) where name == "$or":
                for choice in choices {
                    guard case .map(let choice) = choice else { return "$or takes objects" }
                    if let problem = self.validationError(in: choice) { return problem }
                }
            case .list(let rules) where !rules.isEmpty:
                for case .map(let rule) in rules {
                    if let problem = self.validationError(ofRule: rule) { return problem }
                }
            default: return "\"\(name)\" must be an object or a list of values"
            }
        }
        return nil
    }

    private static func validationError(ofRule rule: AttributeMap) -> String? {
        guard let (name, operand) = rule.entries.first, rule.entries.count == 1 else {
            return "a rule must have exactly one operator"
        }
        let text = String(decoding: name, as: UTF8.self)
        switch (text, operand) {
        case ("exists", .bool), ("prefix", .string), ("suffix", .string),
            ("equals-ignore-case", .string), ("anything-but", .string), ("anything-but", .number):
            return nil
        case ("anything-but", .list(let others)):
            return others.isEmpty ? "\"anything-but\" needs at least one value" : nil
        case ("anything-but", .map(let rule)): return self.validationError(ofRule: rule)
        case ("numeric", .list(let bounds)):
            let isValid =
                !bounds.isEmpty && bounds.count % 2 == 0
                && stride(from: 0, to: bounds.count, by: 2).allSatisfy { index in
                    guard case .string(let sign) = bounds[index],
                        case .number = bounds[index + 1]
                    else { return false }
                    return ["=", "<", "<=", ">", ">="].contains(
                        String(decoding: sign, as: UTF8.self)
                    )
                }
            return isValid ? nil : "\"numeric\" takes alternating operators and numbers"
        case ("exists", _), ("prefix", _), ("suffix", _), ("equals-ignore-case", _),
            ("anything-but", _), ("numeric", _):
            return "invalid value for \"\(text)\""
        default: return "unknown operator \"\(text)\""
        }
    }
}
