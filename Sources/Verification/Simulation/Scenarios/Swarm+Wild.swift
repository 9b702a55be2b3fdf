import Primitives

/// What wild seeds draw: every size that a topology or a client may have, where other seeds keep to
/// those that are quick to run.
extension Swarm {
    mutating func wildPlan() -> ClusterPlan {
        let regions = self.one(of: [1, 2, 2, 2, 3, 3, 4, 6, 10])
        let nodes = self.one(of: regions > 4 ? [1, 1, 3] : [1, 2, 3, 3, 4, 5, 7])
        var plan = self.plan(regions: regions, nodes: nodes)
        plan.replicationFactor = min(nodes, self.one(of: [1, 2, 3, 3, 3, 4, 5, 7]))
        plan.partitionsPerTable = self.one(of: [1, 2, 3, 4, 7, 16])
        if self.random.chance(1, outOf: 4) {
            let delay = self.spread(.milliseconds(10), .seconds(3))
            plan.replicationDelay = ReplicationDelay(delay: delay, jitter: self.random.below(delay))
        }
        return plan
    }

    /// Many requests, many keys or large items, and the faults that other seeds lack.
    mutating func widen(_ scenario: inout Scenario, _ given: Given) {
        switch self.random.below(4) {
        case 0:
            scenario.workload.rate = given.rate ?? self.spread(400, 1_000)
            scenario.workload.clientsPerRegion = 64
        case 1: scenario.workload.keys = Int(self.spread(100, 3_000))
        case 2 where given.rate == nil:
            // So large that a few of them fill an entry, a batch or a page; thin lines would never
            // catch up.
            // An item and its entry in a local index count as one.
            let largest: UInt64 = scenario.workload.table.hasLocals ? 190_000 : 390_000
            scenario.workload.padding = Int(self.spread(50_000, largest))
            scenario.workload.rate = self.spread(2, 12)
            scenario.plan.liftBandwidths()
        default: break
        }
        guard given.faults == .swarm else { return }
        for kind in FaultKind.wild where self.random.chance(1, outOf: 2) {
            let faults = self.faults([kind], scenario)
            // Those that concern all nodes leave no time for anything else when they are many.
            let every = kind == .ambush ? 1 : faults.count / 4 + 1
            scenario.faults += stride(from: 0, to: faults.count, by: every).map { faults[$0] }
        }
    }

    /// Before half of the reboots changes pile up, and are still waiting for a while after it.
    mutating func holdChangesOverReboots(_ scenario: inout Scenario, _ faults: Faults) {
        if case .kinds(let kinds) = faults, !kinds.contains(.replication) { return }
        for reboot in scenario.faults where reboot.fault.kind == .reboot {
            guard let (from, to) = self.regionPair(scenario.plan), self.random.chance(1, outOf: 2)
            else { continue }
            let before = min(reboot.at, self.spread(.milliseconds(500), .seconds(5)))
            scenario.faults.append(
                PlannedFault(
                    at: reboot.at - before,
                    lasts: before + reboot.lasts + self.spread(.seconds(1), .seconds(3)),
                    fault: .pauseReplication(from: from, to: to)
                )
            )
        }
    }

    /// From a second to a day, or in one case of three a weekend: much is kept for a day.
    mutating func timeAway() -> Nanoseconds {
        let day = Nanoseconds.seconds(24 * 3_600)
        return self.random.chance(1, outOf: 3)
            ? self.spread(day, 3 * day) : self.spread(.seconds(1), day)
    }

    /// From a second to ten weeks.
    mutating func uptime() -> Nanoseconds { self.spread(.seconds(1), .seconds(70 * 24 * 3_600)) }
}

extension Scenario {
    /// Makes sleeps and reboots fit the rest.
    mutating func fitTimesAway() {
        let reboots = self.faults.count { $0.fault.kind == .reboot }
        // So that the monotonic clock can go back by much.
        if reboots > 0 { self.plan.uptime = .seconds(7 * 24 * 3_600) }
        // A teller repeats a token, which counts for ten minutes only.
        guard self.bank != nil else { return }
        for place in self.faults.indices {
            guard case .reboot(let away, let uptime) = self.faults[place].fault else { continue }
            let fitting = min(away, .seconds(240) / UInt64(reboots))
            self.faults[place].fault = .reboot(away: fitting, uptime: uptime)
        }
        if reboots > 0 { self.faults.removeAll { $0.fault.kind == .sleep } }
    }
}
