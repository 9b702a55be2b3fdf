import DataModel
public import GlobalReplication
import Primitives

/// Exposes the state that a repair reads besides the items.
extension Partition {
    /// Returns the writes that committing the selected prepared transactions would make.
    public func preparedWrites(where isSelected: (PreparedTransaction) -> Bool) -> [RemoteChange] {
        let timestamp = HybridTimestamp(time: self.newestTimestamp.time + 1, region: self.region)
        return self.intents.transactions.filter(isSelected).flatMap(\.keys).compactMap { key in
            guard let intent = self.intents[key], let change = TransactionItemChange(key, intent)
            else { return nil }
            return RemoteChange(
                ordinal: 0,
                key: key.bytes,
                version: change.readVersion?.addingWrite(at: timestamp) ?? VersionVector(timestamp),
                image: change.image,
                committedAt: .zero
            )
        }
    }
}

extension PartitionStoreKeys {
    /// The key of a node's copy of the catalog, under a group ID that is never assigned.
    public static let catalogCopyKey = Self.raftGroupStateKey(PartitionID(.max - 1))
}
