import ClusterProcesses
import CommandKit
import EventLoop
import FaultModel
import Faults
import Primitives

/// Starts joining nodes, and restarts them if they exit.
///
/// Other nodes stay down for the user to observe, but a dead joining node would block the change.
@MainLoop final class JoiningNodeManager {
    private let faults: FaultController
    private var processes: ClusterProcessManager { self.faults.processes }
    private var cluster: ClusterContext { self.faults.cluster }
    /// The number of starts, by node ID.
    private var starts: [Int: Int] = [:]
    private var silentSince: [Int: UInt64] = [:]

    private static let startsMax = 4
    /// How long a joining node may be unreachable, because of a fault or a hang.
    static let timeout: Nanoseconds = .seconds(30)

    init(of faults: FaultController) { self.faults = faults }

    /// Keeps a joining node running.
    ///
    /// - Returns: the reason to abandon the node, or nil to keep waiting.
    func superviseJoiningNode(_ node: NodeProcess, isReachable: Bool) async -> String? {
        let now = self.cluster.loop.now
        self.silentSince[node.index] = isReachable ? nil : self.silentSince[node.index] ?? now
        if let since = self.silentSince[node.index], now - since > Self.timeout {
            return "it was unreachable for \(DisplayFormat.duration(Self.timeout))"
        }
        guard node.pid == nil, self.processes.plan.processEffect(of: node.index) != .killed else {
            return nil
        }
        guard !node.hasCorruptData, self.starts[node.index, default: 0] < Self.startsMax else {
            return "it keeps exiting: \(self.processes.exitDescription(of: node))"
        }
        await self.cluster.changeLock.lock()
        defer { self.cluster.changeLock.unlock() }
        guard node.pid == nil, self.processes.plan.processEffect(of: node.index) != .killed else {
            return nil
        }
        self.starts[node.index, default: 0] += 1
        // The next pass detects a failed start.
        try? await self.faults.starter.restartNodes([node.index], untilReady: false)
        self.silentSince[node.index] = nil
        return nil
    }
}
