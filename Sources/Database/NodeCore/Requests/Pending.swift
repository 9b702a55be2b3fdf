import DynamoAPI
import PartitionStore
import Primitives
import Raft
import RaftGroups

/// What is told once a log entry is applied here.
enum Pending {
    /// The operation's answer is already known.
    case answer(Origin, OperationResponse, VersionNote?)
    /// A write was refused by a state that is not committed yet.
    case refusal(Origin, ServiceError)
    /// Part of a batch, with what is to be said of it.
    indirect case work(WorkOrigin, WorkResult)
    /// Changes of another region, and what is answered.
    indirect case replication(ReplicationBatch, ReplicationAnswer)
    /// A change of the catalog.
    indirect case catalog(CatalogWaiter)
}

/// Who waits for a change of the catalog.
enum CatalogWaiter {
    case client(CatalogRequest)
    case internalChange
}

/// A client's operation that changes a table.
struct CatalogRequest {
    /// Decided again when the table was changed before it.
    var operation: TableOperation
    var origin: Origin
    var retryUntil: Instant
    /// The table's name.
    var table: String
    /// The regions of new replicas that have said that the name is free there.
    var free: [RegionID] = []
    /// Nil: the table's description.
    var answer: OperationResponse?

    init(_ operation: TableOperation, _ origin: Origin, retryUntil: Instant, table: String) {
        self.operation = operation
        self.origin = origin
        self.retryUntil = retryUntil
        self.table = table
    }
}

extension Node {
    /// A name for what is to be told, for the replica that says when.
    mutating func ticket(for pending: Pending) -> Ticket {
        Ticket(self.requests.pending.insert(pending))
    }

    /// Has something told once an entry that was just proposed is applied.
    @inline(__always)
    mutating func wait(for index: LogIndex, in group: GroupReplica, _ pending: Pending) {
        let ticket = self.ticket(for: pending)
        group.wait(for: index, ticket)
        if self.settings.recordsWaits { self.waits(ticket, for: index, in: group) }
    }

    private mutating func waits(_ ticket: Ticket, for index: LogIndex, in group: GroupReplica) {
        guard let party = self.requests.party(behind: ticket) else { return }
        self.requests.waits.append(
            .proposed(ticket: ticket.number, party, group.id, index: index.value, at: self.turn.now)
        )
    }

    private mutating func waited(_ ticket: Ticket, isApplied: Bool) {
        guard self.settings.recordsWaits else { return }
        self.requests.waits.append(
            .ended(ticket: ticket.number, isApplied: isApplied, at: self.turn.now)
        )
    }

    /// The entry is applied.
    mutating func reached(_ ticket: Ticket, in group: GroupReplica) {
        self.waited(ticket, isApplied: true)
        guard let pending = self.requests.pending.remove(ticket.number) else {
            preconditionFailure("a ticket is used once")
        }
        self.acknowledge(pending, of: group)
    }

    @inline(__always)
    mutating func tell(_ pending: consuming Pending) {
        switch consume pending {
        case .answer(let origin, let response, let note):
            self.succeed(origin, response, note: note)
        case .refusal(let origin, let error): self.fail(origin, error)
        case .work(let origin, let result): self.workFinished(origin, result)
        case .replication(let batch, let answer):
            self.outbox.send(.replicated(answer), to: batch.sourceNode)
        case .catalog:
            preconditionFailure("catalog commands are answered where they are applied")
        }
    }

    /// Leadership, or the whole group, went before the entry was applied.
    ///
    /// What was proposed may commit all the same, or be in another region already.
    mutating func lost(_ ticket: Ticket, wasRead: Bool) {
        self.waited(ticket, isApplied: false)
        guard let pending = self.requests.pending.remove(ticket.number) else {
            preconditionFailure("a ticket is used once")
        }
        self.reportUnknown(pending, wasRead: wasRead)
    }

    /// Reports that the node cannot confirm an outcome.
    ///
    /// A read is retried at the next leader.
    mutating func reportUnknown(_ pending: Pending, wasRead: Bool) {
        switch pending {
        case .answer(let origin, _, _), .refusal(let origin, _): self.fail(origin, .internalServer)
        case .catalog(let waiter): self.refuse(waiter)
        case .work(let origin, _):
            self.workFinished(origin, wasRead ? .notLeader(hint: nil) : .unknown)
        // Whoever leads next may lack them; taking them twice changes nothing.
        case .replication(let batch, _): self.hold(batch)
        }
    }
}
