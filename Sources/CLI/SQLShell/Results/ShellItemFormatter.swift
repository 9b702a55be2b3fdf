import CommandKit
import JSON

/// Formats DynamoDB JSON values as text or as plain JSON.
enum ShellItemFormatter {
    /// Formats `{"S": "a"}` as `a`, and nested values in PartiQL syntax.
    private static func formatValue(_ value: JSONValue, isInner: Bool = false) -> String {
        guard let member = value.members?.first else { return "" }
        let text = member.value.string ?? ""
        switch member.name {
        // An empty text is not a missing one, and '1' is not 1.
        case "S": return isInner || self.needsQuotes(text) ? self.quoted(text) : text
        case "N": return text
        case "BOOL": return member.value.bool == true ? "true" : "false"
        case "NULL": return "null"
        case "B": return self.formatBinary(text)
        case "L":
            let elements = (member.value.array ?? []).map { self.formatValue($0, isInner: true) }
            return "[" + elements.joined(separator: ", ") + "]"
        case "M":
            let entries = (member.value.members ?? []).map {
                "\(self.quoted($0.name)): \(self.formatValue($0.value, isInner: true))"
            }
            return "{" + entries.joined(separator: ", ") + "}"
        default:
            let members = (member.value.array ?? []).compactMap(\.string)
            let shown = members.map { text in
                switch member.name {
                case "SS": self.quoted(text)
                case "BS": self.formatBinary(text)
                default: text
                }
            }
            return "<<" + shown.joined(separator: ", ") + ">>"
        }
    }

    /// Returns a PartiQL string literal, in which an apostrophe is doubled.
    private static func quoted(_ text: String) -> String {
        let parts = text.utf8.split(separator: UInt8(ascii: "'"), omittingEmptySubsequences: false)
        return "'" + parts.map { String(decoding: $0, as: UTF8.self) }.joined(separator: "''") + "'"
    }

    private static func needsQuotes(_ text: String) -> Bool {
        text.isEmpty || ["true", "false", "null"].contains(text)
            || text.utf8.allSatisfy { 0x30...0x39 ~= $0 || "+-.eE".utf8.contains($0) }
                && text.utf8.contains { 0x30...0x39 ~= $0 }
    }

    private static func formatBinary(_ text: String) -> String {
        "0x" + AttributeFormatter.hexadecimal(base64: text)
    }

    /// Formats a value as one line without terminal control characters.
    static func formatSingleLine(_ value: JSONValue, style: TextStyle) -> String {
        self.sanitized(self.formatValue(value), isForScreen: style.width != nil)
    }

    /// Sanitizes an attribute name, which is untrusted.
    static func sanitizeName(_ name: String) -> String { self.sanitized(name, isForScreen: true) }

    private static func sanitized(_ text: String, isForScreen: Bool) -> String {
        if TerminalText.isPrintableASCII(text) { return text }
        var line = ""
        for character in text {
            switch character {
            case "\n", "\r\n": line += "\\n"
            case "\r": line += "\\r"
            case "\t": line += "\\t"
            default: line.append(character)
            }
        }
        if isForScreen { return line.map(self.sanitizedForScreen).joined() }
        // Without columns to align, remove only control characters.
        line.unicodeScalars.removeAll(where: self.isControlCharacter)
        return line
    }

    /// The most scalars shown for one letter, which bounds a stack of combining marks.
    private static let letterScalarsMax = 16

    /// Keeps a letter's accents and vowel signs, even though they can misalign a column.
    private static func sanitizedForScreen(_ character: Character) -> String {
        guard character.isLetter else { return TerminalText.sanitizedLine(String(character)) }
        return String(character.unicodeScalars.prefix(self.letterScalarsMax))
    }

    /// Returns the text with its control characters replaced.
    static func replacingControlCharacters(_ text: some StringProtocol) -> String {
        String(
            String.UnicodeScalarView(
                text.unicodeScalars.map {
                    self.isControlCharacter($0) ? ($0 == "\t" ? " " : "·") : $0
                }
            )
        )
    }

    private static func isControlCharacter(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case ..<0x20, 0x7F...0x9F, 0x202A...0x202E, 0x2066...0x2069: true
        default: false
        }
    }

    static func isNumber(_ value: JSONValue) -> Bool { value["N"] != nil }

    // MARK: Programs

    /// Items in plain JSON, one a line.
    static func formatJSONLines(_ items: [JSONValue]) -> String {
        self.formatJSONLines(plain: items.map(self.unmarshalItem))
    }

    /// Formats values as JSON lines, escaping terminal control characters.
    static func formatJSONLines(plain values: [JSONValue]) -> String {
        var text = ""
        for value in values {
            let line = String(decoding: value.serialized(), as: UTF8.self)
            if TerminalText.isPrintableASCII(line) {
                text += line + "\n"
                continue
            }
            for scalar in line.unicodeScalars {
                if self.isControlCharacter(scalar) {
                    let digits = String(scalar.value, radix: 16)
                    text += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
                } else {
                    text.unicodeScalars.append(scalar)
                }
            }
            text += "\n"
        }
        return text
    }

    /// An item in plain JSON: numbers as numbers, sets as lists, binaries in Base64.
    static func unmarshalItem(_ item: JSONValue) -> JSONValue {
        .object((item.members ?? []).map { .init($0.name, self.unmarshalValue($0.value)) })
    }

    private static func unmarshalValue(_ value: JSONValue) -> JSONValue {
        guard let member = value.members?.first else { return .null }
        switch member.name {
        case "N": return .number(member.value.string ?? "0")
        case "NULL": return .null
        case "L": return .array((member.value.array ?? []).map(self.unmarshalValue))
        case "M": return self.unmarshalItem(member.value)
        case "NS": return .array((member.value.array ?? []).map { .number($0.string ?? "0") })
        default: return member.value
        }
    }
}
