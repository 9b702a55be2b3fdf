public import JSON
public import Overload

extension RunReport {
    /// The load that the customers offered, and the resources that limited it.
    public struct Load: ReportPart {
        /// The reads or writes of one table or index in one region, in production's units a second.
        public struct TableDemand: ReportPart {
            public var table = "", region = ""
            @OmitIfNil public var index: String?
            public var isRead = false, isProvisioned = false
            /// The units that the customers needed at the peak, without retries.
            public var needed = 0.0, neededOutsideSurges = 0.0
            /// The limits before the first fault, and at the end.
            public var limit = 0.0, finalLimit = 0.0
            public var throttledRequests = 0

            public init() {}

            public var name: String { self.table + (self.index.map { "/\($0)" } ?? "") }
        }

        /// The resource whose demand came closest to its capacity, or exceeded it most.
        public struct Bottleneck: ReportPart {
            /// Such as `api in eu-west-1`.
            public var name = ""
            /// The demand divided by the capacity.
            public var utilization = 0.0

            public init() {}
        }

        /// What the customers offer: `journeys`, `calls` or `requests`.
        public var unit = ""
        /// The file's `production`.
        public var production: Int?
        /// The number of production's calls that each call stands for.
        public var weight = 1.0
        public var hasRetryBudget = false
        /// The length of each step of ``series``, which begins at the report's time zero.
        public var step = 1.0
        public var series: LoadAnalysis.Series?
        public var bottleneck: Bottleneck?
        public var overload: OverloadFinding?
        /// The tables that needed more than their limit.
        public var tables: [TableDemand] = []
        /// A table that throttled requests although it had enough capacity as a whole.
        public var hotTable: String?
        /// The reason why the run would not have held if its outage had lasted longer.
        public var unsustainedReason: String?

        public init() {}
    }
}

/// Formats the figures of production's load.
public enum LoadText {
    /// Such as `1,200`; only a number below 100 keeps a decimal.
    public static func number(_ value: Double) -> String {
        let tenths = Int((value * 10).rounded())
        if tenths < 1_000, !tenths.isMultiple(of: 10) { return "\(tenths / 10).\(tenths % 10)" }
        var digits = Array(String(Int(value.rounded())))
        for index in stride(from: digits.count - 3, to: 0, by: -3) { digits.insert(",", at: index) }
        return String(digits)
    }

    public static func rate(_ value: Double) -> String { self.number(value) + "/s" }

    /// Rounds up to a whole number of at most three digits and zeros.
    static func roundUp(_ value: Double) -> Double {
        var unit = 1.0
        while value / unit >= 1_000 { unit *= 10 }
        return (value / unit - 1e-6).rounded(.up) * unit
    }

    /// Such as `api in eu-west-1`; generated load has no service.
    public static func name(service: String?, region: String) -> String {
        service.map { "\($0) in \(region)" } ?? region
    }
}
