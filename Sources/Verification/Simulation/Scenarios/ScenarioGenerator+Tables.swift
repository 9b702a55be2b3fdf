import Primitives

/// Generates the table's indexes, TTL and stream.
extension ScenarioGenerator {
    /// Adds indexes for two seeds in five, TTL for one in four, and a stream for one in three.
    mutating func generateTablePlan(_ given: TableFeatures, duration: Nanoseconds)
        -> SimulatedTableConfig
    {
        var plan = SimulatedTableConfig()
        guard given == .swarm || given == .full else { return plan }
        let hasIndexes = self.random.randomBool(2, outOf: 5) || given == .full
        let expires = self.random.randomBool(1, outOf: 4) || given == .full
        if hasIndexes { self.addRandomIndexes(duration: duration, to: &plan) }
        if expires {
            plan.timeToLive = .init(
                period: self.randomLogUniformDuration(200_000_000, 3_000_000_000),
                percent: self.randomElement(of: [10, 20, 40])
            )
        }
        if self.random.randomBool(1, outOf: 3) || given == .full {
            plan.stream = .init(
                hasOldImages: self.random.randomBool(2, outOf: 3),
                shardAge: self.randomLogUniformDuration(1_000_000_000, 20_000_000_000),
                keptFor: self.random.randomBool(1, outOf: 2)
                    ? nil : self.randomLogUniformDuration(2_000_000_000, 20_000_000_000)
            )
        }
        return plan
    }

    private mutating func addRandomIndexes(
        duration: Nanoseconds,
        to plan: inout SimulatedTableConfig
    ) {
        for kind in IndexKind.allCases where self.random.randomBool(1, outOf: 2) {
            plan.indexes.append(self.randomIndex(kind))
        }
        if plan.indexes.isEmpty { plan.indexes.append(self.randomIndex(.group)) }
        plan.hasSortKey = plan.hasLocalIndexes || self.random.randomBool(1, outOf: 2)
        if self.random.randomBool(3, outOf: 4) {
            plan.backfillRecords = self.randomLogUniformDuration(1, 16)
        }
        self.addIndexChanges(duration: duration, to: &plan)
    }

    private mutating func randomIndex(_ kind: IndexKind) -> SimulatedTableConfig.Index {
        SimulatedTableConfig.Index(
            kind,
            self.randomElement(of: SimulatedTableConfig.Projection.allCases)
        )
    }

    /// Schedules global indexes to be created, dropped and re-created under load.
    private mutating func addIndexChanges(
        duration: Nanoseconds,
        to plan: inout SimulatedTableConfig
    ) {
        for position in plan.indexes.indices where !plan.indexes[position].kind.isLocal {
            var at: Nanoseconds = 0
            if self.random.randomBool(1, outOf: 2) {
                at = self.random.next(below: duration * 3 / 4)
                plan.indexes[position].createdAt = at
            }
            guard self.random.randomBool(1, outOf: 3) else { continue }
            at += self.random.next(below: duration / 2)
            plan.indexes[position].droppedAt = at
            guard self.random.randomBool(1, outOf: 2) else { continue }
            var again = self.randomIndex(plan.indexes[position].kind)
            again.createdAt = at + self.random.next(below: duration / 4)
            plan.indexes.append(again)
        }
    }
}
