import DataModel
import DynamoAPI
import IAMPolicy
public import JSON
import Primitives

/// The table metadata that policy evaluation needs, as reported by a node in the table's region.
public final class TableAccessMetadata: Sendable {
    let name: String
    let arn: String
    let keys: IndexKeys
    private let indexes: [(name: String, keys: IndexKeys)]
    let tags: [Tag]
    let streamTags: [Tag]
    /// The label of the stream that the lookup named, or else of the latest.
    let stream: String?
    let policy: Policy?
    let streamPolicy: Policy?

    /// Parses the `table` member of a node's `access` page.
    public init?(_ json: JSONValue, region: String) {
        guard let name = json["name"]?.string, let keys = json["keys"].flatMap(Self.parseKeySchema)
        else {
            return nil
        }
        func parseTags(_ member: String) -> [Tag] {
            (json[member]?.members ?? []).map { Tag(key: $0.name, value: $0.value.string ?? "") }
        }
        self.name = name
        self.arn = IAMResource.arn(ofTable: name, in: region)
        self.keys = keys
        self.indexes = (json["indexes"]?.members ?? []).compactMap { index in
            Self.parseKeySchema(index.value).map { (index.name, $0) }
        }
        self.tags = parseTags("tags")
        self.streamTags = parseTags("streamTags")
        self.stream = json["stream"]?.string
        func parsePolicy(_ member: String, of owner: String) -> Policy? {
            json[member]?.string.flatMap { (try? Policy(text: $0, of: owner)) ?? Self.denyAll }
        }
        self.policy = parsePolicy("policy", of: "table")
        self.streamPolicy = parsePolicy("streamPolicy", of: "stream")
    }

    /// The names of the table's key attributes.
    public var keyNames: [String] {
        self.keys.attributes.map { String(decoding: $0.name, as: UTF8.self) }
    }

    /// Returns the key schema of an index, or of the table if `index` is nil.
    func keySchema(ofIndex index: String?) -> IndexKeys? {
        guard let index else { return self.keys }
        return self.indexes.first { $0.name == index }?.keys
    }

    private static func parseKeySchema(_ json: JSONValue) -> IndexKeys? {
        func parseAttributes(_ name: String) -> [KeyAttribute] {
            (json[name]?.array ?? []).compactMap { attribute in
                guard let name = attribute.array?.first?.string,
                    let code = attribute.array?.last?.int.flatMap({ UInt8(exactly: $0) }),
                    let type = ScalarKeyType(rawValue: code)
                else { return nil }
                return KeyAttribute(name: Array(name.utf8), type: type)
            }
        }
        let keys = IndexKeys(partition: parseAttributes("partition"), sort: parseAttributes("sort"))
        return keys.partition.isEmpty ? nil : keys
    }

    /// Replaces an invalid policy that was stored while enforcement was off.
    ///
    /// It denies everything, because the intended denials are unknown. The root can delete it.
    private static let denyAll = try? Policy(
        [
            "Statement": [
                "Sid": "TheStoredPolicyCannotBeRead", "Effect": "Deny", "Principal": "*",
                "Action": "*", "Resource": "*",
            ]
        ],
        name: "of the table",
        kind: .resource
    )
}

extension Policy {
    /// A resource policy, from the text of a request or a node.
    init(text: String, of owner: String = "table") throws(PolicyError) {
        let document = (try? JSONValue(parsing: Array(text.utf8))) ?? .null
        try self.init(document, name: "of the \(owner)", kind: .resource)
    }
}
