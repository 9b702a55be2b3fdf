public import EventLoop
public import ExperimentMetrics
import JSON
public import Overload
import Primitives

extension GeneratedCustomers {
    /// Creates customers whose timers run on an event loop.
    public convenience init(
        _ policy: CustomerPolicy,
        regions: [String],
        rate: Int,
        on loop: EventLoop
    ) {
        self.init(policy, regions: regions, rate: rate, seed: loop.now) {
            loop.now
        } schedule: { delay, task in
            loop.startTimer(afterNanoseconds: delay, task)
        }
    }
}

extension GeneratedCustomers.AttemptResult {
    /// The errors after which an SDK backs off for longer.
    private static let throttlingErrors: Set = [
        "ThrottlingException", "ProvisionedThroughputExceededException", "RequestLimitExceeded",
    ]

    /// Classifies what a ``LoadClient`` returned after so many nanoseconds.
    public init(_ outcome: ClientAttempt.Outcome, response: ReceivedResponse?, after time: UInt64) {
        if outcome.isServed {
            self = .served
        } else if let response {
            let error = (try? JSONValue(parsing: Array(response.body)))?.errorName
            self = Self.throttlingErrors.contains(error ?? "") ? .throttled : .failed
        } else if outcome == .none {
            // The client's own timer can fire just before that of the customers.
            self = time + .milliseconds(10) < GeneratedCustomers.timeout ? .unreachable : .timedOut
        } else {
            self = .failed
        }
    }
}

extension ClientAttempt.Outcome {
    public init(_ result: GeneratedCustomers.AttemptResult) {
        switch result {
        case .served: self = .served
        case .throttled, .failed, .shed: self = .failed
        case .timedOut, .unreachable: self = .none
        }
    }
}
