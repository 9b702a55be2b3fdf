public import JSON
import Primitives

/// Builds the actions with which Atoll's own commands add a replica to a user's table.
public enum CreateReplicaActionBuilder {
    /// Returns an element of `ReplicaUpdates` for a table, as DescribeTable returned it.
    public static func makeCreateAction(in region: String, of table: JSONValue?) -> JSONValue {
        var action: JSONValue = ["RegionName": .string(region)]
        let key = table?["SSEDescription"]?["KMSMasterKeyArn"]?.string
        action["KMSMasterKeyId"] = key.flatMap { self.regionalKMSKey(for: $0, in: region) }.map {
            .string($0)
        }
        return ["Create": action]
    }

    /// Returns a customer key's name in another region, or nil for the AWS managed key.
    ///
    /// A table with a customer key needs one for each replica. The cluster accepts the name even
    /// if its KMS has no such key.
    public static func regionalKMSKey(for key: String, in region: String) -> String? {
        guard let home = KMSKeyARN.region(of: key) else { return key }
        guard key != KMSKeyARN.awsManagedKeyARN(in: home) else { return nil }
        var parts = key.split(separator: ":", omittingEmptySubsequences: false)
        parts[3] = Substring(region)
        return parts.joined(separator: ":")
    }
}
