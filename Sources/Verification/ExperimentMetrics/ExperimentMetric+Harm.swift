/// The meaning of a metric's value above zero.
public enum MetricHarm: Equatable, Sendable {
    /// Lost data, which is counted in units of `noun`.
    case loss(noun: String)
    /// Wrong data, a wrong effect, or work that was never done.
    case damage
    /// An event whose effect Atoll cannot observe, with the reason why it may be damage.
    case possibleDamage(String)
    /// Reads of old data, which eventual consistency allows; a sentence without a final period.
    case oldData(String)
    /// Time without full service, which every outage causes.
    case downtime(String)
    /// A part or another view of the harm that another metric measures.
    case aspect(of: ExperimentMetric)
}

extension ExperimentMetric {
    /// The harm that a value above zero shows; nil if a sound run can have any value.
    ///
    /// Implied limits and warnings follow from this switch, so it must have no default case.
    public var harm: MetricHarm? {
        switch self {
        case .lost: .loss(noun: "acknowledged write")
        case .discarded: .loss(noun: "version")
        case .overwritten: .aspect(of: .lost)

        case .missing, .dropped, .wrongAnswers, .repeated, .corruptItems: .damage
        case .discardedRecords, .unhandledRecords: .damage
        case .failedMessages, .deadLetters, .strandedMessages: .damage
        case .deliveredTwice: .possibleDamage("a function that is not idempotent acted twice")
        case .unprovided: .possibleDamage("the application needed something that nothing provides")

        case .staleReads: .oldData("Reads returned old data, or lacked confirmed data")
        case .staleness, .staleAfterFailover: .aspect(of: .staleReads)
        case .staleStrongReads: .oldData("Strongly consistent reads missed acknowledged writes")
        case .anomalies: .oldData("The reads and writes of some items fit no single order")

        case .rto: .downtime("The service was down, and no expectation limits that")
        case .degraded: .downtime("Some requests failed, and no expectation limits that")
        case .availability, .unavailable, .errorWindow, .detection: .aspect(of: .rto)
        case .failover, .failoverDetection, .failoverDecision: .aspect(of: .rto)
        case .failoverRedirection, .failoverRecovery, .goodput, .recovered: .aspect(of: .rto)

        // These measure a risk. Its harm appears as lost writes or as stale reads.
        case .rpo, .late, .exposure, .conflicts, .partialVisibility, .spread: nil
        // The client receives the rejection, and the write has no effect.
        case .rejectedWrites: nil
        // Two tables can differ by design, as a restored table does from its source.
        case .differ: nil
        case .latency, .lag, .converged, .hits, .alarm, .attempts: nil
        case .restore, .replicasReady, .tookEffect, .disassociation: nil
        }
    }

    /// The metrics that have a limit in every run.
    ///
    /// The first failed check gives a run its cause, so those that customers see come first.
    public static let implied: [ExperimentMetric] =
        Self.allCases.filter { metric in
            switch metric.harm {
            case .damage, .possibleDamage: true
            case .loss, .oldData, .downtime, .aspect, nil: false
            }
        } + [.lost, .rto]

    /// Whether an expectation on this metric takes the place of another metric's implied limit.
    public func covers(_ other: ExperimentMetric) -> Bool {
        switch other {
        case .lost: [.lost, .discarded, .rpo].contains(self)
        case .rto: [.rto, .availability, .unavailable, .errorWindow, .failover].contains(self)
        default: self == other
        }
    }
}
