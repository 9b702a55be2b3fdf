import HTTP
public import JSON

extension SupervisorAPI {
    public static let upgrade = Route<UpgradeRequest, UpgradeResponse>(
        .post,
        "/v1/upgrade",
        "Lists the steps of a rolling upgrade, or performs one."
    )
}

public struct UpgradeRequest: ControlAPIMessage {
    @OmitIfNil public var build: String?
    /// Limits the listed steps to these nodes.
    @OmitIfNil public var only: String?
    /// The nodes to restart; nil lists the steps instead.
    @OmitIfNil public var nodes: [String]?
    /// Whether another step follows, so that no membership change may begin in between.
    @ZeroIfAbsent public var more = false
    public init() {}
}

/// The steps of an upgrade, or the result of one; the details of an error have only `programs`.
public struct UpgradeResponse: ControlAPIMessage {
    @OmitIfNil public var steps: [[String]]?
    @OmitIfNil public var nodes: [String]?
    /// The number of leaderships that were transferred before the restart.
    @OmitIfNil public var handedOver: Int?
    /// False if requests may have failed.
    @OmitIfNil public var unnoticed: Bool?
    @OmitIfNil public var readyMs: UInt64?
    @OmitIfNil public var caughtUpMs: UInt64?
    public var programs: [BinaryVersionStatus] = []
    public init() {}
}

/// A binary, and the processes that run it.
public struct BinaryVersionStatus: ControlAPIMessage {
    public var build = ""
    public var formats = NodeAPI.BinaryVersionInfo.FormatVersionInfo()
    public var nodes: [String] = []
    public var supervisor = false
    /// The copy in the cluster's directory.
    public var file: String?
    public init() {}
}
