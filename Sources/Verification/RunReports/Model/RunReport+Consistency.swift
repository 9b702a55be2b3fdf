extension RunReport {
    /// The guarantees and the costs of the consistency mode that a run chose.
    public struct Consistency: ReportPart {
        public struct Row: Codable, Equatable, Sendable {
            public enum Tone: String, ReportEnum { case plain, good, bad, unknown }

            /// The identifier by which programs find the row.
            public var label: String
            /// The heading for people, if it differs from the label.
            public var title: String?
            public var text: String
            public var tone: Tone

            public init(_ label: String, title: String? = nil, text: String, tone: Tone) {
                self.label = label
                self.title = title
                self.text = text
                self.tone = tone
            }
        }

        /// A strongly consistent read that missed a write from another region.
        public struct StaleRead: ReportPart {
            public var key = ""
            public var at = 0.0
            public var writer = "", reader = "", write = "", read = "", gap = ""
            /// Whether no fault was active.
            public var isCalm = false

            public init() {}
        }

        public struct Region: ReportPart {
            public var region = "", write = "", read = ""
            /// The times of stale strong reads.
            public var oldReads: [Seconds] = []

            public init() {}
        }

        /// `eventual` or `strong`.
        public var kind = ""
        public var witness: String?
        public var rows: [Row] = []
        public var example: StaleRead?
        public var regions: [Region] = []
        /// The median of the slowest region that had writes before the first fault.
        public var writeLatency: MetricBounds?

        public init() {}
    }
}
