import JSON

/// What the shell has learnt of tables: their keys, indexes and attributes.
struct TableBook {
    struct Entry {
        var keys: [String]
        var indexes: [String]
        /// Those of keys; more are seen in items, once they are asked for.
        var attributes: [String]
        var isSampled = false
    }

    private var entries: [String: Entry] = [:]
    private(set) var names: [String] = []

    private static let attributesMax = 200
    private static let sampled = 25
    /// Milliseconds for a region, where others can tell as well.
    private static let patience: UInt64 = 500

    /// - Returns: why they are not known.
    mutating func learnNames(_ endpoints: Endpoints, in region: String) -> Endpoints.Refusal? {
        var names: [String] = []
        var last: String?
        repeat {
            let body: JSONValue = last.map { ["ExclusiveStartTableName": .string($0)] } ?? [:]
            switch endpoints.answer("ListTables", body, in: region) {
            case .failure(let refusal): return refusal
            case .success(let answer):
                names += answer.json.texts("TableNames")
                last = answer.json["LastEvaluatedTableName"]?.string
            }
        } while last != nil
        self.names = names
        return nil
    }

    /// The table's keys, looked up once; empty when nobody tells.
    mutating func keys(
        of table: String,
        _ endpoints: Endpoints,
        in region: String
    ) -> [String] {
        self.entry(of: table, endpoints, in: region)?.keys ?? []
    }

    /// The keys by whichever region tells first.
    mutating func keys(of table: String, _ endpoints: Endpoints) -> [String] {
        var endpoints = endpoints
        endpoints.patience = Self.patience
        // It may have been made again since.
        self.entries[table] = nil
        for region in endpoints.regions {
            if let entry = self.entry(of: table, endpoints, in: region) { return entry.keys }
        }
        return []
    }

    mutating func entry(
        of table: String,
        _ endpoints: Endpoints,
        in region: String
    ) -> Entry? {
        if let entry = self.entries[table] { return entry }
        let question: JSONValue = ["TableName": .string(table)]
        guard
            case .success(let answer) = endpoints.answer("DescribeTable", question, in: region),
            let description = answer.json["Table"]
        else { return nil }
        let indexes = ["LocalSecondaryIndexes", "GlobalSecondaryIndexes"].flatMap(description.list)
        let entry = Entry(
            keys: Self.keys(description),
            indexes: indexes.compactMap { $0["IndexName"]?.string },
            attributes: Self.keys(description) + indexes.flatMap(Self.keys)
        )
        self.entries[table] = entry
        return entry
    }

    /// The names that some items have, for completion: it costs a small Scan.
    mutating func attributes(
        of table: String,
        _ endpoints: Endpoints,
        in region: String
    ) -> [String] {
        guard var entry = self.entry(of: table, endpoints, in: region) else { return [] }
        guard !entry.isSampled else { return entry.attributes }
        let sample: JSONValue = ["TableName": .string(table), "Limit": .integer(Self.sampled)]
        if case .success(let answer) = endpoints.answer("Scan", sample, in: region) {
            entry.attributes += answer.json.list("Items").flatMap { ($0.members ?? []).map(\.name) }
            entry.isSampled = true
        }
        entry.attributes = Array(Set(entry.attributes).sorted().prefix(Self.attributesMax))
        self.entries[table] = entry
        return entry.attributes
    }

    private static func keys(_ description: JSONValue) -> [String] {
        description.list("KeySchema").compactMap { $0["AttributeName"]?.string }
    }

    /// Tables come and go, and other clients make them.
    mutating func forget() {
        self.entries = [:]
        self.names = []
    }
}
