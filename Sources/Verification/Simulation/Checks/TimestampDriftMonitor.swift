import NodeCore
import Primitives

/// Checks the timestamps that nodes issue against their wall clocks.
///
/// A wall-clock timestamp is the node's clock plus a few events. A hybrid timestamp may be further
/// ahead, but never ahead of the fastest clock so far, so one bad reading eventually stops
/// mattering (Kulkarni et al. 2014, §3.2). No clock counts as further behind than
/// ``TimeScale/timestampLagMax``.
struct TimestampDriftMonitor {
    /// The last timestamp checked on each machine.
    private var seen: [UInt64]
    /// The greatest time that any clock has shown.
    private var greatest: UInt64 = 0

    /// The tolerance for a stopped clock, under which each timestamp adds a nanosecond.
    ///
    /// No run issues this many.
    private static let slack: Nanoseconds = .milliseconds(100)

    init(machines: Int) { self.seen = [UInt64](repeating: 0, count: machines) }

    /// Checks a machine's last timestamp at the end of a turn, and returns any violation.
    mutating func checkTimestampDrift(of machine: SimulatedMachine, in world: SimulatedCluster)
        -> String?
    {
        guard let process = machine.process else { return nil }
        let floor = world.exactTime - world.plan.time.timestampLagMax
        let shown = max(machine.clock.time(at: world.now).nanoseconds, floor)
        self.greatest = max(self.greatest, shown)
        let timestamp = process.loop.node.hybridClockTime
        guard timestamp != self.seen[machine.index] else { return nil }
        self.seen[machine.index] = timestamp
        // The process has issued no timestamp yet.
        guard timestamp > 0 else { return nil }
        let limit = world.plan.usesHybridClocks ? self.greatest : shown
        guard timestamp > limit + Self.slack else { return nil }
        return "\(world.nodeName(machine.index)) issues timestamps ahead of every clock: by "
            + "\((timestamp - limit) / 1_000_000) ms"
    }
}
