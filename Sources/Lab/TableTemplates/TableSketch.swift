public import CommandKit
import JSON
import UserText

/// An on-demand table that is defined only by its name and its key.
public struct TableSketch: Equatable, Sendable {
    public let name: String
    /// The partition key, and then the sort key if there is one.
    private let keys: [Key]

    private struct Key: Equatable {
        var name: String
        var type: String

        /// Parses `id`, or `at:N` with a type; any other colon belongs to the name.
        init(_ text: String) throws(UsageError) {
            let parts = text.split(separator: ":", omittingEmptySubsequences: false)
            let suffix = parts.count > 1 ? String(parts[parts.count - 1]) : ""
            let hasType = ["S", "N", "B"].contains(suffix)
            (self.name, self.type) = hasType ? (String(text.dropLast(2)), suffix) : (text, "S")
            // A name such as `id:number` or `pk,sk` is far more often a mistake than an attribute.
            guard (1...255).contains(self.name.utf8.count),
                hasType || !text.contains(where: ":,".contains)
            else {
                throw UsageError(
                    "\"\(TextEscaper.escapeForTerminal(text))\" is not a key",
                    hint: "Write one attribute: id for a string, id:N for a number, or id:B."
                )
            }
        }
    }

    public init(name: String, key: String, sort: String?) throws(UsageError) {
        let isValid = name.utf8.allSatisfy {
            let character = Character(Unicode.Scalar($0))
            return $0 < 128
                && (character.isLetter || character.isNumber || "_-.".contains(character))
        }
        guard isValid, (3...255).contains(name.utf8.count) else {
            throw UsageError(
                "\"\(TextEscaper.escapeForTerminal(name))\" is not a table name",
                hint: "Use 3 to 255 letters, digits, _, - and dots."
            )
        }
        self.name = name
        self.keys = try ([key] + (sort.map { [$0] } ?? [])).map(Key.init)
        guard self.keys.count == 1 || self.keys[0].name != self.keys[1].name else {
            throw UsageError(
                "the partition key and the sort key of \(name) are the same attribute",
                hint: "Omit the sort key, or name another attribute."
            )
        }
    }

    /// The table as a file with the input of `create-table`.
    var stack: CloudFormationStack {
        let schema = zip(self.keys, ["HASH", "RANGE"]).map { key, role -> JSONValue in
            ["AttributeName": .string(key.name), "KeyType": .string(role)]
        }
        let definitions = self.keys.map { key -> JSONValue in
            ["AttributeName": .string(key.name), "AttributeType": .string(key.type)]
        }
        let request: JSONValue = [
            "TableName": .string(self.name), "BillingMode": "PAY_PER_REQUEST",
            "KeySchema": .array(schema), "AttributeDefinitions": .array(definitions),
        ]
        return CloudFormationStack(path: self.name, name: self.name, content: request.serialized())
    }
}
