public import JSON

/// An error response, with the code that SDKs show.
public struct ServiceFailure: Error, Equatable, Sendable {
    public var status: Int
    public var code: String
    public var message: String

    public init(_ code: String, _ message: String, status: Int = 400) {
        self.status = status
        self.code = code
        self.message = message
    }
}

/// The response to a ``AWSServiceRequest``.
public struct ServiceReply: Equatable, Sendable {
    /// The JSON-based protocols and their content types.
    public enum JSONProtocol: String, Sendable {
        case json10 = "application/x-amz-json-1.0"
        case json11 = "application/x-amz-json-1.1"
        case restJSON = "application/json"
    }

    public var status: Int
    public var contentType: String
    /// Response headers, which are sent unescaped and must never contain client input.
    public var headers: [AWSServiceRequest.Parameter] = []
    public var body: [UInt8]

    public init(status: Int, contentType: String, body: [UInt8]) {
        self.status = status
        self.contentType = contentType
        self.body = body
    }

    public init(_ json: JSONValue, _ dialect: JSONProtocol, status: Int = 200) {
        self.init(status: status, contentType: dialect.rawValue, body: json.serialized())
    }

    public init(_ failure: ServiceFailure, _ dialect: JSONProtocol) {
        let json: JSONValue = [
            "__type": .string(failure.code), "message": .string(failure.message),
        ]
        self.init(json, dialect, status: failure.status)
        self.headers = [AWSServiceRequest.Parameter("x-amzn-ErrorType", failure.code)]
    }

    public var json: JSONValue? { try? JSONValue(parsing: self.body) }
}
