/// Conditions joined by AND, OR and NOT: the rules of composite alarms, and searches.
indirect enum Logic<Term: Equatable & Sendable>: Equatable, Sendable {
    typealias Reader = (inout Tokens) throws(MathError) -> Term

    case term(Term)
    case not(Logic)
    case all([Logic])
    case any([Logic])

    /// Reads up to the end or a closing parenthesis; with `impliesAnd`, AND may be left out.
    init(_ tokens: inout Tokens, impliesAnd: Bool, term: Reader) throws(MathError) {
        func factor(_ tokens: inout Tokens) throws(MathError) -> Logic {
            if tokens.take("NOT") { return .not(try tokens.nested(factor)) }
            guard tokens.take("(") else { return .term(try term(&tokens)) }
            let inner = try tokens.nested { (tokens) throws(MathError) in
                try Logic(&tokens, impliesAnd: impliesAnd, term: term)
            }
            try tokens.expect(")")
            return inner
        }
        let ends: [Tokens.Token?] = [nil, .sign(")"), .word("OR")]
        var alternatives: [Logic] = []
        repeat {
            var factors = [try factor(&tokens)]
            while tokens.take("AND") || impliesAnd && !ends.contains(tokens.first) {
                factors.append(try factor(&tokens))
            }
            alternatives.append(.all(factors))
        } while tokens.take("OR")
        self = .any(alternatives)
    }

    func holds(_ test: (Term) -> Bool) -> Bool {
        switch self {
        case .term(let term): test(term)
        case .not(let inner): !inner.holds(test)
        case .all(let inner): inner.allSatisfy { $0.holds(test) }
        case .any(let inner): inner.contains { $0.holds(test) }
        }
    }

    var terms: [Term] {
        switch self {
        case .term(let term): [term]
        case .not(let inner): inner.terms
        case .all(let inner), .any(let inner): inner.flatMap(\.terms)
        }
    }
}
