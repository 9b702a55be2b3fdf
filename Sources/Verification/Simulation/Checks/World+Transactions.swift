import NodeCore
import PartitionStore
import Primitives

/// What replicas know of transactions.
extension World {
    /// Whether the replicas of every partition have the same marks, decisions and tokens.
    func agreesOnTransactions(in regions: [Int]) -> Bool {
        for region in regions {
            var known: [PartitionID: UInt64] = [:]
            for machine in self.machines(in: region) {
                for place in machine.process?.loop.node.partitionPlaces ?? [] {
                    let sum = self.transactionRecords(on: machine, place.partition)
                    guard known[place.partition] ?? sum == sum else { return false }
                    known[place.partition] = sum
                }
            }
        }
        return true
    }

    private func transactionRecords(on machine: Machine, _ partition: PartitionID) -> UInt64 {
        var sum: UInt64 = 0
        machine.disk.items.eachRecord(
            .transaction,
            from: PartitionKeys.prefix(partition),
            to: PartitionKeys.end(partition)
        ) { key, value in
            sum = XXHash64.hash(Array(key) + Array(value), seed: sum)
            return true
        }
        return sum
    }
}
