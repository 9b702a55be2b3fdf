import NodeCore
import Primitives

extension ScenarioGenerator {
    /// Limits capacity for one seed in five, unless overridden.
    ///
    /// The limit is below the clients' rate, or just low enough to throttle hot keys and
    /// replication.
    static func randomCapacityLimit(for scenario: Scenario, overrides given: Overrides)
        -> CapacityScaleFactor?
    {
        var swarm = ScenarioGenerator(seed: scenario.seed ^ 0xCA9A_C177)
        let isDrawn = swarm.random.randomBool(1, outOf: 5) && given.faults == .swarm
        guard given.throttles ?? isDrawn else { return nil }
        // A new table on demand takes 4,000 writes a second: one is 250 millionths of that.
        let millionths =
            min(scenario.workload.rate, 10_000) * swarm.randomElement(of: [60, 250, 1_000])
        let range = CapacityScaleFactor.millionthsRange
        return CapacityScaleFactor(
            millionths: min(max(UInt32(millionths), range.lowerBound), range.upperBound)
        )
    }
}

extension SimulatedCluster {
    /// Sets the capacity of current and future nodes, as `atoll cluster apply` does.
    func setCapacityScale(_ capacity: CapacityScaleFactor?) {
        self.adjustSettings = { [adjust = self.adjustSettings] in
            adjust(&$0)
            $0.capacity = capacity
        }
        for machine in self.machines {
            guard var settings = machine.process?.loop.node.settings else { continue }
            settings.capacity = capacity
            self.enqueue(.settings(settings), to: machine)
        }
    }
}
