/// Parses a statement by the grammar of PartiQL, most of which the service then refuses.
///
/// Every statement is an expression's first term, as in the open parser whose messages the service
/// passes on: that decides which of them a mistake gets. Operators are parsed by precedence.
struct SyntaxParser {
    let text: [UInt8]
    let tokens: [Token]
    var next = 0
    private var depth = 0
    private var parameterCount = 0
    /// The last name that something was given.
    var lastAlias: Range<Int>?

    /// The deepest nesting of terms; DynamoDB accepts a thousand parentheses.
    ///
    /// A level of parentheses takes about 6 KB of an 8 MB stack in an unoptimized build. Calls and
    /// nested statements take up to twice as much, so each counts as two levels.
    private static let depthMax = 1_200

    /// What the text is: a statement, or an expression that the service refuses as one.
    static func parse(_ text: [UInt8]) throws(StatementError) -> Term {
        var parser = SyntaxParser(text: text, tokens: try Lexer.tokens(of: text))
        let term = try parser.expression()
        let isOver =
            parser.token.kind == .end
            || parser.token.kind == .semicolon && parser.token(1).kind == .end
        guard isOver else {
            var error = parser.failure(
                parser.token.kind == .semicolon
                    ? "Unexpected token after semicolon. (Only one query is allowed.)"
                    : "Unexpected token after expression"
            )
            // Of `FROM music WERE a = 1` the alias is what nobody meant.
            if let alias = parser.aliasBefore { error.place = alias }
            throw error
        }
        return term
    }

    // MARK: Tokens

    var token: Token { self.tokens[self.next] }

    private var aliasBefore: Range<Int>? {
        guard self.next > 0, self.tokens[self.next - 1].place == self.lastAlias else { return nil }
        return self.lastAlias
    }

    func token(_ distance: Int) -> Token {
        self.tokens[min(self.next + distance, self.tokens.count - 1)]
    }

    func failure(_ detail: String) -> StatementError { .malformed(detail, at: self.token.place) }

    mutating func advance() { if self.next < self.tokens.count - 1 { self.next += 1 } }

    mutating func accept(_ kind: TokenKind) -> Bool {
        guard self.token.kind == kind else { return false }
        self.advance()
        return true
    }

    mutating func expect(_ kind: TokenKind, _ name: String) throws(StatementError) {
        guard self.accept(kind) else { throw self.failure("Expected " + name) }
    }

    /// A word as it is compared: in small letters.
    func word(_ token: Token) -> [UInt8] {
        self.text[token.place].map { $0 >= 0x41 && $0 <= 0x5A ? $0 | 0x20 : $0 }
    }

    /// What is between quotes, where two stand for one.
    private func unquoted(_ token: Token) -> [UInt8] {
        let inner = self.text[token.start + 1..<token.end - 1]
        let quote = self.text[token.start]
        guard inner.contains(quote) else { return Array(inner) }
        var bytes: [UInt8] = []
        var isSecond = false
        for byte in inner {
            if byte == quote { isSecond.toggle() }
            if byte != quote || isSecond { bytes.append(byte) }
        }
        return bytes
    }

    /// The name at the current token, which is one.
    mutating func name() -> [UInt8] {
        let token = self.token
        self.advance()
        return token.kind == .quotedName ? self.unquoted(token) : Array(self.text[token.place])
    }

    var isName: Bool { self.token.kind == .name || self.token.kind == .quotedName }

    // MARK: Operators

    private struct Infix {
        var kind: TokenKind
        var precedence: Int
        var isNegated = false
    }

    private var infix: Infix? {
        var token = self.token
        let isNegated = token.kind == .not
        if isNegated { token = self.token(1) }
        let precedence: Int
        switch token.kind {
        case .between, .like: precedence = 50
        case .in: precedence = 40
        case _ where isNegated: return nil
        case .setOperator: precedence = 5
        case .or: precedence = 10
        case .and: precedence = 20
        case .equal, .notEqual, .is: precedence = 40
        case .less, .lessOrEqual, .greater, .greaterOrEqual: precedence = 50
        case .plus, .minus, .bars: precedence = 60
        case .star, .slash, .percent: precedence = 70
        default: return nil
        }
        return Infix(kind: token.kind, precedence: precedence, isNegated: isNegated)
    }

    /// Goes one level deeper; the stack is bounded whatever the text.
    private mutating func enter() throws(StatementError) {
        self.depth += 1
        guard self.depth <= Self.depthMax else {
            throw self.failure("The statement's terms are nested too deeply")
        }
    }

    /// An expression of operators that bind tighter than a precedence.
    mutating func expression(above precedence: Int = -1) throws(StatementError) -> Term {
        try self.enter()
        var left = try self.signed()
        while let infix = self.infix, infix.precedence > precedence {
            left = try self.applied(infix, to: left)
        }
        self.depth -= 1
        return left
    }

    private mutating func applied(
        _ infix: Infix,
        to left: Term
    ) throws(StatementError) -> Term {
        if infix.isNegated { self.advance() }
        let shape: Term.Shape
        switch infix.kind {
        case .is: return try self.typeTest(of: left)
        case .in where self.token(1).kind == .leftParenthesis && self.token(2).kind != .select:
            self.advance()
            let place = self.token.place
            self.advance()
            let list = try self.terms(until: .rightParenthesis, "RIGHT_PAREN")
            shape = .infix(.isIn, left, Term(shape: .list(list), place: place))
        case .between:
            let low = try self.rightSide(infix)
            try self.expect(.and, "AND keyword")
            guard self.token.kind != .end else {
                throw self.failure("Expected expression after AND")
            }
            shape = .between(left, low, try self.expression(above: infix.precedence))
        default:
            let symbol = Self.symbol(infix.kind)
            shape = .infix(symbol, left, try self.rightSide(infix))
        }
        let term = Term(shape: shape, place: left.place)
        return infix.isNegated ? Term(shape: .prefix(.not, term), place: left.place) : term
    }

    private mutating func rightSide(_ infix: Infix) throws(StatementError) -> Term {
        guard self.tokens.count - self.next > 2 else {
            throw self.failure("Missing right-hand side expression of infix operator")
        }
        self.advance()
        return try self.expression(above: infix.precedence)
    }

    private static func symbol(_ kind: TokenKind) -> Operator {
        switch kind {
        case .and: .and
        case .or: .or
        case .in: .isIn
        case .like: .like
        case .equal: .equal
        case .notEqual: .notEqual
        case .less: .less
        case .lessOrEqual: .lessOrEqual
        case .greater: .greater
        case .greaterOrEqual: .greaterOrEqual
        case .plus: .plus
        case .minus: .minus
        case .star: .times
        case .slash: .divide
        case .percent: .modulo
        // Set operators as well: the service has none of them.
        default: .join
        }
    }

    /// `IS [NOT] type`.
    private mutating func typeTest(of term: Term) throws(StatementError) -> Term {
        self.advance()
        let isNegated = self.accept(.not)
        guard TypeName.isKnown(self.word(self.token)) else {
            throw self.failure("Expected type name")
        }
        let type = TypeName(word: self.word(self.token))
        self.advance()
        if self.accept(.leftParenthesis) {
            _ = try self.terms(until: .rightParenthesis, "RIGHT_PAREN")
        }
        let test = Term(shape: .isType(term, type), place: term.place)
        return isNegated ? Term(shape: .prefix(.not, test), place: term.place) : test
    }

    /// A term with the signs before it; those of a number belong to it.
    private mutating func signed() throws(StatementError) -> Term {
        let place = self.token.place
        switch self.token.kind {
        case .not:
            self.advance()
            let inner = try self.expression(above: 30)
            return Term(shape: .prefix(.not, inner), place: place)
        case .plus, .minus:
            let isMinus = self.token.kind == .minus
            self.advance()
            try self.enter()
            let inner = try self.signed()
            self.depth -= 1
            guard case .number(let digits) = inner.shape else {
                return Term(shape: .prefix(isMinus ? .minus : .plus, inner), place: place)
            }
            guard isMinus else { return inner }
            let minus = UInt8(ascii: "-")
            let number = digits.first == minus ? Array(digits.dropFirst()) : [minus] + digits
            return Term(shape: .number(number), place: inner.place)
        default: return try self.continued(self.term())
        }
    }

    // MARK: Terms

    /// A term with the steps of a path behind it.
    private mutating func continued(_ root: Term) throws(StatementError) -> Term {
        var steps: [Term.Step] = []
        while true {
            if self.accept(.dot) {
                if self.isName {
                    steps.append(.name(self.name()))
                } else if self.token.kind == .star {
                    steps.append(.all(self.token.place))
                    self.advance()
                } else {
                    throw self.failure("Invalid path dot component")
                }
            } else if self.accept(.leftBracket) {
                if self.token.kind == .star {
                    steps.append(.all(self.token.place))
                    self.advance()
                } else {
                    steps.append(.element(try self.expression()))
                }
                try self.expect(.rightBracket, "RIGHT_BRACKET")
            } else {
                break
            }
        }
        return steps.isEmpty ? root : Term(shape: .path(root, steps), place: root.place)
    }

    /// A name with its path where nothing else may stand.
    mutating func simplePath() throws(StatementError) -> Term {
        let place = self.token.place
        guard self.isName else { throw self.failure("Expected identifier for simple path") }
        return try self.continued(Term(shape: .name(self.name()), place: place))
    }

    private mutating func term() throws(StatementError) -> Term {
        let token = self.token
        switch token.kind {
        case .name, .quotedName:
            let name = self.name()
            guard self.accept(.leftParenthesis) else {
                return Term(shape: .name(name), place: token.place)
            }
            return try self.call(token)
        case .function where self.token(1).kind == .leftParenthesis:
            self.advance()
            self.advance()
            return try self.call(token)
        case .text: return self.atom(.text(self.unquoted(token)))
        case .number: return self.atom(.number(Array(self.text[token.place])))
        case .null: return self.atom(.null)
        case .missing: return self.atom(.missing)
        case .true: return self.atom(.bool(true))
        case .false: return self.atom(.bool(false))
        case .ion: return self.atom(.ion)
        case .parameter:
            self.parameterCount += 1
            return self.atom(.parameter(self.parameterCount - 1))
        case .at where self.token(1).kind == .name || self.token(1).kind == .quotedName:
            self.advance()
            return Term(shape: .name(self.name()), place: token.place)
        case .leftParenthesis, .leftBracket, .leftAngles, .leftCurly: return try self.container()
        default:
            try self.enter()
            defer { self.depth -= 1 }
            return try self.wordTerm()
        }
    }

    private mutating func atom(_ shape: Term.Shape) -> Term {
        defer { self.advance() }
        return Term(shape: shape, place: self.token.place)
    }

    /// Terms between commas, the first of which must be there.
    private mutating func terms(
        until end: TokenKind,
        _ name: String
    ) throws(StatementError) -> [Term] {
        var terms: [Term] = []
        repeat { terms.append(try self.expression()) } while self.accept(.comma)
        try self.expect(end, name)
        return terms
    }

    private mutating func container() throws(StatementError) -> Term {
        let token = self.token
        self.advance()
        let shape: Term.Shape
        switch token.kind {
        case .leftParenthesis:
            let terms = try self.terms(until: .rightParenthesis, "RIGHT_PAREN")
            if terms.count == 1 { return terms[0] }
            shape = .list(terms)
        case .leftBracket:
            shape = .list(
                self.accept(.rightBracket)
                    ? [] : try self.terms(until: .rightBracket, "RIGHT_BRACKET")
            )
        case .leftAngles:
            shape = .bag(
                self.accept(.rightAngles)
                    ? [] : try self.terms(until: .rightAngles, "RIGHT_DOUBLE_ANGLE_BRACKET")
            )
        default:
            var members: [(key: Term, value: Term)] = []
            if !self.accept(.rightCurly) {
                repeat {
                    let key = try self.expression()
                    try self.expect(.colon, "COLON")
                    members.append((key, try self.expression()))
                } while self.accept(.comma)
                try self.expect(.rightCurly, "RIGHT_CURLY")
            }
            shape = .structure(members)
        }
        return Term(shape: shape, place: token.place)
    }

    private static let aggregates = ["count", "avg", "max", "min", "sum"].map { Array($0.utf8) }

    /// A call whose name and opening parenthesis are consumed.
    private mutating func call(_ token: Token) throws(StatementError) -> Term {
        try self.enter()
        defer { self.depth -= 1 }
        let name =
            token.kind == .quotedName ? self.unquoted(token) : self.word(token)
        if Self.aggregates.contains(name) {
            guard self.token.kind != .rightParenthesis else {
                throw self.failure("Aggregate functions are always unary")
            }
            if self.token.kind == .distinct || self.token.kind == .all { self.advance() }
            if self.accept(.star) {
                try self.expect(.rightParenthesis, "RIGHT_PAREN")
            } else {
                _ = try self.terms(until: .rightParenthesis, "RIGHT_PAREN")
            }
            return Term(shape: .foreign(name), place: token.place)
        }
        guard self.token.kind != .star else {
            throw self.failure("\(String(decoding: name, as: UTF8.self))(*) is not allowed")
        }
        let arguments =
            self.accept(.rightParenthesis)
            ? [] : try self.terms(until: .rightParenthesis, "RIGHT_PAREN")
        return Term(shape: .call(name, arguments), place: token.place)
    }
}

extension TypeName {
    private static let known = """
        missing null bool boolean smallint int int2 integer2 int4 integer4 int8 integer8 bigint \
        integer float real double decimal dec numeric timestamp date time char character varchar \
        string symbol clob blob struct tuple list sexp bag any
        """.split(separator: " ").map { Array($0.utf8) }

    static func isKnown(_ word: [UInt8]) -> Bool { Self.known.contains(word) }
}
