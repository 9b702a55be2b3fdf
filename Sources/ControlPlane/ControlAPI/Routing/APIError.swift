public import JSON

/// A request that failed, with the HTTP status and the body of its response.
public struct APIError: Error, Equatable, Sendable {
    /// The members that every error response has.
    public struct Body: ControlAPIMessage {
        public var error = ""
        /// What the user can do about the error.
        @OmitIfNil public var hint: String?
        public init() {}
    }

    public var status: Int
    public var message: String
    public var hint: String?
    /// Further members of the body, which are specific to the route.
    public var details: JSONValue

    public init(
        _ status: Int,
        _ message: String,
        hint: String? = nil,
        details: some ControlAPIMessage = NoParameters()
    ) {
        self.status = status
        self.message = message
        self.hint = hint
        self.details = JSONValue(encoding: details)
    }

    /// Reads an error response; `process` names its sender if the body has no message.
    public init(status: Int, body: JSONValue, from process: String) {
        let known = try? body.decoded(as: Body.self)
        self.init(status, known?.error ?? "\(process) returned HTTP \(status)", hint: known?.hint)
        self.details = body
    }

    public var json: JSONValue {
        JSONValue(encoding: Body { ($0.error, $0.hint) = (self.message, self.hint) })
            .addingMembers(self.details)
    }
}
