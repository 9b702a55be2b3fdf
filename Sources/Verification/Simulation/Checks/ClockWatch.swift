import NodeCore
import Primitives

/// Holds the stamps that nodes issue against the wall clocks that they have.
///
/// A wall stamp is what the node's clock shows, or some events more. A hybrid one may be ahead of
/// it, but never further ahead than the fastest clock there was, so that one wrong reading is
/// forgotten in time (Kulkarni et al. 2014, §3.2).
struct ClockWatch {
    /// By machine: the stamp that was looked at last.
    private var seen: [UInt64]
    /// The greatest time that any clock has shown.
    private var greatest: UInt64 = 0

    /// Where a clock stands, each stamp is a nanosecond later than the one before: no run has as
    /// many.
    private static let slack: Nanoseconds = .milliseconds(100)

    init(machines: Int) { self.seen = [UInt64](repeating: 0, count: machines) }

    /// A machine ends a turn; returns what is wrong with the last stamp that it issued.
    mutating func decided(_ machine: Machine, _ world: World) -> String? {
        guard let process = machine.process else { return nil }
        let shown = machine.clock.now(world.now).nanoseconds
        self.greatest = max(self.greatest, shown)
        let stamp = process.loop.node.stampTime
        guard stamp != self.seen[machine.index] else { return nil }
        self.seen[machine.index] = stamp
        // A process that has stamped nothing yet.
        guard stamp > 0 else { return nil }
        let limit = world.plan.isHybrid ? self.greatest : shown
        guard stamp > limit + Self.slack else { return nil }
        return "\(world.name(machine.index)) issues timestamps ahead of every clock: by "
            + "\((stamp - limit) / 1_000_000) ms"
    }
}
