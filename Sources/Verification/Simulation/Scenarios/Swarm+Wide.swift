import Primitives

/// Other requests than those for one item by its key.
extension Swarm {
    /// In one seed of three.
    mutating func statementPercent(_ requests: Requests) -> UInt64 {
        let isDrawn = self.random.chance(1, outOf: 3)
        let percent: UInt64 = self.one(of: [10, 50, 100])
        switch requests {
        case .single, .wide, .transactions: return 0
        case .swarm: return isDrawn ? percent : 0
        case .statements: return percent
        }
    }

    /// In half of the seeds; the others ask for one item at a time.
    mutating func wide(_ given: Requests) -> WidePlan {
        var plan = WidePlan()
        let isOn = self.random.chance(1, outOf: 2) || given == .wide || given == .statements
        guard isOn, given != .single, given != .transactions else { return plan }
        plan.percent = self.one(of: [5, 20, 60])
        plan.batchMax = self.spread(2, 25)
        plan.limitMax = self.spread(1, 12)
        if self.random.chance(1, outOf: 2) { plan.pageRecords = self.spread(1, 64) }
        return plan
    }
}
