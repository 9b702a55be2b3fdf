public import DataModel
public import Primitives

/// `TableStatus`; the states that Atoll's tables pass through.
public enum TableStatus: UInt8, Equatable, Sendable, CaseIterable {
    case creating, updating, deleting, active
}

/// `ReplicaStatus`.
public enum ReplicaStatus: UInt8, Equatable, Sendable, CaseIterable {
    case creating, creationFailed, updating, deleting, active, regionDisabled
}

/// One region's replica of a global table, as `DescribeTable` lists it.
public struct ReplicaDescription: Equatable, Sendable {
    public var region: String
    public var status: ReplicaStatus
    /// The time at which the replica lost its replication permission, which overrides its status.
    public var deniedSince: WallTime?
    /// The time at which the replica's KMS key was found inaccessible, which overrides all other
    /// statuses.
    public var keyInaccessibleSince: WallTime?
    /// Why a creation failed.
    public var statusDescription: String?
    /// 0…100 while the replica is backfilled.
    public var progressPercent: Int?
    /// Nil unless this replica or the responding one overrides the table class.
    public var tableClass: TableClass?
    public var classChangedAt: WallTime?
    /// The read capacities that differ from those of the responding region.
    public var reads: [ReplicaReadCapacity] = []
    public var warm: WarmThroughput?
    public var indexes: [Index] = []

    /// A global index of the replica.
    public struct Index: Equatable, Sendable {
        public var name: String
        public var warm: WarmThroughput

        public init(name: String, warm: WarmThroughput) {
            self.name = name
            self.warm = warm
        }
    }

    public init(region: String, status: ReplicaStatus) {
        self.region = region
        self.status = status
    }
}

/// A table's stream, as `DescribeTable` shows it.
public struct StreamDescription: Equatable, Sendable {
    public var view: StreamViewType
    /// When it was enabled; its label and ARN are made from it.
    public var enabledAt: WallTime

    public init(view: StreamViewType, enabledAt: WallTime) {
        self.view = view
        self.enabledAt = enabledAt
    }
}

/// The table description returned by CreateTable, UpdateTable, DeleteTable and DescribeTable.
///
/// The encoder derives the ARN from `region` and the table name.
public struct TableDescription: Equatable, Sendable {
    public var table: String
    /// The responding region.
    public var region: String
    /// `TableId`.
    public var id = ResourceID(high: 0, low: 0)
    public var status: TableStatus
    /// Whether the table lacks its replication permission, which is reported instead of `ACTIVE`.
    public var isDenied = false
    public var createdAt: WallTime
    public var schema: KeySchema
    /// The item count, which is approximate as in DynamoDB.
    public var itemCount: UInt64 = 0
    public var sizeBytes: UInt64 = 0
    /// Whether the count and size cover every partition; otherwise responses omit them.
    public var isSizeKnown = true
    public var billingMode: BillingMode = .provisioned
    /// The time of the last switch to on-demand mode.
    public var payPerRequestSince: WallTime?
    public var throughput: ProvisionedThroughput = .none
    public var stream: StreamDescription?
    /// The most recently disabled stream.
    public var formerStream: StreamDescription?
    public var tableClass: TableClass?
    /// The settings replication mode of the table and all its replicas.
    public var settingsReplication: SettingsReplicationMode?
    public var classChangedAt: WallTime?
    public var isDeletionProtected = false
    /// Nil unless the table is a replica of an MREC global table.
    public var isDisassociationProtected: Bool?
    /// Every region of the table, this one too; empty for a table of one region.
    public var replicas: [ReplicaDescription] = []
    public var isStrong = false
    public var witnesses: [ReplicaDescription] = []
    /// The `AttributeDefinitions`; if empty, the table's key attributes are reported.
    public var attributes: [KeyAttribute] = []
    public var locals: [IndexDescription] = []
    public var globals: [IndexDescription] = []
    public var vectors: [IndexDescription] = []
    public var throughputDates = ThroughputChangeHistory()
    public var onDemand: OnDemandThroughput?
    public var warm: WarmThroughput?
    /// Whether an increase in warm throughput is in progress.
    public var isWarming = false
    public var encryption: Encryption?
    /// The time at which the table's KMS key was found inaccessible.
    public var keyInaccessibleSince: WallTime?
    public var archival: TableArchivalRecord?
    /// The source of a restore that is in progress.
    public var restore: RestoreSummary?

    public init(
        table: String,
        region: String,
        status: TableStatus,
        createdAt: WallTime,
        schema: KeySchema
    ) {
        self.table = table
        self.region = region
        self.status = status
        self.createdAt = createdAt
        self.schema = schema
    }

    /// The table status, replica status and archival reason for an inaccessible KMS key.
    static let keyInaccessibleStatus = "INACCESSIBLE_ENCRYPTION_CREDENTIALS"

    /// The status reported instead of `ACTIVE` if the KMS key is inaccessible or the table is
    /// archived.
    public var keyStatus: String? {
        guard self.status == .active else { return nil }
        if let archival { return archival.isDone ? "ARCHIVED" : "ARCHIVING" }
        return self.keyInaccessibleSince.map { _ in Self.keyInaccessibleStatus }
    }
}
