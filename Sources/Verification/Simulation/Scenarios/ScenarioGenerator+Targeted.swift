import Primitives
import RequestFaults

/// Draws request faults, pauses of keys, indexes and streams, and early deliveries.
extension ScenarioGenerator {
    /// Adds them only on request and from a generator of their own, so other seeds do not change.
    static func addTargetedFaults(_ scenario: inout Scenario, _ given: Overrides) {
        var kinds = given.isTargeted ? FaultKind.targeted : []
        if case .kinds(let named) = given.faults, !given.isTargeted {
            kinds = FaultKind.targeted.filter(named.contains)
        }
        var swarm = ScenarioGenerator(seed: scenario.seed ^ 0x7A26_E7ED)
        for kind in kinds {
            let gap = swarm.logUniform(.milliseconds(500), .seconds(4))
            var at = swarm.random.below(min(gap, scenario.duration / 2 + 1))
            for _ in 0..<400 where at < scenario.duration {
                let lasts = swarm.logUniform(.milliseconds(250), .seconds(4))
                scenario.faults += swarm.targetedFaults(kind, scenario).map { fault in
                    guard fault.isInstant else {
                        return PlannedFault(at: at, lasts: lasts, fault: fault)
                    }
                    return PlannedFault(at: at + swarm.random.below(lasts), lasts: 0, fault: fault)
                }
                at += 1 + swarm.random.below(2 * gap)
            }
        }
    }

    /// One pause, rules for most request effects, or a pause and the deliveries during it.
    private mutating func targetedFaults(_ kind: FaultKind, _ scenario: Scenario) -> [Fault] {
        let region = self.one(of: scenario.workload.regions)
        if kind == .request {
            let load = scenario.workload
            let effects = Self.effects(for: load).filter { _ in self.random.chance(2, outOf: 3) }
            return effects.map { .targeted(.request(self.requestFault($0, in: region, load))) }
        }
        guard kind == .deliver else {
            return self.pauseFault(kind, in: region, scenario).map { [$0] } ?? []
        }
        let kinds: [FaultKind] = [.replication, .keyPause, .indexPause, .streamPause]
        let pauses = kinds.compactMap { self.pauseFault($0, in: region, scenario) }
        guard !pauses.isEmpty else { return [] }
        var faults = [self.one(of: pauses)]
        for _ in 0...self.random.below(8) {
            let random = TargetedFault.DeliveryChoice.random(seed: self.random.next())
            let choice = self.one(of: [random, random, random, random, .next, .all])
            faults.append(.targeted(.deliver(choice, source: region, destination: nil)))
        }
        return faults
    }

    /// Returns nil if the scenario has nothing that the kind could affect.
    private mutating func pauseFault(_ kind: FaultKind, in region: Int, _ scenario: Scenario)
        -> Fault?
    {
        let load = scenario.workload
        switch kind {
        case .replication, .keyPause:
            let others = scenario.plan.regions.indices.filter { $0 != region }
            guard !others.isEmpty, scenario.strong == nil else { return nil }
            let to = self.one(of: others)
            guard kind == .keyPause else { return .pauseReplication(from: region, to: to) }
            return .targeted(.pauseKeys(self.keys(load), from: region, to: to))
        case .indexPause:
            let indexes: [IndexKind?] = load.table.indexes.map(\.kind).filter { !$0.isLocal }
            guard !indexes.isEmpty else { return nil }
            return .targeted(.pauseIndex(self.one(of: indexes + [nil]), region: region))
        case .streamPause:
            return load.table.stream == nil ? nil : .targeted(.pauseStream(region: region))
        default: preconditionFailure("not a pause")
        }
    }

    /// Up to eight keys, half of them among the hot ones.
    private mutating func keys(_ load: WorkloadPlan) -> [Int] {
        let keys = (0...self.random.below(8)).map { draw in
            self.random.number(below: draw % 2 == 0 ? max(1, load.keys / 10) : load.keys)
        }
        return Set(keys).sorted()
    }

    private static func effects(for load: WorkloadPlan) -> [RequestEffect] {
        var effects: [RequestEffect] = [
            .lostResponse, .lateWrite, .transactionConflict, .error, .throttle, .delay,
        ]
        if load.multiItem.isOn { effects += [.unprocessed, .shortPage] }
        if load.multiItem.isOn, !load.table.indexes.isEmpty { effects.append(.staleIndex) }
        return effects + [.staleRead] + (load.table.stream == nil ? [] : [.duplicateDelivery])
    }

    private mutating func requestFault(
        _ effect: RequestEffect,
        in region: Int,
        _ load: WorkloadPlan
    ) -> RequestFault {
        var fault = RequestFault(effect.rawValue)
        fault.region = region
        switch effect {
        case .lostResponse, .lateWrite, .error:
            fault.error = self.one(of: ["500", "reset", "timeout"])
        default: break
        }
        if effect == .delay || effect == .lateWrite {
            fault.latencyUs = self.logUniform(1_000, 2_000_000)
        }
        switch effect {
        // These fail no request, so they can hit many.
        case .staleRead, .staleIndex, .duplicateDelivery: return fault
        case .unprocessed, .shortPage:
            fault.sharePpm = 500_000
            return fault
        default: break
        }
        switch self.random.below(3) {
        case 0: (fault.nth, fault.times) = (1 + self.random.below(5), 1 + self.random.below(3))
        case 1: (fault.keys, fault.times) = (self.keys(load), 3)
        default: fault.sharePpm = self.one(of: [20_000, 100_000])
        }
        return fault
    }
}
