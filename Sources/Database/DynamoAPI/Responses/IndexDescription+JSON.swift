import DataModel
import JSON
import Primitives

/// Encodes the indexes and throughput of a table description.
extension JSONWriter {
    mutating func writeIndexes(_ table: TableDescription, arn: String) {
        for (name, indexes) in [
            ("LocalSecondaryIndexes", table.locals), ("GlobalSecondaryIndexes", table.globals),
            ("VectorIndexes", table.vectors),
        ] where !indexes.isEmpty {
            self.writeName(name)
            self.beginArray()
            for index in indexes { self.writeIndex(index, arn: arn) }
            self.endArray()
        }
    }

    private mutating func writeIndex(_ index: IndexDescription, arn: String) {
        self.beginObject()
        self.writeMember("IndexName", index.definition.name)
        let keys = index.definition.keys
        if let vector = index.definition.vector {
            self.writeVectorIndex(vector)
        } else {
            self.writeKeySchema(keys.attributes, partitionKeys: keys.partition.count)
        }
        self.writeProjection(index.definition.projection)
        if let status = index.status {
            self.writeMember("IndexStatus", APIEnumNameTables.indexStatus.name(of: status))
            if let isBackfilling = index.isBackfilling {
                self.writeMember("Backfilling", isBackfilling)
            }
        }
        if index.status != nil, index.definition.vector == nil {
            self.writeProvisionedThroughput(index.throughput, index.throughputDates)
            if let onDemand = index.onDemand { self.writeOnDemandThroughput(onDemand) }
            if let warm = index.warm {
                self.writeWarmThroughput(warm, isSet: index.status != .creating && !index.isWarming)
            }
        }
        if index.isSizeKnown {
            self.writeMember("IndexSizeBytes", index.sizeBytes)
            self.writeMember("ItemCount", index.itemCount)
        }
        self.writeMember("IndexArn", "\(arn)/index/\(index.definition.name)")
        self.endObject()
    }

    private mutating func writeVectorIndex(_ vector: VectorIndex) {
        self.beginObject("VectorAttribute")
        self.writeMember("AttributeName", vector.attribute)
        self.endObject()
        self.writeMember("Dimensions", vector.dimensions)
        self.writeMember("DistanceFunction", VectorDistance.names.name(of: vector.distance))
        guard !vector.schema.isEmpty else { return }
        self.writeObjectArray("SearchSchema", vector.schema) { writer, element in
            writer.writeMember("AttributeName", element.attribute.name)
            writer.writeMember("SearchSchemaElementType", element.isHash ? "HASH" : "INLINE_FILTER")
        }
    }

    private mutating func writeProjection(_ projection: IndexProjection) {
        self.beginObject("Projection")
        self.writeName("ProjectionType")
        switch projection {
        case .all: self.writeString("ALL")
        case .keysOnly: self.writeString("KEYS_ONLY")
        case .include(let names):
            self.writeString("INCLUDE")
            self.writeArray("NonKeyAttributes", names) { $0.writeString($1) }
        }
        self.endObject()
    }

    mutating func writeProvisionedThroughput(
        _ throughput: ProvisionedThroughput,
        _ dates: ThroughputChangeHistory
    ) {
        self.beginObject("ProvisionedThroughput")
        if let time = dates.increasedAt {
            self.writeMember(
                "LastIncreaseDateTime",
                number: TimestampFormat.formatEpochSeconds(time)
            )
        }
        if let time = dates.decreasedAt {
            self.writeMember(
                "LastDecreaseDateTime",
                number: TimestampFormat.formatEpochSeconds(time)
            )
        }
        self.writeMember("NumberOfDecreasesToday", dates.decreases)
        self.writeMember("ReadCapacityUnits", throughput.readUnits)
        self.writeMember("WriteCapacityUnits", throughput.writeUnits)
        self.endObject()
    }

    mutating func writeOnDemandThroughput(_ onDemand: OnDemandThroughput) {
        self.beginObject("OnDemandThroughput")
        if let limit = onDemand.readUnitsMax { self.writeMember("MaxReadRequestUnits", limit) }
        if let limit = onDemand.writeUnitsMax { self.writeMember("MaxWriteRequestUnits", limit) }
        self.endObject()
    }

    mutating func writeWarmThroughput(_ warm: WarmThroughput, isSet: Bool) {
        self.beginObject("WarmThroughput")
        if warm.readUnits > 0 { self.writeMember("ReadUnitsPerSecond", warm.readUnits) }
        if warm.writeUnits > 0 { self.writeMember("WriteUnitsPerSecond", warm.writeUnits) }
        self.writeMember("Status", isSet ? "ACTIVE" : "UPDATING")
        self.endObject()
    }

    mutating func writeEncryption(_ encryption: Encryption, of table: TableDescription) {
        guard encryption.isEnabled else { return }
        self.beginObject("SSEDescription")
        self.writeMember("Status", "ENABLED")
        self.writeMember("SSEType", "KMS")
        self.writeMember("KMSMasterKeyArn", encryption.keyARN(in: table.region))
        if let since = table.keyInaccessibleSince {
            self.writeMember(
                "InaccessibleEncryptionDateTime",
                number: TimestampFormat.formatEpochSeconds(since)
            )
        }
        self.endObject()
    }
}
