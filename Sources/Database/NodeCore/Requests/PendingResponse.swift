import DynamoAPI
import PartitionStore
import Primitives
import Raft
import RaftGroups

/// A response that is held until a log entry is applied locally.
enum PendingResponse {
    /// The response to a successful operation.
    case success(OperationOrigin, OperationResponse, ItemVersionInfo?)
    /// A rejection that depends on uncommitted state.
    case rejection(OperationOrigin, ServiceError)
    /// The result of one partition's part of an operation.
    indirect case work(PartitionRequestOrigin, PartitionRequestResult)
    /// A batch from another region, and its acknowledgement.
    indirect case replication(ReplicationBatch, ReplicationResponse)
    /// A change of the catalog.
    indirect case catalog(CatalogChangeRequester)

    /// Whether the wait ends after ``NodeLimits/commitTimeout``.
    ///
    /// Background work would only be proposed again, and a peer times out its own parts.
    var hasTimeout: Bool {
        switch self {
        case .success, .rejection, .work(.part, _), .catalog(.client): true
        case .work, .replication, .catalog(.internalChange): false
        }
    }
}

/// The requester of a catalog change.
enum CatalogChangeRequester {
    case client(CatalogRequest)
    case internalChange
}

/// A client's operation that changes a table.
struct CatalogRequest {
    /// The operation, which is evaluated again if another change overtakes it.
    var operation: TableOperation
    var origin: OperationOrigin
    var retryUntil: Instant
    /// The table's name.
    var table: String
    /// The regions of new replicas that have confirmed that the name is unused.
    var regionsWithFreeName: [RegionID] = []
    /// The response to send, or nil to send the table's description.
    var response: OperationResponse?
    /// Whether the response to a DeleteTable waits until the table is gone.
    var awaitsRemoval = false

    init(_ operation: TableOperation, _ origin: OperationOrigin, retryUntil: Instant, table: String)
    {
        self.operation = operation
        self.origin = origin
        self.retryUntil = retryUntil
        self.table = table
    }
}

extension NodeContext {
    /// Stores a response and returns the ticket with which a replica releases it.
    mutating func registerPendingResponse(_ pending: PendingResponse) -> PendingResponseID {
        PendingResponseID(self.requests.pending.insert(pending))
    }

    /// Holds a response until the newly proposed entry at `index` is applied.
    @inline(__always)
    mutating func respondWhenApplied(
        _ index: LogIndex,
        in group: RaftGroupReplica,
        with pending: PendingResponse
    ) {
        let ticket = self.registerPendingResponse(pending)
        group.addCommitWaiter(at: index, ticket: ticket)
        if self.settings.recordsWaits { self.recordWaitStart(ticket, for: index, in: group) }
    }

    private mutating func recordWaitStart(
        _ ticket: PendingResponseID,
        for index: LogIndex,
        in group: RaftGroupReplica
    ) {
        guard let party = self.requests.findRequester(for: ticket) else { return }
        self.requests.waits.append(
            .proposed(ticket: ticket.number, party, group.id, index: index.value, at: self.turn.now)
        )
    }

    private mutating func recordWaitEnd(_ ticket: PendingResponseID, isApplied: Bool) {
        guard self.settings.recordsWaits else { return }
        self.requests.waits.append(
            .ended(ticket: ticket.number, isApplied: isApplied, at: self.turn.now)
        )
    }

    /// Removes and returns the responses whose entries have not committed in time.
    ///
    /// A leader can stay in office without committing, for example while the only follower that
    /// responds needs a snapshot.
    mutating func takeOverdueResponses(in group: RaftGroupReplica)
        -> [(PendingResponse, wasRead: Bool)]
    {
        guard self.settings.bug != .commitAwaitedForever else { return [] }
        let overdue = group.takeOverdueWaiters(
            timeout: NodeLimits.commitTimeout,
            now: self.turn.now
        ) { self.requests.pending[$0.number]?.hasTimeout == true }
        return overdue.map { (self.takePendingResponse($0.ticket, isApplied: false), $0.wasRead) }
    }

    /// Removes and returns the response whose log entry was applied or lost.
    @inline(__always) mutating func takePendingResponse(
        _ ticket: PendingResponseID,
        isApplied: Bool
    ) -> PendingResponse {
        self.recordWaitEnd(ticket, isApplied: isApplied)
        guard let pending = self.requests.pending.remove(ticket.number) else {
            preconditionFailure("a ticket is used once")
        }
        return pending
    }
}
