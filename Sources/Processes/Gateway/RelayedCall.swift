import Compression
import HTTP

/// A request of another service than DynamoDB, as the supervisor is told it.
///
/// The door judges the same, so that nothing is allowed as one thing and done as another.
public struct RelayedCall {
    public let method: String
    public let path: String
    public let query: String
    public let target: String
    /// Inflated.
    public let body: [UInt8]

    /// Nil when the body cannot be inflated.
    init?(_ request: HTTPRequest, _ bytes: [UInt8]) {
        let (sent, coding) = (bytes[request.body], bytes[request.contentEncoding])
        guard let body = coding.isEmpty ? Array(sent) : try? Inflater.request(sent, coding: coding)
        else { return nil }
        func text(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }
        self.method = text(bytes[request.head].prefix { $0 != 0x20 })
        self.path = text(bytes[request.path])
        self.query = text(bytes[request.query])
        self.target = text(bytes[request.operation])
        self.body = body
    }
}
