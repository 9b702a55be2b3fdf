import DataModel

extension EventPattern {
    /// Why the pattern says nothing, or could never hold; nil for a sound one.
    public var mistake: String? { Self.mistake(in: self.members) }

    private static func mistake(in pattern: AttributeMap) -> String? {
        for (name, wanted) in pattern.entries {
            let name = String(decoding: name, as: UTF8.self)
            switch wanted {
            case .map(let members):
                if let mistake = self.mistake(in: members) { return mistake }
            case .list(let choices) where name == "$or":
                for choice in choices {
                    guard case .map(let choice) = choice else { return "$or takes objects" }
                    if let mistake = self.mistake(in: choice) { return mistake }
                }
            case .list(let rules) where !rules.isEmpty:
                for case .map(let rule) in rules {
                    if let mistake = self.mistake(ofRule: rule) { return mistake }
                }
            default: return "\"\(name)\" must be an object or a list of values"
            }
        }
        return nil
    }

    private static func mistake(ofRule rule: AttributeMap) -> String? {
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
        case ("anything-but", .map(let rule)): return self.mistake(ofRule: rule)
        case ("numeric", .list(let bounds)):
            let isSound =
                !bounds.isEmpty && bounds.count % 2 == 0
                && stride(from: 0, to: bounds.count, by: 2).allSatisfy { place in
                    guard case .string(let sign) = bounds[place],
                        case .number = bounds[place + 1]
                    else { return false }
                    return ["=", "<", "<=", ">", ">="].contains(
                        String(decoding: sign, as: UTF8.self)
                    )
                }
            return isSound ? nil : "\"numeric\" takes alternating operators and numbers"
        case ("exists", _), ("prefix", _), ("suffix", _), ("equals-ignore-case", _),
            ("anything-but", _), ("numeric", _):
            return "invalid value for \"\(text)\""
        default: return "unknown operator \"\(text)\""
        }
    }
}
