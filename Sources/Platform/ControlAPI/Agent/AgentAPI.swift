import HTTP

/// An agent's routes, which the supervisor and the other agents call.
public enum AgentAPI {
    public static let report = Route<NoParameters, AgentReport>(
        .get,
        "/agent",
        "Reports the agent's disk, clock and node."
    )
    public static let order = Route<AgentOrder, AgentReport>(
        .post,
        "/agent",
        "Sets the desired state of the node."
    )
    public static let keys = Route<NoParameters, SavedKeys>(
        .get,
        "/keys",
        "Returns the agent's KMS keys."
    )
    public static let recordStart = Route<Start, Acknowledgment>(
        .post,
        "/starts",
        "Records a start of another node of the region."
    )

    public struct Start: Message, Equatable {
        public var node = ""
        public var disk = ""
        public var start: UInt64 = 0
        public init() {}
    }
}
