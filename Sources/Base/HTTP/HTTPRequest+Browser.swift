/// Detects requests that a web page sends to a loopback port.
extension HTTPRequest {
    /// Whether the request has a browser's origin headers, which browsers always send with a body.
    public var isFromBrowser: Bool { !self.origin.isEmpty || !self.fetchSite.isEmpty }

    /// Whether `Host` names loopback, on any port because ports may be forwarded.
    ///
    /// A page that uses DNS rebinding sends its own host name instead.
    public func hasLoopbackHost(_ bytes: [UInt8]) -> Bool {
        guard self.hasHost else { return true }
        let host = bytes[self.host]
        let end =
            host.first == UInt8(ascii: "[")
            ? host.firstIndex(of: UInt8(ascii: "]")).map { $0 + 1 }
            : host.firstIndex(of: UInt8(ascii: ":"))
        let name = host.startIndex..<(end ?? host.endIndex)
        return HTTPSyntax.equalsIgnoringCase(bytes, name, "127.0.0.1")
            || HTTPSyntax.equalsIgnoringCase(bytes, name, "localhost")
            || HTTPSyntax.equalsIgnoringCase(bytes, name, "[::1]")
    }

    /// Whether a web page may have sent the request directly, without a gateway.
    public func mayBeFromBrowser(_ bytes: [UInt8]) -> Bool {
        !self.isRelayed && (self.isFromBrowser || !self.hasLoopbackHost(bytes))
    }
}
