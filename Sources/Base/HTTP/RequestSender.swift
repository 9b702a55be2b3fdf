/// Who may have sent a request: a program, or a web page in the user's browser.
///
/// Every server of Atoll decides from this value which requests it serves.
public enum RequestSender: Equatable, Sendable {
    /// An SDK or a tool, under any host name.
    case program
    /// A page of this server, or a navigation to it, whose response no other page can read.
    case sameOrigin
    /// A page that another server on loopback has served.
    case loopbackPage
    /// A page of any other origin, including a host name that was rebound to this server.
    case foreignPage
    /// A GET or HEAD under a name other than loopback's, which a page could have sent.
    case possiblePage

    /// The `Via` value with which a gateway marks a request that it has admitted.
    ///
    /// A page cannot set that header. Other values do not count, because proxies add their own.
    public static let admittedVia = "1.1 atoll"

    /// Why a server that serves no other origin rejects the request; nil if it serves it.
    public var rejection: String? {
        switch self {
        case .program, .sameOrigin: nil
        case .loopbackPage, .foreignPage:
            "Requests from web pages of other origins are not allowed."
        case .possiblePage:
            "A web page could have sent this GET by DNS rebinding. Use the host name localhost, "
                + "or add the header Via: \(Self.admittedVia)"
        }
    }
}

/// The parts of a request that tell a browser from a program.
///
/// A page can neither set nor remove `Host`, `Origin`, `Sec-Fetch-*`, `Via` and `Accept-Encoding`
/// (Fetch standard, "forbidden request-header"). A browser sends:
///
/// 1. `Origin` with every method but GET and HEAD, and with every cross-origin read.
/// 2. `Sec-Fetch-Site` only to loopback and over HTTPS (Fetch Metadata Request Headers).
/// 3. `Accept` and `Accept-Encoding` always.
///
/// A GET to any other host thus has no mark of a browser, even if DNS rebinding lets the page read
/// the response. Such a GET counts as a program's only if it lacks a header of point 3. The host
/// name itself proves nothing, because a container can have any name.
public struct RequestSenderEvidence: Sendable {
    public var isGetOrHead = false
    /// A request without `Host` is HTTP/1.0, which no browser sends.
    public var host = ArraySlice("localhost".utf8)
    /// The values of headers, which are empty if a header is absent.
    public var origin: ArraySlice<UInt8> = []
    public var fetchSite: ArraySlice<UInt8> = [], fetchMode: ArraySlice<UInt8> = []
    public var hasAccept = false, hasAcceptEncoding = false, hasAuthorization = false
    /// Whether `Via` is ``RequestSender/admittedVia``.
    public var isAdmitted = false

    public init() {}

    /// Classifies the request; a server whose token defeats DNS rebinding sets `trustsAnyHost`.
    public func sender(trustsAnyHost: Bool = false) -> RequestSender {
        if self.isAdmitted { return .program }
        let isHostTrusted = trustsAnyHost || HTTPAuthority.isLoopback(self.host)
        if !self.origin.isEmpty {
            let isSameOrigin = self.origin.elementsEqual(Array("http://".utf8) + self.host)
            if isHostTrusted, isSameOrigin { return .sameOrigin }
            return HTTPAuthority.isLoopback(origin: self.origin) ? .loopbackPage : .foreignPage
        }
        // Node.js sends `Sec-Fetch-Mode: cors` too, but no `Sec-Fetch-Site`.
        if !self.fetchSite.isEmpty || self.fetchMode.elementsEqual("no-cors".utf8) {
            return isHostTrusted ? self.senderByFetchMetadata : .foreignPage
        }
        guard self.isGetOrHead, !isHostTrusted else { return .program }
        // Some SDKs send `Accept-Encoding`, but those sign their requests and send no `Accept`.
        let isFromSDK = self.hasAuthorization && !self.hasAccept
        return isFromSDK || !self.hasAcceptEncoding ? .program : .possiblePage
    }

    /// Why a port in front of the user's application rejects the request; nil if it serves it.
    ///
    /// The application's own frontend runs on loopback, and probes and journeys may send any
    /// `Origin`. Unlike a browser, they send no `Accept-Encoding`.
    public var rejectionByApplicationPort: String? {
        guard self.hasAcceptEncoding else { return nil }
        let sender = self.sender()
        return sender == .loopbackPage ? nil : sender.rejection
    }

    private var senderByFetchMetadata: RequestSender {
        if self.fetchMode.elementsEqual("navigate".utf8) { return .sameOrigin }
        switch String(decoding: self.fetchSite, as: UTF8.self) {
        case "same-origin", "none": return .sameOrigin
        case "same-site" where HTTPAuthority.isLoopback(self.host): return .loopbackPage
        default: return .foreignPage
        }
    }
}
