import DynamoAPI
import Primitives

/// The PartiQL requests in progress on a node.
struct RunningStatements {
    private var runs = SlotTable<StatementExecution>()

    mutating func begin(_ run: StatementExecution) -> UInt64 { self.runs.insert(run) }

    /// Returns a statement's next operations with their origins, and the deadline for routing them.
    mutating func nextOperations(
        of id: UInt64,
        now: Instant
    ) -> (requests: [(origin: Origin, operation: Operation)], deadline: Instant) {
        var requests: [(origin: Origin, operation: Operation)] = []
        var deadline = now
        self.runs.update(id) { run in
            requests = run.nextOperations(now: now).map { (.statement(id, part: $0.part), $0.operation) }
            deadline = run.deadline
        }
        return (requests, deadline)
    }

    mutating func handleResponse(_ response: OperationOutcome, of part: Int, to id: UInt64) {
        self.runs.update(id) { $0.handleResponse(response, of: part) }
    }

    func origin(of id: UInt64) -> Origin? { self.runs[id]?.origin }

    /// Removes a finished statement and returns its response, or returns nil if it is still
    /// running.
    mutating func removeIfFinished(_ id: UInt64) -> (origin: Origin, response: OperationOutcome)? {
        guard let response = self.runs[id]?.response, let run = self.runs.remove(id) else { return nil }
        return (run.origin, response)
    }
}
