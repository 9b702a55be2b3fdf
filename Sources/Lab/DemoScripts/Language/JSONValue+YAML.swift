import JSON
import YAML

extension JSONValue {
    /// Converts YAML, in which a number or a boolean without quotes is not a string.
    init(_ node: YAMLNode) {
        switch node.content {
        case .scalar(let text):
            self = (node.isQuoted ? nil : Self.literal(text)) ?? .string(text)
        case .sequence(let nodes): self = .array(nodes.map(JSONValue.init))
        case .mapping(let entries):
            self = .object(entries.map { .init($0.key, JSONValue($0.value)) })
        }
    }

    private static func literal(_ text: String) -> JSONValue? {
        let value = try? JSONValue(parsing: Array(text.utf8))
        return value?.numberText != nil || value?.bool != nil ? value : nil
    }

    /// The value as one line of YAML, with quotes around all text but simple words.
    var flowYAML: String {
        if let elements = self.array {
            return "[" + elements.map(\.flowYAML).joined(separator: ", ") + "]"
        }
        if let members = self.members {
            let pairs = members.map {
                "\(JSONValue.string($0.name).flowYAML): \($0.value.flowYAML)"
            }
            return "{" + pairs.joined(separator: ", ") + "}"
        }
        if let text = self.string, Self.isSimpleWord(text) { return text }
        return String(decoding: self.serialized(), as: UTF8.self)
    }

    private static func isSimpleWord(_ text: String) -> Bool {
        let isAlphanumeric = { (one: Character) in one.isASCII && (one.isLetter || one.isNumber) }
        return text.first.map(isAlphanumeric) == true && self.literal(text) == nil
            && text.lowercased() != "null"
            && text.allSatisfy { isAlphanumeric($0) || "-./".contains($0) }
    }

    /// Replaces each string, given the name of the member that has it or its list.
    func mappingStrings(
        under name: String = "",
        _ replace: (_ name: String, _ text: String) -> JSONValue
    ) -> JSONValue {
        if let text = self.string { return replace(name, text) }
        if let elements = self.array {
            return .array(elements.map { $0.mappingStrings(under: name, replace) })
        }
        guard let members = self.members else { return self }
        return .object(
            members.map { .init($0.name, $0.value.mappingStrings(under: $0.name, replace)) }
        )
    }

    /// Replaces each name of a table in a DynamoDB request.
    func mappingTableNames(_ replace: (String) -> String) -> JSONValue {
        var body = self.mappingStrings { .string($0.hasSuffix("TableName") ? replace($1) : $1) }
        if let batches = body["RequestItems"]?.members {
            body["RequestItems"] = .object(batches.map { .init(replace($0.name), $0.value) })
        }
        return body
    }
}

extension YAMLNode {
    /// Returns a demo file with these regions in place of its own.
    func setting(regions: [String]) -> YAMLNode {
        let names = regions.map { YAMLNode(line: self.line, content: .scalar($0)) }
        let list = YAMLNode(line: self.line, content: .sequence(names))
        let entry = YAMLEntry(key: "regions", line: self.line, value: list)
        return YAMLNode(
            line: self.line,
            content: .mapping(self.entries.filter { $0.key != "regions" } + [entry])
        )
    }
}
