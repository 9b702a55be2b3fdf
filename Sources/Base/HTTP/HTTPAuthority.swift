/// The `HOST[:PORT]` of a URL or a Host header.
public enum HTTPAuthority {
    private static let hostBytesMax = 255

    /// Whether the bytes are a name, an IPv4 address or `[IPv6]`, with an optional port.
    ///
    /// Names may contain underscores, as those of containers do.
    public static func isValid(_ bytes: ArraySlice<UInt8>) -> Bool {
        var host = bytes
        if bytes.last != UInt8(ascii: "]"), let colon = bytes.lastIndex(of: UInt8(ascii: ":")) {
            let port = bytes[(colon + 1)...]
            guard port.count <= 5, port.allSatisfy("0123456789".utf8.contains),
                UInt16(String(decoding: port, as: UTF8.self)) ?? 0 > 0
            else { return false }
            host = bytes[..<colon]
        }
        guard (1...self.hostBytesMax).contains(host.count) else { return false }
        if host.first == UInt8(ascii: "["), host.last == UInt8(ascii: "]") {
            return host.contains(UInt8(ascii: ":"))
                && host.dropFirst().dropLast().allSatisfy("0123456789abcdefABCDEF:.".utf8.contains)
        }
        let letters = UInt8(ascii: "a")...UInt8(ascii: "z")
        return host.allSatisfy { letters.contains($0 | 0x20) || "0123456789-._".utf8.contains($0) }
    }

    /// Whether the host is a loopback address, or `localhost` or a name under it (RFC 6761).
    public static func isLoopback(_ bytes: ArraySlice<UInt8>) -> Bool {
        if bytes.starts(with: "[::1]".utf8) { return true }
        let labels = bytes.prefix { $0 != UInt8(ascii: ":") }.split(separator: UInt8(ascii: "."))
        guard let last = labels.last else { return false }
        if last.lazy.map({ $0 | 0x20 }).elementsEqual("localhost".utf8) { return true }
        return labels.count == 4 && labels[0].elementsEqual("127".utf8)
            && labels.joined().allSatisfy("0123456789".utf8.contains)
    }

    /// Whether the value of an `Origin` header is a web origin on loopback.
    public static func isLoopback(origin: ArraySlice<UInt8>) -> Bool {
        ["http://", "https://"].contains { scheme in
            origin.starts(with: scheme.utf8) && self.isLoopback(origin.dropFirst(scheme.utf8.count))
        }
    }
}
