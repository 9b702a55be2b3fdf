import DynamoAPI
import Primitives

/// The PartiQL requests in progress on a node.
struct RunningStatements {
    private var executions = SlotMap<StatementExecution>()

    mutating func addExecution(_ run: StatementExecution) -> UInt64 { self.executions.insert(run) }

    /// Returns a statement's next operations with their origins, and the deadline for routing them.
    mutating func nextOperations(
        of id: UInt64,
        now: Instant
    ) -> (requests: [(origin: OperationOrigin, operation: Operation)], deadline: Instant) {
        var requests: [(origin: OperationOrigin, operation: Operation)] = []
        var deadline = now
        self.executions.update(id) { run in
            requests = run.nextOperations(now: now).map {
                (.statement(id, part: $0.part), $0.operation)
            }
            deadline = run.deadline
        }
        return (requests, deadline)
    }

    mutating func handleResponse(
        _ response: OperationOutcome,
        ofPart part: Int,
        statement id: UInt64
    ) {
        self.executions.update(id) { $0.handleResponse(response, ofPart: part) }
    }

    func requestOrigin(of id: UInt64) -> OperationOrigin? { self.executions[id]?.origin }

    /// Removes a finished statement and returns its response, or returns nil if it is still
    /// running.
    mutating func removeIfFinished(_ id: UInt64) -> (
        origin: OperationOrigin, response: OperationOutcome
    )? {
        guard let response = self.executions[id]?.response, let run = self.executions.remove(id)
        else { return nil }
        return (run.origin, response)
    }
}
