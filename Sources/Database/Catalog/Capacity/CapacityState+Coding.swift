import DynamoAPI
import Primitives

extension CapacityState {
    var isEmpty: Bool { self == CapacityState() }

    func encode(into writer: inout ByteWriter) {
        self.dates.encode(into: &writer)
        writer.list(self.switches) { $0.u64($1.nanoseconds) }
        writer.list(self.overrides) { $1.encode(into: &$0) }
        writer.optional(self.former) { $1.encode(into: &$0) }
        writer.optional(self.insights) { $1.encode(into: &$0) }
        writer.list(self.scaling) { $1.encode(into: &$0) }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        self.dates = try ThroughputDates(decoding: &reader)
        self.switches = try reader.times()
        for _ in 0..<(try reader.count()) {
            self.overrides.append(try ReadOverride(decoding: &reader))
        }
        self.former = try reader.bool() ? try EffectiveCapacity(decoding: &reader) : nil
        self.insights = try reader.bool() ? try ContributorInsightsState(decoding: &reader) : nil
        for _ in 0..<(try reader.count()) {
            self.scaling.append(try ScalingSettings(decoding: &reader))
        }
    }
}

extension ReadOverride {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.u8(self.region.rank)
        writer.optional(self.units) { $0.varint($1) }
        writer.optional(self.unitsMax) { $0.varint(UInt64(max(0, $1))) }
        self.dates.encode(into: &writer)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(region: RegionID(try reader.u8()))
        self.units = try reader.optionalVarint()
        self.unitsMax = try reader.optionalVarint().map { $0 == 0 ? -1 : Int(clamping: $0) }
        self.dates = try ThroughputDates(decoding: &reader)
    }
}

extension EffectiveCapacity {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.u8(self.mode.rawValue)
        self.provisioned.encode(into: &writer)
        self.maxima.encode(into: &writer)
        self.warm.encode(into: &writer)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            mode: try reader.enumCase(),
            provisioned: try ProvisionedThroughput(decoding: &reader),
            maxima: try OnDemandThroughput(decoding: &reader),
            warm: try WarmThroughput(decoding: &reader)
        )
    }
}

extension ContributorInsightsState {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.u8(self.mode.rawValue)
        writer.optional(self.enabledAt) { $0.u64($1.nanoseconds) }
        writer.u64(self.changedAt.nanoseconds)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            mode: try reader.enumCase(),
            enabledAt: try reader.optionalTime(),
            changedAt: try reader.time()
        )
    }
}

extension ScalingSettings {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.string(self.region)
        writer.bool(self.isWrite)
        writer.string(self.policy)
        for number in [self.unitsMin, self.unitsMax, self.targetHundredths] {
            writer.varint(number)
        }
        writer.optional(self.scaleInCooldown) { $0.varint($1) }
        writer.optional(self.scaleOutCooldown) { $0.varint($1) }
        writer.bool(self.isScaleInDisabled)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            region: try reader.string(),
            isWrite: try reader.bool(),
            policy: try reader.string()
        )
        self.unitsMin = try reader.varint()
        self.unitsMax = try reader.varint()
        self.targetHundredths = try reader.varint()
        self.scaleInCooldown = try reader.optionalVarint()
        self.scaleOutCooldown = try reader.optionalVarint()
        self.isScaleInDisabled = try reader.bool()
    }
}
