public import Primitives

/// The result of one run, reduced to what a ``ScenarioShrinker`` needs.
public struct ShrinkTrialResult: Equatable, Sendable {
    /// The first thing that went wrong.
    public var failure: SimulationFailure?
    /// The part of the run in which it ended.
    public var phase = ""
    public var clientsBegan = Instant.zero
    public var operations: UInt64 = 0
    /// The number of operations generated, including skipped ones.
    public var generatedCount: UInt64 = 0

    public init(failure: SimulationFailure?) { self.failure = failure }

    public init(_ report: SimulationReport) {
        self.failure = report.failures.first
        self.phase = report.phase
        self.clientsBegan = report.clientsBegan
        self.operations = report.operations
        self.generatedCount = report.generatedCount
    }
}

/// Runs the candidate scenarios of a ``ScenarioShrinker``.
public protocol ShrinkTrialRunner {
    /// The number of candidates worth generating per batch.
    var parallelism: Int { get }
    /// Whether shrinking was cancelled, so that a run in flight may be abandoned.
    var isStopped: Bool { get }

    /// Finds the first scenario, in the given order, whose result satisfies the predicate.
    ///
    /// - Returns: Its index and result, or nil if there is none or the runner was stopped.
    mutating func findFirstMatchingScenario(
        _ scenarios: [Scenario],
        options: SimulationOptions,
        where isWanted: (ShrinkTrialResult) -> Bool
    ) -> (place: Int, trial: ShrinkTrialResult)?
}
