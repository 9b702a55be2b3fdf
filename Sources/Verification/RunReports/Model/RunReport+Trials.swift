public import JSON

extension RunReport {
    /// One trial of `--all-orders`.
    public struct Trial: ReportPart {
        public enum Kind: String, CaseIterable, ReportEnum {
            case plain, move, rivals, others, device, race, index, fail, kill, retry, cut, expiry
            case recheck, drift

            /// What the trials of this kind try.
            public var summary: String {
                switch self {
                case .plain: "all calls go to one region, while replication runs"
                case .move: "the customer changes region between two calls"
                case .rivals: "two customers call two regions, in different orders"
                case .others: "one of the others calls another region, at every point"
                case .device: "the customer's second device makes a change in another region"
                case .race: "another call runs between two requests of a call"
                case .index: "indexes lag behind their tables"
                case .fail: "one write of a call fails"
                case .kill: "the copy is killed between two requests of a call"
                case .retry: "a response is lost, and the retry goes to the other region"
                case .cut: "the copies cannot reach each other"
                case .expiry: "items expire while replication waits"
                case .recheck: "earlier customers read their data again"
                case .drift: "only time passes after the calls"
                }
            }
        }

        public var name = "", title = ""
        public var kind = Kind.plain
        /// A trial whose race or failure did not happen is not applicable.
        public var result = RunVerdict.inconclusive
        public var reason: String?
        /// The trial of the finding that this one belongs to.
        public var finding: String?

        public init() {}
    }

    /// A result that one copy never gives.
    ///
    /// The services' text in it is not escaped.
    public struct Finding: ReportPart {
        public enum Class: String, ReportEnum {
            /// A change, the final data or an outside effect differs, or a `fresh` read does.
            case lasting
            /// Only a response differs.
            case transient
            /// A call got an error and left no effect.
            case rejection = "refusal"
            /// The final reads of one copy changed while only time passed.
            case drift

            public var summary: String {
                switch self {
                case .lasting: "a lasting result that one copy never gives"
                case .transient: "a response differs from one copy, and leaves no lasting effect"
                case .rejection: "a call gets an error and leaves no effect"
                case .drift: "a result changes while only time passes"
                }
            }
        }

        /// One DynamoDB request; of a batch or a transaction, the first item.
        public struct Request: ReportPart {
            public var operation = "", region = ""
            public var table, index, key, error: String?
            public var isWrite = false
            /// The update expressions of a write.
            @OmitIfNil public var update: String?
            /// Nil for a read, or if it is unknown.
            @OmitIfNil public var hasCondition: Bool?

            public init() {}

            public var text: String {
                ([self.operation, self.table, self.index, self.key].compactMap { $0 } + [
                    "in", self.region,
                ]).joined(separator: " ")
                    + (self.error.map { ": " + $0 } ?? "")
            }
        }

        public struct Call: ReportPart {
            public var customer = "", region = "", request = ""
            public var status: Int?
            /// The start of the response's body.
            public var body = ""
            public var isResponseLost = false
            /// Whether this is a read after convergence.
            public var isFinal = false
            /// The value that differs, if the status does not.
            public var difference: String?
            /// The status or the value on one copy; nil if it is the same.
            public var oneCopy: String?
            public var requests: [Request] = []

            public init() {}

            public var statusText: String {
                (self.status.map { "\($0)" } ?? "no response")
                    + (self.isResponseLost ? " (lost)" : "")
            }

            /// Such as `201`, or `200, $.total is +1`.
            public var result: String {
                self.statusText + (self.difference.map { ", " + $0 } ?? "")
            }

            /// The call and its result, beside that of one copy.
            public var text: String {
                "\(self.isFinal ? "at the end, " : "")\(self.customer) in \(self.region): "
                    + "\(self.request): \(self.result)"
                    + (self.oneCopy.map { "; on one copy: " + $0 } ?? "")
            }
        }

        /// One event of the space-time diagram, as `space-time.js` draws it.
        public struct Event: ReportPart {
            public enum Kind: String, ReportEnum { case write, read, deliver }

            public var kind = Kind.read
            public var region = 0
            public var id = "", label = ""
            public var winner, loser: String?

            public init() {}
        }

        /// The shortest trial that shows the finding, and all trials that do.
        public var trial = "", title = ""
        public var trials: [String] = []
        public var `class` = Class.lasting
        public var anomaly = ""
        public var calls: [Call] = []
        public var observations: [String] = []
        public var fix = ""
        /// The command line that plays the trial again.
        public var command = ""
        public var events: [Event] = []

        public init() {}

        /// The anomaly and its class.
        public var headline: String { "\(self.anomaly): \(self.class.summary)" }

        public var otherTrials: [String] { self.trials.filter { $0 != self.trial } }

        /// The calls beside those of one copy, the observations, the fix and the command.
        public var lines: [String] {
            self.calls.map(\.text) + self.observations + ["Fix: " + self.fix, "$ " + self.command]
        }
    }

    /// Returns the finding that a trial belongs to.
    public func finding(of trial: Trial) -> Finding? {
        self.findings?.first { $0.trial == trial.finding }
    }
}
