import Primitives

extension Swarm {
    /// Only where it is asked for: all other seeds run as they did before there were caches.
    static func addCaches(_ scenario: inout Scenario, _ given: Given) {
        var swarm = Swarm(seed: scenario.seed ^ 0xDA8_CAC4E)
        var breaks = swarm.random.chance(3, outOf: 4) && given.faults == .swarm
        if case .kinds(let kinds) = given.faults { breaks = kinds.contains(.cache) }
        guard given.caches || breaks && given.faults != .swarm else { return }
        let plan = swarm.caches(scenario.workload)
        scenario.caches = plan
        // Nothing else is a hit.
        if given.readPercent == nil {
            scenario.workload.mix.eventualGet += scenario.workload.mix.total
        }
        if breaks { scenario.faults += swarm.faults(plan, scenario.duration) }
    }

    private mutating func caches(_ load: WorkloadPlan) -> CachePlan {
        let regions = load.regions
        var cluster = CachePlan.Cluster(region: regions[0])
        cluster.nodes = self.one(of: [1, 2, 3, 3, 3, 5])
        cluster.itemLifetime = self.lifetime()
        cluster.pageLifetime = self.lifetime()
        // It would only widen the bound of staleness.
        if !load.wide.isOn { cluster.pageLifetime = 0 }
        if self.random.chance(1, outOf: 3) { cluster.bytesMax = Int(self.spread(1_000, 64_000)) }
        var plan = CachePlan(clusters: [cluster])
        for region in regions.dropFirst() where self.random.chance(3, outOf: 4) {
            cluster.region = region
            plan.clusters.append(cluster)
        }
        plan.aroundPercent = self.one(of: [0, 0, 5, 40])
        // Answers overtake each other only where ways are long beside the time between requests.
        plan.wayMax = .microseconds(self.one(of: [200, 5_000, 50_000, 200_000]))
        return plan
    }

    private mutating func lifetime() -> Nanoseconds {
        self.random.chance(1, outOf: 6) ? 0 : self.spread(.milliseconds(20), .seconds(10))
    }

    private mutating func faults(_ plan: CachePlan, _ duration: Nanoseconds) -> [PlannedFault] {
        let gap = self.spread(.milliseconds(100), .seconds(3))
        var planned: [PlannedFault] = []
        var at = self.random.below(min(gap, duration / 2 + 1))
        while at < duration, planned.count < 2_000 {
            let cluster = self.one(of: plan.clusters)
            let nodes = UInt64(cluster.nodes)
            // The first is the primary, unless something has happened to it.
            let place = self.one(of: [0, self.random.below(nodes)])
            let other = Int((place + 1 + self.random.below(max(1, nodes - 1))) % nodes)
            let delay = self.spread(.milliseconds(1), .seconds(1))
            let troubles: [CacheTrouble] = [
                .crash, .freeze, .slow(delay), .stall(to: other), .cut(to: other), .cut(to: other),
            ]
            let trouble = self.one(of: nodes > 1 ? troubles : Array(troubles[..<3]))
            // Some outlast the silence after which a node is taken for dead.
            let lasts = self.spread(.milliseconds(20), .seconds(6))
            let fault = Fault.cache(region: cluster.region, place: Int(place), trouble)
            planned.append(PlannedFault(at: at, lasts: lasts, fault: fault))
            at += 1 + self.random.below(2 * gap)
        }
        return planned
    }
}
