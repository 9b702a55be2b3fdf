import DataModel
import DynamoAPI
import Primitives

extension TableOptions {
    func encode(into writer: inout ByteWriter) {
        writer.u8(UInt8(self.locals.count))
        for local in self.locals { local.encode(into: &writer) }
        writer.u8(UInt8(self.globals.count))
        for global in self.globals { global.encode(into: &writer) }
        writer.optional(self.timeToLive) { $1.encode(into: &$0) }
        writer.optional(self.onDemand) { $1.encode(into: &$0) }
        writer.optional(self.warm) { $1.encode(into: &$0) }
        writer.optional(self.encryption) { $1.encode(into: &$0) }
        self.throughputDates.encode(into: &writer)
        writer.list(self.classChanges) { $0.u64($1.nanoseconds) }
        writer.optional(self.timeToLiveChangedAt) { $0.u64($1.nanoseconds) }
        writer.tags(self.tags)
        writer.bool(self.isStreamOpening)
        writer.tags(self.streamTags)
        writer.list(self.formerStreams) { writer, former in
            former.stream.encode(into: &writer)
            writer.u64(former.disabledAt.nanoseconds)
        }
        writer.optional(self.policy) { $1.encode(into: &$0) }
        writer.list(self.triggers) { $1.encode(into: &$0) }
        writer.list(self.kinesis) { $1.encode(into: &$0) }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        for _ in 0..<(try reader.u8()) { self.locals.append(try IndexDefinition(from: &reader)) }
        for _ in 0..<(try reader.u8()) { self.globals.append(try IndexRecord(decoding: &reader)) }
        self.timeToLive = try reader.bool() ? try TimeToLive(decoding: &reader) : nil
        self.onDemand = try reader.bool() ? try OnDemandThroughput(decoding: &reader) : nil
        self.warm = try reader.bool() ? try WarmThroughput(decoding: &reader) : nil
        self.encryption = try reader.bool() ? try Encryption(decoding: &reader) : nil
        self.throughputDates = try ThroughputDates(decoding: &reader)
        self.classChanges = try reader.times()
        self.timeToLiveChangedAt = try reader.optionalTime()
        self.tags = try reader.tags()
        self.isStreamOpening = try reader.bool()
        self.streamTags = try reader.tags()
        for _ in 0..<(try reader.count()) {
            let stream = try StreamDescription(decoding: &reader)
            self.formerStreams.append(FormerStream(stream: stream, disabledAt: try reader.time()))
        }
        self.policy = try reader.bool() ? try ResourcePolicy(decoding: &reader) : nil
        for _ in 0..<(try reader.count()) { self.triggers.append(try Trigger(decoding: &reader)) }
        for _ in 0..<(try reader.count()) {
            self.kinesis.append(try KinesisDestination(decoding: &reader))
        }
    }
}

extension StreamDescription {
    func encode(into writer: inout ByteWriter) {
        writer.u8(self.view.rawValue)
        writer.u64(self.enabledAt.nanoseconds)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(view: try reader.enumCase(), enabledAt: try reader.time())
    }
}

extension TimeToLive {
    func encode(into writer: inout ByteWriter) {
        writer.block(self.attribute)
        writer.u8(self.status.rawValue)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(attribute: try reader.block(), status: try reader.enumCase())
    }
}

extension ResourcePolicy {
    func encode(into writer: inout ByteWriter) {
        writer.string(self.text)
        writer.u64(self.revision)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(text: try reader.string(), revision: try reader.u64())
    }
}

extension Encryption {
    func encode(into writer: inout ByteWriter) {
        writer.bool(self.isEnabled)
        writer.optional(self.key) { $0.string($1) }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let isEnabled = try reader.bool()
        self.init(isEnabled: isEnabled, key: try reader.bool() ? try reader.string() : nil)
    }
}

extension ThroughputDates {
    func encode(into writer: inout ByteWriter) {
        writer.optional(self.increasedAt) { $0.u64($1.nanoseconds) }
        writer.optional(self.decreasedAt) { $0.u64($1.nanoseconds) }
        writer.varint(self.decreases)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        self.increasedAt = try reader.optionalTime()
        self.decreasedAt = try reader.optionalTime()
        self.decreases = try reader.varint()
    }
}

extension ByteWriter {
    mutating func tags(_ tags: [Tag]) {
        self.list(tags) { writer, tag in
            writer.string(tag.key)
            writer.string(tag.value)
        }
    }
}

extension ByteReader {
    mutating func tags() throws(DecodingError) -> [Tag] {
        try self.list { reader throws(DecodingError) in
            Tag(key: try reader.string(), value: try reader.string())
        }
    }

    mutating func times() throws(DecodingError) -> [WallTime] {
        try self.list { reader throws(DecodingError) in try reader.time() }
    }

    mutating func optionalTime() throws(DecodingError) -> WallTime? {
        try self.bool() ? try self.time() : nil
    }
}
