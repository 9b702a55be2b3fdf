import Catalog
import DynamoAPI
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// Executes DescribeStream by collecting the shards of each partition.
struct DescribeStreamCoordinator {
    private struct PartitionShards {
        var partition: PartitionID
        var state = SubrequestState.stalled
        var shards: [StreamShard] = []
        /// Whether the partition is not retired, and so has an open shard while the stream is
        /// enabled.
        var isOpen = false
    }

    let origin: OperationOrigin
    /// The response without its shards.
    private let details: StreamDetails
    private let isCurrent: Bool
    /// Shards up to this one are left out.
    private let after: ShardName?
    /// Restricts the response to the children of this shard.
    private let parent: ShardName?
    private let limit: Int
    private let deadline: Instant
    private var parts: [PartitionShards]
    private var hasTimedOut = false

    init(
        _ origin: OperationOrigin,
        _ details: StreamDetails,
        isCurrent: Bool,
        after: ShardName?,
        parent: ShardName?,
        limit: Int,
        _ partitions: [PartitionID],
        deadline: Instant
    ) {
        self.origin = origin
        self.details = details
        self.isCurrent = isCurrent
        self.after = after
        self.parent = parent
        self.limit = limit
        self.deadline = deadline
        self.parts = partitions.map { PartitionShards(partition: $0) }
    }

    var isStalled: Bool { self.parts.contains { $0.state == .stalled } }

    mutating func nextSubrequests(_ catalog: Catalog, now: Instant) -> [RequestCoordinator
        .Subrequest]
    {
        guard self.deadline > now else {
            if self.isStalled { self.hasTimedOut = true }
            return []
        }
        var work: [RequestCoordinator.Subrequest] = []
        for index in self.parts.indices where self.parts[index].state == .stalled {
            guard let partition = catalog.placement(of: self.parts[index].partition) else {
                // The partition was removed, along with its shards.
                self.parts[index].state = .done
                continue
            }
            self.parts[index].isOpen = catalog.lineage.retiredPartition(partition.id) == nil
            work.append(.init(index, partition, .shards, until: self.deadline))
        }
        return work
    }

    mutating func markSent(part: Int) {
        precondition(self.parts[part].state == .stalled, "a part is with one replica at a time")
        self.parts[part].state = .waiting
    }

    /// Records a partition's result, and returns whether more can be requested at once.
    mutating func handleResult(_ result: PartitionRequestResult, ofPart part: Int) -> Bool {
        precondition(self.parts[part].state == .waiting, "only a part in flight has a result")
        guard case .shards(let shards) = result else {
            self.parts[part].state = .stalled
            return false
        }
        self.parts[part].state = .done
        self.parts[part].shards = shards
        return true
    }

    private static func describeSubShard(
        _ index: Int,
        of shard: StreamShard,
        in partition: PartitionID
    )
        -> StreamDetails.Shard
    {
        let subShard = shard.subShards[index]
        let former = subShard.parentPartition ?? partition
        return StreamDetails.Shard(
            name: ShardName(
                openedAt: shard.openingTime(ofSubShard: index),
                partition: partition.number
            ),
            parent: subShard.parent.map { ShardName(openedAt: $0, partition: former.number) },
            first: shard.sequenceNumber(ofBoundary: shard.start, in: partition),
            last: shard.end.map { shard.sequenceNumber(ofBoundary: $0, in: partition) }
        )
    }

    var response: OperationOutcome? {
        if self.hasTimedOut { return .failure(.internalServer) }
        guard self.parts.allSatisfy({ $0.state == .done }) else { return nil }
        var details = self.details
        let id = StreamID(details.summary.enabledAt)
        var shards: [StreamDetails.Shard] = []
        var openCount = 0
        for part in self.parts {
            for shard in part.shards where shard.stream == id {
                if shard.end == nil { openCount += 1 }
                shards += shard.subShards.indices.map {
                    Self.describeSubShard($0, of: shard, in: part.partition)
                }
            }
        }
        if self.isCurrent {
            let isKept = self.parts.allSatisfy { part in
                !part.isOpen || part.shards.contains { $0.stream == id }
            }
            details.status = isKept ? .enabled : .enabling
        } else {
            details.status = openCount == 0 ? .disabled : .disabling
        }
        shards.sort { $0.name < $1.name }
        if let parent { shards.removeAll { $0.parent != parent } }
        if let after { shards.removeAll { $0.name <= after } }
        details.shards = Array(shards.prefix(self.limit))
        if shards.count > self.limit { details.lastEvaluated = details.shards.last?.name }
        return .success(.stream(.stream(details)), nil)
    }
}
