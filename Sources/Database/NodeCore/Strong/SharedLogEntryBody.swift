public import DataModel
public import DynamoAPI
import Expressions
public import Primitives

/// The unevaluated writes of a shared log entry, which each region evaluates itself.
public struct SharedLogEntryBody: Equatable {
    var writes: [ItemWrite]
    /// The global indexes known to the writer's region, since regions learn of them at different
    /// times.
    var indexes: [IndexDefinition]

    public init(writes: [ItemWrite], indexes: [IndexDefinition]) {
        self.writes = writes
        self.indexes = indexes
    }

    public var encoded: [UInt8] {
        var writer = ByteWriter(reserving: 512)
        writer.writeVarint(UInt64(self.indexes.count))
        for index in self.indexes { index.encode(into: &writer) }
        for write in self.writes {
            write.encode(into: &writer)
            writer.writeOptional(write.options.expected) { $1.encode(into: &$0) }
            writer.writeVarint(UInt64(write.attributeUpdates.count))
            for update in write.attributeUpdates {
                writer.writeSizedBytes(update.attribute)
                writer.writeU8(update.action.rawValue)
                writer.writeAttributeValues(update.value.map { [$0] } ?? [])
            }
        }
        return writer.bytes
    }
}

extension SharedLogEntryBody {
    public init(decoding bytes: [UInt8]) throws(DecodingError) {
        var reader = ByteReader(bytes)
        self.init(writes: [], indexes: [])
        for _ in 0..<(try reader.readCount()) {
            self.indexes.append(try IndexDefinition(from: &reader))
        }
        while !reader.isAtEnd {
            var write = try ItemWrite(decoding: &reader)
            if try reader.readBool() {
                write.options.expected = try LegacyConditions(decoding: &reader)
            }
            for _ in 0..<(try reader.readCount()) {
                let attribute = try reader.readSizedBytes()
                let action: LegacyUpdate.Action = try reader.readEnum()
                let value = try reader.readAttributeValues().first
                write.attributeUpdates.append(
                    .init(attribute: attribute, action: action, value: value)
                )
            }
            self.writes.append(write)
        }
    }
}

extension LegacyConditions {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.writeBool(self.isDisjunction)
        writer.writeVarint(UInt64(self.conditions.count))
        for condition in self.conditions {
            writer.writeSizedBytes(condition.attribute)
            writer.writeString(condition.comparison.name)
            writer.writeAttributeValues(condition.values)
        }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init([], isDisjunction: try reader.readBool())
        for _ in 0..<(try reader.readCount()) {
            let attribute = try reader.readSizedBytes()
            guard let comparison = LegacyOperator(rawValue: try reader.readString()) else {
                throw DecodingError(offset: reader.offset)
            }
            let values = try reader.readAttributeValues()
            self.conditions.append(
                .init(attribute: attribute, comparison: comparison, values: values)
            )
        }
    }
}

extension ByteWriter {
    /// Encodes each value as the only attribute of an item.
    fileprivate mutating func writeAttributeValues(_ values: [AttributeValue]) {
        self.writeVarint(UInt64(values.count))
        for value in values {
            var map = AttributeMap()
            map[[UInt8(ascii: "v")]] = value
            self.writeSizedBytes(Item(map).bytes)
        }
    }
}

extension ByteReader {
    fileprivate mutating func readAttributeValues() throws(DecodingError) -> [AttributeValue] {
        var values: [AttributeValue] = []
        for _ in 0..<(try self.readCount()) {
            values += try self.readItem().unpacked().entries.map(\.value)
        }
        return values
    }
}
