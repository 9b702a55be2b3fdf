import NodeCore
import Primitives

extension Swarm {
    /// Only where it is asked for: all other seeds run as they did before there were denials.
    static func addDenials(_ scenario: inout Scenario, _ given: Given) {
        let regions = scenario.plan.regions.indices
        guard given.denies, regions.count > 1 else { return }
        // Days may pass in them, and the permission is to come back in time.
        scenario.faults.removeAll { [.sleep, .reboot].contains($0.fault.kind) }
        var swarm = Swarm(seed: scenario.seed ^ 0xDE_41A1)
        let gap = swarm.spread(.milliseconds(500), .seconds(10))
        var at = swarm.random.below(min(gap, scenario.duration / 2 + 1))
        for _ in 0..<200 where at < scenario.duration {
            let region = swarm.one(of: Array(regions))
            // Some end before a catalog has noted them.
            let lasts = swarm.spread(.milliseconds(100), .seconds(10))
            scenario.faults += Fault.denial(of: region, among: regions).map {
                PlannedFault(at: at, lasts: lasts, fault: $0)
            }
            at += 1 + swarm.random.below(2 * gap)
        }
    }
}

extension Fault {
    /// All that `deny-replication` does.
    public static func denial(of region: Int, among regions: Range<Int>) -> [Fault] {
        let others = regions.filter { $0 != region }
        return others.map { .pauseReplication(from: region, to: $0) }
            + others.map { .pauseReplication(from: $0, to: region) } + [.deny(region: region)]
    }
}

extension Scenario {
    var denies: Bool { self.faults.contains { if case .deny = $0.fault { true } else { false } } }
}

extension World {
    /// Whether a replica that was denied has left the clients' table: then regions never agree.
    ///
    /// None has before its time can be up: who is missing then is for the checks to find.
    var hasLostReplica: Bool {
        guard self.now.since(Self.start) >= self.plan.time.span(of: .denial) else { return false }
        return self.machines.contains { machine in
            let tables = machine.process?.loop.node.status(now: self.uptime).tables ?? []
            return tables.contains {
                $0.name == RequestForms.table && $0.replicas.count < self.plan.regions.count
            }
        }
    }
}
