import NodeCore
import Primitives

/// Checks that every committed entry of a shared log is durable in two regions.
///
/// An early acknowledgement loses a write only after two more well-timed faults, which few seeds
/// have. This check detects the acknowledgement itself.
struct QuorumDurabilityMonitor {
    /// For each partition and region, the highest entry of the shared log that was ever durable.
    private var logs: [(keys: KeyRange, lasts: [UInt64])] = []

    /// Checks a machine whose turn is durable, and returns any violation.
    ///
    /// Call it before the turn's messages are sent. A node that cannot read its store still sends
    /// them, and then stops without finishing the turn.
    mutating func checkCommitsDurable(on machine: SimulatedMachine, in world: SimulatedCluster)
        -> String?
    {
        let region = Int(machine.region.rank)
        for log in machine.process?.loop.withNode({
            $0.inspector.sharedLogPositions(now: world.uptime)
        })
            ?? []
        {
            let index = self.logs.firstIndex { $0.keys == log.keys } ?? self.logs.count
            if index == self.logs.count {
                self.logs.append((log.keys, world.plan.regions.map { _ in 0 }))
            }
            self.logs[index].lasts[region] = max(self.logs[index].lasts[region], log.last)
            guard self.logs[index].lasts.count(where: { $0 >= log.commit }) < 2 else { continue }
            return "\(world.nodeName(machine.index)): entry \(log.commit) of a shared log is "
                + "committed but not durable in two regions"
        }
        return nil
    }
}
