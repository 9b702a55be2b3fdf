public import JSON

/// A table to create: its `CreateTable` request, replica regions and follow-up requests.
public struct TableCreationPlan: Equatable, Sendable {
    public var name: String
    /// The replica regions; the table is created in the first.
    public var regions: [String]
    public var request: JSONValue
    /// The TTL attribute.
    public var expiry: String?
    /// The regions with deletion protection.
    public var protected: [String] = []
    /// The members of the file that have no effect in Atoll.
    public var ignoredMembers: [String] = []
    /// Whether the table uses MRSC across three regions, counting any witness.
    public var isStrong = false
    public var witness: String?
    /// The requests for settings that `CreateTable` does not take, in the order to send them.
    public var settings: [TableSetupRequest] = []
    /// The KMS key of each replica that has its own.
    public var keys: [String: String] = [:]
    /// The table class of each replica; empty if all have the same.
    public var classes: [String: JSONValue] = [:]
    /// The items to write, in DynamoDB JSON.
    public var items: [JSONValue] = []
    /// The regions that the user's file or options give the table; nil for Atoll's own tables.
    public var declaredRegions: [String]?
    /// Whether the file leaves this table regional while it makes others global.
    public var staysRegional = false

    /// The regions in which the table gets a replica that the user did not declare.
    public var addedReplicas: [String] {
        self.regions.filter { self.declaredRegions?.contains($0) == false }
    }

    /// The names of the primary key's attributes.
    public var keyNames: [String] {
        self.request.arrayMember("KeySchema").compactMap { $0["AttributeName"]?.string }
    }

    /// Returns the `Create` action of `ReplicaUpdates` for a region.
    func replicaCreateAction(in region: String) -> JSONValue {
        var action: JSONValue = ["RegionName": .string(region)]
        action["KMSMasterKeyId"] = self.keys[region].map { .string($0) }
        action["TableClassOverride"] = self.classes[region]
        return action
    }
}

/// A request that applies one setting to a replica of a new table.
public struct TableSetupRequest: Equatable, Sendable {
    public enum Kind: Sendable {
        /// Write auto scaling, which a provisioned table needs before it can have replicas.
        case writeScaling
        case readScaling
        /// A replica's own read capacity, which another region must request.
        case readOverride
        case other
    }

    public var kind = Kind.other
    /// The replica's region, or nil for every replica.
    public var region: String?
    public var operation: String
    public var body: JSONValue
}

extension TableCreationPlan {
    /// Describes an on-demand table with a single string key.
    public init(_ name: String, key: String, in regions: [String]) {
        let request: JSONValue = [
            "TableName": .string(name), "BillingMode": "PAY_PER_REQUEST",
            "KeySchema": [["AttributeName": .string(key), "KeyType": "HASH"]],
            "AttributeDefinitions": [["AttributeName": .string(key), "AttributeType": "S"]],
        ]
        self.init(name: name, regions: regions, request: request)
    }
}

/// The properties that must match for two tables to be equivalent, as readable strings.
///
/// Capacity, protection, tags and table class are excluded, because they do not affect application
/// behavior.
struct TableSchemaSummary: Sendable {
    private static let stream = "the stream"

    /// The named properties, in the order in which differences are reported.
    private(set) var all: [(name: String, text: String)] = []

    /// Summarizes a `CreateTable` request or a `DescribeTable` result; `expiry` is the TTL
    /// attribute.
    init(_ table: JSONValue, expiry: String?) {
        let definitions = table.arrayMember("AttributeDefinitions")
        self.all = [("the key", Self.describeKeySchema(table, definitions))]
        for kind in ["LocalSecondaryIndexes", "GlobalSecondaryIndexes", "VectorIndexes"] {
            for index in table.arrayMember(kind) {
                let name = index["IndexName"]?.string ?? "?"
                let projection = index["Projection"]
                let attributes = (projection?.stringArrayMember("NonKeyAttributes") ?? []).sorted()
                let key =
                    kind == "VectorIndexes"
                    ? Self.describeVectorIndex(index) : Self.describeKeySchema(index, definitions)
                let words =
                    [kind == "LocalSecondaryIndexes" ? "local," : "", key]
                    + ["with", projection?["ProjectionType"]?.string ?? "ALL"] + attributes
                self.all.append(
                    ("index \(name)", words.filter { !$0.isEmpty }.joined(separator: " "))
                )
            }
        }
        if let view = table["StreamSpecification"]?["StreamViewType"]?.string {
            self.all.append((Self.stream, view))
        }
        if let expiry { self.all.append(("time to live", expiry)) }
    }

    /// Describes a vector index, such as `embedding (3, COSINE), tenant (HASH)`.
    private static func describeVectorIndex(_ index: JSONValue) -> String {
        func displayText(_ value: JSONValue?) -> String {
            value?.string ?? value?.numberText ?? "?"
        }
        let settings =
            "\(displayText(index["Dimensions"])), \(displayText(index["DistanceFunction"]))"
        let schema = index.arrayMember("SearchSchema").map {
            "\(displayText($0["AttributeName"])) (\(displayText($0["SearchSchemaElementType"])))"
        }
        let vector = "\(displayText(index["VectorAttribute"]?["AttributeName"])) (\(settings))"
        return ([vector] + schema.sorted()).joined(separator: ", ")
    }

    /// `pk (S), sk (N)`.
    private static func describeKeySchema(_ schema: JSONValue, _ definitions: [JSONValue]) -> String
    {
        schema.arrayMember("KeySchema").map { element in
            let name = element["AttributeName"]?.string
            let definition = definitions.first { $0["AttributeName"]?.string == name }
            return "\(name ?? "?") (\(definition?["AttributeType"]?.string ?? "?"))"
        }.joined(separator: ", ")
    }

    /// Describes the first difference between this table and an existing one, or returns nil.
    func difference(to other: TableSchemaSummary) -> String? {
        for trait in self.all {
            let found = other.all.first { $0.name == trait.name }?.text
            if let found, found != trait.text {
                return "\(trait.name) is \(found) in the cluster, but \(trait.text) in the file"
            }
            if found == nil { return "\(trait.name) is in the file, but not in the cluster" }
        }
        // Ignore an extra stream: adding the first replica enables one, and it affects only its
        // readers.
        return other.all.first { trait in
            trait.name != Self.stream && !self.all.contains { $0.name == trait.name }
        }.map { "\($0.name) is in the cluster, but not in the file" }
    }
}
