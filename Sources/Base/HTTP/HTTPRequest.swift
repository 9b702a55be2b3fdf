/// The HTTP methods that Atoll handles.
public enum HTTPMethod: Equatable, Sendable {
    case get, head, post, put, delete, options, other
}

/// A complete request, as ranges of the parser's ``RequestParser/bytes``.
///
/// The ranges hold until the parser is asked for the next request. A range is empty when what it
/// names is absent.
public struct HTTPRequest: Equatable, Sendable {
    public var method = HTTPMethod.other
    /// The request target as sent: `/_atoll/digest?table=T`.
    public var target = 0..<0
    /// The target up to its `?`.
    public var path = 0..<0
    /// The target after its `?`.
    public var query = 0..<0
    public var isHTTP10 = false
    /// Whether the connection may serve another request after this one.
    public var keepsAlive = true
    /// From the request line to the empty line, which is included.
    public var head = 0..<0
    /// The header lines, each with its CR LF, without the empty line.
    public var headers = 0..<0
    /// Decoded when it was sent in chunks.
    public var body = 0..<0
    /// `X-Amz-Target`: `DynamoDB_20120810.GetItem`.
    public var operation = 0..<0
    public var authorization = 0..<0
    /// The region in the credential scope, of `Authorization` or of the query.
    public var credentialRegion = 0..<0
    public var accessKey = 0..<0
    public var contentType = 0..<0
    public var contentEncoding = 0..<0
    /// Empty too when it is `identity`.
    public var acceptEncoding = 0..<0
    public var host = 0..<0
    /// False in HTTP/1.0 only; a host that is there may be empty.
    public var hasHost = false
    /// `Origin`, which only browsers send.
    public var origin = 0..<0
    /// `Sec-Fetch-Site` and `Sec-Fetch-Mode`, which describe the page behind a browser's request.
    public var fetchSite = 0..<0
    public var fetchMode = 0..<0
    /// Whether `Accept` is present, and whether `Accept-Encoding` has a value.
    public var hasAccept = false
    public var hasAcceptEncoding = false
    /// Whether `Via` is ``RequestSender/admittedVia``.
    public var isAdmitted = false
    /// `x-atoll-control: 1`: a browser's form cannot send it.
    public var isControl = false
    /// `x-atoll-token`: a secret known only to pages that this server served.
    public var token = 0..<0
    /// `x-atoll-history: 1`: the response should include item versions.
    public var requestsVersions = false

    public init() {}
}
