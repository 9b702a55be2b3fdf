import DataModel
import DynamoAPI
import Primitives

extension Trigger {
    func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.number)
        writer.writeU64(self.stream.nanoseconds)
        switch self.start {
        case .trimHorizon: writer.writeU8(0)
        case .latest: writer.writeU8(1)
        case .time(let time):
            writer.writeU8(2)
            writer.writeU64(time.nanoseconds)
        }
        self.settings.encode(into: &writer)
        writer.writeU64(self.createdAt.nanoseconds)
        writer.writeU64(self.modifiedAt.nanoseconds)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let number = try reader.readVarint()
        let stream = try reader.readWallTime()
        let start: StartingPosition
        switch try reader.readU8() {
        case 0: start = .trimHorizon
        case 1: start = .latest
        case 2: start = .time(try reader.readWallTime())
        default: throw DecodingError(offset: reader.offset)
        }
        let settings = try TriggerSettings(decoding: &reader)
        let createdAt = try reader.readWallTime()
        self.init(number, stream: stream, start, settings, createdAt: createdAt)
        self.modifiedAt = try reader.readWallTime()
    }
}

extension TriggerSettings {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.writeString(self.function)
        writer.writeBool(self.isEnabled)
        writer.writeVarint(UInt64(self.batchSize))
        writer.writeVarint(UInt64(self.batchWindow))
        writer.writeVarint(UInt64(self.parallelization))
        // One more: -1 stands for no bound.
        writer.writeVarint(UInt64(self.retriesMax + 1))
        writer.writeVarint(UInt64(self.ageMax + 1))
        writer.writeBool(self.bisects)
        writer.writeVarint(UInt64(self.tumblingWindow))
        writer.writeBool(self.reportsFailures)
        writer.writeOptional(self.onFailure) { $0.writeString($1) }
        writer.writeU8(UInt8(self.filters.count))
        for filter in self.filters {
            writer.writeString(filter.text)
            writer.writeSizedBytes(Item(filter.members).bytes)
        }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        self.function = try reader.readString()
        self.isEnabled = try reader.readBool()
        self.batchSize = Int(clamping: try reader.readVarint())
        self.batchWindow = Int(clamping: try reader.readVarint())
        self.parallelization = Int(clamping: try reader.readVarint())
        self.retriesMax = Int(clamping: try reader.readVarint()) - 1
        self.ageMax = Int(clamping: try reader.readVarint()) - 1
        self.bisects = try reader.readBool()
        self.tumblingWindow = Int(clamping: try reader.readVarint())
        self.reportsFailures = try reader.readBool()
        self.onFailure = try reader.readBool() ? try reader.readString() : nil
        for _ in 0..<(try reader.readU8()) {
            let text = try reader.readString()
            let members = try Item(validating: try reader.readSizedBytes()).unpacked()
            self.filters.append(EventPattern(text, members))
        }
    }
}

extension KinesisDestination {
    func encode(into writer: inout ByteWriter) {
        writer.writeString(self.stream)
        writer.writeU8(self.status.rawValue)
        writer.writeU8(self.precision.rawValue)
        writer.writeVarint(self.number)
        writer.writeU64(self.enabledAt.nanoseconds)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let stream = try reader.readString()
        let status: Status = try reader.readEnum()
        let precision: Precision = try reader.readEnum()
        let number = try reader.readVarint()
        let enabledAt = try reader.readWallTime()
        self.init(stream, precision, number: number, enabledAt: enabledAt)
        self.status = status
    }
}
