public import JSON

/// The result of comparing a run or a set with an earlier one.
///
/// Only a regression fails.
public struct BaselineResult: ReportPart {
    public struct Row: ReportPart {
        public var name = ""
        public var verdict = RunVerdict.inconclusive
        public var changes: [RowChange] = []
        /// The verdict and the metrics of each side, for output only.
        public var before = JSONValue.null, after = JSONValue.null
        /// The reason why the later runs did not pass by themselves; nil if they did.
        public var failure: String?
        /// The command line that repeats the later run, if it belongs to a set.
        public var command = ""

        public init() {}

        /// The changes that exclude a pass.
        public var regressions: [RowChange] {
            self.changes.filter { $0.kind == .regression || $0.kind == .unknown }
        }
    }

    public var verdict = RunVerdict.inconclusive
    public var reason = ""
    public var rows: [Row] = []
    public var notes: [String] = []
    /// The earlier results, as the user named them.
    public var source = ""
    /// Whether two single runs were compared, so that the only row needs no name.
    public var isSingleRun = false

    public init() {}

    public var headline: String { "compared with \(self.source): \(self.reason)" }
}

/// One difference between the earlier and the later runs of a row.
public struct RowChange: Codable, Equatable, Sendable {
    public enum Kind: String, CaseIterable, ReportEnum {
        case regression
        /// The evidence cannot exclude a regression.
        case unknown
        /// Measurably worse, but within the tolerance.
        case worse
        case better
        case note
    }

    public let kind: Kind
    /// `row`, `verdict`, a metric's name or an expectation.
    public let subject: String
    public let text: String

    public init(kind: Kind, subject: String, text: String) {
        self.kind = kind
        self.subject = subject
        self.text = text
    }
}
