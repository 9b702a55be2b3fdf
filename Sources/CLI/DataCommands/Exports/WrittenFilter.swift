public import CommandKit
public import JSON

/// Makes an export's `FilterSpecification` of expressions whose names and values are written out.
///
/// Nobody has to know which words are reserved: every name gets a placeholder. `'text'`, numbers,
/// `true`, `false` and `null` are values; `"any name"` is a name.
public struct WrittenFilter {
    private static let keywords = ["AND", "OR", "NOT", "BETWEEN", "IN"]
    private static let literals: [String: JSONValue] = [
        "TRUE": ["BOOL": true], "FALSE": ["BOOL": false], "NULL": ["NULL": true],
    ]

    private var names: [JSONValue.Member] = []
    private var values: [JSONValue.Member] = []

    /// Nil where nothing is filtered.
    public static func specification(
        where condition: String?,
        select: String?
    ) throws(ClusterError) -> JSONValue? {
        guard condition != nil || select != nil else { return nil }
        var (filter, json) = (WrittenFilter(), [:] as JSONValue)
        if let condition { json["FilterExpression"] = .string(try filter.expression(condition)) }
        if let select { json["ProjectionExpression"] = .string(try filter.expression(select)) }
        if !filter.names.isEmpty { json["ExpressionAttributeNames"] = .object(filter.names) }
        if !filter.values.isEmpty { json["ExpressionAttributeValues"] = .object(filter.values) }
        return json
    }

    private mutating func expression(_ text: String) throws(ClusterError) -> String {
        var (rest, expression) = (text[...], "")
        while let first = rest.first {
            let isNumber = first.isNumber || first == "-"
            if first == "'" || first == "\"" {
                let quoted = try Self.quoted(&rest)
                expression += first == "'" ? self.value(["S": .string(quoted)]) : self.name(quoted)
            } else if isNumber || first.isLetter || first == "_" {
                let word = rest.prefix {
                    $0.isLetter || $0.isNumber || "_-".contains($0) || isNumber && $0 == "."
                }
                rest.removeFirst(word.count)
                let isFunction = rest.first { $0 != " " } == "("
                if isFunction || Self.keywords.contains(word.uppercased()) || expression.last == "["
                {
                    expression += word
                } else if isNumber {
                    expression += self.value(["N": .string(String(word))])
                } else if let literal = Self.literals[word.uppercased()] {
                    expression += self.value(literal)
                } else {
                    expression += self.name(String(word))
                }
            } else if rest.hasPrefix("!=") || rest.hasPrefix("==") {
                expression += first == "!" ? "<>" : "="
                rest.removeFirst(2)
            } else {
                expression.append(rest.removeFirst())
            }
        }
        return expression
    }

    /// A quote within is written twice.
    private static func quoted(_ rest: inout Substring) throws(ClusterError) -> String {
        let (whole, quote) = (rest, rest.removeFirst())
        var text = ""
        while let character = rest.popFirst() {
            if character == quote {
                guard rest.first == quote else { return text }
                rest.removeFirst()
            }
            text.append(character)
        }
        throw ClusterError(
            "a quote is not closed: \(whole)",
            hint: "For example: --where \"name = 'A'\""
        )
    }

    private mutating func name(_ name: String) -> String {
        if let known = self.names.first(where: { $0.value.string == name }) { return known.name }
        self.names.append(.init("#n\(self.names.count)", .string(name)))
        return "#n\(self.names.count - 1)"
    }

    private mutating func value(_ value: JSONValue) -> String {
        self.values.append(.init(":v\(self.values.count)", value))
        return ":v\(self.values.count - 1)"
    }
}
