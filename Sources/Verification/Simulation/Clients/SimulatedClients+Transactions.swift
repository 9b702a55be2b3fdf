import DataModel
import DynamoAPI
import GlobalReplication
import History
import NodeCore
import PartitionStore
import Primitives

/// Transactions on the clients' regular items.
///
/// Each action is a history operation that refers to the transaction's first one.
extension SimulatedClients {
    // MARK: Requests

    func makeTransactWrite(_ parts: [RequestItem], in region: Int) -> DynamoAPI.Operation {
        let actions = parts.map { part -> ItemWrite in
            let key = self.builder.keys[part.key]
            let action: ItemWrite.Action =
                switch part.intent?.action {
                case .put, nil: .put(self.makeItem(for: part))
                case .delete: .delete(key: key)
                case .check: .check(key: key)
                }
            let write = ItemWrite(table: WorkloadRequestBuilder.table, action: action)
            guard part.isConditional else { return write }
            return write.requiringVersion(
                self.lastSeenWrites[region][part.key].map { self.writeIDBytes(of: $0) }
            )
        }
        return .transactWriteItems(TransactWriteItemsRequest(actions: actions))
    }

    func makeTransactGet(keys: [Int]) -> DynamoAPI.Operation {
        .transactGetItems(
            TransactGetItemsRequest(
                gets: keys.map {
                    TransactGet(table: WorkloadRequestBuilder.table, key: self.builder.keys[$0])
                }
            )
        )
    }

    func recordTransaction(_ pending: PendingRequest) {
        for part in pending.parts {
            var condition = WriteCondition.none
            if part.isWrite, part.isConditional {
                let seen = self.lastSeenWrites[pending.generated.region][part.key]
                condition = seen.map { .previous($0) } ?? .exists(false)
            }
            self.recordInvocation(
                !part.isWrite ? .get : part.isDelete ? .delete : .put,
                of: part,
                pending,
                condition: condition,
                isConsistent: !part.isWrite,
                transaction: pending.parts[0].id
            )
        }
    }

    // MARK: Responses

    func finishTransaction(_ pending: PendingRequest, versions notes: [ItemVersionInfo]) {
        guard self.history != nil else { return }
        for (part, note) in zip(pending.parts, notes) {
            var completion = SuccessfulOperation(id: part.id, time: self.world.now.nanoseconds)
            if part.isWrite {
                completion.write = .write(self.internWriteID(part.id))
                completion.previous = self.observedValue(writeID: note.previousWrite)
                completion.timestamp = note.timestamp.map { HistoryTimestamp($0) }
            } else {
                // A condition check reports the version that it saw as the previous version.
                let isCheck = part.intent != nil
                let timestamp = isCheck ? note.previousTimestamp : note.timestamp
                completion.write = self.observedValue(
                    writeID: isCheck ? note.previousWrite : note.write
                )
                completion.timestamp = timestamp.map { HistoryTimestamp($0) }
            }
            self.lastSeenWrites[pending.generated.region][part.key] =
                part.isDelete ? nil : completion.write.name
            self.history!.append(.ok(completion))
        }
    }

    func recordCancellation(of pending: PendingRequest, reasons: [CancellationReason]) {
        guard self.history != nil else { return }
        for (index, part) in pending.parts.enumerated() {
            let reason = reasons.indices ~= index ? reasons[index] : .none
            if reason.code == .conditionalCheckFailed {
                self.recordConditionFailure(
                    part,
                    in: pending.generated.region,
                    version: reason.version
                )
            } else {
                self.recordRejection(of: part.id, error: "TransactionCanceledException")
            }
        }
    }
}

extension SimulatedClients.RequestItem {
    /// Whether this is a transaction's put or delete.
    var isWrite: Bool { self.intent.map { $0.action != .check } ?? false }

    /// Whether the action is conditional on the last version seen, as a check always is.
    var isConditional: Bool {
        guard let intent = self.intent else { return false }
        return intent.isConditional || intent.action == .check
    }
}
