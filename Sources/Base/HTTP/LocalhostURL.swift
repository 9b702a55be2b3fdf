/// An HTTP address on this machine: the only kind that Atoll ever calls for a user.
public struct LocalhostURL: Equatable, Sendable {
    public static let form = "http://localhost:PORT/PATH"

    /// As it was written.
    public let text: String
    public let port: UInt16
    /// False where the port is 80 because none was written.
    public let hasExplicitPort: Bool
    /// `/` where none was written; it can stand in a request's first line as it is.
    public let path: String

    public init?(_ text: String) {
        guard text.hasPrefix("http://"), text.utf8.count <= 1_024,
            text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
        else { return nil }
        let rest = text.dropFirst("http://".count)
        let authority = rest.prefix { $0 != "/" }
        let parts = authority.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2, ["localhost", "127.0.0.1"].contains(parts[0]),
            let port = parts.count == 2 ? UInt16(parts[1]) : 80, port > 0
        else { return nil }
        self.text = text
        self.port = port
        self.hasExplicitPort = parts.count == 2
        self.path = rest.count > authority.count ? String(rest.dropFirst(authority.count)) : "/"
    }
}
