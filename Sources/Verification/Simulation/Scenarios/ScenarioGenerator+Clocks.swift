import Primitives

/// Generates time scales, with clock faults that exceed the shortened timeouts.
extension ScenarioGenerator {
    /// Adds a time scale to one seed in six, if the seed draws its own cluster and faults.
    static func addTimeScale(to scenario: inout Scenario, overrides given: Overrides) {
        var generator = ScenarioGenerator(seed: scenario.seed ^ 0xC10C_00B9)
        // A time scale would make denials permanent, which ends a run before its final checks.
        guard generator.random.randomBool(1, outOf: 6), given.plan == nil, given.faults == .swarm,
            !given.deniesReplication
        else { return }
        generator.scaleTimeAndSkewClocks(&scenario)
    }

    /// Applies ``StressPattern/clocks``, which uses every feature that depends on the time.
    mutating func biasTowardClockFaults(_ scenario: inout Scenario) {
        self.scaleTimeAndSkewClocks(&scenario)
        scenario.plan.isImmediate = self.random.randomBool(1, outOf: 2)
        scenario.workload.regions = Array(scenario.plan.regions.indices)
        // Only a region without clients may delete its replica and rejoin.
        scenario.faults.removeAll { $0.fault.kind == .rejoin }
        scenario.workload.keysHaveHomeRegions = false
        (scenario.workload.keys, scenario.workload.hotPercent) = (40, 0)
        scenario.workload.mix.delete += 40
        scenario.workload.mix.put += 40
        scenario.workload.table.timeToLive = .init(period: .seconds(1), percent: 20)
        scenario.workload.table.stream = .init(
            hasOldImages: true,
            shardAge: .seconds(2),
            keptFor: .seconds(5)
        )
    }

    /// Shortens a day to between one and four seconds, and skews regions by up to an hour.
    private mutating func scaleTimeAndSkewClocks(_ scenario: inout Scenario) {
        let factor = self.randomLogUniformDuration(21_600, 86_400)
        scenario.plan.time = TimeScale(factor: factor) ?? .real
        // The bank's balances add up only with hybrid timestamps.
        if self.random.randomBool(1, outOf: 2), scenario.bank == nil {
            scenario.plan.usesHybridClocks = false
        }
        self.addRecurringFaults(to: &scenario, shortest: .seconds(1), longest: .seconds(4)) {
            let skew = Int64($0.randomLogUniformDuration(.seconds(2), .seconds(3_600)))
            // Fast clocks are rarer, because their tombstones are too young to be collected.
            let isFast = $0.random.randomBool(1, outOf: 3)
            return .regionClock(region: $0.randomRegion(in: $1), by: isFast ? skew : -skew)
        }
        // A pause in one direction makes the regions collect a tombstone at different times. Most
        // seeds have none, because it also delays collection.
        guard self.random.randomBool(1, outOf: 3) else { return }
        self.addRecurringFaults(to: &scenario, shortest: .seconds(2), longest: .seconds(6)) {
            $0.randomRegionPair(in: $1).map { .pauseReplication(from: $0.0, to: $0.1) }
        }
    }
}
