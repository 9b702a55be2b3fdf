import HTTP

/// An API operation's name, permissions and request decoder.
///
/// Each is defined in its own file under `Operations/`, with its request and response types.
/// ``OperationRegistry`` lists them.
public final class ServiceOperation: Sendable {
    /// The supported services, which share one endpoint.
    public enum API: String, Sendable {
        case dynamoDB = "DynamoDB_20120810."
        case streams = "DynamoDBStreams_20120810."
        /// Lambda, whose clients select operations by URL path.
        case lambda = "Lambda_20150331."

        fileprivate var actionPrefix: String { self == .lambda ? "lambda:" : "dynamodb:" }
    }

    /// The kind of access, which determines the nodes that can execute an operation.
    public enum AccessKind: Sendable {
        /// Reads items from the nodes that hold them.
        case read
        /// Changes items through their partitions' leaders.
        case write
        /// Goes to the region's catalog.
        case control
    }

    /// How its capacity is counted.
    public enum CapacityRule: String, Sendable {
        case none = ""
        case reads = "½ or 1 per 4 KB read"
        case writes = "1 per KB written"
        case transactionReads = "2 per 4 KB read"
        case transactionWrites = "2 per KB written"
        case statements = "as the requests that do the same"
        case vectorBytes = "bytes read, at least 1 KB"
    }

    public let name: String
    public let api: API
    public let accessKind: AccessKind
    public let capacity: CapacityRule
    /// The IAM actions to authorize; if there are several, each applies to its kind of request
    /// member.
    public let actions: [String]
    /// The operation's description in the operations reference.
    public let note: String
    /// Some parameters or effects are missing; the note says which.
    public let isPartial: Bool
    /// Whether nodes accept the operation only from the supervisor, like their control pages.
    let isSupervisorOnly: Bool
    private let reading: RequestDecoder

    typealias RequestDecoder = @Sendable (inout RequestReader) throws(ServiceError) -> Operation
    typealias RequestTreeDecoder =
        @Sendable (ValidatedRequestJSON) throws(ServiceError) -> Operation

    /// Defines an operation whose requests are decoded in a streaming pass, without a tree.
    init(
        _ name: String,
        _ note: String,
        _ accessKind: AccessKind,
        _ capacity: CapacityRule = .none,
        allowedBy permissions: [String] = [],
        isPartial: Bool = false,
        isSupervisorOnly: Bool = false,
        of api: API = .dynamoDB,
        reading: @escaping RequestDecoder
    ) {
        self.name = name
        self.api = api
        self.accessKind = accessKind
        self.capacity = capacity
        self.actions = (permissions.isEmpty ? [name] : permissions).map { api.actionPrefix + $0 }
        self.note = note
        self.isPartial = isPartial
        self.isSupervisorOnly = isSupervisorOnly
        self.reading = reading
    }

    /// An operation whose requests are checked against a shape before they are read.
    ///
    /// `members` are written as in ``APIShapeDefinitions``; the service's messages name a whole
    /// request by its `shape`.
    convenience init(
        _ name: String,
        _ note: String,
        _ accessKind: AccessKind = .control,
        members: String,
        shape: String? = nil,
        isTableOptional: Bool = false,
        isPartial: Bool = false,
        isSupervisorOnly: Bool = false,
        of api: API = .dynamoDB,
        reading: @escaping RequestTreeDecoder
    ) {
        let shape = APIShapeDefinitions.parseStructure(
            named: shape ?? name + "Input",
            members: members
        )
        let namesTable = api == .dynamoDB && !isTableOptional && shape.hasMember("TableName")
        self.init(
            name,
            note,
            accessKind,
            isPartial: isPartial,
            isSupervisorOnly: isSupervisorOnly,
            of: api
        ) {
            (reader) throws(ServiceError) in
            try reading(try ValidatedRequestJSON(&reader, shape, namesTable: namesTable))
        }
    }

    /// `X-Amz-Target`.
    public var target: String { self.api.rawValue + self.name }

    func decodeRequest(_ reader: inout RequestReader) throws(ServiceError) -> Operation {
        try self.reading(&reader)
    }
}

extension ServiceOperation: Hashable {
    public static func == (lhs: ServiceOperation, rhs: ServiceOperation) -> Bool { lhs === rhs }

    public func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
