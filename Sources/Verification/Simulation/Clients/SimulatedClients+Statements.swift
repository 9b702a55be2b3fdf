import DataModel
import DynamoAPI
import History
import PartitionStore
import Primitives

/// Requests for several items in PartiQL: batches, transactions that read, and a SELECT of several
/// keys.
extension SimulatedClients {
    /// The reads by key that a page of one SELECT covers.
    private static let keysMax = 10

    /// Returns the request in PartiQL, or nil if it is never sent that way.
    func makePartiQLRequest(_ multiItem: MultiItemOperation, items parts: [RequestItem])
        -> DynamoAPI.Operation?
    {
        let builder = self.builder
        switch multiItem {
        case .write:
            return builder.makeStatementBatch(
                parts.map { part in
                    part.isDelete
                        ? builder.deleteStatement(part.key)
                        : builder.insertStatement(self.makeItem(for: part))
                }
            )
        case .read(let keys, let isConsistent):
            let isOne = keys.count <= Self.keysMax && keys[0] % 2 == 0 && !builder.plan.hasSortKey
            return isOne
                ? builder.selectStatement(of: keys, isConsistent: isConsistent)
                : builder.makeStatementBatch(
                    keys.map { builder.selectStatement($0) },
                    isConsistent: isConsistent
                )
        case .look(let keys):
            return builder.makeStatementTransaction(keys.map { builder.selectStatement($0) })
        case .walk, .transact: return nil
        }
    }

    /// Completes each part of a request from its statement's response.
    func finishPartiQLRequest(_ pending: PendingRequest, response: StatementResponse)
        -> MultiItemOperation?
    {
        switch response {
        case .batch(let slots, _):
            for (part, slot) in zip(pending.parts, slots) {
                self.recordStatementResult(for: part, result: slot, of: pending)
            }
        case .items(let items, _):
            for (part, item) in zip(pending.parts, items) {
                self.recordSuccess(of: part.id, value: self.observedValue(writeID: item?.writeID))
            }
        case .page(let page):
            var found: [[UInt8]: [UInt8]] = [:]
            for item in page.items {
                found[self.builder.keyTextForHistory(of: item)] = item.writeID
            }
            var left: [Int] = []
            for part in pending.parts {
                let write = found[self.builder.keyTextForHistory(part.key)]
                if write == nil, page.next != nil {
                    left.append(part.key)
                    self.recordRejection(of: part.id, error: "Unprocessed")
                } else {
                    self.recordSuccess(of: part.id, value: self.observedValue(writeID: write))
                }
            }
            if case .wide(.read(_, let isConsistent)) = pending.generated.kind, !left.isEmpty {
                return .read(keys: left, isConsistent: isConsistent)
            }
        }
        return nil
    }

    private func recordStatementResult(
        for part: RequestItem,
        result: BatchStatementResult,
        of pending: PendingRequest
    ) {
        let isRead = if case .wide(.read) = pending.generated.kind { true } else { false }
        switch result.error?.kind {
        case nil:
            self.recordSuccess(
                of: part.id,
                value: isRead ? self.observedValue(writeID: result.item?.writeID) : .unknown
            )
        case .duplicateItem:
            self.recordRejection(of: part.id, error: FailedOperation.conditionFailed)
        case .transactionConflict:
            self.recordRejection(of: part.id, error: "TransactionConflictException")
        case .throttling where result.error?.throttling != nil:
            self.recordRejection(of: part.id, error: "ThrottlingException")
        case .internalServer, .throttling:
            self.recordUnknownOutcome(of: part.id, error: "InternalServerError")
        case .replicatedWriteConflict where self.isStrong:
            self.recordRejection(of: part.id, error: Self.conflict)
        case .accessDenied where self.mayBeDenied && self.isStrong:
            self.recordRejection(of: part.id, error: "AccessDeniedException")
        case .resourceNotFound where self.leaving.contains(pending.generated.region):
            self.recordRejection(of: part.id, error: "ResourceNotFoundException")
        case let kind?:
            self.reportViolation(
                "a valid statement was rejected: \(kind): \(result.error?.message ?? "")"
            )
            self.recordRejection(of: part.id, error: "\(kind)")
        }
    }
}
