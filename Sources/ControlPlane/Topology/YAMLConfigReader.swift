public import Primitives
import UserText
public import YAML

/// Reads a hand-written YAML file and collects all validation errors.
///
/// An invalid value takes its default, so that one run reports every error. The result is used only
/// if there were none.
public protocol YAMLConfigReader: Sendable {
    var path: String { get }
    var errors: [TopologyDiagnostic] { get set }
    /// Whether errors beyond the limit were dropped.
    var hasMoreErrors: Bool { get set }
}

/// The values of a mapping by key, after unknown and repeated keys were reported.
public struct YAMLFields {
    public let entries: [YAMLEntry]

    public subscript(key: String) -> YAMLNode? { self.entries.first { $0.key == key }?.value }
}

extension YAMLConfigReader {
    // MARK: Errors

    public mutating func reportError(line: Int?, _ message: String) {
        guard self.errors.count < TopologyLimits.errorsMax else {
            self.hasMoreErrors = true
            return
        }
        self.errors.append(TopologyDiagnostic(path: self.path, line: line, message: message))
    }

    /// Returns a "did you mean" suffix, skipping the search once errors are being dropped.
    public func suggestionSuffix(for word: String, among candidates: [String], otherwise: String)
        -> String
    {
        guard self.errors.count < TopologyLimits.errorsMax else { return otherwise }
        return SpellingSuggestion.didYouMeanSuffix(
            for: word,
            among: candidates,
            otherwise: otherwise
        )
    }

    /// Quotes a file's text for a message, shortened and with control characters escaped.
    public static func quoted(_ text: String) -> String {
        "'\(TextEscaper.escapeForTerminal(text, max: 40))'"
    }

    // MARK: Mappings

    /// The fields of a mapping whose keys must be among `known`; `name` says what it is: a key, or
    /// words such as "a region".
    public mutating func readFields(_ node: YAMLNode, of name: String, known: [String])
        -> YAMLFields?
    {
        let context = (name.contains(" ") ? " in " : " under ") + name
        return self.readFields(node, of: name, at: context, known: known)
    }

    public mutating func readFields(
        _ node: YAMLNode,
        of name: String,
        at context: String,
        known: [String]
    ) -> YAMLFields? {
        guard let entries = self.readEntries(node, of: name, under: context) else { return nil }
        for entry in entries where !known.contains(entry.key) {
            let hint = self.suggestionSuffix(
                for: entry.key,
                among: known,
                otherwise: "; known keys are " + known.joined(separator: ", ")
            )
            self.reportError(
                line: entry.line,
                "unknown key \(Self.quoted(entry.key))\(context)\(hint)"
            )
        }
        return YAMLFields(entries: entries)
    }

    /// Returns the entries of a mapping with user-defined keys, keeping the first of duplicates.
    public mutating func readEntries(_ node: YAMLNode, of name: String, under context: String)
        -> [YAMLEntry]?
    {
        guard case .mapping(let entries) = node.content else {
            self.reportError(
                line: node.line,
                "\(name) is \(Self.describeNode(node)); it must be a mapping (key: value)"
            )
            return nil
        }
        var lines: [String: Int] = [:]
        var kept: [YAMLEntry] = []
        for entry in entries {
            if let first = lines[entry.key] {
                let key = Self.quoted(entry.key)
                self.reportError(
                    line: entry.line,
                    "duplicate key \(key)\(context), first on line \(first)"
                )
            } else {
                lines[entry.key] = entry.line
                kept.append(entry)
            }
        }
        return kept
    }

    // MARK: Values
    // Without a node there is no value, and nothing to report.

    /// Describes a node for error messages.
    public static func describeNode(_ node: YAMLNode) -> String {
        switch node.content {
        case .scalar(""): "empty"
        case .scalar(let text): Self.quoted(text)
        case .sequence: "a list"
        case .mapping: "a mapping"
        }
    }

    /// Returns a scalar's text, or reports an error and returns nil.
    public mutating func readString(_ node: YAMLNode?, of name: String, allowed: String) -> String?
    {
        guard let node else { return nil }
        guard case .scalar(let text) = node.content, !text.isEmpty else {
            self.reportError(
                line: node.line,
                "\(name) is \(Self.describeNode(node)); expected \(allowed)"
            )
            return nil
        }
        return text
    }

    /// Parses a scalar, or reports an error and returns nil.
    public mutating func parseScalar<Value>(
        _ node: YAMLNode?,
        of name: String,
        allowed: String,
        _ parse: (String) -> Value?
    ) -> Value? {
        guard let node, let text = self.readString(node, of: name, allowed: allowed) else {
            return nil
        }
        if let value = parse(text) { return value }
        self.reportError(line: node.line, "\(name) is \(Self.quoted(text)); expected \(allowed)")
        return nil
    }

    /// A whole number in a range.
    public mutating func readInteger(_ node: YAMLNode?, of name: String, in range: ClosedRange<Int>)
        -> Int?
    {
        let allowed = "a whole number from \(range.lowerBound) to \(range.upperBound)"
        return self.parseScalar(node, of: name, allowed: allowed) { text in
            let isPlain = text.utf8.allSatisfy { $0 >= 0x30 && $0 <= 0x39 }
            return Int(text).flatMap { isPlain && range.contains($0) ? $0 : nil }
        }
    }

    /// Reads `true` or `false` in any case; a missing key is false.
    public mutating func readBoolean(_ fields: YAMLFields, key: String) -> Bool {
        self.parseScalar(fields[key], of: key, allowed: "true or false") { Bool($0.lowercased()) }
            ?? false
    }

    /// One of the words of an enumeration.
    public mutating func readEnum<Choice: RawRepresentable & CaseIterable>(
        _ node: YAMLNode?,
        of name: String,
        as type: Choice.Type
    ) -> Choice? where Choice.RawValue == String {
        let words = type.allCases.map(\.rawValue)
        let allowed = words.joined(separator: ", ")
        guard let node, let text = self.readString(node, of: name, allowed: allowed) else {
            return nil
        }
        if let value = Choice(rawValue: text) { return value }
        let hint = self.suggestionSuffix(for: text, among: words, otherwise: "")
        self.reportError(
            line: node.line,
            "\(name) is \(Self.quoted(text)); expected one of \(allowed)\(hint)"
        )
        return nil
    }

    /// A quantity with its unit; `parse` reads it and `range` bounds it.
    public mutating func readQuantity<Value: Comparable>(
        _ node: YAMLNode?,
        of name: String,
        kind form: UnitValueParser.Kind,
        in range: ClosedRange<Value>,
        rangeText: String,
        parse: (String) throws(QuantityError) -> Value
    ) -> Value? {
        guard let node, let text = self.readString(node, of: name, allowed: form.allowed) else {
            return nil
        }
        let found = "\(name) is \(Self.quoted(text))"
        let value: Value
        do throws(QuantityError) {
            value = try parse(text)
        } catch {
            let problem =
                switch error {
                case .malformed: found
                case .missingUnit: "\(found), without a unit"
                case .unknownUnit(let unit): "\(found), with the unknown unit \(Self.quoted(unit))"
                case .tooFine: "\(found), finer than the smallest unit"
                case .tooLarge: "\(found), too large"
                }
            self.reportError(line: node.line, "\(problem); expected \(form.allowed)")
            return nil
        }
        guard range.contains(value) else {
            self.reportError(line: node.line, "\(found), out of range; expected \(rangeText)")
            return nil
        }
        return value
    }

    public mutating func readDuration(
        _ node: YAMLNode?,
        of name: String,
        max: Nanoseconds = TopologyLimits.latencyMax
    ) -> Nanoseconds? {
        let text = "0ms to \(UnitValueParser.format(nanoseconds: max))"
        return self.readQuantity(
            node,
            of: name,
            kind: .duration,
            in: 0...max,
            rangeText: text,
            parse: UnitValueParser.parseDuration
        )
    }

    /// The duration under a key; `text` says the range.
    mutating func readDuration(
        _ fields: YAMLFields,
        key: String,
        in range: ClosedRange<Nanoseconds>,
        rangeText text: String
    ) -> Nanoseconds? {
        self.readQuantity(
            fields[key],
            of: key,
            kind: .duration,
            in: range,
            rangeText: text,
            parse: UnitValueParser.parseDuration
        )
    }
}
