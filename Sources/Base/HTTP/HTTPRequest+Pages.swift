/// Whether a page in a browser has sent a request to a port on loopback.
extension HTTPRequest {
    /// A browser has said on which page's behalf it asks; it always does when it sends a body.
    public var isOfPage: Bool { !self.origin.isEmpty || !self.fetchSite.isEmpty }

    /// Whether the host is one of loopback's names, at any port: it may have been forwarded.
    ///
    /// A page whose own name was made to lead here (DNS rebinding) tells that name.
    public func namesLoopback(_ bytes: [UInt8]) -> Bool {
        guard self.hasHost else { return true }
        let host = bytes[self.host]
        let end =
            host.first == UInt8(ascii: "[")
            ? host.firstIndex(of: UInt8(ascii: "]")).map { $0 + 1 }
            : host.firstIndex(of: UInt8(ascii: ":"))
        let name = host.startIndex..<(end ?? host.endIndex)
        return HTTPSyntax.matches(bytes, name, "127.0.0.1")
            || HTTPSyntax.matches(bytes, name, "localhost")
            || HTTPSyntax.matches(bytes, name, "[::1]")
    }

    /// A page may have sent it, and it has not come through a gateway.
    public func mayBeOfPage(_ bytes: [UInt8]) -> Bool {
        !self.isRelayed && (self.isOfPage || !self.namesLoopback(bytes))
    }
}
