import Primitives

/// `SSESpecification`: which key of KMS a table depends on; it has no part in what is on disk.
public struct Encryption: Equatable, Sendable {
    public var isEnabled: Bool
    /// `KMSMasterKeyId`; nil for the key that AWS manages.
    ///
    /// Where replicas have keys of their own, a table has the ARNs of all with a space between
    /// them: each says itself which region it is for, and all regions share one setting.
    public var key: String?

    public init(isEnabled: Bool, key: String? = nil) {
        self.isEnabled = isEnabled
        self.key = key
    }

    private var keys: [String] { self.key?.split(separator: " ").map(String.init) ?? [] }

    /// The ARN that a region shows: that of another one, where it was given none.
    public func arn(in region: String) -> String {
        guard let key, key != KeyARN.managedAlias else { return KeyARN.managed(in: region) }
        return self.ownKey(in: region) ?? KeyARN.arn(self.keys.first ?? key, in: region)
    }

    /// The key of a customer that lies in this very region.
    public func ownKey(in region: String) -> String? {
        self.keys.first { KeyARN.region(of: $0) == region }
    }

    /// Gives the replica in the key's region that key, as `home` asks.
    public mutating func add(_ arn: String, from home: String) {
        let region = KeyARN.region(of: arn)
        let others = self.keys.map { KeyARN.arn($0, in: home) }
            .filter { KeyARN.region(of: $0) != region }
        self.key = (others + [arn]).joined(separator: " ")
    }
}

/// `KMSMasterKeyId` of a replica that is made or updated.
public struct ReplicaKey: Equatable, Sendable {
    public var region: String
    public var key: String

    public init(region: String, key: String) {
        self.region = region
        self.key = key
    }

    static func all(_ trees: [RequestTree]) -> [ReplicaKey] {
        trees.compactMap { tree in
            guard let action = tree.structure("Create") ?? tree.structure("Update"),
                let key = action.string("KMSMasterKeyId")
            else { return nil }
            return ReplicaKey(region: action.string("RegionName") ?? "", key: key)
        }
    }
}
