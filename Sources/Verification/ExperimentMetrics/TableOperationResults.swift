/// The durations and results of table steps, which a history does not contain.
public struct TableOperationResults: Sendable {
    /// The table that clients use at the end, and the tables that it replaced.
    public struct TableCutover: Sendable {
        public var table: String
        public var former: Set<String>
        /// The names of the writes that its items hold; nil until it has been read at the end.
        public var held: Set<String>?

        public init(to table: String, from former: Set<String>, held: Set<String>? = nil) {
            self.table = table
            self.former = former
            self.held = held
        }
    }

    /// The prefix of the names of corrupt writes.
    public static let corruptWritePrefix = "spoilt#"

    public var tableSwitch: TableCutover?
    /// When the watched long timeout took effect.
    public var watched = MetricReading.unknown("no watch step completed")
    private var worst: [ExperimentMetric: UInt64] = [:]

    public init() {}

    /// Records a value, keeping the maximum for each metric.
    public mutating func recordMetric(_ metric: ExperimentMetric, value: UInt64) {
        self.worst[metric] = max(self.worst[metric] ?? 0, value)
    }

    subscript(metric: ExperimentMetric) -> MetricReading? { self.worst[metric].map { .known($0) } }
}
