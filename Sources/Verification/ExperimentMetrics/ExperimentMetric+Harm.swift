/// The meaning of a metric's value above zero.
public enum MetricHarm: Equatable, Sendable {
    /// Lost data, which is counted in units of `noun`.
    case loss(noun: String)
    /// Wrong data or a wrong effect, which a sentence without a final period describes.
    case damage(String)
    /// Time without full service, which every outage causes.
    case downtime(String)
    /// A part or another view of the harm that another metric measures.
    case aspect(of: ExperimentMetric)
}

extension ExperimentMetric {
    /// The harm that a value above zero shows; nil if a sound run can have any value.
    ///
    /// Reports derive their warnings from this switch, so it must have no default case.
    public var harm: MetricHarm? {
        switch self {
        case .lost: .loss(noun: "acknowledged write")
        case .discarded: .loss(noun: "version")
        case .overwritten: .aspect(of: .lost)

        case .missing: .damage("Data that the service had confirmed was missing at the end")
        case .dropped: .damage("Calls succeeded without their writes")
        case .wrongAnswers: .damage("Customers got wrong answers")
        case .staleReads: .damage("Reads returned old data, or lacked confirmed data")
        case .staleness, .staleAfterFailover: .aspect(of: .staleReads)
        case .staleStrongReads: .damage("Strongly consistent reads missed acknowledged writes")
        case .anomalies: .damage("The reads and writes of some items fit no single order")
        case .corruptItems: .damage("Items were still corrupt at the end")
        case .repeated: .damage("An outside service acted more than once for one key")
        case .deliveredTwice: .damage("Trigger functions processed changes more than once")
        case .discardedRecords: .damage("Triggers gave up on stream records")
        case .unhandledRecords: .damage("Stream records of a lost region reached no function")
        case .failedMessages: .damage("Messages failed every attempt of their function")
        case .deadLetters: .damage("Messages ended in a dead-letter queue")
        case .strandedMessages: .damage("Messages were stranded in a lost region")

        case .rto: .downtime("The service was down, and no expectation limits that")
        case .degraded: .downtime("Some requests failed, and no expectation limits that")
        case .availability, .unavailable, .errorWindow, .detection: .aspect(of: .rto)
        case .failover, .failoverDetection, .failoverDecision: .aspect(of: .rto)
        case .failoverRedirection, .failoverRecovery: .aspect(of: .rto)

        // These measure a risk. Its harm appears as lost writes or as stale reads.
        case .rpo, .late, .exposure, .conflicts, .partialVisibility, .spread: nil
        // The client receives the rejection, and the write has no effect.
        case .rejectedWrites: nil
        // Two tables can differ by design, as a restored table does from its source.
        case .differ: nil
        case .latency, .lag, .converged, .hits, .alarm: nil
        case .restore, .replicasReady, .tookEffect, .disassociation: nil
        }
    }
}
