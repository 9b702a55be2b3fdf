public import Primitives

/// An event source mapping, which invokes a function with a stream's records.
///
/// Each partition's leader reads its own part of the stream for the trigger.
public struct Trigger: Equatable, Sendable {
    /// `StartingPosition`.
    public enum StartingPosition: Equatable, Sendable {
        case trimHorizon
        /// The end of the stream when the trigger was created.
        case latest
        case time(WallTime)
    }

    /// A per-table sequence number that increases with each new trigger.
    public var number: UInt64
    /// The source stream, identified by the time at which it was enabled.
    public var stream: WallTime
    public var start: StartingPosition
    public var settings: TriggerSettings
    public var createdAt: WallTime
    public var modifiedAt: WallTime
    /// The precision of a Kinesis destination, which reads all the table's streams regardless of
    /// view type.
    public var export: KinesisDestination.Precision?

    public init(
        _ number: UInt64,
        stream: WallTime,
        _ start: StartingPosition,
        _ settings: TriggerSettings,
        createdAt: WallTime
    ) {
        self.number = number
        self.stream = stream
        self.start = start
        self.settings = settings
        self.createdAt = createdAt
        self.modifiedAt = createdAt
    }
}

/// A trigger's delivery settings, with Lambda's names, defaults and limits.
public struct TriggerSettings: Equatable, Sendable {
    /// The address or the name of the function.
    public var function = ""
    /// The function as the request named it, if that has an alias, a version or another account.
    public var qualifiedFunction: String?
    public var isEnabled = true
    public var batchSize = 100
    /// The maximum time in seconds to wait for a full batch.
    public var batchWindow = 0
    /// The number of concurrent batches per shard; changes to one key are never concurrent.
    public var parallelization = 1
    /// The retry limit, or -1 to retry until the changes expire.
    public var retriesMax = -1
    /// The age in seconds at which changes are discarded, or -1 for no limit.
    public var ageMax = -1
    /// Whether a failed batch is split in two.
    public var bisects = false
    /// The tumbling window in seconds, or zero for none.
    public var tumblingWindow = 0
    /// Whether the function may report partial batch failures.
    public var reportsFailures = false
    /// Receives a record of each discarded batch: a function, or a ``FailureDestination``'s ARN.
    public var onFailure: String?
    /// The filters, one of which a change must match unless the list is empty.
    public var filters: [EventPattern] = []
    public var tags: [Tag] = []
    /// `KMSKeyArn`, which is only stored and returned.
    public var filterKey: String?
    /// `MetricsConfig.Metrics`, which is only stored and returned.
    public var metrics: [String] = []

    public init() {}
}

/// A change that a request makes to a trigger's settings.
public enum TriggerChange: Equatable, Sendable {
    case function(String)
    /// Follows ``function(_:)``, which clears it.
    case qualifiedFunction(String)
    case isEnabled(Bool)
    case batchSize(Int)
    case batchWindow(Int)
    case parallelization(Int)
    case retriesMax(Int)
    case ageMax(Int)
    case bisects(Bool)
    case tumblingWindow(Int)
    case reportsFailures(Bool)
    case onFailure(String?)
    case filters([EventPattern])
    case filterKey(String?)
    case metrics([String])
    /// Adds tags, and replaces those with the same keys.
    case tag([Tag])
    case untag(keys: [String])
}

extension TriggerSettings {
    public mutating func apply(_ change: TriggerChange) {
        switch change {
        case .function(let name): (self.function, self.qualifiedFunction) = (name, nil)
        case .qualifiedFunction(let text): self.qualifiedFunction = text
        case .isEnabled(let isEnabled): self.isEnabled = isEnabled
        case .batchSize(let size): self.batchSize = size
        case .batchWindow(let seconds): self.batchWindow = seconds
        case .parallelization(let count): self.parallelization = count
        case .retriesMax(let count): self.retriesMax = count
        case .ageMax(let seconds): self.ageMax = seconds
        case .bisects(let bisects): self.bisects = bisects
        case .tumblingWindow(let seconds): self.tumblingWindow = seconds
        case .reportsFailures(let reports): self.reportsFailures = reports
        case .onFailure(let name): self.onFailure = name
        case .filters(let filters): self.filters = filters
        case .filterKey(let arn): self.filterKey = arn
        case .metrics(let names): self.metrics = names
        case .tag(let tags):
            self.apply(.untag(keys: tags.map(\.key)))
            self.tags += tags
        case .untag(let keys): self.tags.removeAll { keys.contains($0.key) }
        }
    }

    /// The function's alias or version.
    public var qualifier: String? { self.qualifiedFunction.flatMap(FunctionName.parseQualifier) }

    /// Returns `FunctionArn`, which is the address itself for a function that has one.
    public func functionARN(in region: String) -> String {
        (self.qualifiedFunction ?? self.function).functionARN(in: region)
    }
}

/// Lambda's operations on event source mappings.
public enum TriggerOperation: Equatable, Sendable {
    case create(DynamoResourceARN, Trigger.StartingPosition, [TriggerChange])
    case get(ResourceID)
    case list(source: String?, function: String?, after: ResourceID?, limit: Int)
    case update(ResourceID, [TriggerChange])
    case delete(ResourceID)
    case listTags(arn: String)
    /// Changes only tags, which leaves `LastModified` as it is.
    case changeTags(arn: String, TriggerChange)

    public var isRead: Bool {
        switch self {
        case .get, .list, .listTags: true
        case .create, .update, .delete, .changeTags: false
        }
    }
}

/// `EventSourceMappingConfiguration`.
public struct TriggerDescription: Equatable, Sendable {
    public enum State: UInt8, Equatable, Sendable {
        case creating, enabled, updating, disabled, deleting
    }

    public var id: ResourceID
    public var stream: StreamSummary
    public var trigger: Trigger
    public var state: State

    public init(_ id: ResourceID, _ stream: StreamSummary, _ trigger: Trigger, _ state: State) {
        self.id = id
        self.stream = stream
        self.trigger = trigger
        self.state = state
    }

    /// `EventSourceMappingArn`.
    public var arn: String {
        "arn:aws:lambda:\(self.stream.region):\(EmulatedAccount.id):"
            + "event-source-mapping:\(self.id.text)"
    }
}

extension ServiceError {
    public static let noTrigger = ServiceError(
        .triggerNotFound,
        "The resource you requested does not exist."
    )
}
