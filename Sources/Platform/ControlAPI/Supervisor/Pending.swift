import HTTP
public import JSON

extension SupervisorAPI {
    public static let pending = Route<PendingChangesRequest, PendingChanges>(
        .get,
        "/v1/pending",
        "Lists the changes that wait for another region, a global index or a stream."
    )
    public static let deliver = Route<DeliverChangesRequest, DeliveredChanges>(
        .post,
        "/v1/deliver",
        "Lets pending changes through a pause, and responds when they are applied."
    )
}

extension NodeAPI {
    public static let pending = Route<PendingChangesRequest, PendingChanges>(
        .get,
        "/_atoll/pending",
        "Lists the pending changes of the partitions that the node leads."
    )
    public static let deliver = Route<DeliverChangesRequest, DeliveredChanges>(
        .post,
        "/_atoll/deliver",
        "Delivers pending changes of the partitions that the node leads."
    )
}

/// A committed change that has not reached one of its destinations.
public struct PendingChange: ControlAPIMessage {
    public enum Kind: String, JSONEnum { case replication, index, stream }

    /// Identifies the change and its destination, also after a leader has changed.
    public var id = ""
    public var kind = Kind.replication
    public var table = ""
    /// The region that holds the change.
    public var source = ""
    /// A region, the name of an index, or `stream`.
    public var destination = ""
    /// In DynamoDB JSON, as is ``item``.
    public var key = JSONValue.null
    /// The item after the change; null if it was deleted.
    public var item = JSONValue.null
    /// The wall time in the change's timestamp.
    public var writtenAtNs: UInt64 = 0
    public init() {}
}

/// Selects pending changes; a nil member selects all.
public struct PendingChangesRequest: ControlAPIMessage {
    @OmitIfNil public var table: String?
    @OmitIfNil public var source: String?
    @OmitIfNil public var destination: String?
    /// The default is 100.
    @OmitIfNil public var limit: Int?
    public init() {}
}

public struct PendingChanges: ControlAPIMessage {
    /// Oldest first.
    public var changes: [PendingChange] = []
    /// Whether more changes are pending than are listed.
    public var more = false
    /// Why the list may be incomplete, such as a node that does not respond.
    public var unknown: [String] = []
    public init() {}
}

/// Names changes by their IDs, or the oldest or all of those that match the other members.
public struct DeliverChangesRequest: ControlAPIMessage, Equatable {
    @ZeroIfAbsent public var ids: [String] = []
    @ZeroIfAbsent public var next = false
    @ZeroIfAbsent public var all = false
    @OmitIfNil public var table: String?
    @OmitIfNil public var source: String?
    @OmitIfNil public var destination: String?
    public init() {}
}

public struct DeliveredChanges: ControlAPIMessage {
    /// The first hundred, in the order of their delivery.
    public var delivered: [PendingChange] = []
    public var count = 0
    public init() {}
}
