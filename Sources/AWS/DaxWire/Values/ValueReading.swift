import DataModel
import DynamoAPI

/// Values, keys and items from CBOR, straight into packed form.
extension CBORCursor {
    /// Reads a value; the writer bounds recursion by rejecting excessive nesting.
    mutating func value(into writer: inout ValueWriter) throws(ServiceError) {
        let head = try self.head()
        switch head.major {
        case .text: writer.string(try Self.validatedUTF8(self.readBytes(head.argument)))
        case .bytes: writer.binary(try self.readBytes(head.argument))
        case .tag where (DaxCBORTag.stringSet...DaxCBORTag.binarySet).contains(head.argument):
            try self.readSet(head.argument, into: &writer)
        case .unsigned, .negative, .tag: writer.number(try self.number(head))
        case .array:
            var count = try self.count(of: head)
            do { try writer.beginList() } catch { throw ServiceError(error) }
            while self.hasNext(&count) { try self.value(into: &writer) }
            writer.endList()
        case .map:
            do { try writer.beginMap() } catch { throw ServiceError(error) }
            try self.entries(self.count(of: head), into: &writer)
            do { try writer.endMap() } catch { throw ServiceError(error) }
        case .simple where head.first == CBORMarker.null: writer.null()
        case .simple:
            guard head.first == CBORMarker.yes || head.first == CBORMarker.no else { throw .malformed }
            writer.bool(head.first == CBORMarker.yes)
        }
    }

    private mutating func entries(_ count: Int, into writer: inout ValueWriter) throws(ServiceError)
    {
        var count = count
        while self.hasNext(&count) {
            writer.name(try self.string(.text))
            try self.value(into: &writer)
        }
    }

    private mutating func readSet(_ tag: UInt64, into writer: inout ValueWriter) throws(ServiceError) {
        var count = try self.begin(.array)
        writer.beginSet(
            tag == DaxCBORTag.stringSet ? .stringSet : tag == DaxCBORTag.numberSet ? .numberSet : .binarySet
        )
        while self.hasNext(&count) {
            if tag == DaxCBORTag.numberSet {
                writer.member(try self.number())
            } else {
                writer.member(try self.string(tag == DaxCBORTag.stringSet ? .text : .bytes))
            }
        }
        do { try writer.endSet() } catch { throw ServiceError(error) }
    }

    /// Reads a key as an item, adding the non-key attributes in `others`, if any.
    ///
    /// Those are encoded as an attribute list number followed by the values.
    mutating func key(_ schema: KeySchema, others: (CBORCursor, AttributeLists)? = nil)
        throws(ServiceError) -> Item
    {
        var key = CBORCursor(try self.string(.bytes))
        var writer = ValueWriter(reserving: 64 + key.remaining + (others?.0.remaining ?? 0))
        writer.beginItem()
        writer.name(schema.partitionKey.name)
        switch schema.partitionKey.type {
        case .number: writer.number(try key.number())
        case let type where schema.sortKey == nil: try key.readLastKeyPart(type, into: &writer)
        case .string: writer.string(try key.string(.text))
        case .binary: writer.binary(try key.string(.bytes))
        }
        if let sortKey = schema.sortKey {
            writer.name(sortKey.name)
            try key.readLastKeyPart(sortKey.type, into: &writer)
        }
        guard key.remaining == 0 else { throw .malformed }
        if let (values, lists) = others {
            var values = values
            let list = try lists.list(values.int())
            try list.withRawBuffer { (list) throws(ServiceError) in
                var names = CBORCursor(list)
                while names.remaining > 0 {
                    writer.name(try names.string(.text))
                    try values.value(into: &writer)
                }
            }
            guard values.remaining == 0 else { throw .malformed }
        }
        let item: Item
        do { item = try writer.endItem() } catch { throw ServiceError(error) }
        guard !item.isTooLarge else { throw .itemTooLarge }
        return item
    }

    /// Reads the last component of a key, which has no CBOR head.
    private mutating func readLastKeyPart(_ type: ScalarKeyType, into writer: inout ValueWriter)
        throws(ServiceError)
    {
        let bytes = try self.readBytes(UInt64(self.remaining))
        switch type {
        case .string: writer.string(try Self.validatedUTF8(bytes))
        case .binary: writer.binary(bytes)
        case .number: writer.number(try OrderedDecimal.read(bytes))
        }
    }

    /// Reads an index position: a byte string with a map of the table's and the index's key
    /// attributes.
    mutating func indexKey() throws(ServiceError) -> Item {
        var map = CBORCursor(try self.string(.bytes))
        var writer = ValueWriter()
        writer.beginItem()
        let count = try map.begin(.map)
        try map.entries(count, into: &writer)
        do { return try writer.endItem() } catch { throw ServiceError(error) }
    }
}
