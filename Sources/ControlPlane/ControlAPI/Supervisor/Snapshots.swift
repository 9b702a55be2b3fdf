import HTTP
public import JSON

extension SupervisorAPI {
    public static let saveSnapshot = Route<SnapshotRequest, SavedSnapshot>(
        .post,
        "/v1/snapshot/save",
        "Copies the cluster's data, as of one instant, into a staging folder."
    )
    public static let loadSnapshot = Route<SnapshotRequest, LoadedSnapshot>(
        .post,
        "/v1/snapshot/load",
        "Restarts the cluster from the data in a staging folder."
    )
}

public struct SnapshotRequest: ControlAPIMessage {
    /// The number that names the staging folder.
    @ZeroIfAbsent public var folder: Int64 = 0
    public init() {}
}

public struct SavedSnapshot: ControlAPIMessage {
    public struct Fault: ControlAPIMessage {
        public var title = ""
        /// The body of the injection, which the snapshot stores unchanged.
        public var request = JSONValue.null
        public init() {}
    }

    public var faults: [Fault] = []
    /// How long the nodes were paused.
    public var stoodStillNs: UInt64 = 0
    /// Present if the pause was long enough to affect clients.
    @OmitIfNil public var warning: String?
    public init() {}
}

public struct LoadedSnapshot: ControlAPIMessage {
    /// The folder to which the history recorded so far is moved.
    public var recording: String?
    public init() {}
}
