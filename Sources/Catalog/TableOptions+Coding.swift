import DataModel
public import Primitives
public import Service

extension TableOptions {
    public func encode(into writer: inout ByteWriter) {
        writer.u8(UInt8(self.locals.count))
        for local in self.locals { local.encode(into: &writer) }
        writer.u8(UInt8(self.globals.count))
        for global in self.globals { global.encode(into: &writer) }
        writer.optional(self.timeToLive) { $1.encode(into: &$0) }
        writer.optional(self.onDemand) { $1.encode(into: &$0) }
        writer.optional(self.warm) { $1.encode(into: &$0) }
        writer.optional(self.encryption) { $1.encode(into: &$0) }
        self.throughputDates.encode(into: &writer)
        writer.varint(UInt64(self.classChanges.count))
        for time in self.classChanges { writer.u64(time.nanoseconds) }
        writer.optional(self.timeToLiveChangedAt) { $0.u64($1.nanoseconds) }
        writer.tags(self.tags)
        writer.bool(self.isStreamOpening)
        writer.tags(self.streamTags)
        writer.varint(UInt64(self.formerStreams.count))
        for former in self.formerStreams {
            writer.u8(former.stream.view.rawValue)
            writer.u64(former.stream.enabledAt.nanoseconds)
            writer.u64(former.disabledAt.nanoseconds)
        }
        writer.optional(self.policy) { $1.encode(into: &$0) }
        writer.varint(UInt64(self.triggers.count))
        for trigger in self.triggers { trigger.encode(into: &writer) }
        writer.varint(UInt64(self.kinesis.count))
        for destination in self.kinesis { destination.encode(into: &writer) }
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
        var classChanges: [WallTime] = []
        for _ in 0..<(try reader.count()) {
            classChanges.append(try reader.time())
        }
        self.restore(classChanges: classChanges)
        self.timeToLiveChangedAt = try reader.bool() ? try reader.time() : nil
        self.tags = try reader.tags()
        self.isStreamOpening = try reader.bool()
        self.streamTags = try reader.tags()
        var formerStreams: [FormerStream] = []
        for _ in 0..<(try reader.count()) {
            let view: StreamView = try reader.choice()
            let enabledAt = try reader.time()
            formerStreams.append(
                FormerStream(
                    StreamDescription(view: view, enabledAt: enabledAt),
                    disabledAt: try reader.time()
                )
            )
        }
        self.restore(formerStreams)
        self.policy = try reader.bool() ? try ResourcePolicy(decoding: &reader) : nil
        for _ in 0..<(try reader.count()) { self.triggers.append(try Trigger(decoding: &reader)) }
        for _ in 0..<(try reader.count()) {
            self.kinesis.append(try KinesisDestination(decoding: &reader))
        }
    }
}

extension TimeToLive {
    public func encode(into writer: inout ByteWriter) {
        writer.block(self.attribute)
        writer.u8(self.status.rawValue)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let attribute = try reader.block()
        let status: Status = try reader.choice()
        self.init(attribute: attribute, status: status)
    }
}

extension ResourcePolicy {
    public func encode(into writer: inout ByteWriter) {
        writer.string(self.text)
        writer.u64(self.revision)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(text: try reader.string(), revision: try reader.u64())
    }
}

extension Encryption {
    public func encode(into writer: inout ByteWriter) {
        writer.bool(self.isEnabled)
        writer.optional(self.key) { $0.string($1) }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let isEnabled = try reader.bool()
        self.init(isEnabled: isEnabled, key: try reader.bool() ? try reader.string() : nil)
    }
}

extension ThroughputDates {
    public func encode(into writer: inout ByteWriter) {
        writer.optional(self.increasedAt) { $0.u64($1.nanoseconds) }
        writer.optional(self.decreasedAt) { $0.u64($1.nanoseconds) }
        writer.varint(self.decreases)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        self.increasedAt = try reader.bool() ? try reader.time() : nil
        self.decreasedAt = try reader.bool() ? try reader.time() : nil
        self.decreases = try reader.varint()
    }
}

extension ByteWriter {
    fileprivate mutating func tags(_ tags: [Tag]) {
        self.varint(UInt64(tags.count))
        for tag in tags {
            self.string(tag.key)
            self.string(tag.value)
        }
    }
}

extension ByteReader {
    fileprivate mutating func tags() throws(DecodingError) -> [Tag] {
        var tags: [Tag] = []
        for _ in 0..<(try self.count()) {
            tags.append(Tag(key: try self.string(), value: try self.string()))
        }
        return tags
    }
}
