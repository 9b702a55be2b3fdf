import HTTP

/// An agent's routes, which the supervisor and the other agents call.
public enum AgentAPI {
    public static let report = Route<NoParameters, AgentReport>(
        .get,
        "/agent",
        "Reports the agent's disk, clock and node."
    )
    public static let order = Route<AgentDesiredState, AgentReport>(
        .post,
        "/agent",
        "Sets the desired state of the node."
    )
    public static let keys = Route<NoParameters, KMSKeyState>(
        .get,
        "/keys",
        "Returns the agent's KMS keys."
    )
    public static let recordStart = Route<NodeStartRecord, Acknowledgment>(
        .post,
        "/starts",
        "Records a start of another node of the region."
    )

    public struct NodeStartRecord: ControlAPIMessage, Equatable {
        public var node = ""
        public var disk = ""
        public var start: UInt64 = 0
        public init() {}
    }
}
