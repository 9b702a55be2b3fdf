import GlobalReplication
import Primitives

/// Determines when no write older than a given time can still arrive.
///
/// Age is not enough, because a network partition, a pause or a stopped cluster can delay writes
/// indefinitely. A write that arrived after its tombstone was collected would permanently resurrect
/// the item in this region only. So once another region has this partition's changes, the leader
/// queries that region's change count. After that many changes have arrived, all further ones were
/// written later, and ``TimeScale/timestampLagMax`` ensures that their timestamps are later too.
struct TombstonePurgeBarrier {
    private struct Response {
        var region: RegionID
        var joined: HybridTimestamp
        var partition: PartitionID
        var keys: KeyRange
        var changes: UInt64
    }

    /// Tombstones older than this can be collected once the horizon is reached.
    let time: UInt64
    /// The local change count when the horizon was set.
    let changes: UInt64
    /// The query's ID; responses to earlier queries predate the horizon and are ignored.
    let query: UInt64
    /// The time at which the outstanding regions are queried again.
    var nextQueryAt = Instant.zero
    private var responses: [Response] = []

    init(time: UInt64, changes: UInt64, query: UInt64) {
        self.time = time
        self.changes = changes
        self.query = query
    }

    func canRequestChangeCount(_ reader: RegionReplicator) -> Bool {
        reader.backfill == nil && reader.stream.acknowledged.totals.changes >= self.changes
    }

    /// Records a remote partition's change count, keeping the smallest one reported.
    ///
    /// A larger count includes later writes, or writes that were lost with their leader.
    mutating func recordResponse(
        to query: UInt64,
        from reader: RegionReplicator,
        partition: PartitionID,
        keys: KeyRange,
        changes: UInt64
    ) {
        guard query == self.query else { return }
        let former = self.receivedResponses(from: reader).first { $0.partition == partition }
        self.responses.removeAll { $0.region == reader.region && $0.keys.overlaps(keys) }
        self.responses.append(
            Response(
                region: reader.region,
                joined: reader.joined,
                partition: partition,
                keys: keys,
                changes: min(changes, former?.changes ?? .max)
            )
        )
    }

    /// Returns whether all of a region's earlier writes to `range` have arrived.
    func hasReceivedAllWrites(
        from reader: RegionReplicator,
        in range: KeyRange,
        cursors inbound: InboundReplicationCursors
    ) -> Bool {
        let complete = self.receivedResponses(from: reader).filter {
            inbound.lastReceivedOrdinal(source: $0.region, epoch: $0.partition.number) >= $0.changes
        }
        return self.canRequestChangeCount(reader)
            && KeyRangeWatermarks(covering: complete.map(\.keys)).covers(range)
    }

    private func receivedResponses(from reader: RegionReplicator) -> [Response] {
        self.responses.filter { reader.replicatesToRegion($0.region, joined: $0.joined) }
    }
}
