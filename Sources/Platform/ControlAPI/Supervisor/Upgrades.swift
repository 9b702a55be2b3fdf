import HTTP
public import JSON

extension SupervisorAPI {
    public static let upgrade = Route<UpgradeRequest, UpgradeResponse>(
        .post,
        "/v1/upgrade",
        "Lists the steps of a rolling upgrade, or performs one."
    )
}

public struct UpgradeRequest: Message {
    @Omitted public var build: String?
    /// Limits the listed steps to these nodes.
    @Omitted public var only: String?
    /// The nodes to restart; nil lists the steps instead.
    @Omitted public var nodes: [String]?
    /// Whether another step follows, so that no membership change may begin in between.
    @Defaulted public var more = false
    public init() {}
}

/// The steps of an upgrade, or the result of one; the details of an error have only `programs`.
public struct UpgradeResponse: Message {
    @Omitted public var steps: [[String]]?
    @Omitted public var nodes: [String]?
    /// The number of leaderships that were transferred before the restart.
    @Omitted public var handedOver: Int?
    /// False if requests may have failed.
    @Omitted public var unnoticed: Bool?
    @Omitted public var readyMs: UInt64?
    @Omitted public var caughtUpMs: UInt64?
    public var programs: [ProgramStatus] = []
    public init() {}
}

/// A binary, and the processes that run it.
public struct ProgramStatus: Message {
    public var build = ""
    public var formats = NodeAPI.Program.Formats()
    public var nodes: [String] = []
    public var supervisor = false
    /// The copy in the cluster's directory.
    public var file: String?
    public init() {}
}
