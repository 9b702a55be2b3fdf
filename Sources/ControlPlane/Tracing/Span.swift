/// An open span of a trace, with times on the monotonic clock.
public struct Span: Equatable, Sendable {
    /// The span kinds, with OTLP's numbers.
    public enum Kind: UInt64, Sendable {
        case `internal` = 1
        case server = 2
        case client = 3
    }

    public enum Value: Equatable, Sendable {
        case text(String)
        case number(UInt64)
        case texts([String])
    }

    public struct Attribute: Equatable, Sendable {
        public var key: String
        public var value: Value

        public init(_ key: String, _ value: Value) {
            self.key = key
            self.value = value
        }
    }

    struct Event: Equatable {
        var name: String
        var at: UInt64
    }

    public var name: String
    public let context: TraceContext
    let kind: Kind
    /// Zero for the root of a trace.
    let parent: UInt64
    public let start: UInt64
    public private(set) var attributes: [Attribute] = []
    private(set) var events: [Event] = []
    /// The error message, if the span failed.
    public var failure: String?

    static let eventsMax = 16
    /// The length limit for names that clients supply.
    static let nameBytesMax = 100

    public init(_ name: String, _ kind: Kind, id: UInt64, under parent: TraceContext, at: UInt64) {
        self.name = name
        self.kind = kind
        self.context = TraceContext(trace: parent.trace, span: id)
        self.parent = parent.span
        self.start = at
    }

    public mutating func setAttribute(_ key: String, _ text: String) {
        self.setAttribute(key, .text(text))
    }
    public mutating func setAttribute(_ key: String, _ number: UInt64) {
        self.setAttribute(key, .number(number))
    }

    public mutating func setAttribute(_ key: String, _ value: Value) {
        self.attributes.removeAll { $0.key == key }
        self.attributes.append(Attribute(key, value))
    }

    /// Adds an event, unless the span has reached its limit.
    public mutating func addEvent(_ event: String, at time: UInt64) {
        if self.events.count < Self.eventsMax { self.events.append(Event(name: event, at: time)) }
    }

    /// Records an unusual outcome.
    public mutating func set(outcome: String) { self.setAttribute("atoll.outcome", outcome) }
}

extension Span {
    /// `PutItem` of `DynamoDB_20120810.PutItem`; nil for a request to another service.
    public static func operationName(fromTarget: ArraySlice<UInt8>) -> String? {
        guard fromTarget.starts(with: "DynamoDB".utf8),
            let dot = fromTarget.firstIndex(of: UInt8(ascii: "."))
        else { return nil }
        return String(decoding: fromTarget[(dot + 1)...].prefix(Self.nameBytesMax), as: UTF8.self)
    }

    /// Records a DynamoDB response, reading an error's type from the start of the body.
    public mutating func recordResponse(status: Int, body: ArraySlice<UInt8>) {
        self.setAttribute("http.response.status_code", UInt64(status))
        guard status >= 400 else { return }
        let type = body.prefix(2 * Self.nameBytesMax).drop { $0 != UInt8(ascii: "#") }.dropFirst()
            .prefix { $0 != UInt8(ascii: "\"") }
        let name = type.isEmpty ? "\(status)" : String(decoding: type, as: UTF8.self)
        self.recordRejection(name, status: status)
    }

    /// Records an error type; only server errors and throttling mark the span as failed.
    public mutating func recordRejection(_ error: String, status: Int) {
        self.setAttribute("error.type", error)
        if status >= 500 || Self.throttles.contains(error) { self.failure = error }
    }

    private static let throttles = [
        "ThrottlingException", "ProvisionedThroughputExceededException", "RequestLimitExceeded",
    ]
}
