public import CommandKit
public import JSON

/// Builds an export's `FilterSpecification` from expressions with inline names and values.
///
/// Every name gets a placeholder, so reserved words need no care. `'text'`, numbers, `true`,
/// `false` and `null` are values; `"any name"` is a name.
public struct ExportFilterBuilder {
    private static let keywords = ["AND", "OR", "NOT", "BETWEEN", "IN"]
    private static let literals: [String: JSONValue] = [
        "TRUE": ["BOOL": true], "FALSE": ["BOOL": false], "NULL": ["NULL": true],
    ]

    private var names: [JSONValue.Member] = []
    private var values: [JSONValue.Member] = []

    /// Returns the specification; nil without a filter or a projection.
    public static func makeSpecification(
        where condition: String?,
        select: String?
    ) throws(ClusterError) -> JSONValue? {
        guard condition != nil || select != nil else { return nil }
        var (filter, json) = (ExportFilterBuilder(), [:] as JSONValue)
        if let condition {
            json["FilterExpression"] = .string(try filter.substitutePlaceholders(in: condition))
        }
        if let select {
            json["ProjectionExpression"] = .string(try filter.substitutePlaceholders(in: select))
        }
        if !filter.names.isEmpty { json["ExpressionAttributeNames"] = .object(filter.names) }
        if !filter.values.isEmpty { json["ExpressionAttributeValues"] = .object(filter.values) }
        return json
    }

    private mutating func substitutePlaceholders(in text: String) throws(ClusterError) -> String {
        var (rest, expression) = (text[...], "")
        while let first = rest.first {
            let isNumber = first.isNumber || first == "-"
            if first == "'" || first == "\"" {
                let quoted = try Self.readQuoted(&rest)
                expression +=
                    first == "'"
                    ? self.valuePlaceholder(["S": .string(quoted)]) : self.namePlaceholder(quoted)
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
                    expression += self.valuePlaceholder(["N": .string(String(word))])
                } else if let literal = Self.literals[word.uppercased()] {
                    expression += self.valuePlaceholder(literal)
                } else {
                    expression += self.namePlaceholder(String(word))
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

    /// Reads a quoted string, in which a doubled quote is an escape.
    private static func readQuoted(_ rest: inout Substring) throws(ClusterError) -> String {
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

    private mutating func namePlaceholder(_ name: String) -> String {
        if let known = self.names.first(where: { $0.value.string == name }) { return known.name }
        self.names.append(.init("#n\(self.names.count)", .string(name)))
        return "#n\(self.names.count - 1)"
    }

    private mutating func valuePlaceholder(_ value: JSONValue) -> String {
        self.values.append(.init(":v\(self.values.count)", value))
        return ":v\(self.values.count - 1)"
    }
}
