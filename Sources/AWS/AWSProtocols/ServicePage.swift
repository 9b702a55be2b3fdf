public import JSON

/// So much of a list as one answer has.
///
/// Its token names the key of its last entry, so what comes and goes meanwhile moves no other.
public struct ServicePage<Entry> {
    private static var mark: String { "after-" }

    public let entries: [Entry]
    /// Where the next page goes on; nil on the last.
    public let token: String?

    /// `all` is in the order of its keys; nil for a token that no page has given.
    public init?<Key: Comparable & LosslessStringConvertible>(
        of all: [Entry],
        after token: String?,
        size: Int,
        key: (Entry) -> Key
    ) {
        var rest = all[...]
        if let bytes = token?.utf8 {
            // By bytes: a key's first character may combine with the mark's last.
            let text = String(decoding: bytes.dropFirst(Self.mark.utf8.count), as: UTF8.self)
            guard bytes.starts(with: Self.mark.utf8), let last = Key(text) else { return nil }
            rest = rest.drop { key($0) <= last }
        }
        let entries = Array(rest.prefix(size))
        self.entries = entries
        self.token = rest.count > size ? entries.last.map { Self.mark + key($0).description } : nil
    }

    /// An answer with the entries under `name`, and the token if there is one.
    public func json(
        _ name: String,
        token tokenName: String = "NextToken",
        _ describe: (Entry) -> JSONValue
    ) -> JSONValue {
        var json: JSONValue = [name: .array(self.entries.map(describe))]
        json[tokenName] = self.token.map { .string($0) }
        return json
    }
}
