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

    /// Returns the request in PartiQL, or nil if it is never sent that way.
    func statements(_ multiItem: MultiItemOperation, _ parts: [Part]) -> DynamoAPI.Operation? {
        let forms = self.builder
        switch multiItem {
        case .write:
            return forms.batch(
                parts.map { part in
                    part.isDelete ? forms.deleteStatement(part.key) : forms.insertStatement(self.item(of: part))
                }
            )
        case .read(let keys, let isConsistent):
            let isOne = keys.count <= Self.keysMax && keys[0] % 2 == 0 && !forms.plan.hasSortKey
            return isOne
                ? forms.selectStatement(of: keys, isConsistent: isConsistent)
                : forms.batch(keys.map { forms.selectStatement($0) }, isConsistent: isConsistent)
        case .look(let keys): return forms.transaction(keys.map { forms.selectStatement($0) })
        case .walk, .transact: return nil
        }
    }

    /// Completes each part of a request from its statement's response.
    func finishStatements(_ pending: PendingRequest, _ response: StatementResponse) -> MultiItemOperation? {
        switch response {
        case .batch(let slots, _):
            for (part, slot) in zip(pending.parts, slots) { self.completePart(part, slot: slot, of: pending) }
        case .items(let items, _):
            for (part, item) in zip(pending.parts, items) {
                self.recordSuccess(of: part.id, self.observed(item?.writeID))
            }
        case .page(let page):
            var found: [[UInt8]: [UInt8]] = [:]
            for item in page.items { found[self.builder.historyKey(of: item)] = item.writeID }
            var left: [Int] = []
            for part in pending.parts {
                let write = found[self.builder.historyKey(part.key)]
                if write == nil, page.next != nil {
                    left.append(part.key)
                    self.recordRejection(of: part.id, "Unprocessed")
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

    private func completePart(_ part: Part, slot: BatchStatementResult, of pending: PendingRequest) {
        let isRead = if case .wide(.read) = pending.drawn.kind { true } else { false }
        switch slot.error?.kind {
        case nil:
            self.recordSuccess(of: part.id, isRead ? self.observed(slot.item?.writeID) : .unknown)
        case .duplicateItem: self.recordRejection(of: part.id, FailedOperation.conditionFailed)
        case .transactionConflict: self.recordRejection(of: part.id, "TransactionConflictException")
        case .throttling where slot.error?.throttling != nil:
            self.recordRejection(of: part.id, "ThrottlingException")
        case .internalServer, .throttling: self.recordUnknownOutcome(of: part.id, "InternalServerError")
        case .replicatedWriteConflict where self.isStrong:
            self.recordRejection(of: part.id, Self.conflict)
        case .accessDenied where self.mayBeDenied && self.isStrong:
            self.recordRejection(of: part.id, "AccessDeniedException")
        case .resourceNotFound where self.leaving.contains(pending.drawn.region):
            self.recordRejection(of: part.id, "ResourceNotFoundException")
        case let kind?:
            self.reportViolation("a valid statement was rejected: \(kind): \(slot.error?.message ?? "")")
            self.recordRejection(of: part.id, "\(kind)")
        }
    }
}
