import DataModel
import DynamoAPI

/// Packed values, keys and items as CBOR.
extension CBORWriter {
    mutating func value(_ value: PackedValue) {
        switch value.type {
        case .null: self.byte(CBORMarker.null)
        case .bool: self.byte(value.bool == true ? CBORMarker.yes : CBORMarker.no)
        case .string, .number, .binary: self.scalar(value.type, value.bytes, value.payload)
        case .list:
            self.begin(.array, value.count)
            for element in value.elements { self.value(element) }
        case .map:
            self.begin(.map, value.count)
            self.entries(value.entries)
        case .stringSet: self.writeSet(DaxCBORTag.stringSet, of: .string, value)
        case .numberSet: self.writeSet(DaxCBORTag.numberSet, of: .number, value)
        case .binarySet: self.writeSet(DaxCBORTag.binarySet, of: .binary, value)
        }
    }

    private mutating func scalar(_ type: AttributeType, _ bytes: [UInt8], _ range: Range<Int>) {
        guard type == .number else {
            return self.string(type == .string ? .text : .bytes, bytes, range)
        }
        bytes.withUnsafeBytes {
            self.number(DecimalNumber(trusted: UnsafeRawBufferPointer(rebasing: $0[range])))
        }
    }

    private mutating func writeSet(_ tag: UInt64, of type: AttributeType, _ value: PackedValue) {
        self.head(.tag, tag)
        self.begin(.array, value.count)
        for member in value.members { self.scalar(type, value.bytes, member) }
    }

    private mutating func entries(_ entries: PackedEntries) {
        for entry in entries {
            self.string(.text, entry.value.bytes, entry.nameRange)
            self.value(entry.value)
        }
    }

    /// The key of an item; see ``CBORCursor/key(_:others:)``.
    mutating func key(of item: Item, _ schema: KeySchema) throws(ServiceError) {
        let start = self.bytes.count
        for (index, attribute) in schema.attributes.enumerated() {
            guard let value = item[attribute.name], value.type == attribute.type.attributeType
            else { throw .keySchemaChanged }
            if index == 0, schema.sortKey != nil || attribute.type == .number {
                self.value(value)
            } else if let number = value.number {
                OrderedDecimal.append(number, to: &self.bytes)
            } else {
                self.bytes += value.bytes[value.payload]
            }
        }
        self.wrapInByteString(from: start)
    }

    mutating func indexKey(_ key: Item) {
        let start = self.bytes.count
        // The Go client accepts only an indefinite-length map here.
        self.byte(CBORMarker.openMap)
        self.entries(key.entries)
        self.byte(CBORMarker.stop)
        self.wrapInByteString(from: start)
    }

    /// Writes the non-key attributes as an attribute list number followed by the values.
    ///
    /// With `areNumbered`, the values form a map keyed by position.
    mutating func attributes(
        of item: Item,
        without key: KeySchema?,
        _ lists: AttributeLists,
        areNumbered: Bool = false
    ) throws(ServiceError) {
        func isKey(_ entry: PackedEntry) -> Bool {
            guard let key else { return false }
            return entry.isNamed(key.partitionKey.name)
                || key.sortKey.map { entry.isNamed($0.name) } == true
        }
        // Use the output buffer as scratch space to look up the list.
        let start = self.bytes.count
        var count = 0
        for entry in item.entries where !isKey(entry) {
            self.string(.text, entry.value.bytes, entry.nameRange)
            count += 1
        }
        let number = try self.bytes.withRawBuffer { (bytes) throws(ServiceError) in
            try lists.number(of: UnsafeRawBufferPointer(rebasing: bytes[start...]))
        }
        self.bytes.removeLast(self.bytes.count - start)
        self.int(number)
        if areNumbered { self.begin(.map, count) }
        var position = 0
        for entry in item.entries where !isKey(entry) {
            if areNumbered { self.int(position) }
            self.value(entry.value)
            position += 1
        }
        self.wrapInByteString(from: start)
    }
}
