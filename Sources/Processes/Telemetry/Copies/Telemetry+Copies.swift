import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop

/// Follows the rebuilding of nodes whose disks were erased.
extension Telemetry {
    /// Polls the replicas; a node that is once seen fully in sync counts as rebuilt from then on.
    public func lookAtCopies() async -> CopyReport {
        let askedAt = self.cluster.loop.now
        let report = await self.copies.look()
        // Polls can overlap, so ignore one that a later poll has overtaken.
        for node in self.processes.nodes where node.lookedAt <= askedAt {
            node.lookedAt = askedAt
            let filling = report.filling(of: node.name)
            // A process that has since exited may have reported a disk that is gone.
            guard node.pid != nil, node.startedAt < askedAt, let filling else {
                node.filling = nil
                continue
            }
            if filling.isWhole { node.lacksCopies = false }
            node.filling = node.refill.take(filling)
        }
        return report
    }

    /// Polls in the background until these nodes are rebuilt, because no client may be polling.
    public func watchRefills(of nodes: [Int]) async {
        var pause: UInt64 = 500
        while !self.cluster.isStopping,
            nodes.contains(where: {
                self.processes.nodes[$0].lacksCopies && !self.processes.nodes[$0].isGone
            })
        {
            await self.cluster.loop.sleep(milliseconds: pause)
            // Back off, because permanently lost data never finishes rebuilding.
            pause = min(2 * pause, 30_000)
            _ = await self.lookAtCopies()
        }
    }
}
