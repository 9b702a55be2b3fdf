import NodeCore
import Primitives

/// Holds what voters take for committed against what regions have on record.
///
/// A region that answers too early loses a write only if two more faults follow in time, which few
/// seeds have. The answer itself shows at once.
struct QuorumWatch {
    /// Of each partition, by region: the last entry of the shared log that was ever on record.
    private var logs: [(keys: KeyRange, lasts: [UInt64])] = []

    /// A machine has ended a turn; returns what is wrong with it.
    mutating func turned(_ machine: Machine, _ world: World) -> String? {
        let region = Int(machine.region.rank)
        for log in machine.process?.loop.ask({ $0.sharedLogs(now: world.uptime) }) ?? [] {
            let place = self.logs.firstIndex { $0.keys == log.keys } ?? self.logs.count
            if place == self.logs.count {
                self.logs.append((log.keys, world.plan.regions.map { _ in 0 }))
            }
            self.logs[place].lasts[region] = max(self.logs[place].lasts[region], log.last)
            guard self.logs[place].lasts.count(where: { $0 >= log.commit }) < 2 else { continue }
            return "\(world.name(machine.index)): entry \(log.commit) of a shared log is "
                + "committed but not durable in two regions"
        }
        return nil
    }
}
