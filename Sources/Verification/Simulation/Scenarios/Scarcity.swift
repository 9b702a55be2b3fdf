import NodeCore
import Primitives

extension Swarm {
    /// In one seed of five, unless it is asked for: too little for the clients' rate, or just so
    /// much that hot keys and other regions' changes have to wait.
    static func capacity(_ scenario: Scenario, _ given: Given) -> CapacityScale? {
        var swarm = Swarm(seed: scenario.seed ^ 0xCA9A_C177)
        let isDrawn = swarm.random.chance(1, outOf: 5) && given.faults == .swarm
        guard given.throttles ?? isDrawn else { return nil }
        // A new table on demand takes 4,000 writes a second: one is 250 millionths of that.
        let millionths = min(scenario.workload.rate, 10_000) * swarm.one(of: [60, 250, 1_000])
        let range = CapacityScale.millionthsRange
        return CapacityScale(
            millionths: min(max(UInt32(millionths), range.lowerBound), range.upperBound)
        )
    }
}

extension World {
    /// Switches capacity on or off, as `atoll cluster apply` does: also for nodes to come.
    func set(capacity: CapacityScale?) {
        self.adjust = { [adjust = self.adjust] in
            adjust(&$0)
            $0.capacity = capacity
        }
        for machine in self.machines {
            guard var settings = machine.process?.loop.node.settings else { continue }
            settings.capacity = capacity
            self.put(.settings(settings), to: machine)
        }
    }
}
