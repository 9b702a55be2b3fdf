/// The messages of one queue, topic, bus or schedule for one function in one region.
public struct MessageSourceOutcome: Sendable {
    public var service: String
    public var function: String
    /// The source, such as `queue orders`.
    public var source: String
    public var region: String
    public var isSchedule = false
    /// The number of times that a message was sent to the function, including retries.
    public var deliveries = 0
    public var processed = 0
    /// The messages that matched no filter.
    public var filtered = 0
    /// The messages that Lambda discarded after their retries, or that kept failing at the end.
    public var failed = 0
    /// The messages in the source's dead-letter queue at the end; nil if unknown.
    public var deadLetters: Int? = 0
    /// The other messages that were unfinished at the end; nil if unknown.
    public var remaining: Int?
    /// Whether the region never came back, so that the remaining messages are stranded.
    public var isLost = false
    public var lastError: String?
    /// The periods of the invocations that finished all their messages, and of the others.
    public var successfulInvocations: [HistoryInterval] = []
    public var failedInvocations: [HistoryInterval] = []

    public init(service: String, function: String, source: String, region: String) {
        (self.service, self.function) = (service, function)
        (self.source, self.region) = (source, region)
    }

    public var name: String {
        "\(self.service)/\(self.function)@\(self.region) (\(self.source))"
    }

    /// Returns this source's part of a metric of messages; nil if unknown.
    public func count(_ metric: ExperimentMetric) -> Int? {
        switch metric {
        case .failedMessages: self.failed
        case .deadLetters: self.deadLetters
        case .strandedMessages: self.isLost ? self.remaining : 0
        default: preconditionFailure("\(metric) counts no messages")
        }
    }
}

extension ExperimentMetric {
    public static let messageMetrics: [ExperimentMetric] = [
        .failedMessages, .deadLetters, .strandedMessages,
    ]
}

extension ExperimentRunMetadata {
    func countMessages(_ metric: ExperimentMetric) -> MetricReading {
        guard self.messages.contains(where: { $0.deliveries > 0 || $0.remaining != 0 }) else {
            return .unknown("no queue, topic, bus or schedule had a message for a function")
        }
        let count = UInt64(self.messages.reduce(0) { $0 + ($1.count(metric) ?? 0) })
        if let open = self.messages.first(where: { $0.count(metric) == nil }) {
            return .atLeast(count, "the emulator did not report the queue of \(open.name)")
        }
        guard metric != .strandedMessages, let backlog = self.messageBacklog else {
            return .known(count)
        }
        return .atLeast(count, backlog)
    }
}
