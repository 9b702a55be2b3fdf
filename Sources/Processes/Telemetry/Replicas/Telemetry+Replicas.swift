import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop

/// Follows the rebuilding of nodes whose disks were erased.
extension Telemetry {
    /// Polls the replicas; a node that is once seen fully in sync counts as rebuilt from then on.
    public func pollReplicaHealth() async -> ReplicaHealthReport {
        let polledAt = self.cluster.loop.now
        let report = await self.replicas.fetchReport()
        // Polls can overlap, so ignore one that a later poll has overtaken.
        for node in self.processes.nodes where node.polledAt <= polledAt {
            node.polledAt = polledAt
            let progress = report.rebuildProgress(of: node.name)
            // A process that has since exited may have reported a disk that is gone.
            guard node.pid != nil, node.startedAt < polledAt, let progress else {
                node.rebuildProgress = nil
                continue
            }
            if progress.isInSync { node.needsRebuild = false }
            node.rebuildProgress = node.rebuildWatermark.mergeProgress(progress)
        }
        return report
    }

    /// Polls in the background until these nodes are rebuilt, because no client may be polling.
    public func monitorRebuilds(of nodes: [Int]) async {
        var pause: UInt64 = 500
        while !self.cluster.isStopping,
            nodes.contains(where: {
                self.processes.nodes[$0].needsRebuild && !self.processes.nodes[$0].isGone
            })
        {
            await self.cluster.loop.sleep(milliseconds: pause)
            // Back off, because permanently lost data never finishes rebuilding.
            pause = min(2 * pause, 30_000)
            _ = await self.pollReplicaHealth()
        }
    }
}
