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
    mutating func writeTableDescription(_ table: TableDescription, hasDefinition: Bool = true) {
        let arn = "arn:aws:dynamodb:\(table.region):\(EmulatedAccount.id):table/\(table.table)"
        self.beginObject()
        if hasDefinition { self.writeKeys(table) }
        self.writeMember("TableName", table.table)
        if let status = table.keyStatus {
            self.writeMember("TableStatus", status)
        } else if table.isDenied, table.status == .active {
            self.writeMember("TableStatus", Self.denied)
        } else {
            self.writeMember("TableStatus", APIEnumNameTables.tableStatus.name(of: table.status))
        }
        if hasDefinition {
            self.writeMember(
                "CreationDateTime",
                number: TimestampFormat.formatEpochSeconds(table.createdAt)
            )
        }
        if table.isSizeKnown {
            self.writeMember("ItemCount", table.itemCount)
            self.writeMember("TableSizeBytes", table.sizeBytes)
        }
        self.writeMember("TableArn", arn)
        self.writeMember("TableId", table.id.text)
        self.writeThroughput(table)
        self.writeMember("DeletionProtectionEnabled", table.isDeletionProtected)
        if let isProtected = table.isDisassociationProtected {
            self.writeMember("DisassociationProtectionEnabled", isProtected)
        }
        if let tableClass = table.tableClass {
            self.writeTableClass(tableClass, as: "TableClassSummary", since: table.classChangedAt)
        }
        if hasDefinition { self.writeIndexes(table, arn: arn) }
        if let onDemand = table.onDemand { self.writeOnDemandThroughput(onDemand) }
        if let warm = table.warm {
            self.writeWarmThroughput(warm, isSet: table.status != .creating && !table.isWarming)
        }
        if let encryption = table.encryption { self.writeEncryption(encryption, of: table) }
        if let mode = table.settingsReplication { self.writeReplicationMode(mode) }
        if let archival = table.archival { self.writeArchivalSummary(archival) }
        if let stream = table.stream { self.writeStreamSpecification(stream) }
        if let restore = table.restore { self.writeRestoreSummary(restore) }
        if let latest = table.stream ?? table.formerStream {
            let label = TimestampFormat.formatStreamLabel(latest.enabledAt)
            self.writeMember("LatestStreamLabel", label)
            self.writeMember("LatestStreamArn", "\(arn)/stream/\(label)")
        }
        let others = table.replicas.filter { $0.region != table.region }
        if !others.isEmpty { self.writeReplicas(others, of: table) }
        if table.isStrong { self.writeMember("MultiRegionConsistency", "STRONG") }
        if !table.witnesses.isEmpty {
            self.writeObjectArray("GlobalTableWitnesses", table.witnesses) { writer, witness in
                writer.writeMember("RegionName", witness.region)
                writer.writeMember(
                    "WitnessStatus",
                    APIEnumNameTables.replicaStatus.name(of: witness.status)
                )
            }
        }
        self.endObject()
    }

    private mutating func writeKeys(_ table: TableDescription) {
        let keys = table.schema.attributes
        let defined = table.attributes.isEmpty ? keys : table.attributes
        self.writeObjectArray("AttributeDefinitions", defined) { writer, key in
            writer.writeMember("AttributeName", key.name)
            writer.writeMember("AttributeType", key.type.attributeType.code)
        }
        self.writeKeySchema(keys, partitionKeys: 1)
    }

    /// The partition key's attributes, then the sort key's.
    mutating func writeKeySchema(_ keys: [KeyAttribute], partitionKeys: Int) {
        self.writeObjectArray("KeySchema", keys.enumerated()) { writer, key in
            writer.writeMember("AttributeName", key.element.name)
            writer.writeMember("KeyType", key.offset < partitionKeys ? "HASH" : "RANGE")
        }
    }

    private mutating func writeThroughput(_ table: TableDescription) {
        self.writeProvisionedThroughput(table.throughput, table.throughputDates)
        guard table.billingMode == .payPerRequest || table.payPerRequestSince != nil else {
            return
        }
        self.beginObject("BillingModeSummary")
        self.writeMember("BillingMode", APIEnumNameTables.billingMode.name(of: table.billingMode))
        if let since = table.payPerRequestSince {
            self.writeMember(
                "LastUpdateToPayPerRequestDateTime",
                number: TimestampFormat.formatEpochSeconds(since)
            )
        }
        self.endObject()
    }

    private mutating func writeTableClass(
        _ tableClass: TableClass,
        as name: StaticString,
        since time: WallTime? = nil
    ) {
        self.beginObject(name)
        self.writeMember("TableClass", APIEnumNameTables.tableClass.name(of: tableClass))
        if let time {
            self.writeMember("LastUpdateDateTime", number: TimestampFormat.formatEpochSeconds(time))
        }
        self.endObject()
    }

    private mutating func writeRestoreSummary(_ restore: RestoreSummary) {
        self.beginObject("RestoreSummary")
        if let backup = restore.backup { self.writeMember("SourceBackupArn", backup) }
        if let table = restore.table { self.writeMember("SourceTableArn", table) }
        self.writeMember(
            "RestoreDateTime",
            number: TimestampFormat.formatEpochSeconds(restore.restoreTime)
        )
        self.writeMember("RestoreInProgress", true)
        self.endObject()
    }

    private mutating func writeArchivalSummary(_ archival: TableArchivalRecord) {
        self.beginObject("ArchivalSummary")
        self.writeMember(
            "ArchivalDateTime",
            number: TimestampFormat.formatEpochSeconds(archival.beganAt)
        )
        self.writeMember("ArchivalReason", TableDescription.keyInaccessibleStatus)
        if let backup = archival.backup { self.writeMember("ArchivalBackupArn", backup) }
        self.endObject()
    }

    private mutating func writeStreamSpecification(_ stream: StreamDescription) {
        self.beginObject("StreamSpecification")
        self.writeMember("StreamEnabled", true)
        self.writeMember("StreamViewType", stream.view.name)
        self.endObject()
    }

    /// Writes the replicas, which exclude the responding region.
    private mutating func writeReplicas(
        _ replicas: [ReplicaDescription],
        of table: TableDescription
    ) {
        self.writeMember("GlobalTableVersion", Self.globalTableVersion)
        self.writeObjectArray("Replicas", replicas) { writer, replica in
            writer.writeMember("RegionName", replica.region)
            if let mode = table.settingsReplication { writer.writeReplicationMode(mode) }
            if let since = replica.keyInaccessibleSince ?? replica.deniedSince {
                let status =
                    replica.keyInaccessibleSince == nil
                    ? Self.denied : TableDescription.keyInaccessibleStatus
                writer.writeMember("ReplicaStatus", status)
                writer.writeMember(
                    "ReplicaInaccessibleDateTime",
                    number: TimestampFormat.formatEpochSeconds(since)
                )
            } else {
                writer.writeMember(
                    "ReplicaStatus",
                    APIEnumNameTables.replicaStatus.name(of: replica.status)
                )
            }
            writer.writeName("ReplicaArn")
            writer.writeString(
                "arn:aws:dynamodb:\(replica.region):\(EmulatedAccount.id):table/\(table.table)"
            )
            if let key = table.encryption?.keyARN(in: replica.region),
                table.encryption?.isEnabled == true, KMSKeyARN.region(of: key) == replica.region
            {
                writer.writeMember("KMSMasterKeyId", key)
            }
            if let text = replica.statusDescription {
                writer.writeMember("ReplicaStatusDescription", text)
            }
            if let percent = replica.progressPercent {
                writer.writeMember("ReplicaStatusPercentProgress", String(percent))
            }
            writer.writeReplicaOverrides(of: replica)
        }
    }

    private mutating func writeReplicaOverrides(of replica: ReplicaDescription) {
        if let tableClass = replica.tableClass {
            self.writeTableClass(
                tableClass,
                as: "ReplicaTableClassSummary",
                since: replica.classChangedAt
            )
        }
        for reads in replica.reads where reads.index == nil { self.writeReadOverrides(reads) }
        let isWarm = replica.status != .creating
        if let warm = replica.warm { self.writeWarmThroughput(warm, isSet: isWarm) }
        guard !replica.indexes.isEmpty else { return }
        self.writeObjectArray("GlobalSecondaryIndexes", replica.indexes) { writer, index in
            writer.writeMember("IndexName", index.name)
            for reads in replica.reads where reads.index == index.name {
                writer.writeReadOverrides(reads)
            }
            writer.writeWarmThroughput(index.warm, isSet: isWarm)
        }
    }

    private mutating func writeReadOverrides(_ reads: ReplicaReadCapacity) {
        if let units = reads.units {
            self.beginObject("ProvisionedThroughputOverride")
            self.writeMember("ReadCapacityUnits", units)
            self.endObject()
        }
        if let unitsMax = reads.unitsMax {
            self.beginObject("OnDemandThroughputOverride")
            self.writeMember("MaxReadRequestUnits", unitsMax)
            self.endObject()
        }
    }
}
