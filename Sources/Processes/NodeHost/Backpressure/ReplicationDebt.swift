public import Primitives
public import RaftGroups

/// Counts the replication backlog that has built up although its destination was healthy.
///
/// A region that is cut off, paused, slow or dead must not slow writers elsewhere, and neither must
/// the backlog that it leaves. A backlog's growth therefore counts only while the region
/// acknowledges batches about as fast as its link allows.
public struct ReplicationDebt {
    /// The backlog to one region that makes a debt of 1.
    public static let bytesMax = 32 << 20
    /// How much longer than the link's round trip a healthy region may take to acknowledge a batch.
    static let slack: Nanoseconds = .milliseconds(200)

    private struct StreamID: Hashable {
        var partition: PartitionID
        var region: RegionID
    }

    private struct StreamState {
        var backlog: WriteLoad.Backlog
        var acknowledgedAt: Instant?
        var countedBytes = 0
    }

    private var streams: [StreamID: StreamState] = [:]

    public init() {}

    /// Records a sample, and returns the highest debt to a region that is healthy now.
    ///
    /// `roundTrip` returns a region's normal round trip, or nil if a fault affects its link.
    public mutating func update(
        _ backlogs: [WriteLoad.Backlog],
        now: Instant,
        roundTrip: (RegionID) -> Nanoseconds?
    ) -> Double {
        let previous = exchange(&self.streams, with: [:])
        var totals: [RegionID: Int] = [:]
        for backlog in backlogs {
            let id = StreamID(partition: backlog.partition, region: backlog.region)
            var state = previous[id] ?? StreamState(backlog: backlog)
            if backlog.acknowledged > state.backlog.acknowledged { state.acknowledgedAt = now }
            var isHealthy = false
            if let age = backlog.batchAge, let acknowledgedAt = state.acknowledgedAt,
                let normal = roundTrip(backlog.region)
            {
                isHealthy = max(age, now.since(acknowledgedAt)) <= normal + Self.slack
            }
            let growth = backlog.bytes - state.backlog.bytes
            if isHealthy || growth < 0 { state.countedBytes = max(0, state.countedBytes + growth) }
            if isHealthy { totals[backlog.region, default: 0] += state.countedBytes }
            state.backlog = backlog
            self.streams[id] = state
        }
        return Double(totals.values.max() ?? 0) / Double(Self.bytesMax)
    }
}
