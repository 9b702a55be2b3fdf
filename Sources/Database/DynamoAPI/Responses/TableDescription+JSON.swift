import DataModel
import JSON
import Primitives

/// Table descriptions.
extension JSONWriter {
    /// The version of global tables that this follows.
    private static let globalTableVersion = "2019.11.21"
    private static let denied = "REPLICATION_NOT_AUTHORIZED"

    /// Writes a table description; DeleteTable omits the keys, indexes and creation date.
    ///
    /// The source is ScyllaDB's `test/alternator`, run against DynamoDB.
    mutating func write(_ table: TableDescription, hasDefinition: Bool = true) {
        let arn = "arn:aws:dynamodb:\(table.region):\(OwnAccount.id):table/\(table.table)"
        self.beginObject()
        if hasDefinition { self.writeKeys(table) }
        self.member("TableName", table.table)
        if let status = table.keyStatus {
            self.member("TableStatus", status)
        } else if table.isDenied, table.status == .active {
            self.member("TableStatus", Self.denied)
        } else {
            self.member("TableStatus", APIEnums.tableStatus.name(of: table.status))
        }
        if hasDefinition {
            self.member("CreationDateTime", number: TimestampFormat.seconds(table.createdAt))
        }
        self.member("ItemCount", table.itemCount)
        self.member("TableSizeBytes", table.sizeBytes)
        self.member("TableArn", arn)
        self.member("TableId", table.id.text)
        self.writeThroughput(table)
        self.member("DeletionProtectionEnabled", table.isDeletionProtected)
        if let isProtected = table.isDisassociationProtected {
            self.member("DisassociationProtectionEnabled", isProtected)
        }
        if let tableClass = table.tableClass {
            self.write(tableClass, as: "TableClassSummary", since: table.classChangedAt)
        }
        if hasDefinition { self.writeIndexes(table, arn: arn) }
        if let onDemand = table.onDemand { self.write(onDemand) }
        if let warm = table.warm {
            self.write(warm, isSet: table.status != .creating && !table.isWarming)
        }
        if let encryption = table.encryption { self.write(encryption, table) }
        if let mode = table.settingsReplication { self.write(mode) }
        if let archival = table.archival { self.write(archival) }
        if let stream = table.stream { self.write(stream) }
        if let restore = table.restore { self.write(restore) }
        if let latest = table.stream ?? table.formerStream {
            let label = TimestampFormat.label(latest.enabledAt)
            self.member("LatestStreamLabel", label)
            self.member("LatestStreamArn", "\(arn)/stream/\(label)")
        }
        let others = table.replicas.filter { $0.region != table.region }
        if !others.isEmpty { self.write(others, of: table) }
        if table.isStrong { self.member("MultiRegionConsistency", "STRONG") }
        if !table.witnesses.isEmpty {
            self.objects("GlobalTableWitnesses", table.witnesses) { writer, witness in
                writer.member("RegionName", witness.region)
                writer.member("WitnessStatus", APIEnums.replicaStatus.name(of: witness.status))
            }
        }
        self.endObject()
    }

    private mutating func writeKeys(_ table: TableDescription) {
        let keys = table.schema.attributes
        let defined = table.attributes.isEmpty ? keys : table.attributes
        self.objects("AttributeDefinitions", defined) { writer, key in
            writer.member("AttributeName", key.name)
            writer.member("AttributeType", key.type.attributeType.code)
        }
        self.writeKeySchema(keys, partitionKeys: 1)
    }

    /// The partition key's attributes, then the sort key's.
    mutating func writeKeySchema(_ keys: [KeyAttribute], partitionKeys: Int) {
        self.objects("KeySchema", keys.enumerated()) { writer, key in
            writer.member("AttributeName", key.element.name)
            writer.member("KeyType", key.offset < partitionKeys ? "HASH" : "RANGE")
        }
    }

    private mutating func writeThroughput(_ table: TableDescription) {
        self.write(table.throughput, table.throughputDates)
        guard table.billingMode == .payPerRequest || table.payPerRequestSince != nil else {
            return
        }
        self.beginObject("BillingModeSummary")
        self.member("BillingMode", APIEnums.billingMode.name(of: table.billingMode))
        if let since = table.payPerRequestSince {
            self.member("LastUpdateToPayPerRequestDateTime", number: TimestampFormat.seconds(since))
        }
        self.endObject()
    }

    private mutating func write(
        _ tableClass: TableClass,
        as name: StaticString,
        since time: WallTime? = nil
    ) {
        self.beginObject(name)
        self.member("TableClass", APIEnums.tableClass.name(of: tableClass))
        if let time { self.member("LastUpdateDateTime", number: TimestampFormat.seconds(time)) }
        self.endObject()
    }

    private mutating func write(_ restore: RestoreSummary) {
        self.beginObject("RestoreSummary")
        if let backup = restore.backup { self.member("SourceBackupArn", backup) }
        if let table = restore.table { self.member("SourceTableArn", table) }
        self.member("RestoreDateTime", number: TimestampFormat.seconds(restore.restoreTime))
        self.member("RestoreInProgress", true)
        self.endObject()
    }

    private mutating func write(_ archival: TableArchival) {
        self.beginObject("ArchivalSummary")
        self.member("ArchivalDateTime", number: TimestampFormat.seconds(archival.beganAt))
        self.member("ArchivalReason", TableDescription.keyInaccessibleStatus)
        if let backup = archival.backup { self.member("ArchivalBackupArn", backup) }
        self.endObject()
    }

    private mutating func write(_ stream: StreamDescription) {
        self.beginObject("StreamSpecification")
        self.member("StreamEnabled", true)
        self.member("StreamViewType", stream.view.name)
        self.endObject()
    }

    /// Writes the replicas, which exclude the responding region.
    private mutating func write(_ replicas: [ReplicaDescription], of table: TableDescription) {
        self.member("GlobalTableVersion", Self.globalTableVersion)
        self.objects("Replicas", replicas) { writer, replica in
            writer.member("RegionName", replica.region)
            if let mode = table.settingsReplication { writer.write(mode) }
            if let since = replica.keyInaccessibleSince ?? replica.deniedSince {
                let status = replica.keyInaccessibleSince == nil ? Self.denied : TableDescription.keyInaccessibleStatus
                writer.member("ReplicaStatus", status)
                writer.member("ReplicaInaccessibleDateTime", number: TimestampFormat.seconds(since))
            } else {
                writer.member("ReplicaStatus", APIEnums.replicaStatus.name(of: replica.status))
            }
            writer.name("ReplicaArn")
            writer.string(
                "arn:aws:dynamodb:\(replica.region):\(OwnAccount.id):table/\(table.table)"
            )
            if let key = table.encryption?.arn(in: replica.region),
                table.encryption?.isEnabled == true, KeyARN.region(of: key) == replica.region
            {
                writer.member("KMSMasterKeyId", key)
            }
            if let text = replica.statusDescription {
                writer.member("ReplicaStatusDescription", text)
            }
            if let percent = replica.progressPercent {
                writer.member("ReplicaStatusPercentProgress", String(percent))
            }
            writer.writeOverrides(of: replica)
        }
    }

    private mutating func writeOverrides(of replica: ReplicaDescription) {
        if let tableClass = replica.tableClass {
            self.write(tableClass, as: "ReplicaTableClassSummary", since: replica.classChangedAt)
        }
        for reads in replica.reads where reads.index == nil { self.write(reads) }
        let isWarm = replica.status != .creating
        if let warm = replica.warm { self.write(warm, isSet: isWarm) }
        guard !replica.indexes.isEmpty else { return }
        self.objects("GlobalSecondaryIndexes", replica.indexes) { writer, index in
            writer.member("IndexName", index.name)
            for reads in replica.reads where reads.index == index.name { writer.write(reads) }
            writer.write(index.warm, isSet: isWarm)
        }
    }

    private mutating func write(_ reads: ReplicaReadCapacity) {
        if let units = reads.units {
            self.beginObject("ProvisionedThroughputOverride")
            self.member("ReadCapacityUnits", units)
            self.endObject()
        }
        if let unitsMax = reads.unitsMax {
            self.beginObject("OnDemandThroughputOverride")
            self.member("MaxReadRequestUnits", unitsMax)
            self.endObject()
        }
    }
}
