extension RunReport {
    /// The data of the charts.
    ///
    /// Each series has one value for each step.
    public struct Timeline: ReportPart {
        public var start = 0.0, step = 0.0
        public var traffic: [TrafficSeries] = []
        public var behind: [BacklogSeries] = []
        public var caches: [CacheSeries] = []
        public var probe, routed: TrafficSeries?

        public init() {}
    }

    public struct TrafficSeries: ReportPart {
        public var region = ""
        public var succeeded: [Int] = [], failed: [Int] = [], unanswered: [Int] = []
        public var p99: [Seconds?] = []

        public init() {}
    }

    /// The changes that wait for replication from one region to another.
    public struct BacklogSeries: ReportPart {
        public var from = "", to = ""
        public var age: [Seconds] = []
        public var changes: [Int] = []

        public init() {}
    }

    public struct CacheSeries: ReportPart {
        public var region = ""
        public var hits: [Int] = [], stale: [Int] = []
        public var staleness: [Seconds?] = []

        public init() {}
    }

    /// A period in which one kind of work had no service in any region.
    public struct DowntimePeriod: ReportPart {
        public var of = ""
        public var route, table: String?
        public var from = 0.0, until = 0.0

        public init() {}
    }

    public struct RegionDowntime: ReportPart {
        public var region = ""
        public var from = 0.0, until = 0.0

        public init() {}
    }
}
