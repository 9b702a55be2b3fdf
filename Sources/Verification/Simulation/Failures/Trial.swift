public import Primitives

/// What a ``Shrinker`` needs to know of one run.
public struct Trial: Equatable, Sendable {
    /// The first thing that went wrong.
    public var failure: Failure?
    /// The part of the run in which it ended.
    public var phase = ""
    public var clientsBegan = Instant.zero
    public var operations: UInt64 = 0
    /// Operations that were drawn, those that were left out among them.
    public var drawn: UInt64 = 0

    public init(failure: Failure?) { self.failure = failure }

    public init(_ report: Report) {
        self.failure = report.failures.first
        self.phase = report.phase
        self.clientsBegan = report.clientsBegan
        self.operations = report.operations
        self.drawn = report.drawn
    }
}

/// Runs the smaller scenarios that a ``Shrinker`` thinks of.
public protocol TrialRunner {
    /// How many are worth thinking of at a time.
    var width: Int { get }
    /// Nobody wants more runs; one under way may be given up.
    var isStopped: Bool { get }

    /// Runs scenarios until it is known which is the first, in their order, to end as wanted.
    ///
    /// - Returns: its place and what came of it; nil when there is none, or when stopped.
    mutating func first(
        of scenarios: [Scenario],
        _ options: SimulationOptions,
        where isWanted: (Trial) -> Bool
    ) -> (place: Int, trial: Trial)?
}
