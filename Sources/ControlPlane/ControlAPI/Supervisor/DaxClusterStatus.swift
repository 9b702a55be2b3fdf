import HTTP

extension SupervisorAPI {
    public static let dax = Route<NoParameters, DaxClusterList>(
        .get,
        "/v1/dax",
        "Lists the DAX clusters and their nodes."
    )
}

public struct DaxClusterList: ControlAPIMessage {
    public var clusters: [DaxClusterStatus] = []
    public init() {}
}

public struct DaxClusterStatus: ControlAPIMessage {
    public struct Node: ControlAPIMessage {
        public var place = 0
        public var name = ""
        public var zone = ""
        public var port: UInt16 = 0
        public var pid: Int32?
        /// `starting`, `ready`, `silent`, `frozen` or `dead`.
        public var state = ""
        public var restarts = 0
        public var lastExit: String?
        /// Nil if the node does not respond.
        public var status: DaxNodeAPI.Status?
        public init() {}
    }

    public var name = ""
    public var region = ""
    /// `topology` or `api`.
    public var origin = ""
    public var port: UInt16 = 0
    /// The addresses for DAX clients and for DynamoDB SDKs.
    public var url = ""
    public var endpoint = ""
    public var itemLifetimeNs: UInt64 = 0
    public var pageLifetimeNs: UInt64 = 0
    public var bytesMax: UInt64 = 0
    public var nodes: [Node] = []
    public var primary: String?
    public init() {}
}
