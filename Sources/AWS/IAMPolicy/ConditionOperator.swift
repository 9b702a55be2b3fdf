/// A parsed condition operator, such as `ForAllValues:StringNotLikeIfExists`.
struct ConditionOperator: Sendable {
    enum SetQualifier { case all, any }

    enum Comparison: Equatable {
        case text(StringMatchMode)
        case bool
        case number(OrderingRelation)
        case date(OrderingRelation)
        case binary
        case address
        case absence
    }

    enum StringMatchMode { case exact, ignoringCase, like, arn }

    /// The required relation of the request's value to the policy's.
    enum OrderingRelation: String, CaseIterable {
        case equal = "Equals"
        case less = "LessThan"
        case lessOrEqual = "LessThanEquals"
        case greater = "GreaterThan"
        case greaterOrEqual = "GreaterThanEquals"

        func evaluate(_ left: ExactNumber, _ right: ExactNumber) -> Bool {
            switch self {
            case .equal: left == right
            case .less: left < right
            case .lessOrEqual: left <= right
            case .greater: left > right
            case .greaterOrEqual: left >= right
            }
        }
    }

    private typealias OperatorDefinition = (name: String, negation: String?, comparison: Comparison)

    private static let entries: [OperatorDefinition] = {
        var entries: [OperatorDefinition] = [
            ("StringEquals", "StringNotEquals", .text(.exact)),
            ("StringEqualsIgnoreCase", "StringNotEqualsIgnoreCase", .text(.ignoringCase)),
            ("StringLike", "StringNotLike", .text(.like)),
            ("ArnEquals", "ArnNotEquals", .text(.arn)),
            ("ArnLike", "ArnNotLike", .text(.arn)),
            ("IpAddress", "NotIpAddress", .address),
            ("Bool", nil, .bool),
            ("BinaryEquals", nil, .binary),
            ("Null", nil, .absence),
        ]
        for order in OrderingRelation.allCases {
            for (family, comparison) in [
                ("Numeric", Comparison.number(order)), ("Date", .date(order)),
            ] {
                let negation = order == .equal ? family + "NotEquals" : nil
                entries.append((family + order.rawValue, negation, comparison))
            }
        }
        return entries
    }()

    let name: String
    let quantifier: SetQualifier?
    let comparison: Comparison
    let isNegated: Bool
    /// Whether the operator ends in `IfExists`, so that an absent key satisfies it.
    let isIfExists: Bool

    init(_ name: String, at element: PolicyElement) throws(PolicyError) {
        var rest = name[...]
        var quantifier: SetQualifier?
        for (prefix, meaning) in [("ForAllValues:", SetQualifier.all), ("ForAnyValue:", .any)]
        where name.hasPrefix(prefix) {
            quantifier = meaning
            rest = rest.dropFirst(prefix.count)
        }
        self.isIfExists = rest.hasSuffix("IfExists")
        let base = String(self.isIfExists ? rest.dropLast("IfExists".count) : rest)
        guard let entry = Self.entries.first(where: { $0.name == base || $0.negation == base })
        else {
            let known = Self.entries.flatMap { [$0.name, $0.negation] }.compactMap { $0 }.sorted()
            throw element.makeError(
                "unknown operator; expected one of \(known.joined(separator: ", ")), optionally "
                    + "with the prefix ForAllValues: or ForAnyValue: and the suffix IfExists"
            )
        }
        guard entry.comparison != .absence || name == base else {
            throw element.makeError(
                "Null only tests whether a key exists; use it without a prefix or suffix"
            )
        }
        self.name = name
        self.quantifier = quantifier
        self.comparison = entry.comparison
        self.isNegated = entry.negation == base
    }
}
