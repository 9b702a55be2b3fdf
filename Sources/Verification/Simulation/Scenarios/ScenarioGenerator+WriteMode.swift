import Primitives
import RaftGroups

extension Scenario {
    /// The batching threshold of real nodes.
    public static let defaultBatchingThreshold = RaftGroupLimits.batchingThreshold
    /// The thresholds that a scenario file or a flag may set.
    public static let batchingThresholds = 0...1_000_000
}

extension ScenarioGenerator {
    /// Draws immediate mode or a batching threshold, unless the cluster or the mode is given.
    ///
    /// Few simulated workloads reach the default threshold, so half of the seeds lower it. Zero
    /// batches at any rate, and the small values switch batching on and off during a run.
    static func chooseWriteMode(for scenario: inout Scenario, overrides given: Overrides) {
        if given.isImmediate { scenario.plan.isImmediate = true }
        if let threshold = given.batchingThreshold { return scenario.batchingThreshold = threshold }
        guard given.plan == nil, !given.isImmediate else { return }
        var random = SplitMix64(seed: scenario.seed ^ 0xBA7C_41E6)
        switch random.next(below: 6) {
        case 0: scenario.plan.isImmediate = true
        case 1, 2: scenario.batchingThreshold = 0
        case 3: scenario.batchingThreshold = random.pick(from: [1, 2, 4])
        default: break
        }
    }
}
