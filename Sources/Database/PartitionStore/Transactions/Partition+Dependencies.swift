import GlobalReplication
public import Primitives

/// Finds the transactions that link this partition to others, before a table is deleted.
extension Partition {
    /// The number of commit records that one search reads.
    private static let searchedDecisionsMax = 1_024

    /// The home partitions of all applied and proposed write intents, in ascending order.
    public var intentHomes: [PartitionID] {
        guard !self.hasNoIntents else { return [] }
        let transactions = self.intents.transactions + self.pending.intents.transactions
        return Set(transactions.map(\.home)).sorted()
    }

    /// Returns false only if no current or future commit record can name a matching partition.
    ///
    /// The store must show all applied entries, and the partition must accept no new intents.
    public func mayDecide(
        for isParticipant: (PartitionID) -> Bool,
        in store: any Store
    ) throws(StoreError) -> Bool {
        guard !self.intentHomes.contains(self.id), self.pending.transactionRecords.isEmpty else {
            return true
        }
        var (isFound, records) = (false, 0)
        try store.forEach(
            .transaction,
            from: PartitionStoreKeys.decisionsPrefix(self.id),
            to: PartitionStoreKeys.idempotencyTokensPrefix(self.id)
        ) { (_, value) throws(StoreError) in
            records += 1
            let others = try TransactionDecision(Array(value)).others
            isFound = records > Self.searchedDecisionsMax || others.contains(where: isParticipant)
            return !isFound
        }
        return isFound
    }
}
