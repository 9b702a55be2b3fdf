import HTTP

extension GatewayAPI {
    public static let tolerated = Route<NoParameters, ToleratedInvalidRequests>(
        .get,
        "/_atoll/tolerated",
        "Lists the requests that --like has accepted although DynamoDB rejects them."
    )
}

public struct ToleratedInvalidRequests: ControlAPIMessage {
    public struct Entry: ControlAPIMessage {
        public var rule = ""
        public var operation = ""
        public var table = ""
        /// DynamoDB's error message.
        public var reason = ""
        public var count = 1
        public init() {}
    }

    public var requests: [Entry] = []
    /// The number of further requests, for which the list had no room.
    public var omitted = 0
    public init() {}
}
