public import DataModel
public import DynamoAPI
import Expressions
public import Primitives

/// The unevaluated writes of a shared log entry, which each region evaluates itself.
public struct SharedEntryBody: Equatable {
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
        writer.varint(UInt64(self.indexes.count))
        for index in self.indexes { index.encode(into: &writer) }
        for write in self.writes {
            write.encode(into: &writer)
            writer.optional(write.options.expected) { $1.encode(into: &$0) }
            writer.varint(UInt64(write.attributeUpdates.count))
            for update in write.attributeUpdates {
                writer.block(update.attribute)
                writer.u8(update.action.rawValue)
                writer.values(update.value.map { [$0] } ?? [])
            }
        }
        return writer.bytes
    }
}

extension SharedEntryBody {
    public init(decoding bytes: [UInt8]) throws(DecodingError) {
        var reader = ByteReader(bytes)
        self.init(writes: [], indexes: [])
        for _ in 0..<(try reader.count()) {
            self.indexes.append(try IndexDefinition(from: &reader))
        }
        while !reader.isAtEnd {
            var write = try ItemWrite(decoding: &reader)
            if try reader.bool() { write.options.expected = try LegacyConditions(decoding: &reader) }
            for _ in 0..<(try reader.count()) {
                let attribute = try reader.block()
                let action: LegacyUpdate.Action = try reader.enumCase()
                let value = try reader.values().first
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
        writer.bool(self.isDisjunction)
        writer.varint(UInt64(self.conditions.count))
        for condition in self.conditions {
            writer.block(condition.attribute)
            writer.string(condition.comparison.name)
            writer.values(condition.values)
        }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init([], isDisjunction: try reader.bool())
        for _ in 0..<(try reader.count()) {
            let attribute = try reader.block()
            guard let comparison = LegacyOperator(rawValue: try reader.string()) else {
                throw DecodingError(offset: reader.offset)
            }
            let values = try reader.values()
            self.conditions.append(
                .init(attribute: attribute, comparison: comparison, values: values)
            )
        }
    }
}

extension ByteWriter {
    /// Encodes each value as the only attribute of an item.
    fileprivate mutating func values(_ values: [AttributeValue]) {
        self.varint(UInt64(values.count))
        for value in values {
            var map = AttributeMap()
            map[[UInt8(ascii: "v")]] = value
            self.block(Item(map).bytes)
        }
    }
}

extension ByteReader {
    fileprivate mutating func values() throws(DecodingError) -> [AttributeValue] {
        var values: [AttributeValue] = []
        for _ in 0..<(try self.count()) {
            values += try self.item().unpacked().entries.map(\.value)
        }
        return values
    }
}
