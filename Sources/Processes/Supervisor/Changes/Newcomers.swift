import CommandKit
import EventLoop
import Primitives

/// Starts the nodes that join, and starts them again when they end: unlike others, whose death may
/// be what somebody wants to see, they hold up a change.
@MainLoop final class Newcomers {
    private unowned let fleet: Supervisor
    /// By id.
    private var starts: [Int: Int] = [:]
    private var silentSince: [Int: UInt64] = [:]

    private static let startsMax = 4
    /// For so long a fault may keep one away, or it may hang.
    static let patience: Nanoseconds = .seconds(30)

    init(of fleet: Supervisor) { self.fleet = fleet }

    /// Sees to it that a node runs.
    ///
    /// - Returns: why it is given up; nil while there is hope.
    func keep(_ node: NodeProcess, isHeard: Bool) async -> String? {
        let now = self.fleet.loop.now
        self.silentSince[node.index] = isHeard ? nil : self.silentSince[node.index] ?? now
        if let since = self.silentSince[node.index], now - since > Self.patience {
            return "it was unreachable for \(Figures.duration(Self.patience))"
        }
        guard node.pid == nil, self.fleet.plan.process(of: node.index) != .killed else {
            return nil
        }
        guard !node.isDamaged, self.starts[node.index, default: 0] < Self.startsMax else {
            return "it keeps exiting: \(self.fleet.ending(of: node))"
        }
        await self.fleet.changeTurn.enter()
        defer { self.fleet.changeTurn.leave() }
        guard node.pid == nil, self.fleet.plan.process(of: node.index) != .killed else {
            return nil
        }
        self.starts[node.index, default: 0] += 1
        // What went wrong shows in the next round.
        try? await self.fleet.startAgain([node.index], untilReady: false)
        self.silentSince[node.index] = nil
        return nil
    }
}
