import Checkers
import History

/// The recovery point and recovery time that a run achieved.
///
/// AWS defines RPO as the maximum acceptable time since the last data recovery point, and RTO as
/// the maximum acceptable delay between the interruption of service and its restoration. An
/// expectation states the objective; these are the measured values that it is compared with.
extension Measures {
    /// The age, or the number, of the acknowledged writes that only the failed region had.
    ///
    /// An MRSC write is durable in a second region before it is acknowledged, even if no other
    /// replica has applied it yet, so it counts only if it was in fact lost.
    func recoveryPoint(_ subject: Subject) -> Reading {
        let lost = Set(self.lost.map(\.write))
        return self.late(subject) { journey in
            let operation = self.file.operation(journey.row)
            return !self.file.isStrong(Int(operation.key.number))
                || operation.write.map(lost.contains) == true
        }
    }

    /// The longest interruption of service; a lower bound if service has not recovered.
    func recoveryTime(_ subject: Subject) -> Reading {
        guard !self.outages.isEmpty else { return .unknown("no fault was injected") }
        let longest = self.interruptions(subject).map(\.length).max() ?? 0
        let total = Subject(.unavailable, region: subject.region, isOverall: subject.region == nil)
        switch self.totalTime(total) {
        case .known: return .known(longest)
        case .atLeast(_, let why): return .atLeast(longest, why)
        case .unknown(let why): return .unknown(why)
        }
    }

    /// Interruptions that end after the first fault, in the subject's region or over all requests.
    func interruptions(_ subject: Subject) -> [Span] {
        let windows =
            subject.region == nil
            ? self.windows(.unavailable, in: nil) : self.regions(subject).flatMap(self.windows(in:))
        return windows.filter { $0.until > self.trouble.from }
    }
}
