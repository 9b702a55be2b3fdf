/// What is wrong with an expression or a rule.
struct MathError: Error, Equatable {
    var message: String

    init(_ message: String) { self.message = message }
}

/// The words of an expression of metric math, or of a search, taken from the front.
struct Tokens {
    enum Token: Equatable {
        case word(String)
        case quoted(String)
        case sign(String)
    }

    private var rest: ArraySlice<Token>
    private var depth = 0

    /// `inWords` is what may be part of a word beside letters and digits.
    init(_ text: String, inWords: String) throws(MathError) {
        var tokens: [Token] = []
        var text = text.drop(while: \.isWhitespace)
        while let first = text.first {
            let word = text.prefix { $0.isLetter || $0.isNumber || inWords.contains($0) }
            if !word.isEmpty {
                tokens.append(.word(String(word)))
                text = text[word.endIndex...]
            } else if first == "\"" || first == "'" {
                let quoted = text.dropFirst().prefix { $0 != first }
                guard quoted.endIndex < text.endIndex else {
                    throw MathError("unterminated string")
                }
                tokens.append(.quoted(String(quoted)))
                text = text[quoted.endIndex...].dropFirst()
            } else {
                let sign = ["==", "!=", "<=", ">=", "&&", "||"].first { text.hasPrefix($0) }
                tokens.append(.sign(sign ?? String(first)))
                text = text.dropFirst(sign == nil ? 1 : 2)
            }
            text = text.drop(while: \.isWhitespace)
        }
        self.rest = tokens[...]
    }

    var first: Token? { self.rest.first }

    mutating func next() -> Token? { self.rest.popFirst() }

    /// Takes a sign or a word, if it comes next.
    mutating func take(_ text: String) -> Bool {
        guard self.first == .sign(text) || self.first == .word(text) else { return false }
        self.rest.removeFirst()
        return true
    }

    mutating func expect(_ text: String) throws(MathError) {
        guard self.take(text) else { throw self.unexpected }
    }

    /// Takes a word or a quotation.
    mutating func name() throws(MathError) -> String {
        switch self.first {
        case .word(let text), .quoted(let text):
            self.rest.removeFirst()
            return text
        case .sign, nil: throw self.unexpected
        }
    }

    func expectEnd() throws(MathError) {
        guard self.rest.isEmpty else { throw self.unexpected }
    }

    /// Reads what lies within something else, as deep as is allowed.
    mutating func nested<Result>(_ read: (inout Tokens) throws(MathError) -> Result)
        throws(MathError) -> Result
    {
        guard self.depth < MonitoringLimits.nestingMax else {
            throw MathError("it is nested more than \(MonitoringLimits.nestingMax) deep")
        }
        self.depth += 1
        defer { self.depth -= 1 }
        return try read(&self)
    }

    var unexpected: MathError {
        switch self.first {
        case .word(let text), .quoted(let text), .sign(let text):
            MathError("Invalid syntax at '\(text)'")
        case nil: MathError("Invalid syntax: it ends too soon")
        }
    }
}
