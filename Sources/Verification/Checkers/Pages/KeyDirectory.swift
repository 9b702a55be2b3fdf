import History

/// The keys of a history by table and partition key, to find what a query or scan might have shown.
struct KeyDirectory {
    private struct CollectionKey: Hashable {
        var table: TableName
        /// The partition key, encoded as in key texts.
        var partition: [UInt8]
    }

    private var tables: [TableName: [KeyName]] = [:]
    private var partitions: [CollectionKey: [KeyName]] = [:]
    /// The parsed text of each key.
    private var texts: [KeyText] = []

    init(_ names: HistoryNames) {
        for number in 0..<UInt32(names.keyCount) {
            let key = KeyName(number)
            let table = TableName(names.tableNumber(of: key))
            self.tables[table, default: []].append(key)
            let bytes = names.bytes(of: key)
            let collection = CollectionKey(table: table, partition: Self.partition(bytes))
            self.partitions[collection, default: []].append(key)
            self.texts.append(KeyText(bytes))
        }
    }

    private static func partition(_ key: [UInt8]) -> [UInt8] {
        Array(key.prefix { $0 != UInt8(ascii: "|") })
    }

    func text(of key: KeyName) -> KeyText { self.texts[Int(key.number)] }

    /// Returns the keys of the request's table, restricted to the partition key for a query.
    func keys(for request: PageRequest, _ names: HistoryNames) -> [KeyName] {
        guard let prefix = request.prefix else { return self.tables[request.table] ?? [] }
        let partition = Self.partition(names.bytes(of: prefix))
        return self.partitions[CollectionKey(table: request.table, partition: partition)] ?? []
    }
}
