public import ExperimentMetrics
public import JSON

extension RunReport {
    /// The writes that were unreplicated at a fault, or lost.
    public struct AffectedWrites: ReportPart {
        public var late = 0, overwritten = 0, vanished = 0, abandoned = 0
        /// Whether ``listed`` omits some writes.
        public var isCut = false
        public var listed: [AffectedWrite] = []

        public init() {}
    }

    public struct AffectedWrite: ReportPart {
        public enum Outcome: String, ReportEnum { case late, overwritten, vanished, abandoned }

        public var table = "", key = "", write = "", region = ""
        public var at: Seconds?
        public var outcome = Outcome.late
        public var detail = ""
        public var value, winningValue, service, winningService: String?
        public var phase: ExperimentPhase.Name?

        public init() {}

        private enum CodingKeys: String, CodingKey {
            case table, key, write, region, at
            case outcome = "fate"
            case detail, value, winningValue, service, winningService, phase
        }
    }

    /// The lost writes that share a table, a pattern of keys and a reason.
    public struct LossCause: ReportPart {
        public enum Severity: String, ReportEnum { case loss, unknown, harmless }

        /// One lost write and its winner, with the timestamps that decided between them.
        public struct Sample: ReportPart {
            public var key = "", region = ""
            public var winningRegion: String?
            public var at, winnerAt: Seconds?
            /// Nanoseconds since 1970, as decimal strings.
            public var timestamp, winningTimestamp: String?

            public init() {}
        }

        public var severity = Severity.loss
        public var kind = WriteLossReason.Kind.write
        public var table = "", keyPattern = ""
        public var operation, updateExpression, conditionExpression: String?
        public var count = 0, items = 0
        /// The ID of a conflict on one of the items.
        public var example: String?
        @OmitIfNil public var sample: Sample?
        public var text = ""

        public init() {}

        private static let listedMax = 200

        /// Converts as many causes as a report lists.
        public static func list(_ causes: [WriteLossCause]) -> [LossCause] {
            causes.prefix(self.listedMax).map { cause in
                LossCause {
                    $0.severity = Severity(rawValue: cause.reason.kind.severity) ?? .unknown
                    $0.kind = cause.reason.kind
                    $0.table = cause.table
                    $0.keyPattern = cause.keyPattern
                    $0.operation = cause.reason.api
                    $0.updateExpression = cause.reason.update
                    $0.conditionExpression = cause.reason.condition
                    $0.count = cause.count
                    $0.items = cause.items
                    $0.example = cause.example
                    $0.text = cause.text
                }
            }
        }
    }

    /// The summary of a file of lost writes.
    public struct LossExport: ReportPart {
        public var path = ""
        public var lines = 0, lost = 0, incomplete = 0
        /// The number of lost writes of each copy of a service.
        public var services: [String: Int] = [:]
        public var notes: [String] = []

        public init() {}
    }
}
