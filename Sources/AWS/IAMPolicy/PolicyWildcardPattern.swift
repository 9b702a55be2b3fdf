/// A pattern in which `*` matches any run of characters and `?` matches one.
///
/// Wildcards are tokens outside the byte range, so an asterisk from a variable or an escape is
/// literal.
struct PolicyWildcardPattern: Sendable {
    typealias Token = UInt16
    typealias Bytes = UnsafeBufferPointer<UInt8>

    static let anyRun: Token = 256
    static let anyCharacter: Token = 257
    static let colon: Token = 0x3A
    /// The number of colons before an ARN's resource, which may contain further colons.
    static let arnColons = 5

    var tokens: [Token] = []

    static func patternToken(of byte: UInt8) -> Token {
        switch byte {
        case UInt8(ascii: "*"): Self.anyRun
        case UInt8(ascii: "?"): Self.anyCharacter
        default: Token(byte)
        }
    }

    var text: String {
        let bytes = self.tokens.map { token in
            UInt8(exactly: token) ?? UInt8(ascii: token == Self.anyRun ? "*" : "?")
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    mutating func append(literal text: String) {
        text.withBytes { self.tokens.append(contentsOf: $0.lazy.map { Token($0) }) }
    }

    func matches(_ text: Bytes, lowercasing: Bool = false, _ budget: inout PolicyEvaluationBudget)
        -> Bool
    {
        self.matchesTokens(
            in: self.tokens.indices,
            against: text,
            lowercasing: lowercasing,
            budget: &budget
        )
    }

    /// Matches each of an ARN's six parts separately, so that no wildcard spans two parts.
    ///
    /// If a pattern has fewer parts and ends in `*`, its last part matches the remainder.
    func matches(arn text: Bytes, _ budget: inout PolicyEvaluationBudget) -> Bool {
        guard !budget.isOverdrawn else { return false }
        // Charge for scanning for colons.
        budget.spend(self.tokens.count + text.count)
        var start = 0
        var rest = text
        for _ in 0..<Self.arnColons {
            var end = start
            while end < self.tokens.count, self.tokens[end] != Self.colon { end += 1 }
            guard end < self.tokens.count else {
                return self.tokens.last == Self.anyRun
                    && self.matchesTokens(in: start..<end, against: rest, budget: &budget)
            }
            guard let colon = rest.firstIndex(of: UInt8(ascii: ":")),
                self.matchesTokens(
                    in: start..<end,
                    against: Bytes(rebasing: rest[..<colon]),
                    budget: &budget
                )
            else { return false }
            start = end + 1
            rest = Bytes(rebasing: rest[(colon + 1)...])
        }
        return self.matchesTokens(in: start..<self.tokens.count, against: rest, budget: &budget)
    }

    /// Matches a token range in at most tokens × bytes steps.
    ///
    /// It backtracks only to the latest `*`, which can absorb anything that an earlier one could.
    private func matchesTokens(
        in range: Range<Int>,
        against text: Bytes,
        lowercasing: Bool = false,
        budget: inout PolicyEvaluationBudget
    ) -> Bool {
        let left = budget.remaining
        var steps = PolicyEvaluationBudget.comparison
        defer { budget.spend(steps) }
        var next = range.lowerBound
        var offset = 0
        var retry: (next: Int, offset: Int)?
        while offset < text.count {
            steps += 1
            guard steps <= left else { return false }
            let token = next < range.upperBound ? self.tokens[next] : Token.max
            if token == Token(lowercasing ? text[offset].lowercased : text[offset]) {
                next += 1
                offset += 1
            } else if token == Self.anyRun {
                next += 1
                if next == range.upperBound { return true }
                retry = (next, offset)
            } else if token == Self.anyCharacter {
                next += 1
                offset = Self.endOfCharacter(at: offset, in: text)
            } else {
                guard let last = retry else { return false }
                next = last.next
                offset = Self.endOfCharacter(at: last.offset, in: text)
                retry = (next, offset)
            }
        }
        while next < range.upperBound, self.tokens[next] == Self.anyRun, steps <= left {
            next += 1
            steps += 1
        }
        return next == range.upperBound
    }

    private static func endOfCharacter(at offset: Int, in text: Bytes) -> Int {
        var end = offset + 1
        while end < text.count, UTF8.isContinuation(text[end]) { end += 1 }
        return end
    }
}
