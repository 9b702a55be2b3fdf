import DataModel
import DynamoAPI
import Primitives

extension Trigger {
    func encode(into writer: inout ByteWriter) {
        writer.varint(self.number)
        writer.u64(self.stream.nanoseconds)
        switch self.start {
        case .trimHorizon: writer.u8(0)
        case .latest: writer.u8(1)
        case .time(let time):
            writer.u8(2)
            writer.u64(time.nanoseconds)
        }
        self.settings.encode(into: &writer)
        writer.u64(self.createdAt.nanoseconds)
        writer.u64(self.modifiedAt.nanoseconds)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let number = try reader.varint()
        let stream = try reader.time()
        let start: Start
        switch try reader.u8() {
        case 0: start = .trimHorizon
        case 1: start = .latest
        case 2: start = .time(try reader.time())
        default: throw DecodingError(offset: reader.offset)
        }
        let settings = try TriggerSettings(decoding: &reader)
        let createdAt = try reader.time()
        self.init(number, stream: stream, start, settings, createdAt: createdAt)
        self.modifiedAt = try reader.time()
    }
}

extension TriggerSettings {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.string(self.function)
        writer.bool(self.isEnabled)
        writer.varint(UInt64(self.batchSize))
        writer.varint(UInt64(self.batchWindow))
        writer.varint(UInt64(self.parallelization))
        // One more: -1 stands for no bound.
        writer.varint(UInt64(self.retriesMax + 1))
        writer.varint(UInt64(self.ageMax + 1))
        writer.bool(self.bisects)
        writer.varint(UInt64(self.tumblingWindow))
        writer.bool(self.reportsFailures)
        writer.optional(self.onFailure) { $0.string($1) }
        writer.u8(UInt8(self.filters.count))
        for filter in self.filters {
            writer.string(filter.text)
            writer.block(Item(filter.members).bytes)
        }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        self.function = try reader.string()
        self.isEnabled = try reader.bool()
        self.batchSize = Int(clamping: try reader.varint())
        self.batchWindow = Int(clamping: try reader.varint())
        self.parallelization = Int(clamping: try reader.varint())
        self.retriesMax = Int(clamping: try reader.varint()) - 1
        self.ageMax = Int(clamping: try reader.varint()) - 1
        self.bisects = try reader.bool()
        self.tumblingWindow = Int(clamping: try reader.varint())
        self.reportsFailures = try reader.bool()
        self.onFailure = try reader.bool() ? try reader.string() : nil
        for _ in 0..<(try reader.u8()) {
            let text = try reader.string()
            let members = try Item(validating: try reader.block()).unpacked()
            self.filters.append(EventPattern(text, members))
        }
    }
}

extension KinesisDestination {
    func encode(into writer: inout ByteWriter) {
        writer.string(self.stream)
        writer.u8(self.status.rawValue)
        writer.u8(self.precision.rawValue)
        writer.varint(self.number)
        writer.u64(self.enabledAt.nanoseconds)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let stream = try reader.string()
        let status: Status = try reader.enumCase()
        let precision: Precision = try reader.enumCase()
        let number = try reader.varint()
        let enabledAt = try reader.time()
        self.init(stream, precision, number: number, enabledAt: enabledAt)
        self.status = status
    }
}
