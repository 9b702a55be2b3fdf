import ExperimentMetrics

extension RunReport {
    /// The messages of one queue, topic, bus or schedule for one function in one region.
    public struct MessageSource: ReportPart {
        public var service = ""
        public var function = ""
        /// The source, such as `queue orders`.
        public var source = ""
        public var region = ""
        /// The number of times that a message was sent to the function, including retries.
        public var deliveries = 0
        public var processed = 0
        public var filtered = 0
        public var failed = 0
        /// These counts are nil if the emulator did not report them.
        public var deadLetters, stranded, pending: Int?
        /// The function's text, which is not escaped.
        public var lastError: String?

        public init() {}
    }
}

extension FailureCause {
    /// Names the source with the most messages that count toward a metric.
    static func explainMessages(_ metric: ExperimentMetric, in report: RunReport) -> FailureCause? {
        func count(_ source: RunReport.MessageSource) -> Int {
            let unprocessed = metric == .deadLetters ? source.deadLetters : source.stranded
            return metric == .failedMessages ? source.failed : unprocessed ?? 0
        }
        guard let worst = report.messages?.max(by: { count($0) < count($1) }), count(worst) > 0
        else { return nil }
        let function = "\(worst.service)/\(worst.function)"
        let messages = "\(count(worst)) of the messages from its \(worst.source)"
        guard metric != .strandedMessages else {
            return FailureCause(
                kind: .strandedMessages,
                subject: [function, worst.source],
                sentence: "\(function) had not finished \(messages) when \(worst.region) was lost"
            )
        }
        return FailureCause(
            kind: .failedMessages,
            subject: [function, worst.source],
            sentence: "\(function) in \(worst.region) failed every attempt at \(messages)"
                + (worst.lastError.map { ", last with \($0)" } ?? "")
        )
    }
}
