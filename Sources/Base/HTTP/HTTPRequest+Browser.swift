/// Detects requests that a web page sends.
extension HTTPRequest {
    /// Whether the request has a browser's origin headers, which browsers always send with a body.
    public var isFromBrowser: Bool { !self.origin.isEmpty || !self.fetchSite.isEmpty }

    public var isGetOrHead: Bool { self.method == .get || self.method == .head }

    /// Whether `Host` names loopback, on any port because ports may be forwarded.
    ///
    /// A page that uses DNS rebinding sends its own host name instead.
    public func hasLoopbackHost(_ bytes: [UInt8]) -> Bool {
        !self.hasHost || HTTPAuthority.isLoopback(bytes[self.host])
    }

    /// Who may have sent the request; an SDK's POST returns at the first check.
    @inline(__always)
    public func sender(_ bytes: @autoclosure () -> [UInt8]) -> RequestSender {
        guard self.isFromBrowser || self.isGetOrHead else { return .program }
        return self.senderEvidence(bytes()).sender()
    }

    public func senderEvidence(_ bytes: [UInt8]) -> RequestSenderEvidence {
        var evidence = RequestSenderEvidence()
        evidence.isGetOrHead = self.isGetOrHead
        if self.hasHost { evidence.host = bytes[self.host] }
        evidence.origin = bytes[self.origin]
        evidence.fetchSite = bytes[self.fetchSite]
        evidence.fetchMode = bytes[self.fetchMode]
        evidence.hasAccept = self.hasAccept
        evidence.hasAcceptEncoding = self.hasAcceptEncoding
        evidence.hasAuthorization = !self.authorization.isEmpty
        evidence.isAdmitted = self.isAdmitted
        return evidence
    }
}
