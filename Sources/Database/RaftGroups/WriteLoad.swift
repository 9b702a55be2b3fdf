import GlobalReplication
import PartitionStore
public import Primitives

/// The measurements of a node's replicas from which its host decides to hold back client writes.
public struct WriteLoad: Sendable {
    /// The size above which a write counts as large.
    public static let smallWriteBytes = 4 << 10

    /// One partition's unacknowledged changes for one region.
    public struct Backlog: Sendable {
        public var partition: PartitionID
        public var region: RegionID
        public var bytes = 0
        /// The number of changes that the region has acknowledged.
        public var acknowledged: UInt64 = 0
        /// The age of the oldest batch in flight; nil if the stream is idle, paused or delayed.
        public var batchAge: Nanoseconds?

        public init(of partition: PartitionID, to region: RegionID) {
            (self.partition, self.region) = (partition, region)
        }
    }

    /// The latest heartbeat round trip to each live node of the region.
    public private(set) var roundTrips: [(node: NodeID, time: Nanoseconds)] = []
    public private(set) var backlogs: [Backlog] = []
    /// The highest mean item size among a table's local partitions, if that is large.
    public private(set) var largeItemBytes: [String: Int] = [:]

    public init(_ groups: RaftReplicaRegistry, liveness: PeerLiveness, now: Instant) {
        for peer in liveness.peers where !peer.isLost {
            self.roundTrips.append((peer.node, peer.roundTrips.last))
        }
        for case let group? in groups.partitions {
            let mean = Int(clamping: group.partition.sizeBytes / max(1, group.partition.itemCount))
            if mean > Self.smallWriteBytes, !group.isSealed {
                let table = group.subscribers.table
                self.largeItemBytes[table] = max(mean, self.largeItemBytes[table] ?? 0)
            }
            for reader in group.feed.regions where reader.backlog.backlogBytes > 0 {
                var backlog = Backlog(of: group.id, to: reader.region)
                backlog.bytes = Int(clamping: reader.backlog.backlogBytes)
                backlog.acknowledged = reader.backlog.acknowledged.changes
                if !reader.stream.isPaused, !reader.early.isActive, reader.stream.heldUntil == nil {
                    backlog.batchAge = reader.stream.oldestSentAt.map { now.since($0) }
                }
                self.backlogs.append(backlog)
            }
        }
    }
}
