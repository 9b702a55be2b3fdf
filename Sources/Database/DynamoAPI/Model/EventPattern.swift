public import DataModel

/// A trigger's filter, in EventBridge's event pattern syntax.
///
/// A pattern lists the allowed values of each member. An array in the event matches if any element
/// does. `$or` matches if any of several patterns does.
public struct EventPattern: Equatable, Sendable {
    /// The pattern's original text.
    public var text: String
    /// The parsed pattern.
    public var members: AttributeMap

    public init(_ text: String, _ members: AttributeMap) {
        self.text = text
        self.members = members
    }

    public func matches(_ event: AttributeMap) -> Bool {
        Self.matchesObject(pattern: self.members, event: event)
    }

    private static let orKey = Array("$or".utf8)

    private static func matchesObject(pattern: AttributeMap, event: AttributeMap) -> Bool {
        pattern.entries.allSatisfy { name, wanted in
            if name == self.orKey, case .list(let choices) = wanted {
                return choices.contains { choice in
                    guard case .map(let choice) = choice else { return false }
                    return self.matchesObject(pattern: choice, event: event)
                }
            }
            return self.matchesValue(pattern: wanted, value: event[name])
        }
    }

    private static func matchesValue(pattern wanted: AttributeValue, value: AttributeValue?) -> Bool
    {
        switch (wanted, value) {
        case (.map(let pattern), .map(let members)):
            self.matchesObject(pattern: pattern, event: members)
        case (.map(let pattern), .list(let elements)):
            elements.contains { self.matchesValue(pattern: .map(pattern), value: $0) }
        case (.map(let pattern), nil):
            // A missing object matches only rules that test for absence.
            !pattern.isEmpty && self.matchesObject(pattern: pattern, event: AttributeMap())
        case (.list(let rules), .list(let elements)?):
            rules.contains { rule in elements.contains { self.matchesRule(rule, value: $0) } }
        case (.list(let rules), _): rules.contains { self.matchesRule($0, value: value) }
        default: false
        }
    }

    /// Returns whether a value matches one entry of a pattern's list.
    private static func matchesRule(_ rule: AttributeValue, value: AttributeValue?) -> Bool {
        guard case .map(let rule) = rule else { return rule == value }
        guard let (name, operand) = rule.entries.first else { return false }
        switch (String(decoding: name, as: UTF8.self), operand, value) {
        case ("exists", .bool(let exists), _): return exists == self.isLeafValue(value)
        case ("prefix", .string(let prefix), .string(let text)?): return text.starts(with: prefix)
        case ("suffix", .string(let suffix), .string(let text)?):
            return text.reversed().starts(with: suffix.reversed())
        case ("equals-ignore-case", .string(let other), .string(let text)?):
            return self.caseFolded(text) == self.caseFolded(other)
        case ("anything-but", .list(let others), let value?):
            return !others.contains { self.matchesRule($0, value: value) }
        case ("anything-but", let other, let value?): return !self.matchesRule(other, value: value)
        case ("numeric", .list(let bounds), .number(let number)?):
            return stride(from: 0, to: bounds.count - 1, by: 2).allSatisfy {
                self.matchesNumericBound(number, relation: bounds[$0], bound: bounds[$0 + 1])
            }
        default: return false
        }
    }

    private static func isLeafValue(_ value: AttributeValue?) -> Bool {
        switch value {
        case nil, .map: false
        default: true
        }
    }

    private static func caseFolded(_ text: [UInt8]) -> String {
        String(decoding: text, as: UTF8.self).lowercased()
    }

    private static func matchesNumericBound(
        _ number: DecimalNumber,
        relation: AttributeValue,
        bound: AttributeValue
    ) -> Bool {
        guard case .number(let bound) = bound else { return false }
        switch relation {
        case "=": return number == bound
        case "<": return number < bound
        case "<=": return !(bound < number)
        case ">": return bound < number
        case ">=": return !(number < bound)
        default: return false
        }
    }
}
