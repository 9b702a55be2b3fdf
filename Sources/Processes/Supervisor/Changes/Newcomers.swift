import ClusterProcesses
import CommandKit
import EventLoop
import FaultModel
import Faults
import Primitives

/// Starts the nodes that join, and starts them again when they end: unlike others, whose death may
/// be what somebody wants to see, they hold up a change.
@MainLoop final class Newcomers {
    private let faults: FaultController
    private var processes: Processes { self.faults.processes }
    private var cluster: ClusterContext { self.faults.cluster }
    /// By id.
    private var starts: [Int: Int] = [:]
    private var silentSince: [Int: UInt64] = [:]

    private static let startsMax = 4
    /// For so long a fault may keep one away, or it may hang.
    static let patience: Nanoseconds = .seconds(30)

    init(of faults: FaultController) { self.faults = faults }

    /// Sees to it that a node runs.
    ///
    /// - Returns: why it is given up; nil while there is hope.
    func keep(_ node: NodeProcess, isHeard: Bool) async -> String? {
        let now = self.cluster.loop.now
        self.silentSince[node.index] = isHeard ? nil : self.silentSince[node.index] ?? now
        if let since = self.silentSince[node.index], now - since > Self.patience {
            return "it was unreachable for \(Figures.duration(Self.patience))"
        }
        guard node.pid == nil, self.processes.plan.process(of: node.index) != .killed else {
            return nil
        }
        guard !node.isDamaged, self.starts[node.index, default: 0] < Self.startsMax else {
            return "it keeps exiting: \(self.processes.ending(of: node))"
        }
        await self.cluster.changeTurn.enter()
        defer { self.cluster.changeTurn.leave() }
        guard node.pid == nil, self.processes.plan.process(of: node.index) != .killed else {
            return nil
        }
        self.starts[node.index, default: 0] += 1
        // What went wrong shows in the next round.
        try? await self.faults.starter.startAgain([node.index], untilReady: false)
        self.silentSince[node.index] = nil
        return nil
    }
}
