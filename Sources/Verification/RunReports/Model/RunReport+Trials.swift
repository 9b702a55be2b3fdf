extension RunReport {
    /// One trial of `--all-orders`.
    public struct Trial: ReportPart {
        public enum Kind: String, CaseIterable, ReportEnum {
            case plain, move, rivals, race, index, fail, retry, drift
        }

        public var name = "", title = ""
        public var kind = Kind.plain
        /// A trial whose race or failure did not happen is not applicable.
        public var result = RunVerdict.inconclusive
        public var reason: String?
        /// The trial of the finding that this one belongs to.
        public var finding: String?

        public init() {}

        public static func customerName(_ index: Int) -> String { index == 0 ? "A" : "B" }
    }

    /// A result that one copy never gives. The services' text in it is not escaped.
    public struct Finding: ReportPart {
        public enum Class: String, ReportEnum {
            /// A change, the final data or an outside effect differs, or a `fresh` read does.
            case lasting
            /// Only a read differs.
            case transient
            /// A call got an error and left no effect.
            case refusal
            /// The final reads of one copy changed while only time passed.
            case drift
        }

        /// One DynamoDB request; of a batch or a transaction, the first item.
        public struct Request: ReportPart {
            public var operation = "", region = ""
            public var table, index, key, error: String?
            public var isWrite = false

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

            /// Such as `201`, or `200, $.total is +1`.
            public var result: String {
                (self.status.map { "\($0)" } ?? "no response")
                    + (self.isResponseLost ? " (lost)" : "")
                    + (self.difference.map { ", " + $0 } ?? "")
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

        /// The calls beside those of one copy, the observations, the fix and the command.
        public var lines: [String] {
            self.calls.map { call in
                "\(call.isFinal ? "at the end, " : "")\(call.customer) in \(call.region): \(call.request): \(call.result)"
                    + (call.oneCopy.map { "; on one copy: " + $0 } ?? "")
            } + self.observations + ["Fix: " + self.fix, "$ " + self.command]
        }
    }
}
