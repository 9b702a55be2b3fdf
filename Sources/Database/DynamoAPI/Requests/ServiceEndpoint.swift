/// The endpoint that received a request, as the client sees it.
public struct ServiceEndpoint: Sendable {
    /// The endpoint's region, which ARNs in requests must match.
    public var region: String
    /// `127.0.0.1:8001`.
    public var address: String

    public init(region: String, address: String = "") {
        self.region = region
        self.address = address
    }
}
