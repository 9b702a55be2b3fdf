import HTTP
public import JSON

/// A request to a service other than DynamoDB, as the gateway has passed it on.
public struct ServiceCall: Equatable, Sendable {
    /// A name with its value, of a query or among headers.
    public struct Parameter: Equatable, Sendable {
        public var name: String
        public var value: String

        public init(_ name: String, _ value: String) {
            self.name = name
            self.value = value
        }

        /// Reads a query, or the body of a form.
        public static func list(_ bytes: ArraySlice<UInt8>) -> [Parameter] {
            PercentCoding.parameters(in: bytes).map { Parameter($0.name, $0.value) }
        }
    }

    public var region: String
    public var method: String
    /// As it was sent, without the query.
    public var path: String
    public var query: [Parameter]
    /// `X-Amz-Target`.
    public var target: String
    /// Inflated, if it was sent compressed.
    public var body: [UInt8]

    public init(
        region: String,
        method: String = "POST",
        path: String = "/",
        query: [Parameter] = [],
        target: String = "",
        body: [UInt8] = []
    ) {
        self.region = region
        self.method = method
        self.path = path
        self.query = query
        self.target = target
        self.body = body
    }

    /// The target behind its last dot.
    public var operation: String { self.target.split(separator: ".").last.map(String.init) ?? "" }

    /// The parts of the path, decoded.
    public var segments: [String] {
        self.path.utf8.split(separator: UInt8(ascii: "/")).map {
            PercentCoding.decoded(ArraySlice($0))
        }
    }

    /// The body, if it is a JSON object; none counts as an empty one.
    public var json: JSONValue? {
        guard !self.body.isEmpty else { return [:] }
        guard let json = try? JSONValue(parsing: self.body), json.members != nil else { return nil }
        return json
    }

    public func value(_ name: String) -> String? { self.values(name).first }

    public func values(_ name: String) -> [String] {
        self.query.filter { $0.name == name }.map(\.value)
    }
}
