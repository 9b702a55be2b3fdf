import DataModel
import DynamoAPI
import NodeCore
import PartitionStore

/// A permanent table in each region, to which every transaction on the churned table also writes.
///
/// A successful transaction must have its receipt and a rejected one must not, whatever happened to
/// the churned table.
struct TransactionAtomicityMonitor {
    static let table = "receipts"

    private struct Outcome {
        var write: [UInt8]
        var region: Int
        var isDone: Bool
    }

    private var outcomes: [Outcome] = []

    static var setup: DynamoAPI.Operation { .table(.create(.init(onDemand: Self.table))) }

    /// Returns a transaction of a put and its receipt, which the first action's partition decides.
    static func makeTransaction(_ put: ItemWrite, writeID write: [UInt8], isPutFirst: Bool)
        -> DynamoAPI.Operation
    {
        var item = AttributeMap()
        item[SimulatedTableConfig.AttributeNames.partition] = .string(write)
        item[SimulatedTableConfig.AttributeNames.write] = .string(write)
        let receipt = ItemWrite(table: Self.table, action: .put(Item(item)))
        let actions = isPutFirst ? [put, receipt] : [receipt, put]
        return .transactWriteItems(TransactWriteItemsRequest(actions: actions, token: nil))
    }

    mutating func recordResponse(_ write: [UInt8], in region: Int, _ response: OperationOutcome) {
        switch response {
        case .success: self.outcomes.append(Outcome(write: write, region: region, isDone: true))
        case .failure(let error) where error.kind != .internalServer:
            self.outcomes.append(Outcome(write: write, region: region, isDone: false))
        case .failure, .relayed, .notLeader: break
        }
    }

    /// Returns the first violation, once all replicas have converged.
    func findViolation(in world: SimulatedCluster) -> String? {
        let kept = Set(
            world.machines.flatMap { world.storedVersions(on: $0, of: Self.table) }
                .compactMap { $0.record.item?.writeID }
        )
        return self.outcomes.first { kept.contains($0.write) != $0.isDone }.map {
            "transaction \(String(decoding: $0.write, as: UTF8.self)) of "
                + "\(world.plan.regions[$0.region].name) "
                + ($0.isDone ? "succeeded but has no receipt" : "was rejected but has a receipt")
        }
    }
}
