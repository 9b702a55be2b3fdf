import DynamoAPI
import Expressions
import JSON

/// The text of a PartiQL statement in a demo file, split into words, quoted text and the rest.
struct StatementText {
    private var tokens: [Substring] = []

    init(_ text: String) {
        var rest = text[...]
        while let first = rest.first {
            var length = 1
            if "'\"".contains(first) {
                length = min(rest.count, rest.dropFirst().prefix { $0 != first }.count + 2)
            } else if first == "$" || Self.isInWord(first) {
                length += rest.dropFirst().prefix(while: Self.isInWord).count
            }
            self.tokens.append(rest.prefix(length))
            rest = rest.dropFirst(length)
        }
    }

    private static func isInWord(_ character: Character) -> Bool {
        character.isLetter || character.isNumber || character == "_"
    }

    /// The name in each `$name`.
    var parameterNames: [String] {
        self.tokens.filter { $0.first == "$" }.map { String($0.dropFirst()) }
    }

    /// The statement with `?` for each `$name`, so that a value never becomes PartiQL.
    var statement: String { self.tokens.map { $0.first == "$" ? "?" : $0 }.joined() }

    /// Replaces the name that follows FROM, INTO or UPDATE.
    func renamingTable(_ replace: (String) -> String) -> StatementText {
        var (renamed, previous) = (self, "")
        for (index, token) in self.tokens.enumerated() where token.first?.isWhitespace == false {
            if ["FROM", "INTO", "UPDATE"].contains(previous) {
                renamed.tokens[index] = "\"\(replace(String(token.filter { $0 != "\"" })))\""
            }
            previous = token.uppercased()
        }
        return renamed
    }

    /// Parses the statement as DynamoDB would, with a number for each parameter.
    func parse() throws(ServiceError) -> Statement {
        var body: JSONValue = ["Statement": .string(self.statement)]
        let names = self.parameterNames
        if !names.isEmpty { body["Parameters"] = .array(names.map { _ in ["N": "0"] }) }
        switch try DynamoAPI.Operation("ExecuteStatement", body) {
        case .statement(.one(let request)): return request.statement
        case .statement(.point(let point)): return try point.parseAsStatementRequest().statement
        default: preconditionFailure("ExecuteStatement has one statement")
        }
    }

    /// Returns the words without whose quotes the statement does not parse.
    ///
    /// DynamoDB's own message for a reserved word does not name it.
    func findReservedWords(among names: [String]) -> [String] {
        let words = Set(self.tokens.filter { $0.first?.isLetter == true }.map(String.init))
        let known = words.filter(names.contains).sorted()
        let parses = { (quoted: [String]) in
            var text = self
            text.tokens = self.tokens.map { quoted.contains(String($0)) ? "\"\($0)\"" : $0 }
            return (try? text.parse()) != nil
        }
        // Each attempt parses the whole statement, so a long one tries only some of its words.
        let candidates = [known] + words.sorted().prefix(40).map { known + [$0] }
        guard let quoted = candidates.first(where: parses) else { return [] }
        return quoted.filter { word in !parses(quoted.filter { $0 != word }) }
    }
}

extension DynamoAPI.Operation {
    /// Decodes and validates a request as a node does.
    init(_ name: String, _ body: JSONValue) throws(ServiceError) {
        let target = Array("DynamoDB_20120810.\(name)".utf8)
        let bytes = target + body.serialized()
        self = try OperationDecoder.decode(
            target: target.indices,
            body: target.count..<bytes.count,
            in: bytes
        )
    }
}

extension JSONValue {
    init(encoded bytes: [UInt8]) {
        guard let value = try? JSONValue(parsing: bytes) else {
            preconditionFailure("the core encodes valid JSON")
        }
        self = value
    }
}
