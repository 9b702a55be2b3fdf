import Primitives

/// Generates wild seeds, which use the full range of sizes instead of only those that run quickly.
extension ScenarioGenerator {
    mutating func generateEdgeCaseCluster() -> ClusterPlan {
        let regions = self.randomElement(of: [1, 2, 2, 2, 3, 3, 4, 6, 10])
        let nodes = self.randomElement(of: regions > 4 ? [1, 1, 3] : [1, 2, 3, 3, 4, 5, 7])
        var plan = self.generateCluster(regions: regions, nodes: nodes)
        plan.replicationFactor = min(nodes, self.randomElement(of: [1, 2, 3, 3, 3, 4, 5, 7]))
        plan.partitionsPerTable = self.randomElement(of: [1, 2, 3, 4, 7, 16])
        if self.random.randomBool(1, outOf: 4) {
            let delay = self.randomLogUniformDuration(.milliseconds(10), .seconds(3))
            plan.replicationDelay = ReplicationDelay(
                delay: delay,
                jitter: self.random.next(below: delay)
            )
        }
        return plan
    }

    /// Gives each region of every second cluster its own size, even below the replication factor.
    mutating func varyRegionSizes(in plan: inout ClusterPlan) {
        guard self.random.randomBool(1, outOf: 2) else { return }
        let sizes = plan.regions.count > 4 ? [1, 1, 2, 3] : [1, 1, 2, 2, 3, 4, 5]
        for rank in plan.regions.indices {
            plan.regions[rank].nodes = self.randomElement(of: sizes)
        }
        plan.replicationFactor = self.randomElement(of: [2, 3, 3, 3, 5])
        plan.spreadsNewTables = true
        plan.clocks = Array(repeating: ClusterPlan.ClockSetting(), count: plan.nodeCount)
        self.randomizeClocks(&plan)
    }

    /// Many requests, many keys or large items, and the faults that other seeds lack.
    mutating func addHeavyLoadAndRareFaults(to scenario: inout Scenario, overrides given: Overrides)
    {
        scenario.plan.minimizesWakeUps = true
        switch self.random.next(below: 4) {
        case 0:
            scenario.workload.rate = given.rate ?? self.randomLogUniformDuration(400, 1_000)
            scenario.workload.clientsPerRegion = 64
        case 1: scenario.workload.keys = Int(self.randomLogUniformDuration(100, 3_000))
        case 2 where given.rate == nil:
            // A few such items fill an entry, a batch or a page, and slow links would never catch
            // up. An item and its local index entry share one size limit.
            let largest: UInt64 = scenario.workload.table.hasLocalIndexes ? 190_000 : 390_000
            scenario.workload.padding = Int(self.randomLogUniformDuration(50_000, largest))
            scenario.workload.rate = self.randomLogUniformDuration(2, 12)
            scenario.plan.removeBandwidthLimits()
        default: break
        }
        guard given.faults == .swarm else { return }
        for kind in FaultKind.wild where self.random.randomBool(1, outOf: 2) {
            let faults = self.generateFaults([kind], for: scenario)
            // Thin out faults that affect all nodes, or they would leave no time for anything else.
            let every = kind == .ambush ? 1 : faults.count / 4 + 1
            scenario.faults += stride(from: 0, to: faults.count, by: every).map { faults[$0] }
        }
    }

    /// Pauses replication around half of the reboots, so that a backlog spans the reboot.
    mutating func pauseReplicationAtReboots(in scenario: inout Scenario, faults: FaultSelection) {
        if case .kinds(let kinds) = faults, !kinds.contains(.replication) { return }
        for reboot in scenario.faults where reboot.fault.kind == .reboot {
            guard let (from, to) = self.randomRegionPair(in: scenario.plan),
                self.random.randomBool(1, outOf: 2)
            else { continue }
            let before = min(
                reboot.at,
                self.randomLogUniformDuration(.milliseconds(500), .seconds(5))
            )
            scenario.faults.append(
                PlannedFault(
                    at: reboot.at - before,
                    lasts: before + reboot.lasts
                        + self.randomLogUniformDuration(.seconds(1), .seconds(3)),
                    fault: .pauseReplication(from: from, to: to)
                )
            )
        }
    }

    /// Returns up to a day, or in one case of three up to three days, to exceed one-day retention.
    mutating func randomOfflineDuration() -> Nanoseconds {
        let day = Nanoseconds.seconds(24 * 3_600)
        return self.random.randomBool(1, outOf: 3)
            ? self.randomLogUniformDuration(day, 3 * day)
            : self.randomLogUniformDuration(.seconds(1), day)
    }

    /// Returns an uptime between a second and ten weeks.
    mutating func randomUptime() -> Nanoseconds {
        self.randomLogUniformDuration(.seconds(1), .seconds(70 * 24 * 3_600))
    }
}

extension Scenario {
    /// Makes sleeps and reboots compatible with the rest of the scenario.
    mutating func adaptToSleepAndRebootFaults() {
        let reboots = self.faults.count { $0.fault.kind == .reboot }
        // A long initial uptime lets the monotonic clock jump far back.
        if reboots > 0 { self.plan.uptime = .seconds(7 * 24 * 3_600) }
        // Tellers retry with idempotency tokens, which are valid for only ten minutes.
        guard self.bank != nil else { return }
        for index in self.faults.indices {
            guard case .reboot(let away, let uptime) = self.faults[index].fault else { continue }
            let fitting = min(away, .seconds(240) / UInt64(reboots))
            self.faults[index].fault = .reboot(away: fitting, uptime: uptime)
        }
        if reboots > 0 { self.faults.removeAll { $0.fault.kind == .sleep } }
    }
}
