import DataModel
import DynamoAPI

/// Values, keys and items from CBOR, straight into packed form.
extension CBORCursor {
    /// Recursion is bounded by the writer, which refuses what nests too deep.
    mutating func value(into writer: inout ValueWriter) throws(ServiceError) {
        let head = try self.head()
        switch head.major {
        case .text: writer.string(try Self.text(self.take(head.argument)))
        case .bytes: writer.binary(try self.take(head.argument))
        case .tag where (Tag.stringSet...Tag.binarySet).contains(head.argument):
            try self.set(head.argument, into: &writer)
        case .unsigned, .negative, .tag: writer.number(try self.number(head))
        case .array:
            var count = try self.count(of: head)
            do { try writer.beginList() } catch { throw ServiceError(error) }
            while self.goesOn(&count) { try self.value(into: &writer) }
            writer.endList()
        case .map:
            do { try writer.beginMap() } catch { throw ServiceError(error) }
            try self.entries(self.count(of: head), into: &writer)
            do { try writer.endMap() } catch { throw ServiceError(error) }
        case .simple where head.first == Mark.null: writer.null()
        case .simple:
            guard head.first == Mark.yes || head.first == Mark.no else { throw .malformed }
            writer.bool(head.first == Mark.yes)
        }
    }

    private mutating func entries(_ count: Int, into writer: inout ValueWriter) throws(ServiceError)
    {
        var count = count
        while self.goesOn(&count) {
            writer.name(try self.string(.text))
            try self.value(into: &writer)
        }
    }

    private mutating func set(_ tag: UInt64, into writer: inout ValueWriter) throws(ServiceError) {
        var count = try self.begin(.array)
        writer.beginSet(
            tag == Tag.stringSet ? .stringSet : tag == Tag.numberSet ? .numberSet : .binarySet
        )
        while self.goesOn(&count) {
            if tag == Tag.numberSet {
                writer.member(try self.number())
            } else {
                writer.member(try self.string(tag == Tag.stringSet ? .text : .bytes))
            }
        }
        do { try writer.endSet() } catch { throw ServiceError(error) }
    }

    /// The item of a key, with the other attributes if there are some: the number of their list,
    /// then their values.
    mutating func key(_ schema: KeySchema, others: (CBORCursor, AttributeLists)? = nil)
        throws(ServiceError) -> Item
    {
        var key = CBORCursor(try self.string(.bytes))
        var writer = ValueWriter(reserving: 64 + key.left + (others?.0.left ?? 0))
        writer.beginItem()
        writer.name(schema.partitionKey.name)
        switch schema.partitionKey.type {
        case .number: writer.number(try key.number())
        case let type where schema.sortKey == nil: try key.rest(type, into: &writer)
        case .string: writer.string(try key.string(.text))
        case .binary: writer.binary(try key.string(.bytes))
        }
        if let sortKey = schema.sortKey {
            writer.name(sortKey.name)
            try key.rest(sortKey.type, into: &writer)
        }
        guard key.left == 0 else { throw .malformed }
        if let (values, lists) = others {
            var values = values
            let list = try lists.list(values.int())
            try list.reading { (list) throws(ServiceError) in
                var names = CBORCursor(list)
                while names.left > 0 {
                    writer.name(try names.string(.text))
                    try values.value(into: &writer)
                }
            }
            guard values.left == 0 else { throw .malformed }
        }
        let item: Item
        do { item = try writer.endItem() } catch { throw ServiceError(error) }
        guard !item.isTooLarge else { throw .itemTooLarge }
        return item
    }

    /// The last part of a key has no head.
    private mutating func rest(_ type: ScalarKeyType, into writer: inout ValueWriter)
        throws(ServiceError)
    {
        let bytes = try self.take(UInt64(self.left))
        switch type {
        case .string: writer.string(try Self.text(bytes))
        case .binary: writer.binary(bytes)
        case .number: writer.number(try OrderedDecimal.read(bytes))
        }
    }

    /// A place in an index: a map of the table's key and the index's, in a byte string.
    mutating func indexKey() throws(ServiceError) -> Item {
        var map = CBORCursor(try self.string(.bytes))
        var writer = ValueWriter()
        writer.beginItem()
        let count = try map.begin(.map)
        try map.entries(count, into: &writer)
        do { return try writer.endItem() } catch { throw ServiceError(error) }
    }
}
