import Primitives

/// One value of a condition, read as what its operator compares.
enum Operand: Sendable {
    case text(Template, ConditionOperator.TextRule)
    case truth(Bool)
    case number(ExactNumber, ConditionOperator.Order)
    case date(ExactNumber, ConditionOperator.Order)
    case binary([UInt8])
    case network(Network)

    init(
        _ element: Element,
        for comparison: ConditionOperator.Comparison,
        hasVariables: Bool
    ) throws(PolicyFault) {
        let text = try element.scalar()
        func expect<Value>(_ value: Value?, _ wanted: String) throws(PolicyFault) -> Value {
            guard let value else { throw element.fault("\"\(text)\" is not \(wanted)") }
            return value
        }
        switch comparison {
        case .text(let rule):
            let isPattern = rule == .like || rule == .arn
            self = .text(
                try Template(text, at: element, wildcards: isPattern, variables: hasVariables),
                rule
            )
        case .bool where hasVariables && text.hasPrefix("${"):
            let template = try Template(text, at: element, wildcards: false, variables: true)
            self = .text(template, .ignoringCase)
        case .bool, .absence:
            self = .truth(try expect(Bool(text.lowercased()), "true or false"))
        case .number(let order):
            self = .number(try expect(ExactNumber(text), "a number, such as 10 or 2.5"), order)
        case .date(let order):
            let wanted = "a date, such as 2020-01-01T00:00:00Z, or seconds since 1970"
            self = .date(try expect(ExactNumber(date: text), wanted), order)
        case .binary:
            self = .binary(try expect(Self.bytes(base64: text), "Base64"))
        case .address:
            let wanted = "an address or a range, such as 203.0.113.0/24 or 2001:db8::/32"
            self = .network(try expect(Network(text), wanted))
        }
    }

    var template: Template? {
        if case .text(let template, _) = self { template } else { nil }
    }

    /// With what principal and question fill in; nil where it can then match nothing.
    func narrowed(in inquiry: Inquiry) -> Operand? {
        guard case .text(let template, let rule) = self, template.needsNoContext else {
            return self
        }
        return template.filled(in: inquiry).map { .text($0, rule) }
    }

    /// A value of the request that is not of the operator's type matches nothing.
    func matches(_ value: String, in inquiry: Inquiry) -> Bool {
        guard case .text(let template, let rule) = self else {
            return Self.converts(value.utf8.count, in: inquiry) && self.matches(converting: value)
        }
        guard let pattern = template.pattern(in: inquiry) else { return false }
        switch rule {
        case .exact, .like: return value.withBytes { pattern.matches($0, &inquiry.budget) }
        case .arn: return value.withBytes { pattern.matches(arn: $0, &inquiry.budget) }
        case .ignoringCase:
            return Self.converts(value.utf8.count + pattern.tokens.count, in: inquiry)
                && value.equalsIgnoringCase(pattern.text)
        }
    }

    /// Whether the budget has room for a conversion of so many bytes.
    private static func converts(_ bytes: Int, in inquiry: Inquiry) -> Bool {
        inquiry.budget.spend(Budget.conversion + 8 * bytes)
        return !inquiry.budget.isOverdrawn
    }

    private func matches(converting value: String) -> Bool {
        switch self {
        case .text:
            return false
        case .truth(let truth):
            return value.equalsIgnoringCase(truth ? "true" : "false")
        case .number(let number, let order):
            return ExactNumber(value).map { order.holds($0, number) } ?? false
        case .date(let date, let order):
            return ExactNumber(date: value).map { order.holds($0, date) } ?? false
        case .binary(let bytes):
            return Self.bytes(base64: value) == bytes
        case .network(let network):
            return Network(value).map(network.contains) ?? false
        }
    }

    private static func bytes(base64 text: String) -> [UInt8]? {
        text.withBytes { try? Base64.decode(UnsafeRawBufferPointer($0)) }
    }
}
