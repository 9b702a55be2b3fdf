import HTTP

/// The web origins that may call the DynamoDB API (Fetch standard, "CORS protocol").
public struct CORSPolicy: Sendable {
    public static let bytesMax = 4_096
    /// The entry for all origins on loopback, which is also the default list.
    public static let loopback = "localhost"
    private static let requestedHeaders = "access-control-request-headers:"

    private let allowed: [String]

    /// Parses a comma-separated list of origins, host names or `*`; nil if it is malformed.
    public init?(_ list: String) {
        self.allowed = list.lowercased().split { $0 == "," || $0 == " " }.map {
            String($0.hasSuffix("/") ? $0.dropLast() : $0)
        }
        let isValid = self.allowed.allSatisfy { entry in
            let authority = Self.hostAndPort(of: entry)
            return entry == "*"
                || authority.first.map { $0 != "-" } == true
                    && authority.allSatisfy { $0.isLetter || $0.isNumber || ".-_:[]".contains($0) }
        }
        guard isValid, !self.allowed.isEmpty, list.utf8.count <= Self.bytesMax else { return nil }
    }

    /// The response headers, each preceded by CR LF; empty unless the origin is allowed.
    ///
    /// Only the path of the DynamoDB API gets them, so pages cannot reach the control routes.
    func responseHeaders(for request: HTTPRequest, bytes: [UInt8]) -> [UInt8] {
        guard !request.origin.isEmpty, request.path.count == 1 else { return [] }
        let origin = String(decoding: bytes[request.origin], as: UTF8.self)
        guard self.allowsOrigin(origin.lowercased()) else { return [] }
        var lines = ["Access-Control-Allow-Origin: \(origin)", "Vary: Origin"]
        if request.method == .options {
            lines += ["Access-Control-Allow-Methods: GET, POST", "Access-Control-Max-Age: 600"]
            // A wildcard would not cover Authorization, so the response repeats the list.
            lines += bytes[request.headers].split { $0 == 0x0D || $0 == 0x0A }
                .map { String(decoding: $0, as: UTF8.self).lowercased() }
                .filter { $0.hasPrefix(Self.requestedHeaders) }
                .map { "Access-Control-Allow-Headers:\($0.dropFirst(Self.requestedHeaders.count))" }
        } else {
            lines.append("Access-Control-Expose-Headers: x-amzn-RequestId, x-amz-crc32, Date")
        }
        return lines.flatMap { Array("\r\n\($0)".utf8) }
    }

    /// Whether the request's origin is allowed; only `*` allows a request that names none.
    func allowsOrigin(of request: HTTPRequest, bytes: [UInt8]) -> Bool {
        self.allowsOrigin(String(decoding: bytes[request.origin], as: UTF8.self).lowercased())
    }

    private func allowsOrigin(_ origin: String) -> Bool {
        if self.allowed.contains(Self.loopback),
            HTTPAuthority.isLoopback(origin: ArraySlice(origin.utf8))
        {
            return true
        }
        let authority = Self.hostAndPort(of: origin)
        let host = authority.prefix { $0 != ":" }
        return self.allowed.contains { $0 == "*" || $0 == origin || $0 == authority || $0 == host }
    }

    /// The host and port, without the scheme.
    private static func hostAndPort(of origin: String) -> Substring {
        let parts = origin.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false)
        return parts.count == 3 && parts[1].isEmpty ? parts[2] : origin[...]
    }
}
