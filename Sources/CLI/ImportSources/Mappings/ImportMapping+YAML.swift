public import CommandKit
import DataModel
import Topology
import UserText
import YAML

extension ImportMapping {
    private static let width = 100
    /// YAML parsers look at most 1,024 characters ahead for the colon after a key.
    private static let implicitKeyBytesMax = 1_000

    /// The mapping as an editable YAML file.
    public var yaml: String {
        func formatYAMLComment(_ text: String) -> String {
            text.isEmpty ? "" : "  # " + TextEscaper.escapeForTerminal(text, max: .max)
        }
        var lines = ["table: " + TextEscaper.quoteForYAML(self.table)]
        lines.append("key: " + Self.formatKeySchema(self.key) + formatYAMLComment(self.comment))
        if !self.indexes.isEmpty { lines.append("indexes:") }
        lines += self.indexes.map {
            "  \(Self.formatYAMLKey($0.name, isBlock: true)): " + Self.formatKeySchema($0.key)
        }
        lines.append("from:")
        for rule in self.rules {
            let isEmpty = rule.added.isEmpty && rule.columns.isEmpty
            lines.append(
                "  \(Self.formatYAMLKey(rule.relation, isBlock: true)):" + (isEmpty ? " {}" : "")
                    + formatYAMLComment(rule.comment)
            )
            lines += Self.formatYAMLMapping(
                "add",
                pairs: rule.added.map { ($0.name, $0.template.text) }
            )
            lines += Self.formatYAMLMapping(
                "columns",
                pairs: rule.columns.map {
                    ($0.name, $0.type.rawValue + ($0.attribute.map { " as " + $0 } ?? ""))
                }
            )
        }
        return lines.map { $0 + "\n" }.joined()
    }

    public static func formatKeySchema(_ key: Key) -> String {
        let pairs = key.map { "\(self.formatYAMLKey($0.text)): \(ColumnType($0.type).rawValue)" }
        return "{" + pairs.joined(separator: ", ") + "}"
    }

    private static func formatYAMLMapping(_ name: String, pairs: [(String, String)]) -> [String] {
        guard !pairs.isEmpty else { return [] }
        var lines = ["    \(name): {"]
        for (index, pair) in pairs.enumerated() {
            let text =
                "\(self.formatYAMLKey(pair.0)): \(TextEscaper.quoteForYAML(pair.1))"
                + (index == pairs.count - 1 ? "}" : ",")
            if index > 0, lines[lines.count - 1].count + 1 + text.count > self.width {
                lines.append(String(repeating: " ", count: name.count + 6))
            }
            lines[lines.count - 1] += (index > 0 ? " " : "") + text
        }
        return lines
    }

    /// Returns a key without its colon, in the explicit form `? key` if it is long.
    private static func formatYAMLKey(_ text: String, isBlock: Bool = false) -> String {
        let key = TextEscaper.quoteForYAML(text)
        guard key.utf8.count > self.implicitKeyBytesMax else { return key }
        return "? " + key + (isBlock ? "\n  " : "")
    }

    /// Parses a mapping and validates it against the input file's schema.
    public init(yaml bytes: [UInt8], path: String, for source: any ImportSource)
        throws(ClusterError)
    {
        var rules = YAMLParserOptions.template
        (rules.subject, rules.hasFunctions) = ("mapping", false)
        let reader = ImportMappingParser(path: path, source: source)
        let root: YAMLNode?
        do throws(YAMLError) { root = try YAMLParser.parseDocument(in: bytes, rules: rules) } catch
        {
            throw reader.makeError(error.message, line: error.line ?? 1)
        }
        self = try reader.readMapping(root ?? YAMLNode(line: 1, content: .mapping([])))
    }
}

private struct ImportMappingParser {
    let path: String
    let source: any ImportSource

    func makeError(_ message: String, line: Int, hint: String = "") -> ClusterError {
        ClusterError(
            "\(self.path):\(line): \(TextEscaper.escapeForTerminal(message, max: .max))",
            hint: hint.isEmpty ? "For a valid mapping to edit, use --write-mapping FILE." : hint
        )
    }

    private func unknownNameError(_ what: String, name: String, among known: [String], line: Int)
        -> ClusterError
    {
        let near = SpellingSuggestion.nearest(to: name, among: known).map {
            "Did you mean \"\($0)\"?"
        }
        let hint = near ?? "Available: " + known.prefix(30).joined(separator: ", ")
        return self.makeError(
            "there is no \(what) \"\(name)\"",
            line: line,
            hint: TextEscaper.escapeForTerminal(hint, max: .max)
        )
    }

    private func readEntries(
        _ node: YAMLNode,
        of what: String = "",
        among known: [String]? = nil
    ) throws(ClusterError) -> [YAMLEntry] {
        if node.content == .scalar("") { return [] }
        guard case .mapping(let entries) = node.content else {
            throw self.makeError("expected a mapping, such as {id: number}", line: node.line)
        }
        var seen: Set<String> = []
        let allowed = Set(known ?? [])
        for entry in entries {
            guard !entry.key.isEmpty, seen.insert(entry.key).inserted else {
                throw self.makeError(
                    "\"\(entry.key)\" is a duplicate or invalid name",
                    line: entry.line
                )
            }
            if let known, !allowed.contains(entry.key) {
                throw self.unknownNameError(what, name: entry.key, among: known, line: entry.line)
            }
        }
        return entries
    }

    private func readString(_ entry: YAMLEntry) throws(ClusterError) -> String {
        guard let text = entry.value.text else {
            let hint = "Put a template in quotes: \"{id}\""
            throw self.makeError("\(entry.key) must be a string", line: entry.line, hint: hint)
        }
        return text
    }

    func readMapping(_ root: YAMLNode) throws(ClusterError) -> ImportMapping {
        var mapping = ImportMapping(table: "", key: [])
        let settings = ["table", "key", "indexes", "from"]
        for entry in try self.readEntries(root, of: "setting", among: settings) {
            switch entry.key {
            case "table": mapping.table = try self.readString(entry)
            case "key": mapping.key = try self.readKeySchema(entry)
            case "indexes":
                for index in try self.readEntries(entry.value) {
                    mapping.indexes.append((index.key, try self.readKeySchema(index)))
                }
            default:
                let names = self.source.relations.map(\.name)
                mapping.rules = try self.readEntries(entry.value, of: "table", among: names)
                    .map(self.readRule)
            }
        }
        guard !mapping.table.isEmpty, !mapping.key.isEmpty, !mapping.rules.isEmpty else {
            throw self.makeError("a mapping needs table, key and from", line: root.line)
        }
        return mapping
    }

    private func readKeySchema(_ entry: YAMLEntry) throws(ClusterError) -> ImportMapping.Key {
        let parts = try self.readEntries(entry.value)
        guard 1...2 ~= parts.count else {
            throw self.makeError("a key must have one or two attributes", line: entry.line)
        }
        return try parts.map { part throws(ClusterError) in
            let name = try self.readString(part)
            guard let type = ColumnType(rawValue: name)?.keyType else {
                throw self.unknownNameError(
                    "key type",
                    name: name,
                    among: ["string", "number", "binary"],
                    line: part.line
                )
            }
            return KeyAttribute(part.key, type)
        }
    }

    private func readRule(_ entry: YAMLEntry) throws(ClusterError) -> ImportMapping.SourceTableRule
    {
        var rule = ImportMapping.SourceTableRule(relation: entry.key)
        let relation = self.source.relations.first { $0.name == entry.key }
        // Any row of JSON may have a member that the first ones lack.
        let known = self.source.format.isJSON ? nil : relation?.columns.map(\.name)
        for part in try self.readEntries(entry.value, of: "setting", among: ["add", "columns"]) {
            guard part.key == "add" else {
                rule.columns = try self.readEntries(part.value, of: "column", among: known)
                    .map(self.readColumn)
                continue
            }
            for added in try self.readEntries(part.value) {
                guard let template = AttributeTextTemplate(try self.readString(added)) else {
                    throw self.makeError("a brace of \(added.key) is not closed", line: added.line)
                }
                for name in template.columns where name != AttributeTextTemplate.rowNumber {
                    guard let known, !known.contains(name) else { continue }
                    throw self.unknownNameError(
                        "column",
                        name: name,
                        among: known,
                        line: added.line
                    )
                }
                rule.added.append((added.key, template))
            }
        }
        return rule
    }

    /// `born: string`, or `born: string as birthday`.
    private func readColumn(_ entry: YAMLEntry) throws(ClusterError) -> ImportMapping.Column {
        let text = try self.readString(entry)
        let words = text.split(separator: " ", maxSplits: 2).map(String.init)
        let isRenamed = words.count == 3 && words[1] == "as"
        let name = isRenamed ? words[0] : text
        guard let type = ColumnType(rawValue: name) else {
            throw self.unknownNameError(
                "type",
                name: name,
                among: ColumnType.allCases.map(\.rawValue),
                line: entry.line
            )
        }
        return ImportMapping.Column(
            name: entry.key,
            type: type,
            attribute: isRenamed ? words[2] : nil
        )
    }
}
