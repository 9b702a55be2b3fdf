/// The settings that an UpdateTable request changes, most of which DynamoDB allows only one at a
/// time.
///
/// The source is findings 174, 224, 382, 433 and 456 of ack-api-quirks, run against DynamoDB in
/// October 2026.
struct UpdateTableChangeSet {
    /// The settings replication mode, which may accompany any other change.
    private let mode: Bool
    private let throughput: Bool
    private let billing: BillingMode?
    private let stream: Bool
    private let encryption: Bool
    private let tableClass: Bool
    private let protection: Bool
    private let onDemand: Bool
    private let warm: Bool
    private let replicas: Bool
    private let indexes: IndexUpdateParameters

    init(
        _ tree: ValidatedRequestJSON,
        _ settings: TableSettingsParameters,
        _ indexes: IndexUpdateParameters
    ) {
        self.mode = tree.settingsReplication != nil
        self.throughput = settings.capacity.throughput != nil
        self.billing = settings.billingMode
        self.stream = settings.stream != nil
        self.encryption = settings.encryption != nil
        self.tableClass = tree.hasMember("TableClass")
        self.protection = settings.isDeletionProtected != nil
        self.onDemand = settings.capacity.onDemand != nil
        self.warm = settings.capacity.warm != nil
        self.replicas = tree.hasMember("ReplicaUpdates")
        self.indexes = indexes
    }

    private var count: Int {
        [
            self.throughput, self.billing != nil, self.stream, self.encryption, self.tableClass,
            self.protection, self.onDemand, self.warm, self.replicas, !self.indexes.isEmpty,
        ].count { $0 }
    }

    var changesSomething: Bool { self.count > 0 || self.mode }
    var changesReplicasAlone: Bool { self.replicas && self.count == 1 }

    /// Returns the error for a request without changes, which omits `MultiRegionConsistency` if it
    /// was given.
    static func noChangeError(_ tree: ValidatedRequestJSON) -> ServiceError {
        let members = [
            "ProvisionedThroughput", "BillingMode", "UpdateStreamEnabled",
            "GlobalSecondaryIndexUpdates", "SSESpecification", "ReplicaUpdates",
            "MultiAccountReplicaReady", "ReplicaTransitRoleArn", "MultiRegionConsistency",
            "DeletionProtectionEnabled", "OnDemandThroughput", "WarmThroughput",
        ].filter { $0 != "MultiRegionConsistency" || !tree.hasMember($0) }
        return .validation(
            "At least one of " + members.joined(separator: ", ") + " or TableClass is required"
        )
    }

    func checkCompatible() throws(ServiceError) {
        if let message = self.conflictMessage() { throw .invalidParameter(message) }
    }

    private func conflictMessage() -> String? {
        let isAlone = self.count == 1
        let exclusive = " modification must be the only operation in the request"
        if self.replicas, !isAlone { return "Replica" + exclusive }
        if self.encryption, !isAlone { return "Server-Side Encryption" + exclusive }
        if self.tableClass, !isAlone { return "TableClass" + exclusive }
        if self.protection, !isAlone { return "DeletionProtection" + exclusive }
        if self.warm, self.indexes.createsIndexes {
            return "Create global secondary index cannot be specified when updating WarmThroughput"
        }
        if self.onDemand, self.stream || self.warm || self.throughput || !self.indexes.isEmpty {
            return "OnDemandThroughput can only be combined with BillingMode in an UpdateTable "
                + "request"
        }
        if self.warm, !isAlone { return "WarmThroughput must be the only operation in the request" }
        let changesUnits = self.throughput || self.billing == .provisioned
        if changesUnits, self.stream {
            return "You cannot modify stream status while updating table IOPS"
        }
        if changesUnits, self.indexes.changesIndexes {
            return "You cannot create or delete index while updating table IOPS"
        }
        if self.stream, self.indexes.changesIndexes {
            return "You cannot create or delete index while changing stream status"
        }
        return nil
    }
}
