/// The table that a request names.
public enum RequestedTable {
    /// Whether there is nothing to say against a name; a good one has a byte for each character.
    static func isGood(_ name: String) -> Bool {
        3...255 ~= name.utf8.count && self.isName(name)
    }

    /// Whether a name has the service's alphabet.
    static func isName(_ name: String) -> Bool {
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

    /// A table's name; of an ARN (`arn:aws:dynamodb:region:account:table/NAME`) the name in it.
    public static func name(_ text: String) -> String {
        guard self.isARN(text),
            let slash = text.utf8.firstIndex(of: UInt8(ascii: "/"))
        else { return text }
        let rest = text[text.utf8.index(after: slash)...]
        return String(rest.prefix { $0 != "/" })
    }

    /// The same, but of an ARN only if it is one of this region.
    static func name(_ text: String, in region: String?) throws(ServiceError) -> String {
        guard !self.isForeign(text, to: region) else { throw self.invalid("AWS region", text) }
        return self.name(text)
    }

    /// Whether the text is an ARN of another region.
    static func isForeign(_ text: String, to region: String?) -> Bool {
        guard let region, self.isARN(text) else { return false }
        let parts = text.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false)
        return parts.count == 6 && parts[3] != region
    }

    /// Refuses an ARN that is not one of a table; anything else is a name.
    static func checkARN(_ text: String) throws(ServiceError) {
        guard self.isARN(text) else { return }
        let parts = text.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false)
        let path = parts.last?.split(separator: "/", omittingEmptySubsequences: false) ?? []
        guard parts.count == 6, path.count >= 2 else { throw self.malformed(text) }
        guard parts[1] == "aws" else { throw self.invalid("AWS partition", text) }
        guard path[0] == "table" else { throw self.invalid("resource type", text) }
        guard path.count == 2, self.isGood(String(path[1])) else { throw self.malformed(text) }
    }

    /// The same of a request on items, which is told of in other words.
    static func checkItemARN(_ text: String) throws(ServiceError) {
        guard self.isARN(text) else { return }
        let parts = text.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false)
        guard parts.count == 6, !parts[2].isEmpty else { throw self.malformed(text) }
        guard parts[5].hasPrefix("table/") else {
            throw .counted(
                "Value '\(text)' at 'tableName' failed to satisfy constraint: Invalid resource type"
            )
        }
    }

    private static func invalid(_ part: String, _ text: String) -> ServiceError {
        .counted("Invalid \(part) in '\(text)'")
    }

    private static func malformed(_ text: String) -> ServiceError {
        .counted(
            "Value '\(text)' at 'tableName' failed to satisfy constraint: Valid ARN format is "
                + "'arn:<awsPartition>:<vendor>:<region>:<subscriber>:resourceType/resourceName', "
                + "where Resource name must have length less than or equal to 255, Resource name "
                + "must have length greater than or equal to 3, Resource name must satisfy regular "
                + "expression pattern: " + Constraints.namePattern
        )
    }
}
