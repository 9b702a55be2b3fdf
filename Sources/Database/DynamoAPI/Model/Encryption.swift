import Primitives

/// A table's `SSESpecification`, which names its KMS key but does not encrypt data on disk.
public struct Encryption: Equatable, Sendable {
    public var isEnabled: Bool
    /// The `KMSMasterKeyId`, or nil for the AWS managed key.
    ///
    /// If replicas have their own keys, this lists all their ARNs, separated by spaces. Each ARN
    /// names its region, so all regions can share one setting.
    public var key: String?

    public init(isEnabled: Bool, key: String? = nil) {
        self.isEnabled = isEnabled
        self.key = key
    }

    private var keys: [String] { self.key?.split(separator: " ").map(String.init) ?? [] }

    /// Returns the key ARN that a region reports, which is another region's if it has none of its
    /// own.
    public func keyARN(in region: String) -> String {
        guard let key, key != KMSKeyARN.managedAlias else {
            return KMSKeyARN.awsManagedKeyARN(in: region)
        }
        return self.customerKey(in: region) ?? KMSKeyARN.makeARN(self.keys.first ?? key, in: region)
    }

    /// Returns the customer managed key located in a region, if any.
    public func customerKey(in region: String) -> String? {
        self.keys.first { KMSKeyARN.region(of: $0) == region }
    }
}
