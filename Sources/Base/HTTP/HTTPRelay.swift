import Primitives

extension RequestParser {
    /// Appends `request` as a client would send it to the next server: without the headers that
    /// belong to this connection, and with a Content-Length.
    ///
    /// HTTP/1.0 knows requests without a Host; HTTP/1.1, in which it goes on, does not.
    public func appendProxiedRequest(
        _ request: HTTPRequest,
        requestsVersions: Bool = false,
        to out: inout [UInt8]
    ) {
        let bytes = self.bytes
        out.append(contentsOf: bytes[request.head.lowerBound..<request.target.upperBound])
        out.append(contentsOf: " HTTP/1.1\r\n".utf8)
        if !request.hasHost { out.append(contentsOf: "Host: localhost\r\n".utf8) }
        HopByHopHeaders.copyEndToEndHeaders(bytes, request.headers, to: &out)
        if requestsVersions { out.append(contentsOf: "x-atoll-history: 1\r\n".utf8) }
        out.append(contentsOf: "Content-Length: ".utf8)
        DecimalTextWriter.append(request.body.count, to: &out)
        out.append(contentsOf: "\r\n\r\n".utf8)
        out.append(contentsOf: bytes[request.body])
    }
}

extension ResponseParser {
    /// Appends `response` as a gateway passes it on: its status line, its headers but for those of
    /// this connection, and its body with a Content-Length.
    public func appendProxiedResponse(
        _ response: HTTPResponse,
        keepsAlive: Bool,
        to out: inout [UInt8]
    ) {
        let bytes = self.bytes
        out.append(contentsOf: "HTTP/1.1".utf8)
        let rest = response.statusLine.lowerBound + 8..<response.statusLine.upperBound
        out.append(contentsOf: bytes[rest])
        out.append(contentsOf: "\r\n".utf8)
        HopByHopHeaders.copyEndToEndHeaders(bytes, response.headers, to: &out)
        out.append(
            contentsOf: keepsAlive ? "Connection: keep-alive".utf8 : "Connection: close".utf8
        )
        out.append(contentsOf: "\r\nContent-Length: ".utf8)
        DecimalTextWriter.append(response.body.count, to: &out)
        out.append(contentsOf: "\r\n\r\n".utf8)
        out.append(contentsOf: bytes[response.body])
    }
}

/// Headers that belong to one connection and are not passed on (RFC 9110 §7.6.1).
enum HopByHopHeaders {
    /// Appends the header lines of `headers` that a relay passes on.
    ///
    /// Content-Length is left out as well: the relay writes its own.
    static func copyEndToEndHeaders(_ bytes: [UInt8], _ headers: Range<Int>, to out: inout [UInt8])
    {
        var start = headers.lowerBound
        var runStart = start
        while start < headers.upperBound {
            var colon = start
            while bytes[colon] != UInt8(ascii: ":") { colon += 1 }
            var end = colon
            while bytes[end] != 0x0A { end += 1 }
            end += 1
            if self.isHopByHop(bytes, start..<colon) {
                out.append(contentsOf: bytes[runStart..<start])
                runStart = end
            }
            start = end
        }
        out.append(contentsOf: bytes[runStart..<headers.upperBound])
    }

    private static func isHopByHop(_ bytes: [UInt8], _ name: Range<Int>) -> Bool {
        switch name.count {
        case 2: HTTPSyntax.equalsIgnoringCase(bytes, name, "te")
        case 6: HTTPSyntax.equalsIgnoringCase(bytes, name, "expect")
        case 7:
            HTTPSyntax.equalsIgnoringCase(bytes, name, "trailer")
                || HTTPSyntax.equalsIgnoringCase(bytes, name, "upgrade")
        case 10:
            HTTPSyntax.equalsIgnoringCase(bytes, name, "connection")
                || HTTPSyntax.equalsIgnoringCase(bytes, name, "keep-alive")
        case 14: HTTPSyntax.equalsIgnoringCase(bytes, name, "content-length")
        // Forwarding this would let any client of a gateway impersonate the supervisor.
        case 15: HTTPSyntax.equalsIgnoringCase(bytes, name, "x-atoll-control")
        case 16: HTTPSyntax.equalsIgnoringCase(bytes, name, "proxy-connection")
        case 17: HTTPSyntax.equalsIgnoringCase(bytes, name, "transfer-encoding")
        default: false
        }
    }
}
