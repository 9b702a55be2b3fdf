/// The part of Terraform's language that connects resources; all else is `unsupported`.
indirect enum TerraformExpression {
    case text(String)
    case name(String)
    /// An attribute or an element.
    case member(TerraformExpression, TerraformExpression)
    case template([TerraformExpression])
    case list([TerraformExpression])
    case object([(key: TerraformExpression, value: TerraformExpression)])
    /// A function or an operator.
    case call(String, [TerraformExpression])
    case loop(Loop)
    case unsupported

    /// A `for` expression, or a splat.
    struct Loop {
        /// The name of the element in a splat.
        static let splat = "*"

        /// The element's name, after that of its key if there is one.
        var names: [String]
        var collection: TerraformExpression
        /// The key of each result, if the results form an object.
        var key: TerraformExpression?
        var value: TerraformExpression
        var condition = TerraformExpression.name("true")
    }
}

/// Finds the attributes in a `.tf` file, which Terraform has already validated.
struct TerraformParser {
    private let bytes: [UInt8]
    private var offset = 0
    private var depth = 0
    /// The attributes, by the types and labels of their blocks and their own name.
    ///
    /// Each is also under a path in which its innermost block has its ordinal, such as `#0`.
    private var attributes: [[String]: TerraformExpression] = [:]
    private var blockCounts: [[String]: Int] = [:]

    private static let depthMax = 32
    /// The binary operators, from the lowest precedence to the highest.
    private static let operators = [
        ["||"], ["&&"], ["==", "!="], ["<=", ">=", "<", ">"], ["+", "-"], ["*", "/", "%"],
    ]

    static func parseAttributes(in bytes: [UInt8]) -> [[String]: TerraformExpression] {
        var parser = TerraformParser(bytes: bytes)
        parser.parseBody(path: [])
        return parser.depth > self.depthMax ? [:] : parser.attributes
    }

    /// Parses the text of a heredoc, or a file for `templatefile`.
    static func parseTemplate(_ bytes: [UInt8]) -> TerraformExpression {
        var parser = TerraformParser(bytes: bytes)
        let template = parser.parseText(isQuoted: false)
        return parser.depth > self.depthMax ? .unsupported : template
    }

    private init(bytes: [UInt8]) { self.bytes = bytes }

    // MARK: Characters

    private var next: UInt8? {
        self.offset < self.bytes.count && self.depth <= Self.depthMax
            ? self.bytes[self.offset] : nil
    }

    private func isNext(oneOf characters: String) -> Bool {
        self.next.map(characters.utf8.contains) ?? false
    }

    private mutating func take(_ text: String) -> Bool {
        guard self.next != nil, self.bytes[self.offset...].starts(with: text.utf8) else {
            return false
        }
        self.offset += text.utf8.count
        return true
    }

    private mutating func take(while isIncluded: (UInt8) -> Bool) -> String {
        let start = self.offset
        while let byte = self.next, isIncluded(byte) { self.offset += 1 }
        return String(decoding: self.bytes[start..<self.offset], as: UTF8.self)
    }

    private mutating func takeWord() -> String {
        self.take {
            let character = Character(UnicodeScalar($0))
            return $0 > 127 || character.isLetter || character.isNumber || "_-".contains(character)
        }
    }

    private mutating func skipSpace(andLines: Bool) {
        while self.next != nil {
            if self.take("#") || self.take("//") {
                _ = self.take { $0 != 10 }
            } else if self.take("/*") {
                while self.next != nil, !self.take("*/") { self.offset += 1 }
            } else if self.isNext(oneOf: andLines ? " \t\r\n" : " \t\r") {
                self.offset += 1
            } else {
                return
            }
        }
    }

    /// Ends one level of nesting; a file that was too deep stays so, which stops the parser.
    private mutating func leave() { if self.depth <= Self.depthMax { self.depth -= 1 } }

    // MARK: Blocks

    private mutating func parseBody(path: [String]) {
        self.depth += 1
        defer { self.leave() }
        let ordinal = self.blockCounts[path] ?? 0
        self.blockCounts[path] = ordinal + 1
        var words: [String] = []
        while true {
            self.skipSpace(andLines: true)
            guard self.next != nil, !self.take("}") else { return }
            if self.take("=") {
                // Repeated blocks have one path, so their attributes are ambiguous.
                let (key, value) = (path + words, self.parseExpression(spansLines: false))
                self.attributes[key] = self.attributes[key] == nil ? value : .unsupported
                self.attributes[path + ["#\(ordinal)"] + words] = value
                words = []
            } else if self.take("{") {
                let isContent = words == ["content"]
                let labels = words.dropFirst(words.first == "dynamic" ? 1 : 0)
                self.parseBody(path: isContent ? path : path + labels.prefix(3))
                words = []
            } else {
                let word = self.takeWord()
                if word.isEmpty { self.offset += 1 } else { words.append(word) }
            }
        }
    }

    // MARK: Expressions

    /// Consumes everything up to a comma, a closing bracket or the end of the line.
    private mutating func parseExpression(spansLines: Bool) -> TerraformExpression {
        self.depth += 1
        defer { self.leave() }
        var result = self.parseConditional(spansLines: spansLines)
        while self.next != nil, !self.isNext(oneOf: ",)]}\n") {
            let start = self.offset
            _ = self.parseTerm(spansLines: spansLines)
            if self.offset == start { self.offset += 1 }
            result = .unsupported
        }
        return result
    }

    private mutating func parseConditional(spansLines: Bool) -> TerraformExpression {
        let condition = self.parseOperation(level: 0, spansLines: spansLines)
        guard self.take("?") else { return condition }
        self.depth += 1
        defer { self.leave() }
        let first = self.parseConditional(spansLines: spansLines)
        guard self.take(":") else { return .unsupported }
        return .call("?", [condition, first, self.parseConditional(spansLines: spansLines)])
    }

    private mutating func parseOperation(level: Int, spansLines: Bool) -> TerraformExpression {
        guard level < Self.operators.count else {
            self.skipSpace(andLines: spansLines)
            let isNegated = self.take("!")
            let term = self.parseTerm(spansLines: spansLines)
            return isNegated ? .call("!", [term]) : term
        }
        var result = self.parseOperation(level: level + 1, spansLines: spansLines)
        for _ in 0..<Self.depthMax {
            guard let sign = Self.operators[level].first(where: { self.take($0) }) else { break }
            let right = self.parseOperation(level: level + 1, spansLines: spansLines)
            result = .call(sign, [result, right])
        }
        return result
    }

    private mutating func parseTerm(spansLines: Bool) -> TerraformExpression {
        self.skipSpace(andLines: spansLines)
        var term = self.parseOperand()
        var splatted: TerraformExpression?
        for _ in 0..<Self.depthMax {
            if splatted == nil, self.take("[*]") {
                (splatted, term) = (term, .name(TerraformExpression.Loop.splat))
            } else if self.take(".") {
                let word = self.takeWord()
                term = word.isEmpty ? .unsupported : .member(term, .text(word))
            } else if self.take("[") {
                term = .member(term, self.parseElements().first ?? .unsupported)
            } else {
                break
            }
        }
        self.skipSpace(andLines: spansLines)
        guard let splatted else { return term }
        let names = [TerraformExpression.Loop.splat]
        return .loop(.init(names: names, collection: splatted, value: term))
    }

    private mutating func parseOperand() -> TerraformExpression {
        if self.take("\"") { return self.parseText(isQuoted: true) }
        if self.take("<<") { return self.parseHeredoc() }
        if self.take("(") { return self.parseElements().first ?? .unsupported }
        if self.take("[") { return self.parseLoop() ?? .list(self.parseElements()) }
        if self.take("{") { return self.parseLoop() ?? self.parseObject() }
        let word = self.takeWord()
        guard let first = word.first else { return .unsupported }
        if first.isNumber || first == "-" {
            let fraction = self.take(".") ? "." + self.takeWord() : ""
            let isPlain =
                Int(word) != nil && !fraction.hasSuffix("0")
                && fraction.dropFirst().allSatisfy(\.isNumber)
            return isPlain ? .name(word + fraction) : .unsupported
        }
        return self.take("(") ? .call(word, self.parseElements()) : .name(word)
    }

    /// Parses a `for` expression and its closing bracket, if one is next.
    private mutating func parseLoop() -> TerraformExpression? {
        self.skipSpace(andLines: true)
        guard self.take("for ") else { return nil }
        self.depth += 1
        defer { self.leave() }
        var names: [String] = []
        repeat {
            self.skipSpace(andLines: true)
            names.append(self.takeWord())
            self.skipSpace(andLines: true)
        } while self.take(",")
        let collection = self.take("in") ? self.parseConditional(spansLines: true) : .unsupported
        let value = self.take(":") ? self.parseConditional(spansLines: true) : .unsupported
        var loop = TerraformExpression.Loop(names: names, collection: collection, value: value)
        if self.take("=>") {
            (loop.key, loop.value) = (value, self.parseConditional(spansLines: true))
        }
        if self.take("if") { loop.condition = self.parseConditional(spansLines: true) }
        return self.parseElements().isEmpty ? .loop(loop) : .unsupported
    }

    /// Parses expressions up to a closing bracket, and consumes that.
    private mutating func parseElements() -> [TerraformExpression] {
        var elements: [TerraformExpression] = []
        while true {
            self.skipSpace(andLines: true)
            guard self.next != nil else { return [.unsupported] }
            if self.take(")") || self.take("]") || self.take("}") { return elements }
            if !self.take(",") { elements.append(self.parseExpression(spansLines: true)) }
        }
    }

    private mutating func parseObject() -> TerraformExpression {
        self.depth += 1
        defer { self.leave() }
        var members: [(key: TerraformExpression, value: TerraformExpression)] = []
        while true {
            self.skipSpace(andLines: true)
            if self.take("}") { return .object(members) }
            if self.take(",") { continue }
            let isComputed = self.isNext(oneOf: "(")
            var key = self.parseTerm(spansLines: false)
            if !isComputed, case .name(let word) = key { key = .text(word) }
            guard self.take("=") || self.take(":") else {
                _ = self.parseElements()
                return .unsupported
            }
            members.append((key, self.parseExpression(spansLines: false)))
        }
    }

    private mutating func parseHeredoc() -> TerraformExpression {
        let isIndented = self.take("-")
        let end = self.takeWord()
        _ = self.take { $0 != 10 }
        var lines: [String] = []
        while self.take("\n") {
            let line = self.take { $0 != 10 }
            if line[...].trimmed == end { break }
            lines.append(line)
        }
        let indents = lines.filter { !$0[...].trimmed.isEmpty }.map {
            $0.prefix(while: \.isWhitespace).count
        }
        let indent = isIndented ? indents.min() ?? 0 : 0
        var parser = TerraformParser(bytes: lines.flatMap { ($0.dropFirst(indent) + "\n").utf8 })
        parser.depth = self.depth + 1
        let template = parser.parseText(isQuoted: false)
        return parser.depth > Self.depthMax ? .unsupported : template
    }

    private mutating func parseText(isQuoted: Bool) -> TerraformExpression {
        var (parts, run) = ([TerraformExpression](), [UInt8]())
        func endRun() {
            if !run.isEmpty { parts.append(.text(String(decoding: run, as: UTF8.self))) }
            run = []
        }
        while let byte = self.next, !(isQuoted && self.take("\"")) {
            if self.take("$${") || self.take("%%{") {
                run += [byte, UInt8(ascii: "{")]
            } else if self.take("${") || self.take("%{") {
                endRun()
                let inner = self.parseElements()
                parts.append(byte == UInt8(ascii: "$") ? inner.first ?? .unsupported : .unsupported)
            } else if isQuoted, self.take("\\") {
                let escapes: [(String, UInt8)] = [
                    ("n", 10), ("r", 13), ("t", 9), ("\"", 34), ("\\", 92),
                ]
                if let escape = escapes.first(where: { self.take($0.0) }) {
                    run.append(escape.1)
                } else {
                    parts.append(.unsupported)
                }
            } else {
                run.append(byte)
                self.offset += 1
            }
        }
        endRun()
        return parts.count == 1 ? parts[0] : .template(parts)
    }
}
