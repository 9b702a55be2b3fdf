/// A pattern with variables, such as `home/${aws:username}/*`.
///
/// A variable without a value is like nothing: its template matches no text, so that a negated
/// operator holds (IAM User Guide, "Policy variables with no value").
struct Template: Sendable {
    private struct Variable {
        let key: ContextKey
        let fallback: String?
        /// Up to the next variable.
        var tail = Pattern()
    }

    let written: String
    /// Up to the first variable.
    private(set) var head = Pattern()
    private var variables: [Variable] = []

    var hasVariables: Bool { !self.variables.isEmpty }
    /// Principal and question fill all its variables.
    var needsNoContext: Bool { self.variables.allSatisfy { $0.key.own != nil } }

    init(_ text: String, at element: Element, wildcards: Bool, variables: Bool) throws(PolicyFault)
    {
        self.written = text
        var rest = Array(text.utf8)[...]
        while let byte = rest.popFirst() {
            guard variables, byte == UInt8(ascii: "$"), rest.first == UInt8(ascii: "{") else {
                self.append(wildcards ? Pattern.token(of: byte) : Pattern.Token(byte))
                continue
            }
            guard let end = Self.closingBrace(in: rest) else {
                throw element.fault("a variable is not closed; write ${key}, or ${$} for a dollar")
            }
            let inside = rest[..<end].dropFirst()
            rest = rest[end...].dropFirst()
            if inside.count == 1, let escaped = inside.first, "*?$".utf8.contains(escaped) {
                self.append(Pattern.Token(escaped))
            } else if let variable = Self.variable(inside) {
                self.variables.append(variable)
            } else {
                throw element.fault("a variable must be ${key} or ${key, 'default'}")
            }
        }
    }

    /// Nil where a variable has no value; a key of several values is no variable.
    func pattern(in inquiry: Inquiry) -> Pattern? {
        guard !self.variables.isEmpty else { return self.head }
        var pattern = self.head
        inquiry.budget.spend(pattern.tokens.count)
        for variable in self.variables {
            guard let value = inquiry.value(of: variable.key) ?? variable.fallback else {
                return nil
            }
            inquiry.budget.spend(value.utf8.count + variable.tail.tokens.count)
            guard !inquiry.budget.isOverdrawn else { return nil }
            pattern.append(literal: value)
            pattern.tokens += variable.tail.tokens
        }
        return pattern
    }

    /// With its variables filled in for good.
    func filled(in inquiry: Inquiry) -> Template? {
        guard let pattern = self.pattern(in: inquiry) else { return nil }
        var filled = self
        (filled.head, filled.variables) = (pattern, [])
        return filled
    }

    private mutating func append(_ token: Pattern.Token) {
        if let last = self.variables.indices.last {
            self.variables[last].tail.tokens.append(token)
        } else {
            self.head.tokens.append(token)
        }
    }

    /// A brace within the quotes of a default closes nothing.
    private static func closingBrace(in bytes: ArraySlice<UInt8>) -> Int? {
        var isQuoted = false
        return bytes.firstIndex { byte in
            if byte == UInt8(ascii: "'") { isQuoted.toggle() }
            return byte == UInt8(ascii: "}") && !isQuoted
        }
    }

    private static func variable(_ inside: ArraySlice<UInt8>) -> Variable? {
        let name = inside.prefix { $0 != UInt8(ascii: ",") }
        guard !Self.trimmed(name).isEmpty else { return nil }
        let key = ContextKey(String(decoding: Self.trimmed(name), as: UTF8.self))
        guard name.count < inside.count else { return Variable(key: key, fallback: nil) }
        let quoted = Self.trimmed(inside.dropFirst(name.count + 1))
        let quote = UInt8(ascii: "'")
        guard quoted.count >= 2, quoted.first == quote, quoted.last == quote else { return nil }
        let fallback = String(decoding: quoted.dropFirst().dropLast(), as: UTF8.self)
        return Variable(key: key, fallback: fallback)
    }

    private static func trimmed(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var bytes = bytes.drop { $0 == UInt8(ascii: " ") }
        while bytes.last == UInt8(ascii: " ") { bytes.removeLast() }
        return bytes
    }
}
