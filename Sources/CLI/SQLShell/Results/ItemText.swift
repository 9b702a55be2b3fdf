import CommandKit
import JSON
import Primitives

/// Values of DynamoDB's JSON, as people read them and as programs do.
enum ItemText {
    /// `{"S": "a"}` as `a`, and what is inside of others as PartiQL writes it.
    private static func text(_ value: JSONValue, isInner: Bool = false) -> String {
        guard let member = value.members?.first else { return "" }
        let text = member.value.string ?? ""
        switch member.name {
        // An empty text is not a missing one, and '1' is not 1.
        case "S": return isInner || self.isMistakable(text) ? "'\(text)'" : text
        case "N": return text
        case "BOOL": return member.value.bool == true ? "true" : "false"
        case "NULL": return "null"
        case "B": return self.binary(text)
        case "L":
            let elements = (member.value.array ?? []).map { self.text($0, isInner: true) }
            return "[" + elements.joined(separator: ", ") + "]"
        case "M":
            let entries = (member.value.members ?? []).map {
                "'\($0.name)': \(self.text($0.value, isInner: true))"
            }
            return "{" + entries.joined(separator: ", ") + "}"
        default:
            let members = (member.value.array ?? []).compactMap(\.string)
            let shown = members.map { text in
                switch member.name {
                case "SS": "'\(text)'"
                case "BS": self.binary(text)
                default: text
                }
            }
            return "<<" + shown.joined(separator: ", ") + ">>"
        }
    }

    private static func isMistakable(_ text: String) -> Bool {
        text.isEmpty || ["true", "false", "null"].contains(text)
            || text.utf8.allSatisfy { 0x30...0x39 ~= $0 || "+-.eE".utf8.contains($0) }
                && text.utf8.contains { 0x30...0x39 ~= $0 }
    }

    private static func binary(_ text: String) -> String {
        let bytes = try? Array(text.utf8).withUnsafeBytes { try Base64.decode($0) }
        return "0x"
            + (bytes ?? []).map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }
            .joined()
    }

    /// The same in one line that is safe to print: whoever wrote it, it is not to move the cursor.
    static func line(_ value: JSONValue, _ style: TextStyle) -> String {
        self.safe(self.text(value), isForScreen: style.width != nil)
    }

    /// An attribute's name; anybody may have chosen it.
    static func name(_ name: String) -> String { self.safe(name, isForScreen: true) }

    private static func safe(_ text: String, isForScreen: Bool) -> String {
        var line = ""
        for character in text {
            switch character {
            case "\n", "\r\n": line += "\\n"
            case "\r": line += "\\r"
            case "\t": line += "\\t"
            default: line.append(character)
            }
        }
        if isForScreen { return CellText.line(line) }
        // Without columns to keep, characters stay as they are, but for those that command.
        line.unicodeScalars.removeAll(where: self.isControl)
        return line
    }

    /// A text as it was written, but for what commands a terminal.
    static func echo(_ text: some StringProtocol) -> String {
        String(
            String.UnicodeScalarView(
                text.unicodeScalars.map { self.isControl($0) ? ($0 == "\t" ? " " : "·") : $0 }
            )
        )
    }

    private static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case ..<0x20, 0x7F...0x9F, 0x202A...0x202E, 0x2066...0x2069: true
        default: false
        }
    }

    static func isNumber(_ value: JSONValue) -> Bool { value["N"] != nil }

    // MARK: Programs

    /// Items in plain JSON, one a line.
    static func lines(_ items: [JSONValue]) -> String { self.lines(plain: items.map(self.plain)) }

    /// Values, one a line; what could command a terminal is escaped, as JSON allows.
    static func lines(plain values: [JSONValue]) -> String {
        var text = ""
        for value in values {
            for scalar in String(decoding: value.serialized(), as: UTF8.self).unicodeScalars {
                if self.isControl(scalar) {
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
    static func plain(_ item: JSONValue) -> JSONValue {
        .object((item.members ?? []).map { .init($0.name, self.plainValue($0.value)) })
    }

    private static func plainValue(_ value: JSONValue) -> JSONValue {
        guard let member = value.members?.first else { return .null }
        switch member.name {
        case "N": return .number(member.value.string ?? "0")
        case "NULL": return .null
        case "L": return .array((member.value.array ?? []).map(self.plainValue))
        case "M": return self.plain(member.value)
        case "NS": return .array((member.value.array ?? []).map { .number($0.string ?? "0") })
        default: return member.value
        }
    }
}
