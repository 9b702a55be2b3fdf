/// Parses and validates the table name or ARN in a request.
public enum TableNameParser {
    /// Returns whether a name has a valid length and only valid characters, which are all ASCII.
    static func isValidName(_ name: String) -> Bool {
        3...255 ~= name.utf8.count && self.hasValidCharacters(name)
    }

    /// Returns whether a name is nonempty and uses only the characters that DynamoDB allows.
    static func hasValidCharacters(_ name: String) -> Bool {
        var name = name
        return name.withUTF8 { bytes in
            for byte in bytes {
                switch byte {
                case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                    UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), UInt8(ascii: "."),
                    UInt8(ascii: "-"):
                    continue
                default: return false
                }
            }
            return !bytes.isEmpty
        }
    }

    /// Whether a table identifier starts with `arn:`.
    static func isARN(_ text: String) -> Bool {
        var text = text
        return text.withUTF8 { bytes in
            bytes.count >= 4 && bytes[3] == UInt8(ascii: ":") && bytes.starts(with: "arn".utf8)
        }
    }

    /// Returns the table name in a name or an ARN (`arn:aws:dynamodb:region:account:table/NAME`).
    public static func tableName(from text: String) -> String {
        guard self.isARN(text),
            let slash = text.utf8.firstIndex(of: UInt8(ascii: "/"))
        else { return text }
        let rest = text[text.utf8.index(after: slash)...]
        return String(rest.prefix { $0 != "/" })
    }
}
