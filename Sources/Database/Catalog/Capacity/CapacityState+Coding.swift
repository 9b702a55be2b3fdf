import DynamoAPI
import Primitives

extension CapacityState {
    var isEmpty: Bool { self == CapacityState() }

    func encode(into writer: inout ByteWriter) {
        self.dates.encode(into: &writer)
        writer.writeList(self.switches) { $0.writeU64($1.nanoseconds) }
        writer.writeList(self.overrides) { $1.encode(into: &$0) }
        writer.writeOptional(self.former) { $1.encode(into: &$0) }
        writer.writeOptional(self.insights) { $1.encode(into: &$0) }
        writer.writeList(self.scaling) { $1.encode(into: &$0) }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        self.dates = try ThroughputChangeHistory(decoding: &reader)
        self.switches = try reader.readTimes()
        for _ in 0..<(try reader.readCount()) {
            self.overrides.append(try ReadCapacityOverride(decoding: &reader))
        }
        self.former = try reader.readBool() ? try EffectiveCapacity(decoding: &reader) : nil
        self.insights =
            try reader.readBool() ? try ContributorInsightsState(decoding: &reader) : nil
        for _ in 0..<(try reader.readCount()) {
            self.scaling.append(try ScalingSettings(decoding: &reader))
        }
    }
}

extension ReadCapacityOverride {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.writeU8(self.region.rank)
        writer.writeOptional(self.units) { $0.writeVarint($1) }
        writer.writeOptional(self.unitsMax) { $0.writeVarint(UInt64(max(0, $1))) }
        self.dates.encode(into: &writer)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(region: RegionID(try reader.readU8()))
        self.units = try reader.readOptionalVarint()
        self.unitsMax = try reader.readOptionalVarint().map { $0 == 0 ? -1 : Int(clamping: $0) }
        self.dates = try ThroughputChangeHistory(decoding: &reader)
    }
}

extension EffectiveCapacity {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.writeU8(self.mode.rawValue)
        self.provisioned.encode(into: &writer)
        self.maxima.encode(into: &writer)
        self.warm.encode(into: &writer)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            mode: try reader.readEnum(),
            provisioned: try ProvisionedThroughput(decoding: &reader),
            maxima: try OnDemandThroughput(decoding: &reader),
            warm: try WarmThroughput(decoding: &reader)
        )
    }
}

extension ContributorInsightsState {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.writeU8(self.mode.rawValue)
        writer.writeOptional(self.enabledAt) { $0.writeU64($1.nanoseconds) }
        writer.writeU64(self.changedAt.nanoseconds)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            mode: try reader.readEnum(),
            enabledAt: try reader.readOptionalTime(),
            changedAt: try reader.readWallTime()
        )
    }
}

extension ScalingSettings {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.writeString(self.region)
        writer.writeBool(self.isWrite)
        writer.writeString(self.policy)
        for number in [self.unitsMin, self.unitsMax, self.targetHundredths] {
            writer.writeVarint(number)
        }
        writer.writeOptional(self.scaleInCooldown) { $0.writeVarint($1) }
        writer.writeOptional(self.scaleOutCooldown) { $0.writeVarint($1) }
        writer.writeBool(self.isScaleInDisabled)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            region: try reader.readString(),
            isWrite: try reader.readBool(),
            policy: try reader.readString()
        )
        self.unitsMin = try reader.readVarint()
        self.unitsMax = try reader.readVarint()
        self.targetHundredths = try reader.readVarint()
        self.scaleInCooldown = try reader.readOptionalVarint()
        self.scaleOutCooldown = try reader.readOptionalVarint()
        self.isScaleInDisabled = try reader.readBool()
    }
}
