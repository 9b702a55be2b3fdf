import DynamoAPI
import PartitionStore
import Primitives
import Raft
import RaftGroups

/// A response that is held until a log entry is applied locally.
enum PendingResponse {
    /// The response to a successful operation.
    case success(Origin, OperationResponse, ItemVersionInfo?)
    /// A rejection that depends on uncommitted state.
    case rejection(Origin, ServiceError)
    /// The result of one partition's part of an operation.
    indirect case work(WorkOrigin, WorkResult)
    /// A batch from another region, and its acknowledgement.
    indirect case replication(ReplicationBatch, ReplicationResponse)
    /// A change of the catalog.
    indirect case catalog(CatalogWaiter)
}

/// The requester of a catalog change.
enum CatalogWaiter {
    case client(CatalogRequest)
    case internalChange
}

/// A client's operation that changes a table.
struct CatalogRequest {
    /// The operation, which is evaluated again if another change overtakes it.
    var operation: TableOperation
    var origin: Origin
    var retryUntil: Instant
    /// The table's name.
    var table: String
    /// The regions of new replicas that have confirmed that the name is unused.
    var free: [RegionID] = []
    /// The response to send, or nil to send the table's description.
    var response: OperationResponse?

    init(_ operation: TableOperation, _ origin: Origin, retryUntil: Instant, table: String) {
        self.operation = operation
        self.origin = origin
        self.retryUntil = retryUntil
        self.table = table
    }
}

extension Node {
    /// Stores a response and returns the ticket with which a replica releases it.
    mutating func ticket(for pending: PendingResponse) -> WaiterTicket {
        WaiterTicket(self.requests.pending.insert(pending))
    }

    /// Holds a response until the newly proposed entry at `index` is applied.
    @inline(__always)
    mutating func respondWhenApplied(_ index: LogIndex, in group: GroupReplica, with pending: PendingResponse) {
        let ticket = self.ticket(for: pending)
        group.addWaiter(at: index, ticket)
        if self.settings.recordsWaits { self.recordWaitStart(ticket, for: index, in: group) }
    }

    private mutating func recordWaitStart(_ ticket: WaiterTicket, for index: LogIndex, in group: GroupReplica) {
        guard let party = self.requests.party(for: ticket) else { return }
        self.requests.waits.append(
            .proposed(ticket: ticket.number, party, group.id, index: index.value, at: self.turn.now)
        )
    }

    private mutating func recordWaitEnd(_ ticket: WaiterTicket, isApplied: Bool) {
        guard self.settings.recordsWaits else { return }
        self.requests.waits.append(
            .ended(ticket: ticket.number, isApplied: isApplied, at: self.turn.now)
        )
    }

    /// Releases the response whose log entry has been applied.
    mutating func completeWaiter(_ ticket: WaiterTicket, in group: GroupReplica) {
        self.recordWaitEnd(ticket, isApplied: true)
        guard let pending = self.requests.pending.remove(ticket.number) else {
            preconditionFailure("a ticket is used once")
        }
        self.acknowledge(pending, of: group)
    }

    @inline(__always)
    mutating func sendResponse(_ pending: consuming PendingResponse) {
        switch consume pending {
        case .success(let origin, let response, let note):
            self.succeed(origin, response, note: note)
        case .rejection(let origin, let error): self.fail(origin, error)
        case .work(let origin, let result): self.sendWorkResult(origin, result)
        case .replication(let batch, let reply):
            self.outbox.send(.replicated(reply), to: batch.sourceNode)
        case .catalog:
            preconditionFailure("catalog commands are answered where they are applied")
        }
    }

    /// Fails a request whose replica lost leadership or was removed before the entry was applied.
    ///
    /// The entry may still commit, and may already have reached another region.
    mutating func failWaiter(_ ticket: WaiterTicket, wasRead: Bool) {
        self.recordWaitEnd(ticket, isApplied: false)
        guard let pending = self.requests.pending.remove(ticket.number) else {
            preconditionFailure("a ticket is used once")
        }
        self.reportUnknownOutcome(pending, wasRead: wasRead)
    }

    /// Reports that the node cannot confirm an outcome.
    ///
    /// A read is retried at the next leader.
    mutating func reportUnknownOutcome(_ pending: PendingResponse, wasRead: Bool) {
        switch pending {
        case .success(let origin, _, _), .rejection(let origin, _): self.fail(origin, .internalServer)
        case .catalog(let waiter): self.reject(waiter)
        case .work(let origin, _):
            self.sendWorkResult(origin, wasRead ? .notLeader(hint: nil) : .unknown)
        // Retry with the next leader, which may lack the batch. Applying it is idempotent.
        case .replication(let batch, _): self.holdBatch(batch)
        }
    }
}
