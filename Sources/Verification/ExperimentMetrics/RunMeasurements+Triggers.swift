import Checkers
public import History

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
    /// Whether the trigger's region never came back, so that only its settings are known.
    public var isLost = false
    /// The filter patterns, of which a record must match one; empty for none, and nil if unknown.
    public var filters: Set<String>?
    /// The time of the last change that the run waited for triggers to process.
    public var awaitedUntil = HistoryTime.max

    public init(table: String, region: String) {
        self.table = table
        self.region = region
    }

    public var name: String { "the trigger of \(self.table) in \(self.region)" }

    /// Whether the filters certainly accept every record that another trigger's filters accept.
    func acceptsAllRecords(of other: TriggerOutcome) -> Bool {
        guard let filters = self.filters else { return false }
        return filters.isEmpty
            || other.filters.map { !$0.isEmpty && $0.isSubset(of: filters) } == true
    }
}

extension RunMeasurements {
    /// The name under which a history records the requests of trigger functions.
    static let triggerService = "atoll-trigger"

    /// Returns the triggers of the tables that the run wrote, or those of one such table.
    public func exercisedTriggers(on table: String? = nil, includingLost: Bool = false)
        -> [TriggerOutcome]
    {
        guard !self.observation.triggers.isEmpty else { return [] }
        let writes = self.rawHistory.evidence.applied.filter { $0.time ?? 0 >= self.span.from }
        let written = Set(writes.map { self.names.tableNumber(of: $0.key) }).map {
            self.names.displayName(InternedTable($0))
        }
        return self.observation.triggers.filter {
            written.contains($0.table) && $0.table == table ?? $0.table
                && (includingLost || !$0.isLost)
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
