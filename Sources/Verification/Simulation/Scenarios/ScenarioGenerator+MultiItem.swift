import Primitives

/// Generates the shares of PartiQL and multi-item requests.
extension ScenarioGenerator {
    /// Returns the percentage of PartiQL requests, which is nonzero for one seed in three.
    mutating func randomPartiQLPercent(_ requests: RequestKinds) -> UInt64 {
        let isDrawn = self.random.randomBool(1, outOf: 3)
        let percent: UInt64 = self.randomElement(of: [10, 50, 100])
        switch requests {
        case .single, .wide, .transactions: return 0
        case .swarm: return isDrawn ? percent : 0
        case .statements: return percent
        }
    }

    /// Enables multi-item requests for half of the seeds.
    mutating func generateMultiItemPlan(_ given: RequestKinds) -> MultiItemWorkloadPlan {
        var plan = MultiItemWorkloadPlan()
        let isOn = self.random.randomBool(1, outOf: 2) || given == .wide || given == .statements
        guard isOn, given != .single, given != .transactions else { return plan }
        plan.percent = self.randomElement(of: [5, 20, 60])
        plan.batchMax = self.randomLogUniformDuration(2, 25)
        plan.limitMax = self.randomLogUniformDuration(1, 12)
        if self.random.randomBool(1, outOf: 2) {
            plan.pageRecords = self.randomLogUniformDuration(1, 64)
        }
        return plan
    }
}
