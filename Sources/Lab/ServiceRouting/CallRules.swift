import HTTP

/// The syntax that the calls of a probe and of a journey share.
public enum CallRules {
    public static let headersMax = 100
    /// The headers that Atoll sets itself, in lowercase.
    public static let reservedHeaders = ["content-length", "transfer-encoding", "connection"]
    /// The header that takes a step's claims to a function host, as JSON in Base64.
    public static let claimsHeader = "x-atoll-claims"

    /// Returns a method in uppercase, or nil if it is invalid.
    ///
    /// HEAD is invalid, because its response declares a body that it does not have.
    public static func parseMethod(_ text: String) -> String? {
        self.isToken(text) && text.uppercased() != "HEAD" ? text.uppercased() : nil
    }

    public static func isValidHeader(name: String, value: String) -> Bool {
        self.isToken(name) && value.utf8.allSatisfy(HTTPSyntax.isFieldContent)
    }

    private static func isToken(_ text: String) -> Bool {
        !text.isEmpty && text.utf8.allSatisfy(HTTPSyntax.isToken)
    }

    /// Reads a rate such as `10` or `10/s`.
    public static func parseRate(_ text: String) -> Int? {
        let number = text.filter { !$0.isWhitespace }
        return Int(number.dropLast(number.hasSuffix("/s") ? 2 : 0))
    }

    /// Reads a list such as `2xx, 404`.
    public static func parseStatusRanges(_ text: String) -> [ClosedRange<Int>]? {
        var ranges: [ClosedRange<Int>] = []
        for word in text.lowercased().split(whereSeparator: { $0 == "," || $0 == " " }) {
            let isClass = word.hasSuffix("xx")
            guard word.count == 3, let first = Int(isClass ? word.prefix(1) + "00" : word),
                (200...599).contains(first)
            else { return nil }
            ranges.append(first...(isClass ? first + 99 : first))
        }
        return ranges.isEmpty ? nil : ranges
    }
}
