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
            self.name(name)
            self.beginArray()
            for index in indexes { self.write(index, arn: arn) }
            self.endArray()
        }
    }

    private mutating func write(_ index: IndexDescription, arn: String) {
        self.beginObject()
        self.member("IndexName", index.definition.name)
        let keys = index.definition.keys
        if let vector = index.definition.vector {
            self.write(vector)
        } else {
            self.writeKeySchema(keys.attributes, partitionKeys: keys.partition.count)
        }
        self.write(index.definition.projection)
        if let status = index.status {
            self.member("IndexStatus", APIEnums.indexStatus.name(of: status))
            if let isBackfilling = index.isBackfilling {
                self.member("Backfilling", isBackfilling)
            }
        }
        if index.status != nil, index.definition.vector == nil {
            self.write(index.throughput, index.throughputDates)
            if let onDemand = index.onDemand { self.write(onDemand) }
            if let warm = index.warm {
                self.write(warm, isSet: index.status != .creating && !index.isWarming)
            }
        }
        self.member("IndexSizeBytes", index.sizeBytes)
        self.member("ItemCount", index.itemCount)
        self.member("IndexArn", "\(arn)/index/\(index.definition.name)")
        self.endObject()
    }

    private mutating func write(_ vector: VectorIndex) {
        self.beginObject("VectorAttribute")
        self.member("AttributeName", vector.attribute)
        self.endObject()
        self.member("Dimensions", vector.dimensions)
        self.member("DistanceFunction", VectorDistance.names.name(of: vector.distance))
        guard !vector.schema.isEmpty else { return }
        self.objects("SearchSchema", vector.schema) { writer, element in
            writer.member("AttributeName", element.attribute.name)
            writer.member("SearchSchemaElementType", element.isHash ? "HASH" : "INLINE_FILTER")
        }
    }

    private mutating func write(_ projection: IndexProjection) {
        self.beginObject("Projection")
        self.name("ProjectionType")
        switch projection {
        case .all: self.string("ALL")
        case .keysOnly: self.string("KEYS_ONLY")
        case .include(let names):
            self.string("INCLUDE")
            self.array("NonKeyAttributes", names) { $0.string($1) }
        }
        self.endObject()
    }

    mutating func write(_ throughput: ProvisionedThroughput, _ dates: ThroughputDates) {
        self.beginObject("ProvisionedThroughput")
        if let time = dates.increasedAt {
            self.member("LastIncreaseDateTime", number: TimestampFormat.seconds(time))
        }
        if let time = dates.decreasedAt {
            self.member("LastDecreaseDateTime", number: TimestampFormat.seconds(time))
        }
        self.member("NumberOfDecreasesToday", dates.decreases)
        self.member("ReadCapacityUnits", throughput.readUnits)
        self.member("WriteCapacityUnits", throughput.writeUnits)
        self.endObject()
    }

    mutating func write(_ onDemand: OnDemandThroughput) {
        self.beginObject("OnDemandThroughput")
        if let limit = onDemand.readUnitsMax { self.member("MaxReadRequestUnits", limit) }
        if let limit = onDemand.writeUnitsMax { self.member("MaxWriteRequestUnits", limit) }
        self.endObject()
    }

    mutating func write(_ warm: WarmThroughput, isSet: Bool) {
        self.beginObject("WarmThroughput")
        if warm.readUnits > 0 { self.member("ReadUnitsPerSecond", warm.readUnits) }
        if warm.writeUnits > 0 { self.member("WriteUnitsPerSecond", warm.writeUnits) }
        self.member("Status", isSet ? "ACTIVE" : "UPDATING")
        self.endObject()
    }

    mutating func write(_ encryption: Encryption, _ table: TableDescription) {
        guard encryption.isEnabled else { return }
        self.beginObject("SSEDescription")
        self.member("Status", "ENABLED")
        self.member("SSEType", "KMS")
        self.member("KMSMasterKeyArn", encryption.arn(in: table.region))
        if let since = table.keyInaccessibleSince {
            self.member("InaccessibleEncryptionDateTime", number: TimestampFormat.seconds(since))
        }
        self.endObject()
    }
}
