import AWSProtocols
import JSON
import Primitives

/// A backup that a client has asked for, or that a deleted table has left.
struct BackupRecord: Equatable, Sendable {
    /// Also of the work that makes it.
    let id: UInt64
    let region: String
    let name: String
    let isOfSystem: Bool
    /// As DescribeTable had it.
    let table: JSONValue
    /// `TimeToLiveDescription`, where one was on.
    var timeToLive: JSONValue?
    /// What its copy holds: `moment`, `items`, `bytes`; nil while that is being made.
    var copy: JSONValue?

    var tableName: String { self.table.text("TableName") }
    var type: String { self.isOfSystem ? "SYSTEM" : "USER" }

    var arn: String {
        let label = ARN.label(self.id, isOfSystem: self.isOfSystem)
        return ARN.of("table/\(self.tableName)/backup/\(label)", in: self.region)
    }

    var createdAt: WallTime { WallTime(nanoseconds: (self.id / 1_000) &* 1_000_000) }

    var expiresAt: WallTime? {
        self.isOfSystem ? self.createdAt.after(BackupLimits.systemBackupLife) : nil
    }

    func status(at now: WallTime, _ settings: BackupSettings) -> String {
        self.copy != nil && settings.hasDelayPassed(since: self.createdAt, at: now)
            ? "AVAILABLE" : "CREATING"
    }

    /// `BackupDetails`.
    func details(_ status: String) -> JSONValue {
        var details: JSONValue = [
            "BackupArn": .string(self.arn), "BackupName": .string(self.name),
            "BackupStatus": .string(status), "BackupType": .string(self.type),
            "BackupCreationDateTime": .seconds(self.createdAt),
        ]
        details["BackupSizeBytes"] = self.copy?["bytes"]
        details["BackupExpiryDateTime"] = self.expiresAt.map { .seconds($0) }
        return details
    }

    /// `BackupDescription`.
    func description(_ status: String) -> JSONValue {
        let definition = TableDefinition(self.table)
        var source = self.table.only("TableName TableId TableArn KeySchema OnDemandThroughput")
        source["TableCreationDateTime"] = self.table["CreationDateTime"]
        source["ProvisionedThroughput"] = TableDefinition.units(of: self.table)
        source["BillingMode"] = .string(definition.billingMode)
        // Until the copy exists, these are the table's approximate figures.
        source["TableSizeBytes"] = self.copy?["bytes"] ?? self.table["TableSizeBytes"]
        source["ItemCount"] = self.copy?["items"] ?? self.table["ItemCount"]
        var features: JSONValue = [:]
        if !self.isOfSystem {
            features = self.table.only("SSEDescription")
            features["StreamDescription"] = self.table["StreamSpecification"]
            features["TimeToLiveDescription"] = self.timeToLive
            for kind in TableDefinition.indexKinds where !definition.indexes(kind).isEmpty {
                features[kind + "Indexes"] = .array(definition.indexes(kind))
            }
        }
        return [
            "BackupDetails": self.details(status), "SourceTableDetails": source,
            "SourceTableFeatureDetails": features,
        ]
    }
}

extension BackupRecord {
    var saved: JSONValue {
        [
            "id": .integer(self.id), "region": .string(self.region), "name": .string(self.name),
            "isOfSystem": .bool(self.isOfSystem), "table": self.table,
            "timeToLive": self.timeToLive ?? .null, "copy": self.copy ?? .null,
        ]
    }

    init?(saved: JSONValue) {
        guard let id = saved["id"]?.uint64, let table = saved["table"] else { return nil }
        self.init(
            id: id,
            region: saved.text("region"),
            name: saved.text("name"),
            isOfSystem: saved["isOfSystem"] == true,
            table: table,
            timeToLive: saved.given("timeToLive"),
            copy: saved.given("copy")
        )
    }
}
