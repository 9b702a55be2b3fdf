public import DataModel
public import DynamoAPI
public import Primitives

/// A table's configuration other than its key schema, settings and regions.
public struct TableOptions: Equatable, Sendable {
    public var locals: [IndexDefinition] = []
    /// Global secondary indexes and vector indexes, which have partitions of their own.
    public var globals: [IndexRecord] = []
    public var timeToLive: TimeToLive?
    public var onDemand: OnDemandThroughput?
    public var warm: WarmThroughput?
    public var encryption: Encryption?
    public var throughputDates = ThroughputChangeHistory()
    /// Applies only while the table has no replicas.
    public var settingsReplication: SettingsReplicationMode?
    public var capacity = CapacityState()
    /// When the class was changed; those of the last 30 days and the last one.
    public internal(set) var classChanges: [WallTime] = []
    /// The replicas with their own table class, in the order of their regions.
    var classOverrides: [TableClassOverride] = []
    /// When time to live was last switched on or off.
    public var timeToLiveChangedAt: WallTime?
    /// The table's tags, which like its policy are regional.
    public var tags: [Tag] = []
    public var policy: ResourcePolicy?
    /// A stream was switched on, and not every partition of this region is known to keep it yet.
    public var isStreamOpening = false
    /// The tags of the enabled stream.
    public var streamTags: [Tag] = []
    /// The policies of this region's current and former streams.
    var streamPolicies: [StreamPolicy] = []
    /// The event source mappings of this region's streams, sorted by number.
    public var triggers: [Trigger] = []
    /// This region's Kinesis destinations, of which at most one is active.
    public var kinesis: [KinesisDestination] = []
    /// This region's archive for backups.
    public var archive: TableArchive?
    /// Whether UpdateTable rejects disassociating this region's replica.
    public var isDisassociationProtected = true
    /// The restore or import that fills the table before it serves.
    public var load: RestoreOrImportJob?
    /// Streams that were switched off in this region, the last at the end.
    public internal(set) var formerStreams: [DisabledStream] = []

    public init() {}

    init(_ request: CreateTableRequest) {
        self.locals = request.locals
        self.globals = request.globals
        self.onDemand = request.onDemand
        self.warm = request.warm
        self.settingsReplication = request.settingsReplication
        self.encryption = request.encryption
        self.tags = request.tags
        self.policy = request.policy.map { ResourcePolicy(text: $0, revision: 1) }
    }

    public func globalIndex(named name: String) -> IndexRecord? {
        self.globals.first { $0.name == name }
    }

    /// The local index of this name and its number in the keys of its entries.
    public func localIndex(named name: String) -> (number: UInt8, definition: IndexDefinition)? {
        for (position, local) in self.locals.enumerated() where local.name == name {
            return (UInt8(position + 1), local)
        }
        return nil
    }
}

/// A stream that shows no more changes, and can be read for a while.
public struct DisabledStream: Equatable, Sendable {
    public var stream: StreamDescription
    public var disabledAt: WallTime

}

extension TableOptions {
    private static let formerStreamsMax = 20

    /// Moves a disabled or replaced stream to ``formerStreams``.
    mutating func retireStream(_ stream: StreamDescription, at time: WallTime) {
        self.streamTags = []
        self.formerStreams.append(DisabledStream(stream: stream, disabledAt: time))
        // DescribeTable shows the latest stream permanently.
        self.formerStreams.removeFirst(max(0, self.formerStreams.count - Self.formerStreamsMax))
        let kept = self.formerStreams.map(\.stream.enabledAt)
        self.streamPolicies.removeAll { !kept.contains($0.stream) }
    }
}
