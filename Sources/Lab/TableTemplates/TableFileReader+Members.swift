import JSON
import Topology
import UserText
import YAML

/// Converts values to the types of a request, and evaluates their functions on the way.
extension TableFileReader {
    static let elementsMax = 256
    private static let depthMax = 32

    /// Members of `DescribeTable` that report a state rather than a setting.
    private static let derived: Set<String> = [
        "TableStatus", "CreationDateTime", "TableSizeBytes", "ItemCount", "TableArn", "TableId",
        "BillingModeSummary", "TableClassSummary", "SSEDescription", "LatestStreamLabel",
        "LatestStreamArn", "GlobalTableVersion", "RestoreSummary", "ArchivalSummary",
        "IndexStatus", "Backfilling", "IndexSizeBytes", "IndexArn", "LastIncreaseDateTime",
        "LastDecreaseDateTime", "NumberOfDecreasesToday", "GlobalTableSettingsReplicationMode",
        "ReplicaStatus", "ReplicaStatusDescription", "ReplicaStatusPercentProgress", "ReplicaArn",
        "ReplicaInaccessibleDateTime", "WitnessStatus", "WarmThroughput", "LastUpdateDateTime",
    ]

    /// Evaluates a node; returns nil if it is absent, or after reporting why it is unknown.
    mutating func evaluateNode(_ node: YAMLNode?) -> YAMLNode? {
        guard let node else { return nil }
        do { return try self.functions.evaluateNode(node) } catch {
            self.rejectValue(error.position, error.message)
            return nil
        }
    }

    /// Converts a value; returns nil if it is absent, or after reporting why it is invalid.
    mutating func convertToJSON(_ node: YAMLNode?, as form: TemplateMemberType, of name: String)
        -> JSONValue?
    {
        if case .optional(let form) = form {
            return self.readNonessentialSetting(name) { $0.convertToJSON(node, as: form, of: name) }
        }
        guard let node = self.evaluateNode(node) else { return nil }
        self.depth += 1
        defer { self.depth -= 1 }
        guard self.depth <= Self.depthMax else {
            self.rejectValue(node.position, "\(name) nests deeper than \(Self.depthMax) levels")
            return nil
        }
        switch (form, node.content) {
        case (_, .scalar(let text)): return self.convertScalar(text, node, as: form, of: name)
        case (.document, .sequence(let items)):
            return .array(items.compactMap { self.convertToJSON($0, as: .document, of: name) })
        case (_, .sequence(let items)) where items.count > Self.elementsMax:
            self.rejectValue(node.position, "\(name) has more than \(Self.elementsMax) elements")
            return nil
        case (.list(let form), .sequence(let items)):
            return .array(items.compactMap { self.convertToJSON($0, as: form, of: name) })
        case (.tags, .sequence): return self.convertToJSON(node, as: .list(.tag), of: name)
        case (.tags, .mapping): return self.convertToJSON(node.tagList, as: .list(.tag), of: name)
        case (.members(let forms), .mapping): return self.convertMapping(node, of: name, forms)
        case (.map(let form), .mapping):
            return self.convertMapping(node, of: name, [:], otherwise: form)
        case (.document, .mapping): return self.convertMapping(node, of: name, [:], otherwise: form)
        default:
            let kind = if case .mapping = node.content { "a mapping" } else { "a list" }
            self.rejectValue(node.position, "\(name) is \(kind); it must be \(form.name)")
            return nil
        }
    }

    private mutating func convertScalar(
        _ text: String,
        _ node: YAMLNode,
        as form: TemplateMemberType,
        of name: String
    ) -> JSONValue? {
        var clause = ""
        switch form {
        case .text, .document: return .string(text)
        case .region:
            self.regionPositions[text] = node.position
            return .string(text)
        case .limit where text == "-1": return nil
        case .number, .limit:
            let digits = text.dropLast(text.hasSuffix(".0") ? 2 : 0)
            if let number = Int(digits) { return .integer(number) }
        case .decimal: if let number = Double(text), number.isFinite { return .number("\(number)") }
        case .flag:
            // CloudFormation reads YAML 1.1, in which these words are booleans too.
            if ["true", "yes", "on"].contains(text.lowercased()) { return true }
            if ["false", "no", "off"].contains(text.lowercased()) { return false }
        case .choice(let words):
            if words.contains(text) { return .string(text) }
            clause = SpellingSuggestion.didYouMeanSuffix(for: text, among: words, otherwise: "")
        default: break
        }
        self.rejectValue(
            node.position,
            "\(name) is \(Self.quoted(text)); it must be \(form.name)\(clause)"
        )
        return nil
    }

    /// Converts a mapping; an empty list or mapping is absent, except in a document.
    private mutating func convertMapping(
        _ node: YAMLNode,
        of name: String,
        _ forms: [String: TemplateMemberType],
        otherwise: TemplateMemberType? = nil
    ) -> JSONValue {
        var (members, lines) = ([JSONValue.Member](), [String: Int]())
        for entry in node.entries where !self.isFull {
            if let first = lines.updateValue(entry.line, forKey: entry.key) {
                let key = Self.quoted(entry.key)
                self.reportError(
                    at: entry.keyNode,
                    "duplicate key \(key) in \(name), first on line \(first)"
                )
            } else if let form = forms[entry.key] {
                guard let value = self.convertToJSON(entry.value, as: form, of: entry.key),
                    value != [], value != [:]
                else { continue }
                members.append(JSONValue.Member(entry.key, value))
            } else if let otherwise {
                guard let value = self.convertToJSON(entry.value, as: otherwise, of: name) else {
                    continue
                }
                members.append(JSONValue.Member(entry.key, value))
            } else if entry.key.hasPrefix("Fn::"), self.optionalValueErrors == nil {
                self.reportMacro(entry, in: name)
            } else if !Self.derived.contains(entry.key), !entry.value.isNull {
                if !self.reportTypo(entry, in: name, among: forms.keys.sorted()) {
                    self.recordIgnoredMember(entry.key)
                }
            }
        }
        return .object(members)
    }

    /// Reports a key that resembles a known one; returns false if it resembles none.
    mutating func reportTypo(_ entry: YAMLEntry, in name: String, among known: [String]) -> Bool {
        guard let meant = SpellingSuggestion.nearest(to: entry.key, among: known) else {
            return false
        }
        let key = Self.quoted(entry.key)
        self.reportError(
            at: entry.keyNode,
            "unknown key \(key) in \(name); did you mean '\(meant)'?"
        )
        return true
    }

    /// Reads a nonessential setting, downgrading any error in it to a note.
    mutating func readNonessentialSetting<Value>(_ name: String, _ read: (inout Self) -> Value?)
        -> Value?
    {
        let outer = self.optionalValueErrors
        self.optionalValueErrors = []
        defer { self.optionalValueErrors = outer }
        let value = read(&self)
        guard let cause = self.optionalValueErrors?.first else { return value }
        self.recordIgnoredMember(name)
        self.addNote("ignored \(name): \(cause)")
        return nil
    }

    static func quoted(_ text: String) -> String {
        "'\(TextEscaper.escapeForTerminal(text, max: 60))'"
    }
}
