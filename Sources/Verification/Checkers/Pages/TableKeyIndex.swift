import History

/// The keys of a history by table and partition key, to find what a query or scan might have shown.
struct TableKeyIndex {
    private struct ItemCollectionKey: Hashable {
        var table: InternedTable
        /// The partition key, encoded as in key texts.
        var partition: [UInt8]
    }

    private var tables: [InternedTable: [InternedKey]] = [:]
    private var partitions: [ItemCollectionKey: [InternedKey]] = [:]
    /// The parsed text of each key.
    private var texts: [ParsedItemKey] = []

    init(_ names: HistoryStringTable) {
        for number in 0..<UInt32(names.keyCount) {
            let key = InternedKey(number)
            let table = InternedTable(names.tableNumber(of: key))
            self.tables[table, default: []].append(key)
            let bytes = names.bytes(of: key)
            let collection = ItemCollectionKey(
                table: table,
                partition: Self.partitionKey(of: bytes)
            )
            self.partitions[collection, default: []].append(key)
            self.texts.append(ParsedItemKey(bytes))
        }
    }

    private static func partitionKey(of key: [UInt8]) -> [UInt8] {
        Array(key.prefix { $0 != UInt8(ascii: "|") })
    }

    func parsedKey(of key: InternedKey) -> ParsedItemKey { self.texts[Int(key.number)] }

    /// Returns the keys of the request's table, restricted to the partition key for a query.
    func candidateKeys(for request: PageRequest, names: HistoryStringTable) -> [InternedKey] {
        guard let prefix = request.prefix else { return self.tables[request.table] ?? [] }
        let partition = Self.partitionKey(of: names.bytes(of: prefix))
        return self.partitions[ItemCollectionKey(table: request.table, partition: partition)] ?? []
    }
}
