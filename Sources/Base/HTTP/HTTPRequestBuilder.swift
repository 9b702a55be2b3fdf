/// Builds the requests that the CLI and the supervisor send to nodes and gateways.
public struct HTTPRequestBuilder: Sendable {
    public var method: String
    public var target: String
    public var host: String
    private var headers: [(name: String, value: String)] = []

    public init(method: String, target: String, host: String) {
        self.method = method
        self.target = target
        self.host = host
    }

    /// The header that identifies Atoll's own tools, whose local requests need no signature.
    ///
    /// The gateway ignores it in requests from a browser.
    public static let toolHeader = "x-atoll-tool"

    /// A request of AWS's JSON protocol, without a signature.
    public static func awsJSONRequest(_ operation: String, host: String) -> HTTPRequestBuilder {
        var builder = HTTPRequestBuilder(method: "POST", target: "/", host: host)
        builder.setHeader("X-Amz-Target", operation)
        builder.setHeader("Content-Type", "application/x-amz-json-1.0")
        builder.setHeader(self.toolHeader, "1")
        return builder
    }

    /// A request to a node's control endpoint.
    public static func controlRequest(_ method: String, _ target: String, host: String)
        -> HTTPRequestBuilder
    {
        var builder = HTTPRequestBuilder(method: method, target: target, host: host)
        builder.setHeader("x-atoll-control", "1")
        builder.setHeader("Content-Type", "application/json")
        return builder
    }

    /// Adds a header; neither part may hold a control character.
    public mutating func setHeader(_ name: String, _ value: String) {
        precondition(name.utf8.allSatisfy(HTTPSyntax.isToken))
        precondition(value.utf8.allSatisfy(HTTPSyntax.isFieldContent))
        self.headers.append((name, value))
    }

    /// The request's bytes.
    public func serialize(body: [UInt8] = []) -> [UInt8] {
        precondition(self.target.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F })
        var out: [UInt8] = []
        out.reserveCapacity(256 + body.count)
        out.append(contentsOf: "\(self.method) \(self.target) HTTP/1.1\r\n".utf8)
        out.append(contentsOf: "Host: \(self.host)\r\n".utf8)
        for header in self.headers {
            out.append(contentsOf: "\(header.name): \(header.value)\r\n".utf8)
        }
        out.append(contentsOf: "Content-Length: \(body.count)\r\n\r\n".utf8)
        out.append(contentsOf: body)
        return out
    }
}
