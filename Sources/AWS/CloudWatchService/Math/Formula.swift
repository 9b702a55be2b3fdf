/// An expression of metric math, parsed.
indirect enum Formula: Equatable, Sendable {
    enum Operator: String, Sendable {
        case or = "OR", and = "AND"
        case equal = "==", unequal = "!=", atMost = "<=", atLeast = ">=", below = "<", above = ">"
        case plus = "+", minus = "-", times = "*", over = "/", power = "^"
    }

    case number(Double)
    /// A quotation, or a keyword such as `REPEAT`.
    case text(String)
    case reference(String)
    case list([Formula])
    case call(MathFunction, [Formula])
    /// Operands of one precedence, from left to right; one operator fewer.
    case chain([Formula], [Operator])

    /// The weakest first.
    private static let levels: [[Operator]] = [
        [.or], [.and], [.equal, .unequal, .atMost, .atLeast, .below, .above], [.plus, .minus],
        [.times, .over],
    ]

    init(_ text: String) throws(MathError) {
        var tokens = try Tokens(text, inWords: "_.")
        self = try Self.chain(level: 0, &tokens)
        try tokens.expectEnd()
    }

    /// Itself and all that is within it.
    var parts: [Formula] {
        switch self {
        case .number, .text, .reference: [self]
        case .list(let inner), .call(_, let inner), .chain(let inner, _):
            [self] + inner.flatMap(\.parts)
        }
    }

    var references: [String] {
        self.parts.compactMap { if case .reference(let id) = $0 { id } else { nil } }
    }

    var searches: Bool {
        self.parts.contains { if case .call(.search, _) = $0 { true } else { false } }
    }

    private static func chain(level: Int, _ tokens: inout Tokens) throws(MathError) -> Formula {
        guard level < self.levels.count else { return try self.signed(&tokens) }
        var operands = [try self.chain(level: level + 1, &tokens)]
        var operators: [Operator] = []
        while let found = self.levels[level].first(where: { self.take($0, &tokens) }) {
            operators.append(found)
            operands.append(try self.chain(level: level + 1, &tokens))
        }
        return operators.isEmpty ? operands[0] : .chain(operands, operators)
    }

    private static func take(_ sign: Operator, _ tokens: inout Tokens) -> Bool {
        tokens.take(sign.rawValue) || sign == .and && tokens.take("&&")
            || sign == .or && tokens.take("||")
    }

    private static func signed(_ tokens: inout Tokens) throws(MathError) -> Formula {
        if tokens.take("-") {
            return .chain([.number(0), try tokens.nested(self.signed)], [.minus])
        }
        let base = try tokens.nested(self.operand)
        guard tokens.take("^") else { return base }
        return .chain([base, try tokens.nested(self.signed)], [.power])
    }

    private static func operand(_ tokens: inout Tokens) throws(MathError) -> Formula {
        if tokens.take("[") { return .list(try self.elements(until: "]", &tokens)) }
        if tokens.take("(") {
            let inner = try self.chain(level: 0, &tokens)
            try tokens.expect(")")
            return inner
        }
        guard case .word(let word) = tokens.first else { return .text(try tokens.name()) }
        _ = tokens.next()
        if word.first?.isLetter == false {
            guard let number = Double(word), number.isFinite else {
                throw MathError("Invalid syntax at '\(word)'")
            }
            return .number(number)
        }
        if word == "SELECT" { throw MathError("Atoll does not support Metrics Insights queries") }
        guard tokens.take("(") else {
            return word.first?.isLowercase == true ? .reference(word) : .text(word)
        }
        guard let function = MathFunction(rawValue: word) else {
            let known = MathFunction.allCases.map(\.rawValue).joined(separator: ", ")
            throw MathError("Atoll has no function \(word); it has \(known)")
        }
        let arguments = try self.elements(until: ")", &tokens)
        guard function.arity.contains(arguments.count) else {
            throw MathError("Invalid number of arguments for \(word)")
        }
        return .call(function, arguments)
    }

    private static func elements(until end: String, _ tokens: inout Tokens) throws(MathError)
        -> [Formula]
    {
        var elements: [Formula] = []
        while !tokens.take(end) {
            if !elements.isEmpty { try tokens.expect(",") }
            elements.append(try self.chain(level: 0, &tokens))
        }
        return elements
    }
}

/// The functions of metric math that are here.
enum MathFunction: String, CaseIterable, Sendable {
    case abs = "ABS", average = "AVG", ceiling = "CEIL", datapointCount = "DATAPOINT_COUNT"
    case difference = "DIFF", fill = "FILL", floor = "FLOOR", choice = "IF", maximum = "MAX"
    case metricCount = "METRIC_COUNT", metrics = "METRICS", minimum = "MIN", period = "PERIOD"
    case rate = "RATE", removeEmpty = "REMOVE_EMPTY", runningSum = "RUNNING_SUM", search = "SEARCH"
    case deviation = "STDDEV", sum = "SUM", timeSeries = "TIME_SERIES"

    var arity: ClosedRange<Int> {
        switch self {
        case .metrics: 0...1
        case .fill: 2...2
        case .choice, .search: 2...3
        default: 1...1
        }
    }
}
