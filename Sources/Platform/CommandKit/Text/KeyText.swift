public import JSON

/// A key of a table, `id=1 part=2`.
public enum KeyText {
    public static func key(_ key: JSONValue?) -> String {
        guard let members = key?.members else { return "?" }
        return members.map { member in
            let value = member.value.members?.first?.value
            return self.line("\(member.name)=\(value?.string ?? value?.numberText ?? "?")")
        }.joined(separator: " ")
    }

    /// An attribute value, short.
    public static func value(_ value: JSONValue) -> String {
        guard let member = value.members?.first else { return "?" }
        let lengthMax = 24
        switch member.name {
        case "S":
            return "\"\(self.line(member.value.string ?? "", max: lengthMax))\""
        case "N": return member.value.string ?? "?"
        case "BOOL": return member.value.bool == true ? "true" : "false"
        case "NULL": return "null"
        default: return "(\(member.name))"
        }
    }

    /// A stranger's text: one short line, in which nothing moves a cursor or turns the rest around.
    public static func line(_ text: String, max: Int = 100) -> String {
        var line = ""
        var count = 0
        for character in text {
            guard count < max else { return line + "…" }
            count += 1
            for scalar in character.unicodeScalars {
                switch scalar.properties.generalCategory {
                case .control, .format, .lineSeparator, .paragraphSeparator, .surrogate:
                    line += "\\u{\(String(scalar.value, radix: 16))}"
                default: line.unicodeScalars.append(scalar)
                }
            }
        }
        return line
    }
}
