import Primitives

/// What is drawn for a strong table, which a seed has only when it is asked for.
extension Swarm {
    /// Most of what can go wrong lies between regions, and one node each is quickest to run.
    mutating func strongPlan() -> ClusterPlan {
        let nodes = self.one(of: [1, 3])
        var plan = self.plan(regions: StrongPlan.regionCount, nodes: nodes)
        plan.replicationFactor = nodes
        plan.partitionsPerTable = min(2, plan.partitionsPerTable)
        return plan
    }

    static func makeStrong(_ scenario: inout Scenario, _ given: Given) {
        guard given.isStrong else { return }
        var swarm = Swarm(seed: scenario.seed ^ 0x57_2026)
        var plan = StrongPlan(witness: swarm.one(of: [nil, nil, 1, 2]))
        let end = scenario.duration / 2 + swarm.random.below(scenario.duration / 2 + 1)
        // Raw clocks lose writes once the table is a plain one.
        if swarm.random.chance(1, outOf: 4), scenario.plan.isHybrid, given.faults == .swarm {
            plan.dissolvesAt = end
            if swarm.random.chance(1, outOf: 2) { plan.rival = plan.holders.last }
        }
        // Their judges expect the table in every region.
        if given.archives == true || given.caches { plan = StrongPlan() }
        if given.archives != true { scenario.backups = nil }
        if given.reshapes != true { scenario.reshaping = nil }
        scenario.strong = plan
        swarm.fit(&scenario.workload, to: plan)
        // Outside the leader's region a request takes two round trips.
        let way = scenario.plan.links.joined().map { $0.latency + $0.jitter }.max() ?? 0
        scenario.workload.timeout = max(scenario.workload.timeout, 5 * way)
        scenario.faults.removeAll { $0.fault.kind == .rejoin }
        if given.faults == .swarm, swarm.random.chance(3, outOf: 4) {
            scenario.faults += swarm.faults([.region, .regionCut, .regionCut], scenario)
        }
    }

    /// Leaves out what a strong table refuses, and lets regions meet on items.
    private mutating func fit(_ load: inout WorkloadPlan, to plan: StrongPlan) {
        load.regions = plan.holders
        load.hasHomes = self.random.chance(1, outOf: 5)
        load.table.timeToLive = nil
        load.table.indexes.removeAll(where: \.kind.isLocal)
        load.wide.transactPercent = 0
        // A page of a scan waits for one partition's log after the other.
        if load.wide.isOn { load.timeout = max(load.timeout, .seconds(3)) }
        guard let end = plan.dissolvesAt else { return }
        // Late, so that requests meet the end in every region.
        load.failovers = plan.holders.filter { !plan.askers.contains($0) }.map {
            WorkloadPlan.Failover(at: end + .seconds(2), from: $0, to: 0)
        }
    }
}
