public import DataModel

/// One entry of `GlobalSecondaryIndexUpdates` or `VectorIndexUpdates`.
public enum IndexUpdate: Equatable, Sendable {
    case create(IndexRecord)
    case update(String, ProvisionedThroughput?, OnDemandThroughput?, WarmThroughput?)
    case delete(String)
    case createVector(VectorIndexRequest)
    case deleteVector(String)
}

/// A secondary index as `DescribeTable` shows it.
public struct IndexDescription: Equatable, Sendable {
    public var definition: IndexDefinition
    /// The status, or nil for a local index.
    public var status: IndexStatus?
    public var isBackfilling: Bool?
    public var itemCount: UInt64 = 0
    public var sizeBytes: UInt64 = 0
    /// Whether the count and size cover every partition; otherwise responses omit them.
    public var isSizeKnown = true
    public var throughput: ProvisionedThroughput = .none
    public var onDemand: OnDemandThroughput?
    public var warm: WarmThroughput?
    public var isWarming = false
    public var throughputDates = ThroughputChangeHistory()

    public init(_ definition: IndexDefinition) { self.definition = definition }
}
