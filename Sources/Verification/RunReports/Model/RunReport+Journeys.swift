public import ExperimentMetrics

extension RunReport {
    /// The journeys that Atoll played; the services' text in them is not escaped.
    public struct Journeys: ReportPart {
        public struct Call: ReportPart {
            /// Nil for a recheck.
            public var at: Seconds?
            /// The method and the path.
            public var request = ""
            public var region: String?
            public var status: Int?
            /// The start of the response's body.
            public var body = ""
            /// Nil if the step succeeded.
            public var problem: String?
            /// The index of the step, and the number of its earlier calls; nil for a recheck.
            public var step, attempt: Int?
            /// The DynamoDB requests behind the call; nil for a recheck.
            public var requests: [TracedRequest]?

            public init() {}

            /// Such as `GET /orders/7 in eu-west-1: HTTP 404`, followed by the body.
            public var text: String {
                let body = self.body.split(whereSeparator: \.isWhitespace).joined(separator: " ")
                return self.request + (self.region.map { " in " + $0 } ?? "") + ": "
                    + (self.problem ?? "HTTP \(self.status ?? 0)")
                    + (body.isEmpty ? "" : ": " + body)
            }
        }

        /// The calls of one customer's journey.
        public struct Trace: ReportPart {
            /// The value of `{n}`.
            public var number = 0
            public var location = ""
            public var calls: [Call] = []

            public init() {}
        }

        public struct Recheck: ReportPart {
            public var confirmed = 0, missing = 0
            public var missingByRegion: [String: Int] = [:]
            /// The steps that lacked their data at first, and had it in every region at the end.
            public var staleReads = 0
            /// The first missing journey.
            public var example: Trace?

            public init() {}
        }

        public var steps: [String] = []
        public var rate = 0
        public var started = 0, completed = 0, failed = 0
        /// The journeys that ended because another customer got the value of `{shared}`.
        public var lostToRivals = 0
        public var failedExample: Trace?
        public var recheck: Recheck?
        /// The journeys that got a wrong answer, and the calls that `retries` repeated.
        public var wrong, retries: Int?
        /// The steps that only one rival may win; nil without `{shared}`.
        public var exclusiveSteps: [String]?
        /// If the wrong answer is a second winner's, `rivalExample` is the first winner.
        public var wrongExample, rivalExample, staleExample: Trace?

        public init() {}

        public var examples: [Trace] {
            [
                self.wrongExample, self.rivalExample, self.recheck?.example, self.failedExample,
                self.staleExample,
            ].compactMap { $0 }
        }
    }
}
