import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop

/// Follows the rebuilding of nodes whose disks were erased.
extension Telemetry {
    /// How the copies stand; who is seen whole is refilled, whatever becomes of the groups later.
    public func lookAtCopies() async -> CopyReport {
        let askedAt = self.cluster.loop.now
        let report = await self.copies.look()
        // Several may look at once: what was overtaken tells of the past.
        for node in self.processes.nodes where node.lookedAt <= askedAt {
            node.lookedAt = askedAt
            let filling = report.filling(of: node.name)
            // A process that has ended since spoke of a disk that may be gone.
            guard node.pid != nil, node.startedAt < askedAt, let filling else {
                node.filling = nil
                continue
            }
            if filling.isWhole { node.lacksCopies = false }
            node.filling = node.refill.take(filling)
        }
        return report
    }

    /// Asks now and then, since perhaps nobody else does while these are refilled.
    public func watchRefills(of nodes: [Int]) async {
        var pause: UInt64 = 500
        while !self.cluster.isStopping,
            nodes.contains(where: {
                self.processes.nodes[$0].lacksCopies && !self.processes.nodes[$0].isGone
            })
        {
            await self.cluster.loop.sleep(milliseconds: pause)
            // What is lost for good is never whole.
            pause = min(2 * pause, 30_000)
            _ = await self.lookAtCopies()
        }
    }
}
