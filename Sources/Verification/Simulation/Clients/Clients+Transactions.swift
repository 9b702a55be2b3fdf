import DataModel
import DynamoAPI
import GlobalReplication
import History
import NodeCore
import PartitionStore
import Primitives

/// Transactions on the items that clients write and read otherwise, too: each part is an operation
/// of the history, and names the first of them.
extension Clients {
    // MARK: Asking

    func transaction(_ parts: [Part], in region: Int) -> DynamoAPI.Operation {
        let actions = parts.map { part -> ItemWrite in
            let key = self.forms.keys[part.key]
            let action: ItemWrite.Action =
                switch part.intent?.action {
                case .put, nil: .put(self.item(of: part))
                case .delete: .delete(key: key)
                case .check: .check(key: key)
                }
            let write = ItemWrite(table: RequestForms.table, action: action)
            guard part.isGuarded else { return write }
            return write.demanding(self.seen[region][part.key].map { self.text(of: $0) })
        }
        return .transactWriteItems(TransactWriteItemsRequest(actions: actions))
    }

    func look(at keys: [Int]) -> DynamoAPI.Operation {
        .transactGetItems(
            TransactGetItemsRequest(
                gets: keys.map { TransactGet(table: RequestForms.table, key: self.forms.keys[$0]) }
            )
        )
    }

    func recordTransaction(_ pending: Pending) {
        for part in pending.parts {
            var condition = WriteCondition.none
            if part.isWrite, part.isGuarded {
                let seen = self.seen[pending.drawn.region][part.key]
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

    // MARK: Answers

    func finishTransaction(_ pending: Pending, _ notes: [VersionNote]) {
        guard self.history != nil else { return }
        for (part, note) in zip(pending.parts, notes) {
            var completion = Completion(id: part.id, time: self.world.now.nanoseconds)
            if part.isWrite {
                completion.write = .write(self.writeName(part.id))
                completion.previous = self.observed(note.previousWrite)
                completion.stamp = note.stamp.map { HistoryStamp($0) }
            } else {
                // What a check saw is what would have been replaced.
                let isCheck = part.intent != nil
                let stamp = isCheck ? note.previousStamp : note.stamp
                completion.write = self.observed(isCheck ? note.previousWrite : note.write)
                completion.stamp = stamp.map { HistoryStamp($0) }
            }
            self.seen[pending.drawn.region][part.key] =
                part.isDelete ? nil : completion.write.name
            self.history!.append(.ok(completion))
        }
    }

    func cancelTransaction(_ pending: Pending, _ reasons: [CancellationReason]) {
        guard self.history != nil else { return }
        for (place, part) in pending.parts.enumerated() {
            let reason = reasons.indices ~= place ? reasons[place] : .none
            if reason.code == .conditionalCheckFailed {
                self.conditionFailed(part, in: pending.drawn.region, reason.note)
            } else {
                self.recordRefusal(of: part.id, "TransactionCanceledException")
            }
        }
    }
}

extension Clients.Part {
    /// Of a transaction's actions, all but a check.
    var isWrite: Bool { self.intent.map { $0.action != .check } ?? false }

    /// A check always rests on what was seen.
    var isGuarded: Bool {
        guard let intent = self.intent else { return false }
        return intent.isGuarded || intent.action == .check
    }
}
