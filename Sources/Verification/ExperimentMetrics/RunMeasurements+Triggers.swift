import Checkers
import History

/// The state of one trigger at the end of a run.
public struct TriggerOutcome: Sendable {
    public var table: String
    public var region: String
    /// The number of records that the trigger discarded during the run.
    public var discarded: UInt64 = 0
    /// The reason why the trigger may not have processed all other records.
    public var problem: String?
    public var lastError: String?
    public var isEnabled = true

    public init(table: String, region: String) {
        self.table = table
        self.region = region
    }

    public var name: String { "the trigger of \(self.table) in \(self.region)" }
}

extension RunMeasurements {
    /// The name under which a history records the requests of trigger functions.
    static let triggerService = "atoll-trigger"

    /// Returns the triggers of the tables that the run wrote, or those of one such table.
    public func exercisedTriggers(on table: String? = nil) -> [TriggerOutcome] {
        guard !self.observation.triggers.isEmpty else { return [] }
        let writes = self.rawHistory.evidence.applied.filter { $0.time ?? 0 >= self.span.from }
        let written = Set(writes.map { self.names.tableNumber(of: $0.key) }).map {
            self.names.displayName(InternedTable($0))
        }
        return self.observation.triggers.filter {
            written.contains($0.table) && $0.table == table ?? $0.table
        }
    }

    func countDiscardedRecords(_ subject: MetricSelector) -> MetricReading {
        let triggers = self.exercisedTriggers(on: subject.table)
        guard !triggers.isEmpty else { return .unknown("no table with a trigger was written") }
        let count = triggers.reduce(0) { $0 + $1.discarded }
        guard let open = triggers.first(where: { $0.problem != nil }), let problem = open.problem
        else { return .known(count) }
        return .atLeast(count, "\(open.name) \(problem)" + (open.lastError.map { ": " + $0 } ?? ""))
    }
}
