/// A pattern with variables, such as `home/${aws:username}/*`.
///
/// If a variable has no value, the template matches nothing, so a negated operator is satisfied
/// (IAM User Guide, "Policy variables with no value").
struct PolicyPatternTemplate: Sendable {
    private struct Variable {
        let key: ContextKey
        let fallback: String?
        /// The pattern between this variable and the next.
        var tail = PolicyWildcardPattern()
    }

    let written: String
    /// The pattern before the first variable.
    private(set) var head = PolicyWildcardPattern()
    private var variables: [Variable] = []

    var hasVariables: Bool { !self.variables.isEmpty }
    /// Whether the principal and the query determine all variables.
    var needsNoContext: Bool { self.variables.allSatisfy { $0.key.builtIn != nil } }

    init(_ text: String, at element: PolicyElement, wildcards: Bool, variables: Bool)
        throws(PolicyError)
    {
        self.written = text
        var rest = Array(text.utf8)[...]
        while let byte = rest.popFirst() {
            guard variables, byte == UInt8(ascii: "$"), rest.first == UInt8(ascii: "{") else {
                self.append(
                    wildcards
                        ? PolicyWildcardPattern.patternToken(of: byte)
                        : PolicyWildcardPattern.Token(byte)
                )
                continue
            }
            guard let end = Self.findClosingBrace(in: rest) else {
                throw element.makeError(
                    "a variable is not closed; write ${key}, or ${$} for a dollar"
                )
            }
            let inside = rest[..<end].dropFirst()
            rest = rest[end...].dropFirst()
            if inside.count == 1, let escaped = inside.first, "*?$".utf8.contains(escaped) {
                self.append(PolicyWildcardPattern.Token(escaped))
            } else if let variable = Self.parseVariable(inside) {
                self.variables.append(variable)
            } else {
                throw element.makeError("a variable must be ${key} or ${key, 'default'}")
            }
        }
    }

    /// Expands the variables, or returns nil if one has no value; a multivalued key counts as
    /// having none.
    func expandedPattern(in scope: PolicyEvaluationScope) -> PolicyWildcardPattern? {
        guard !self.variables.isEmpty else { return self.head }
        var pattern = self.head
        scope.budget.spend(pattern.tokens.count)
        for variable in self.variables {
            guard let value = scope.singleValue(of: variable.key) ?? variable.fallback else {
                return nil
            }
            scope.budget.spend(value.utf8.count + variable.tail.tokens.count)
            guard !scope.budget.isOverdrawn else { return nil }
            pattern.append(literal: value)
            pattern.tokens += variable.tail.tokens
        }
        return pattern
    }

    /// Returns a copy with all variables permanently substituted.
    func substituted(in scope: PolicyEvaluationScope) -> PolicyPatternTemplate? {
        guard let pattern = self.expandedPattern(in: scope) else { return nil }
        var filled = self
        (filled.head, filled.variables) = (pattern, [])
        return filled
    }

    private mutating func append(_ token: PolicyWildcardPattern.Token) {
        if let last = self.variables.indices.last {
            self.variables[last].tail.tokens.append(token)
        } else {
            self.head.tokens.append(token)
        }
    }

    /// Finds a variable's closing brace, ignoring braces inside a quoted default.
    private static func findClosingBrace(in bytes: ArraySlice<UInt8>) -> Int? {
        var isQuoted = false
        return bytes.firstIndex { byte in
            if byte == UInt8(ascii: "'") { isQuoted.toggle() }
            return byte == UInt8(ascii: "}") && !isQuoted
        }
    }

    private static func parseVariable(_ inside: ArraySlice<UInt8>) -> Variable? {
        let name = inside.prefix { $0 != UInt8(ascii: ",") }
        guard !Self.trimmingSpaces(name).isEmpty else { return nil }
        let key = ContextKey(String(decoding: Self.trimmingSpaces(name), as: UTF8.self))
        guard name.count < inside.count else { return Variable(key: key, fallback: nil) }
        let quoted = Self.trimmingSpaces(inside.dropFirst(name.count + 1))
        let quote = UInt8(ascii: "'")
        guard quoted.count >= 2, quoted.first == quote, quoted.last == quote else { return nil }
        let fallback = String(decoding: quoted.dropFirst().dropLast(), as: UTF8.self)
        return Variable(key: key, fallback: fallback)
    }

    private static func trimmingSpaces(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var bytes = bytes.drop { $0 == UInt8(ascii: " ") }
        while bytes.last == UInt8(ascii: " ") { bytes.removeLast() }
        return bytes
    }
}
