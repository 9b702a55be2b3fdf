import DataModel
import DynamoAPI
import NodeCore
import PartitionStore

/// A table that stays, in each region: a transaction that writes to the table that comes and goes
/// leaves a receipt there.
///
/// Whatever became of the other table meanwhile, a transaction that succeeded has its receipt, and
/// one that was refused has none.
struct Receipts {
    static let table = "receipts"

    private struct Outcome {
        var write: [UInt8]
        var region: Int
        var isDone: Bool
    }

    private var outcomes: [Outcome] = []

    static var setup: DynamoAPI.Operation { .table(.create(.init(onDemand: Self.table))) }

    /// A put and its receipt, all or nothing; whose partition comes first decides.
    static func transaction(_ put: ItemWrite, _ write: [UInt8], isFirst: Bool)
        -> DynamoAPI.Operation
    {
        var item = AttributeMap()
        item[TablePlan.Names.partition] = .string(write)
        item[TablePlan.Names.write] = .string(write)
        let receipt = ItemWrite(table: Self.table, action: .put(Item(item)))
        let actions = isFirst ? [put, receipt] : [receipt, put]
        return .transactWriteItems(TransactWriteItemsRequest(actions: actions, token: nil))
    }

    mutating func answered(_ write: [UInt8], in region: Int, _ answer: Answer) {
        switch answer {
        case .success: self.outcomes.append(Outcome(write: write, region: region, isDone: true))
        case .failure(let error) where error.kind != .internalServer:
            self.outcomes.append(Outcome(write: write, region: region, isDone: false))
        case .failure, .relayed, .notLeader: break
        }
    }

    /// What is wrong once all replicas agree.
    func fault(_ world: World) -> String? {
        let kept = Set(
            world.machines.flatMap { world.versions(on: $0, of: Self.table) }
                .compactMap { $0.record.item?.writeID }
        )
        return self.outcomes.first { kept.contains($0.write) != $0.isDone }.map {
            "transaction \(String(decoding: $0.write, as: UTF8.self)) of "
                + "\(world.plan.regions[$0.region].name) "
                + ($0.isDone ? "succeeded but has no receipt" : "was rejected but has a receipt")
        }
    }
}
