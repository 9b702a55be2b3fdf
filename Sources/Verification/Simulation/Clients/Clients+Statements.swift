import DataModel
import DynamoAPI
import History
import PartitionStore
import Primitives

/// Requests for several items in PartiQL: batches, transactions that read, and a SELECT of several
/// keys.
extension Clients {
    /// The reads by key that a page of one SELECT covers.
    private static let keysMax = 10

    /// The same request in PartiQL; nil for what is asked otherwise.
    func statements(_ wide: WideOperation, _ parts: [Part]) -> DynamoAPI.Operation? {
        let forms = self.forms
        switch wide {
        case .write:
            return forms.batch(
                parts.map { part in
                    part.isDelete ? forms.deletion(part.key) : forms.insertion(self.item(of: part))
                }
            )
        case .read(let keys, let isConsistent):
            let isOne = keys.count <= Self.keysMax && keys[0] % 2 == 0 && !forms.plan.hasSortKey
            return isOne
                ? forms.selection(of: keys, isConsistent: isConsistent)
                : forms.batch(keys.map { forms.selection($0) }, isConsistent: isConsistent)
        case .look(let keys): return forms.transaction(keys.map { forms.selection($0) })
        case .walk, .transact: return nil
        }
    }

    /// Ends the parts of a request by what each statement was told.
    func finish(_ pending: Pending, _ answer: StatementResponse) -> WideOperation? {
        switch answer {
        case .slots(let slots, _):
            for (part, slot) in zip(pending.parts, slots) { self.end(part, slot, pending) }
        case .items(let items, _):
            for (part, item) in zip(pending.parts, items) {
                self.recordSuccess(of: part.id, self.observed(item?.writeID))
            }
        case .page(let page):
            var found: [[UInt8]: [UInt8]] = [:]
            for item in page.items { found[self.forms.historyKey(of: item)] = item.writeID }
            var left: [Int] = []
            for part in pending.parts {
                let write = found[self.forms.historyKey(part.key)]
                if write == nil, page.next != nil {
                    left.append(part.key)
                    self.recordRefusal(of: part.id, "Unprocessed")
                } else {
                    self.recordSuccess(of: part.id, self.observed(write))
                }
            }
            if case .wide(.read(_, let isConsistent)) = pending.drawn.kind, !left.isEmpty {
                return .read(keys: left, isConsistent: isConsistent)
            }
        }
        return nil
    }

    private func end(_ part: Part, _ slot: StatementSlot, _ pending: Pending) {
        let isRead = if case .wide(.read) = pending.drawn.kind { true } else { false }
        switch slot.error?.kind {
        case nil:
            self.recordSuccess(of: part.id, isRead ? self.observed(slot.item?.writeID) : .unknown)
        case .duplicateItem: self.recordRefusal(of: part.id, Refusal.conditionFailed)
        case .transactionConflict: self.recordRefusal(of: part.id, "TransactionConflictException")
        case .throttling where slot.error?.throttling != nil:
            self.recordRefusal(of: part.id, "ThrottlingException")
        case .internalServer, .throttling: self.recordDoubt(of: part.id, "InternalServerError")
        case .replicatedWriteConflict where self.isStrong:
            self.recordRefusal(of: part.id, Self.conflict)
        case .accessDenied where self.mayBeDenied && self.isStrong:
            self.recordRefusal(of: part.id, "AccessDeniedException")
        case .resourceNotFound where self.leaving.contains(pending.drawn.region):
            self.recordRefusal(of: part.id, "ResourceNotFoundException")
        case let kind?:
            self.outrage("a valid statement was rejected: \(kind): \(slot.error?.message ?? "")")
            self.recordRefusal(of: part.id, "\(kind)")
        }
    }
}
