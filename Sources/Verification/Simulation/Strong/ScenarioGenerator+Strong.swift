import Primitives

/// Generates MRSC scenarios, only on request.
extension ScenarioGenerator {
    /// Returns three small regions, since most MRSC bugs are between regions and small ones run
    /// fastest.
    mutating func generateMRSCCluster() -> ClusterPlan {
        let nodes = self.randomElement(of: [1, 3])
        var plan = self.generateCluster(regions: MRSCTablePlan.regionCount, nodes: nodes)
        plan.replicationFactor = nodes
        plan.partitionsPerTable = min(2, plan.partitionsPerTable)
        return plan
    }

    static func convertToMRSC(_ scenario: inout Scenario, overrides given: Overrides) {
        guard given.isStrong else { return }
        var swarm = ScenarioGenerator(seed: scenario.seed ^ 0x57_2026)
        var plan = MRSCTablePlan(witness: swarm.randomElement(of: [nil, nil, 1, 2]))
        let end = scenario.duration / 2 + swarm.random.next(below: scenario.duration / 2 + 1)
        // Raw clocks lose writes once the table is a plain one.
        if swarm.random.randomBool(1, outOf: 4), scenario.plan.usesHybridClocks,
            given.faults == .swarm
        {
            plan.dissolvesAt = end
            if swarm.random.randomBool(1, outOf: 2) { plan.rival = plan.replicaRegions.last }
        }
        // The backup and cache checkers expect the table in every region.
        if given.archives == true || given.caches { plan = MRSCTablePlan() }
        if given.archives != true { scenario.backups = nil }
        if given.repartitions != true { scenario.repartitions = nil }
        scenario.strong = plan
        swarm.adaptWorkload(&scenario.workload, to: plan)
        // Outside the leader's region a request takes two round trips.
        let latency = scenario.plan.links.joined().map { $0.latency + $0.jitter }.max() ?? 0
        scenario.workload.timeout = max(scenario.workload.timeout, 5 * latency)
        scenario.faults.removeAll { $0.fault.kind == .rejoin }
        if given.faults == .swarm, swarm.random.randomBool(3, outOf: 4) {
            scenario.faults += swarm.generateFaults(
                [.region, .regionCut, .regionCut],
                for: scenario
            )
        }
    }

    /// Removes features that MRSC tables reject, and makes regions contend for items.
    private mutating func adaptWorkload(_ load: inout WorkloadPlan, to plan: MRSCTablePlan) {
        load.regions = plan.replicaRegions
        load.keysHaveHomeRegions = self.random.randomBool(1, outOf: 5)
        load.table.timeToLive = nil
        load.table.indexes.removeAll(where: \.kind.isLocal)
        load.multiItem.transactPercent = 0
        // A page of a scan waits for one partition's log after the other.
        if load.multiItem.isOn { load.timeout = max(load.timeout, .seconds(3)) }
        guard let end = plan.dissolvesAt else { return }
        // Fail over late, so that requests hit the removal in every region.
        load.failovers = plan.replicaRegions.filter { !plan.requestingRegions.contains($0) }.map {
            WorkloadPlan.Failover(at: end + .seconds(2), from: $0, to: 0)
        }
    }
}
