/// Decodes an index entry's key into its attributes.
extension IndexDefinition {
    /// Returns the index and table key attributes of a global index entry.
    public func decodeGlobalEntryKey(_ key: ItemKey, tableSchema table: KeySchema) -> Item {
        let prefix = key.partitionPrefix
        var map = AttributeMap()
        if self.keys.partition.count == 1 {
            Self.decodeKeyAttribute(
                prefix[ItemKey.bytesMin...],
                as: self.keys.partition[0],
                into: &map
            )
        } else {
            var rest = prefix[ItemKey.bytesMin...]
            for attribute in self.keys.partition {
                Self.decodeKeyAttribute(
                    Self.readKeyComponent(&rest)[...],
                    as: attribute,
                    into: &map
                )
            }
        }
        var rest = key.bytes[prefix.count...]
        for attribute in self.keys.sort {
            Self.decodeKeyAttribute(Self.readKeyComponent(&rest)[...], as: attribute, into: &map)
        }
        return self.addingTableKey(ItemKey(trusted: Array(rest)), schema: table, to: map)
    }

    /// Returns the index and table key attributes of a local index entry.
    public func decodeLocalEntryKey(_ key: [UInt8], tableSchema table: KeySchema) -> Item {
        let prefix = ItemKey(trusted: Array(key[1...])).partitionPrefix
        var rest = key[(1 + prefix.count)...]
        var map = AttributeMap()
        Self.decodeKeyAttribute(
            Self.readKeyComponent(&rest)[...],
            as: self.keys.sort[0],
            into: &map
        )
        return self.addingTableKey(ItemKey(trusted: prefix + rest), schema: table, to: map)
    }

    private func addingTableKey(_ key: ItemKey, schema table: KeySchema, to map: AttributeMap)
        -> Item
    {
        var map = map
        let attributes = key.decodeAttributes(schema: table)
        for attribute in table.attributes {
            map[attribute.name] = attributes[attribute.name]
        }
        return Item(map)
    }

    private static func decodeKeyAttribute(
        _ bytes: ArraySlice<UInt8>,
        as attribute: KeyAttribute,
        into map: inout AttributeMap
    ) {
        map[attribute.name] = ItemKey.decodeKeyValue(bytes, as: attribute.type)
    }

    /// Consumes and unescapes one terminated value.
    static func readKeyComponent(_ bytes: inout ArraySlice<UInt8>) -> [UInt8] {
        var value: [UInt8] = []
        while let byte = bytes.popFirst() {
            guard byte == 0 else {
                value.append(byte)
                continue
            }
            guard bytes.popFirst() == 0xFF else { break }
            value.append(0)
        }
        return value
    }
}
