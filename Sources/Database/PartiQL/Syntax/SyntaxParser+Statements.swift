/// Terms that begin with a word of the grammar: statements above all.
extension SyntaxParser {
    mutating func wordTerm() throws(StatementError) -> Term {
        let place = self.token.place
        switch self.token.kind {
        case .select:
            self.advance()
            return Term(shape: .statement(.select(try self.selection())), place: place)
        case .from:
            self.advance()
            return Term(shape: .statement(try self.changeBehindSource()), place: place)
        case .update:
            self.advance()
            let target = try self.simplePath()
            return Term(shape: .statement(try self.change(.update, target)), place: place)
        case .delete:
            self.advance()
            guard self.accept(.from) else { throw self.failure("Expected FROM after DELETE") }
            let target = try self.simplePath()
            return Term(shape: .statement(try self.change(.delete, target)), place: place)
        case .insert where self.token(1).kind == .into:
            self.advance()
            self.advance()
            return Term(shape: .statement(try self.insertion()), place: place)
        case .set, .remove:
            _ = try self.changes()
            return Term(shape: .statement(.unsupported("DataManipulation")), place: place)
        case .create, .drop: return try self.definition()
        case .cast, .case, .substring, .trim, .extract, .date, .time, .values:
            return try self.foreignTerm()
        case .and, .or, .like, .is, .in, .between, .setOperator, .equal, .notEqual, .less,
            .lessOrEqual, .greater, .greaterOrEqual, .slash, .percent, .bars, .at:
            throw self.failure("Unexpected operator")
        case .function, .reserved, .where, .order, .group, .having, .limit, .offset, .distinct,
            .value, .insert, .into, .returning, .all, .modified, .new, .old, .table, .index, .on:
            throw self.failure("Unexpected keyword")
        default: throw self.failure("Unexpected term")
        }
    }

    // MARK: SELECT

    private mutating func selection() throws(StatementError) -> SelectClauses {
        var unsupported: (name: String, place: Range<Int>)?
        if self.token.kind == .distinct { unsupported = ("DISTINCT", self.token.place) }
        if self.token.kind == .distinct || self.token.kind == .all { self.advance() }
        var list: [Term]?
        var isAliased = false
        if self.token.kind == .value {
            unsupported = ("VALUE", self.token.place)
            self.advance()
            list = [try self.expression()]
        } else {
            list = try self.selectList(&isAliased)
        }
        guard self.accept(.from) else { throw self.failure("Expected FROM after SELECT list") }
        var clauses = SelectClauses(list: list, source: try self.expression(above: 6))
        clauses.unsupported = unsupported
        clauses.isAliased = isAliased
        try self.aliases(&clauses.isAliased)
        while self.accept(.comma) {
            clauses.isJoin = true
            _ = try self.expression(above: 6)
            try self.aliases(&clauses.isAliased)
        }
        if self.accept(.where) { clauses.condition = try self.expression(above: 6) }
        if self.accept(.order) { clauses.order = try self.order() }
        try self.foreignClauses(&clauses)
        return clauses
    }

    private static let wordsOfStatements: [TokenKind] = [
        .set, .remove, .update, .delete, .select, .from, .where,
    ]

    private mutating func selectList(_ isAliased: inout Bool) throws(StatementError) -> [Term]? {
        var list: [Term] = []
        var star: Range<Int>?
        repeat {
            if self.token.kind == .star {
                star = star ?? self.token.place
                self.advance()
                continue
            }
            guard !Self.wordsOfStatements.contains(self.token.kind) else {
                let word = String(decoding: self.word(self.token), as: UTF8.self)
                throw self.failure(
                    "Expected identifier or an expression but found unexpected keyword '\(word)' "
                        + "in a select list."
                )
            }
            list.append(try self.expression())
            try self.alias(&isAliased)
        } while self.accept(.comma)
        guard let star else { return list }
        guard list.isEmpty else {
            throw .malformed(
                "Other expressions may not be present in the select list when '*' is used without "
                    + "dot notation.",
                at: star
            )
        }
        return nil
    }

    /// `AS name`, or the name alone.
    private mutating func alias(_ isAliased: inout Bool) throws(StatementError) {
        let isNamed = self.accept(.as)
        guard isNamed || self.isName else { return }
        guard self.isName else { throw self.failure("Expected identifier for AS-alias") }
        self.lastAlias = self.token.place
        _ = self.name()
        isAliased = true
    }

    /// What a source may be called, with `AT` and `BY` as well.
    private mutating func aliases(_ isAliased: inout Bool) throws(StatementError) {
        try self.alias(&isAliased)
        for (kind, word) in [(TokenKind.atWord, "AT"), (.by, "BY")] where self.accept(kind) {
            guard self.isName else { throw self.failure("Expected identifier for \(word)-alias") }
            _ = self.name()
            isAliased = true
        }
    }

    private mutating func order() throws(StatementError) -> [(term: Term, isDescending: Bool)] {
        try self.expect(.by, "BY")
        var order: [(term: Term, isDescending: Bool)] = []
        repeat {
            let term = try self.expression()
            let isDescending = self.token.kind == .descending
            if isDescending || self.token.kind == .ascending { self.advance() }
            order.append((term, isDescending))
        } while self.accept(.comma)
        return order
    }

    /// `GROUP BY`, `HAVING`, `LIMIT` and `OFFSET`, which the service does not have.
    private mutating func foreignClauses(
        _ clauses: inout SelectClauses
    ) throws(StatementError) {
        let all: [(TokenKind, String)] = [
            (.group, "GROUP BY"), (.having, "HAVING"), (.limit, "LIMIT"), (.offset, "OFFSET"),
        ]
        for (kind, name) in all where self.accept(kind) {
            if kind == .group { try self.expect(.by, "BY") }
            let place = self.token.place
            repeat { _ = try self.expression(above: 6) } while kind == .group && self.accept(.comma)
            clauses.unsupported = clauses.unsupported ?? (name, place)
        }
    }

    // MARK: Changes

    /// `INSERT INTO`, whose words are consumed.
    private mutating func insertion() throws(StatementError) -> Clauses {
        var clauses = ChangeClauses(kind: .insert, target: try self.simplePath())
        guard self.accept(.value) else {
            _ = try self.expression()
            return .change(clauses)
        }
        clauses.item = try self.expression()
        clauses.returning = try self.returning()
        return .change(clauses)
    }

    /// An UPDATE or DELETE behind its table's name.
    private mutating func change(
        _ kind: ChangeClauses.Kind,
        _ target: Term
    ) throws(StatementError) -> Clauses {
        var clauses = ChangeClauses(kind: kind, target: target)
        try self.aliases(&clauses.isAliased)
        if kind == .update { clauses.changes = try self.changes() }
        if self.accept(.where) { clauses.condition = try self.expression() }
        clauses.returning = try self.returning()
        return .change(clauses)
    }

    /// `FROM table WHERE condition SET …`: an UPDATE the other way round.
    private mutating func changeBehindSource() throws(StatementError) -> Clauses {
        var clauses = ChangeClauses(kind: .update, target: try self.expression())
        try self.aliases(&clauses.isAliased)
        if self.accept(.where) { clauses.condition = try self.expression() }
        clauses.changes = try self.changes()
        clauses.returning = try self.returning()
        return .change(clauses)
    }

    private mutating func changes() throws(StatementError) -> [ChangeClauses.Change] {
        var changes: [ChangeClauses.Change] = []
        while true {
            if self.accept(.set) {
                repeat {
                    let path = try self.simplePath()
                    try self.expect(.equal, "'='")
                    changes.append(.set(path: path, value: try self.expression()))
                } while self.accept(.comma)
            } else if self.accept(.remove) {
                changes.append(.remove(path: try self.simplePath()))
            } else if changes.isEmpty {
                throw self.failure("Expected data manipulation")
            } else {
                return changes
            }
        }
    }

    private mutating func returning() throws(StatementError) -> Returning? {
        guard self.accept(.returning) else { return nil }
        let first = self.token.kind
        let second = self.token(1).kind
        guard first == .all || first == .modified, second == .old || second == .new else {
            throw self.failure(
                "Expected ( MODIFIED | ALL ) ( NEW | OLD ) in each returning element."
            )
        }
        self.advance()
        self.advance()
        guard self.accept(.star) else {
            throw self.failure("Only * may follow ALL or MODIFIED, OLD or NEW")
        }
        switch (first, second) {
        case (.all, .old): return .allOld
        case (.all, _): return .allNew
        case (_, .old): return .modifiedOld
        default: return .modifiedNew
        }
    }

    // MARK: What the service does not have

    private mutating func definition() throws(StatementError) -> Term {
        let place = self.token.place
        let isCreating = self.token.kind == .create
        self.advance()
        let verb = isCreating ? "Create" : "Drop"
        let isTable = self.token.kind == .table
        guard isTable || self.token.kind == .index else {
            throw self.failure("Unexpected token following \(verb.uppercased())")
        }
        self.advance()
        if isTable || !isCreating {
            guard self.isName else { throw self.failure("Expected identifier!") }
            _ = self.name()
        }
        if !isTable {
            try self.expect(.on, "ON")
            guard self.isName else { throw self.failure("Expected identifier!") }
            _ = self.name()
            if isCreating {
                try self.expect(.leftParenthesis, "parenthesis for keys")
                repeat { _ = try self.simplePath() } while self.accept(.comma)
                try self.expect(.rightParenthesis, "RIGHT_PAREN")
            }
        }
        let name = verb + (isTable ? "Table" : "Index")
        return Term(shape: .statement(.unsupported(name)), place: place)
    }

    /// Functions with a grammar of their own; what is in their parentheses does not matter.
    private mutating func foreignTerm() throws(StatementError) -> Term {
        let token = self.token
        self.advance()
        switch token.kind {
        case .case: try self.cases()
        case .date, .time:
            let kind = token.kind == .date ? "date" : "time"
            guard self.accept(.text) else {
                throw self.failure(
                    "Expected \(kind) string followed by the keyword \(kind.uppercased()), "
                        + "found SYMBOL"
                )
            }
        default:
            guard self.accept(.leftParenthesis) else {
                throw self.failure(
                    token.kind == .cast
                        ? "Missing left parenthesis after cast"
                        : token.kind == .values
                            ? "Expected LEFT_PAREN for row value constructor"
                            : "Expected LEFT_PAREN"
                )
            }
            var depth = 1
            while depth > 0 {
                if self.token.kind == .end { throw self.failure("Expected RIGHT_PAREN") }
                if self.token.kind == .leftParenthesis { depth += 1 }
                if self.token.kind == .rightParenthesis { depth -= 1 }
                self.advance()
            }
        }
        return Term(shape: .foreign(self.word(token)), place: token.place)
    }

    /// `CASE [value] WHEN … THEN … [ELSE …] END` behind its first word.
    private mutating func cases() throws(StatementError) {
        func isNext(_ word: String) -> Bool { self.word(self.token).elementsEqual(word.utf8) }
        if !isNext("when") { _ = try self.expression() }
        guard isNext("when") else { throw self.failure("Expected a WHEN clause in CASE") }
        while isNext("when") {
            self.advance()
            _ = try self.expression()
            guard isNext("then") else { throw self.failure("Expected THEN keyword") }
            self.advance()
            _ = try self.expression()
        }
        if isNext("else") {
            self.advance()
            _ = try self.expression()
        }
        guard isNext("end") else { throw self.failure("Expected END keyword") }
        self.advance()
    }
}
