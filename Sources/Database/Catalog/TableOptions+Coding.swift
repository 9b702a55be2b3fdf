import DataModel
import DynamoAPI
import Primitives

extension TableOptions {
    func encode(into writer: inout ByteWriter) {
        writer.writeU8(UInt8(self.locals.count))
        for local in self.locals { local.encode(into: &writer) }
        writer.writeU8(UInt8(self.globals.count))
        for global in self.globals { global.encode(into: &writer) }
        writer.writeOptional(self.timeToLive) { $1.encode(into: &$0) }
        writer.writeOptional(self.onDemand) { $1.encode(into: &$0) }
        writer.writeOptional(self.warm) { $1.encode(into: &$0) }
        writer.writeOptional(self.encryption) { $1.encode(into: &$0) }
        self.throughputDates.encode(into: &writer)
        writer.writeList(self.classChanges) { $0.writeU64($1.nanoseconds) }
        writer.writeOptional(self.timeToLiveChangedAt) { $0.writeU64($1.nanoseconds) }
        writer.writeTags(self.tags)
        writer.writeBool(self.isStreamOpening)
        writer.writeTags(self.streamTags)
        writer.writeList(self.formerStreams) { writer, former in
            former.stream.encode(into: &writer)
            writer.writeU64(former.disabledAt.nanoseconds)
        }
        writer.writeOptional(self.policy) { $1.encode(into: &$0) }
        writer.writeList(self.triggers) { $1.encode(into: &$0) }
        writer.writeList(self.kinesis) { $1.encode(into: &$0) }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        for _ in 0..<(try reader.readU8()) {
            self.locals.append(try IndexDefinition(from: &reader))
        }
        for _ in 0..<(try reader.readU8()) {
            self.globals.append(try IndexRecord(decoding: &reader))
        }
        self.timeToLive = try reader.readBool() ? try TimeToLive(decoding: &reader) : nil
        self.onDemand = try reader.readBool() ? try OnDemandThroughput(decoding: &reader) : nil
        self.warm = try reader.readBool() ? try WarmThroughput(decoding: &reader) : nil
        self.encryption = try reader.readBool() ? try Encryption(decoding: &reader) : nil
        self.throughputDates = try ThroughputChangeHistory(decoding: &reader)
        self.classChanges = try reader.readTimes()
        self.timeToLiveChangedAt = try reader.readOptionalTime()
        self.tags = try reader.readTags()
        self.isStreamOpening = try reader.readBool()
        self.streamTags = try reader.readTags()
        for _ in 0..<(try reader.readCount()) {
            let stream = try StreamDescription(decoding: &reader)
            self.formerStreams.append(
                DisabledStream(stream: stream, disabledAt: try reader.readWallTime())
            )
        }
        self.policy = try reader.readBool() ? try ResourcePolicy(decoding: &reader) : nil
        for _ in 0..<(try reader.readCount()) {
            self.triggers.append(try Trigger(decoding: &reader))
        }
        for _ in 0..<(try reader.readCount()) {
            self.kinesis.append(try KinesisDestination(decoding: &reader))
        }
    }
}

extension StreamDescription {
    func encode(into writer: inout ByteWriter) {
        writer.writeU8(self.view.rawValue)
        writer.writeU64(self.enabledAt.nanoseconds)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(view: try reader.readEnum(), enabledAt: try reader.readWallTime())
    }
}

extension TimeToLive {
    func encode(into writer: inout ByteWriter) {
        writer.writeSizedBytes(self.attribute)
        writer.writeU8(self.status.rawValue)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(attribute: try reader.readSizedBytes(), status: try reader.readEnum())
    }
}

extension ResourcePolicy {
    func encode(into writer: inout ByteWriter) {
        writer.writeString(self.text)
        writer.writeU64(self.revision)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(text: try reader.readString(), revision: try reader.readU64())
    }
}

extension Encryption {
    func encode(into writer: inout ByteWriter) {
        writer.writeBool(self.isEnabled)
        writer.writeOptional(self.key) { $0.writeString($1) }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let isEnabled = try reader.readBool()
        self.init(isEnabled: isEnabled, key: try reader.readBool() ? try reader.readString() : nil)
    }
}

extension ThroughputChangeHistory {
    func encode(into writer: inout ByteWriter) {
        writer.writeOptional(self.increasedAt) { $0.writeU64($1.nanoseconds) }
        writer.writeOptional(self.decreasedAt) { $0.writeU64($1.nanoseconds) }
        writer.writeVarint(self.decreases)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        self.increasedAt = try reader.readOptionalTime()
        self.decreasedAt = try reader.readOptionalTime()
        self.decreases = try reader.readVarint()
    }
}

extension ByteWriter {
    mutating func writeTags(_ tags: [Tag]) {
        self.writeList(tags) { writer, tag in
            writer.writeString(tag.key)
            writer.writeString(tag.value)
        }
    }
}

extension ByteReader {
    mutating func readTags() throws(DecodingError) -> [Tag] {
        try self.readList { reader throws(DecodingError) in
            Tag(key: try reader.readString(), value: try reader.readString())
        }
    }

    mutating func readTimes() throws(DecodingError) -> [WallTime] {
        try self.readList { reader throws(DecodingError) in try reader.readWallTime() }
    }

    mutating func readOptionalTime() throws(DecodingError) -> WallTime? {
        try self.readBool() ? try self.readWallTime() : nil
    }
}
