import NodeCore
import Primitives
import RaftGroups

/// Derives node settings from a scenario.
extension Scenario {
    func configureNodeSettings(_ settings: inout NodeSettings, options: SimulationOptions) {
        settings.bug = options.bug
        settings.splitLimits = self.repartitions?.limits
        settings.logRetained = self.logRetained
        settings.batchingThreshold = self.batchingThreshold
        // Short logs cause many snapshots, and small chunks let faults interrupt them.
        if self.logRetained < RaftGroupLimits.logRetained {
            settings.snapshotChunkBytes = self.snapshotChunkBytes
            // Partitions then also compete for the link to other regions.
            settings.shippedBytesMax = 16 << 10
        }
        // Make moves slow enough for faults to interrupt them.
        settings.moveBytesPerSecond = max(32 << 10, self.bytesWritten / 2)
        settings.recordsApplies = options.keepsHistory
        let table = self.workload.table
        settings.indexBackfillRecords = Int(clamping: table.backfillRecords)
        settings.pageRecords = Int(clamping: self.workload.multiItem.pageRecords)
        if let stream = table.stream { settings.shardLimits = stream.limits }
        if table.stream?.kinesisRejectsOneOf != nil { settings.hasKinesis = true }
        guard let timeToLive = table.timeToLive else { return }
        settings.expiryPeriod = timeToLive.period
        // A quarter of the seeds cover this setting.
        settings.expiresInAnyRegion = self.seed % 4 == 3
        settings.recordsSweeps = options.keepsHistory
    }

    /// An upper bound on the bytes written, including overhead.
    private var bytesWritten: Int {
        2 * Int(self.duration / .seconds(1) * self.workload.rate) * (200 + self.workload.padding)
    }

    /// A small chunk size that still lets a snapshot finish within the liveness timeout.
    ///
    /// Each chunk takes a round trip, and streams and ledgers may hold every write twice.
    private var snapshotChunkBytes: Int {
        let latency = self.plan.links.indices.map { self.plan.links[$0][$0].latency }.max() ?? 0
        let chunks = self.livenessTimeout / 3 / max(2 * latency, .milliseconds(1))
        return min(
            max(1_024, self.bytesWritten / Int(max(1, chunks))),
            NodeLimits.snapshotChunkBytes
        )
    }
}
