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

    /// The size of JSON at which a list of changes ends.
    public static let listBytesMax = 64 << 20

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

    /// Lists the leading changes that fit in a response, and reports if that omits any.
    public mutating func setChanges(_ changes: some Sequence<PendingChange>) {
        var budget = ResponseBudget(bytes: PendingChange.listBytesMax)
        self.changes = budget.take(changes)
        guard budget.isExceeded else { return }
        self.more = true
        let reason =
            "the list ends at \(PendingChange.listBytesMax >> 20) MB of JSON; "
            + "select a table, or deliver these changes first"
        if !self.unknown.contains(reason) { self.unknown.append(reason) }
    }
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
    /// The first hundred, or as many as fit in a response, in the order of their delivery.
    public var delivered: [PendingChange] = []
    public var count = 0
    /// The nodes that confirmed no delivery, whose changes ``count`` omits; only in an error.
    @OmitIfNil public var unconfirmed: [String]?
    public init() {}
}
