import CommandKit
import JSON

/// Caches the names, keys, indexes and attributes of tables.
struct TableSchemaCache {
    struct Entry {
        var keys: [String]
        var indexes: [String]
        /// The key attributes, plus those of sampled items once completion needs them.
        var attributes: [String]
        var isSampled = false
    }

    private var entries: [String: Entry] = [:]
    private(set) var names: [String] = []

    private static let attributesMax = 200
    private static let sampled = 25
    /// The timeout in milliseconds for a lookup that another region can also serve.
    private static let timeout: UInt64 = 500

    /// - Returns: The error, if the names could not be fetched.
    mutating func fetchNames(_ endpoints: SQLRegionClient, in region: String) -> DynamoDBError? {
        var pages = ListTablesPaginator()
        while let request = pages.nextRequest {
            switch endpoints.sendCatchingErrors("ListTables", request, in: region) {
            case .failure(let rejection): return rejection
            case .success(let response): pages.addPage(response.json)
            }
        }
        self.names = pages.names
        return nil
    }

    /// Returns the table's cached key attributes, or none if the lookup fails.
    mutating func keyAttributes(
        of table: String,
        using endpoints: SQLRegionClient,
        in region: String
    ) -> [String] {
        self.schema(of: table, using: endpoints, in: region)?.keys ?? []
    }

    /// Fetches the key attributes from the first region that responds.
    mutating func fetchKeyAttributes(of table: String, using endpoints: SQLRegionClient) -> [String]
    {
        var endpoints = endpoints
        endpoints.timeout = Self.timeout
        // The table may have been re-created.
        self.entries[table] = nil
        for region in endpoints.regions {
            if let entry = self.schema(of: table, using: endpoints, in: region) {
                return entry.keys
            }
        }
        return []
    }

    mutating func schema(
        of table: String,
        using endpoints: SQLRegionClient,
        in region: String
    ) -> Entry? {
        if let entry = self.entries[table] { return entry }
        let query: JSONValue = ["TableName": .string(table)]
        guard
            case .success(let response) = endpoints.sendCatchingErrors(
                "DescribeTable",
                query,
                in: region
            ),
            let description = response.json["Table"]
        else { return nil }
        let indexes = ["LocalSecondaryIndexes", "GlobalSecondaryIndexes"].flatMap(
            description.arrayMember
        )
        let entry = Entry(
            keys: Self.parseKeyAttributes(description),
            indexes: indexes.compactMap { $0["IndexName"]?.string },
            attributes: Self.parseKeyAttributes(description)
                + indexes.flatMap(Self.parseKeyAttributes)
        )
        self.entries[table] = entry
        return entry
    }

    /// Returns attribute names for completion, sampled with a small Scan.
    mutating func attributeNames(
        of table: String,
        using endpoints: SQLRegionClient,
        in region: String
    ) -> [String] {
        guard var entry = self.schema(of: table, using: endpoints, in: region) else { return [] }
        guard !entry.isSampled else { return entry.attributes }
        let sample: JSONValue = ["TableName": .string(table), "Limit": .integer(Self.sampled)]
        if case .success(let response) = endpoints.sendCatchingErrors("Scan", sample, in: region) {
            entry.attributes += response.json.arrayMember("Items").flatMap {
                ($0.members ?? []).map(\.name)
            }
            entry.isSampled = true
        }
        entry.attributes = Array(Set(entry.attributes).sorted().prefix(Self.attributesMax))
        self.entries[table] = entry
        return entry.attributes
    }

    private static func parseKeyAttributes(_ description: JSONValue) -> [String] {
        description.arrayMember("KeySchema").compactMap { $0["AttributeName"]?.string }
    }

    /// Clears the cache, since other clients may create and delete tables.
    mutating func invalidate() {
        self.entries = [:]
        self.names = []
    }
}
