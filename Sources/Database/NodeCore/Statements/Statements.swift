import DynamoAPI
import Primitives

/// What clients asked in PartiQL and is under way: each has requests of its own out, or its end.
struct Statements {
    private var runs = SlotTable<StatementRun>()

    mutating func begin(_ run: StatementRun) -> UInt64 { self.runs.insert(run) }

    /// The requests that a statement needs now, who hears of them, and until when they may look for
    /// somebody who can carry them out.
    mutating func next(
        of id: UInt64,
        now: Instant
    ) -> (requests: [(origin: Origin, operation: Operation)], deadline: Instant) {
        var requests: [(origin: Origin, operation: Operation)] = []
        var deadline = now
        self.runs.update(id) { run in
            requests = run.next(now: now).map { (.statement(id, part: $0.part), $0.operation) }
            deadline = run.deadline
        }
        return (requests, deadline)
    }

    mutating func take(_ answer: Answer, of part: Int, to id: UInt64) {
        self.runs.update(id) { $0.take(answer, of: part) }
    }

    func origin(of id: UInt64) -> Origin? { self.runs[id]?.origin }

    /// Ends a statement that has its answer; nil while it waits for others.
    mutating func end(_ id: UInt64) -> (origin: Origin, answer: Answer)? {
        guard let answer = self.runs[id]?.answer, let run = self.runs.remove(id) else { return nil }
        return (run.origin, answer)
    }
}
