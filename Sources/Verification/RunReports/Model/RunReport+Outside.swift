extension RunReport {
    /// The calls that one outside service received.
    public struct OutsideService: ReportPart {
        public struct RegionCalls: ReportPart {
            public var region = ""
            public var calls = 0

            public init() {}
        }

        public struct Call: ReportPart {
            public var at = 0.0
            public var region = ""
            public var idempotencyKey: String?

            public init() {}
        }

        /// A key that took effect more than once.
        public struct Example: ReportPart {
            /// The application's text, which is not escaped.
            public var key = ""
            /// The first of ``callCount`` calls.
            public var calls: [Call] = []
            public var callCount = 0

            public init() {}
        }

        public var name = ""
        /// The paths of the keys, as the experiment gives them.
        public var once, idempotent: String?
        public var calls = 0
        public var regions: [RegionCalls] = []
        /// The calls that had no effect, because they repeated an idempotency key.
        public var replayed = 0
        /// The calls that certainly broke ``once``.
        public var repeated = 0
        /// Those repeated calls that were the first for their key from another region.
        public var repeatedAcrossRegions = 0
        /// Those repeated calls that came during the final recheck or `verify`.
        public var repeatedInAudit = 0
        public var example: Example?

        public init() {}

        public var isMostlyAcrossRegions: Bool { 2 * self.repeatedAcrossRegions >= self.repeated }
    }
}
