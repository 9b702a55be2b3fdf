/// Where a request has arrived, as its client knows it.
public struct ServiceEndpoint: Sendable {
    /// ARNs of another name nothing here.
    public var region: String
    /// `127.0.0.1:8001`.
    public var address: String

    public init(region: String, address: String = "") {
        self.region = region
        self.address = address
    }
}
