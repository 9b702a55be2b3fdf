public import Topology

extension ExperimentPlan {
    /// Overrides the topology's settings with those that are chosen.
    public mutating func choose(_ choices: TopologyChoices) {
        self.topology = self.topology.applying(choices)
        self.choices.replication = choices.replication ?? self.choices.replication
        self.choices.capacity = choices.capacity ?? self.choices.capacity
    }
}
