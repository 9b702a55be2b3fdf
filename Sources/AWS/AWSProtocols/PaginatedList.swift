public import JSON

/// One page of a paginated list.
///
/// The token holds the last entry's key, so concurrent insertions and deletions do not shift other
/// entries.
public struct PaginatedList<Entry> {
    private static var tokenPrefix: String { "after-" }

    public let entries: [Entry]
    /// The token for the next page, or nil on the last page.
    public let token: String?

    /// Selects a page of `all`, which must be sorted by key, or fails if the token is invalid.
    public init?<Key: Comparable & LosslessStringConvertible>(
        of all: [Entry],
        after token: String?,
        size: Int,
        key: (Entry) -> Key
    ) {
        var rest = all[...]
        if let bytes = token?.utf8 {
            // Compare bytes, because the key's first character may combine with the prefix's last.
            let text = String(decoding: bytes.dropFirst(Self.tokenPrefix.utf8.count), as: UTF8.self)
            guard bytes.starts(with: Self.tokenPrefix.utf8), let last = Key(text) else {
                return nil
            }
            rest = rest.drop { key($0) <= last }
        }
        let entries = Array(rest.prefix(size))
        self.entries = entries
        self.token =
            rest.count > size ? entries.last.map { Self.tokenPrefix + key($0).description } : nil
    }

    /// Returns a response with the entries under `name` and the token, if any.
    public func renderResponse(
        _ name: String,
        token tokenName: String = "NextToken",
        _ describe: (Entry) -> JSONValue
    ) -> JSONValue {
        var json: JSONValue = [name: .array(self.entries.map(describe))]
        json[tokenName] = self.token.map { .string($0) }
        return json
    }
}
