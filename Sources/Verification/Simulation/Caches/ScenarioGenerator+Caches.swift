import Primitives

extension ScenarioGenerator {
    /// Adds caches only on request, so that other seeds are unaffected.
    static func addCaches(to scenario: inout Scenario, overrides given: Overrides) {
        var swarm = ScenarioGenerator(seed: scenario.seed ^ 0xDA8_CAC4E)
        var breaks = swarm.random.randomBool(3, outOf: 4) && given.faults == .swarm
        if case .kinds(let kinds) = given.faults { breaks = kinds.contains(.cache) }
        guard given.caches || breaks && given.faults != .swarm else { return }
        let plan = swarm.generateCachePlan(scenario.workload)
        scenario.caches = plan
        // Only eventually consistent reads can be hits.
        if given.readPercent == nil {
            scenario.workload.mix.eventualGet += scenario.workload.mix.total
        }
        if breaks {
            scenario.faults += swarm.generateCacheFaults(plan, duration: scenario.duration)
        }
    }

    private mutating func generateCachePlan(_ load: WorkloadPlan) -> CachePlan {
        let regions = load.regions
        var cluster = CachePlan.Cluster(region: regions[0])
        cluster.nodes = self.randomElement(of: [1, 2, 3, 3, 3, 5])
        cluster.itemLifetime = self.randomTTL()
        cluster.pageLifetime = self.randomTTL()
        // An unused page TTL would only widen the staleness bound.
        if !load.multiItem.isOn { cluster.pageLifetime = 0 }
        if self.random.randomBool(1, outOf: 3) {
            cluster.bytesMax = Int(self.randomLogUniformDuration(1_000, 64_000))
        }
        var plan = CachePlan(clusters: [cluster])
        for region in regions.dropFirst() where self.random.randomBool(3, outOf: 4) {
            cluster.region = region
            plan.clusters.append(cluster)
        }
        plan.bypassPercent = self.randomElement(of: [0, 0, 5, 40])
        // Responses overtake each other only if latency is high relative to the request interval.
        plan.latencyMax = .microseconds(self.randomElement(of: [200, 5_000, 50_000, 200_000]))
        return plan
    }

    private mutating func randomTTL() -> Nanoseconds {
        self.random.randomBool(1, outOf: 6)
            ? 0 : self.randomLogUniformDuration(.milliseconds(20), .seconds(10))
    }

    private mutating func generateCacheFaults(_ plan: CachePlan, duration: Nanoseconds)
        -> [PlannedFault]
    {
        let gap = self.randomLogUniformDuration(.milliseconds(100), .seconds(3))
        var planned: [PlannedFault] = []
        var at = self.random.next(below: min(gap, duration / 2 + 1))
        while at < duration, planned.count < 2_000 {
            let cluster = self.randomElement(of: plan.clusters)
            let nodes = UInt64(cluster.nodes)
            // The first is the primary, unless something has happened to it.
            let node = self.randomElement(of: [0, self.random.next(below: nodes)])
            let other = Int((node + 1 + self.random.next(below: max(1, nodes - 1))) % nodes)
            let delay = self.randomLogUniformDuration(.milliseconds(1), .seconds(1))
            let choices: [CacheNodeFault] = [
                .crash, .freeze, .slow(delay), .stall(to: other), .cut(to: other), .cut(to: other),
            ]
            let cacheFault = self.randomElement(of: nodes > 1 ? choices : Array(choices[..<3]))
            // Some faults outlast the failure detector's timeout.
            let lasts = self.randomLogUniformDuration(.milliseconds(20), .seconds(6))
            let fault = Fault.cache(region: cluster.region, place: Int(node), cacheFault)
            planned.append(PlannedFault(at: at, lasts: lasts, fault: fault))
            at += 1 + self.random.next(below: 2 * gap)
        }
        return planned
    }
}
