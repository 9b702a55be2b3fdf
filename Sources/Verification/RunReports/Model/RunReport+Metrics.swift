public import ExperimentMetrics
public import JSON

/// The subject of an expectation.
public enum CheckKind: String, ReportEnum {
    case metric, verify
    /// A report lists these kinds only if they fail.
    case service, program, template, `operator`
    /// A metric that no expectation limits, which a report lists only if it may not be zero.
    case harm
}

extension RunReport {
    /// One expectation, with its measured value and its result.
    public struct Check: ReportPart {
        /// The expectation as the user wrote it.
        ///
        /// Baselines and JUnit identify it by this text.
        public var text = ""
        public var kind = CheckKind.metric
        /// The name of the metric; empty for the other kinds.
        public var figure = ""
        public var scope: CheckScope?
        public var result = RunVerdict.inconclusive
        public var measured = ""
        /// The worse of the bounds.
        ///
        /// In a series, this and ``measured`` are the median.
        public var value: Double?
        /// The bounds of the worst run; nil if the value is unknown in any run.
        public var bounds: MetricBounds?
        public var relation: Expectation.Comparison?
        public var limit = ""
        public var limitValue: Double?
        public var breachedAt: Seconds?
        /// The sentence that reports the failure; nil unless the expectation failed.
        public var failure: String?
        public var reason: String?
        @OmitIfNil public var worst: String?
        @OmitIfNil public var worstValue: Double?
        @OmitIfNil public var why: String?

        public init() {}

        public var metric: ExperimentMetric? { ExperimentMetric(rawValue: self.figure) }
    }

    /// The part of a metric that an expectation limits.
    public struct CheckScope: ReportPart {
        /// In thousandths: 990 for p99.
        public var percentile: Int?
        /// Whether the value comes from the calls of the router or the probe.
        public var isFromCalls = false
        /// The service or the outside service that the expectation selects.
        @OmitIfNil public var service: String?

        public init() {}
    }

    /// One metric.
    ///
    /// Its numbers have the same meanings as those of a ``Check``.
    public struct Metric: ReportPart {
        public var name = ""
        public var scope: String?
        public var text = ""
        public var value: Double?
        public var bounds: MetricBounds?
        public var unit = MetricUnit.seconds
        /// The reason why the value is not exact.
        public var why: String?
        /// The route, table or trigger where most of the harm occurred.
        @OmitIfNil public var source: String?
        public var definition = ""
        public var previous: String?
        public var previousValue: Double?
        @OmitIfNil public var worst: String?
        @OmitIfNil public var worstValue: Double?

        public init() {}

        public var metric: ExperimentMetric? { ExperimentMetric(rawValue: self.name) }
    }

    /// A measured value in a table.
    public struct Cell: ReportPart {
        public var text = ""
        public var value: Double?
        public var bounds: MetricBounds?

        public init() {}
    }

    public struct Phase: ReportPart {
        public var name = ExperimentPhase.Name.before
        public var from = 0.0, until = 0.0
        public var requests = 0, failed = 0
        public var downtime = Cell(), p50 = Cell(), p99 = Cell(), lost = Cell(), conflicts = Cell()

        public init() {}
    }

    /// The part of the p99 replication lag that Atoll added to the configured delay.
    public struct LagOverhead: ReportPart {
        public struct Link: ReportPart {
            public var from = "", to = "", text = ""
            public var writes = 0, unknownWrites = 0
            public var configuredMin, configuredMax, overheadP99Min, overheadP99Max: Seconds?

            public init() {}
        }

        /// The text of the link with the most overhead.
        public var text = ""
        public var routes: [Link] = []

        public init() {}
    }
}
