import NodeCore
import PartitionStore
import Primitives

/// Compares the transaction state of replicas.
extension SimulatedCluster {
    /// Whether the replicas of every partition have the same intents, decisions and tokens.
    func transactionStatesMatch(in regions: [Int]) -> Bool {
        for region in regions {
            var known: [PartitionID: UInt64] = [:]
            for machine in self.machines(in: region) {
                for replica in machine.process?.loop.node.reporter.hostedPartitions ?? [] {
                    let sum = self.transactionRecordsHash(on: machine, partition: replica.partition)
                    guard known[replica.partition] ?? sum == sum else { return false }
                    known[replica.partition] = sum
                }
            }
        }
        return true
    }

    private func transactionRecordsHash(on machine: SimulatedMachine, partition: PartitionID)
        -> UInt64
    {
        var sum: UInt64 = 0
        machine.disk.items.forEachRecord(
            .transaction,
            from: PartitionStoreKeys.prefix(partition),
            to: PartitionStoreKeys.upperBound(of: partition)
        ) { key, value in
            sum = XXHash64.hash(Array(key) + Array(value), seed: sum)
            return true
        }
        return sum
    }
}
