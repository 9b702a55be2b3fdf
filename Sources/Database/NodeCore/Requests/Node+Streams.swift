public import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// DynamoDB Streams: a shard is read by the leader of its partition.
extension Node {
    mutating func routeStream(
        _ stream: StreamOperation,
        _ operation: Operation,
        _ origin: Origin,
        _ retryUntil: Instant
    ) throws(ServiceError) {
        switch stream {
        case .describe(let name, let after, let parent, let limit):
            guard let (table, stream) = self.stream(name) else {
                return self.confirmMissing(operation, origin, retryUntil, .noStream(name.arn))
            }
            let summary = table.summary(ofStream: stream.enabledAt, in: self.settings.regionName)
            let coordinator = DescribeStreamCoordinator(
                origin,
                StreamDetails(summary, .enabling, stream.view, table.schema),
                isCurrent: table.settings.stream == stream,
                after: after,
                parent: parent,
                limit: limit,
                self.catalog.partitionsWithWrites(of: table.id).map(\.id),
                deadline: retryUntil
            )
            self.startCoordinator(.stream(coordinator))
        case .iterator(let name, let shard, let start):
            guard let (table, stream) = self.stream(name) else {
                return self.confirmMissing(operation, origin, retryUntil, .streamAbsent)
            }
            let partition = self.catalog.raftGroups(of: table.id).first {
                UInt32(truncatingIfNeeded: $0.id.number) == shard?.partition
            }
            guard let shard else { throw .shardAbsent }
            guard let partition else {
                // The shard may come from a split that this node has not applied yet.
                return self.confirmMissing(operation, origin, retryUntil, .shardAbsent)
            }
            guard let group = self.leaderOrForward(of: partition, operation, origin, retryUntil) else {
                return
            }
            do throws(ServiceError) {
                let response = try self.shardReader.iterator(
                    shard,
                    of: partition.id,
                    in: table.summary(ofStream: stream.enabledAt, in: self.settings.regionName),
                    from: start,
                    group
                )
                self.succeed(origin, .stream(response))
            } catch {
                group.checkLog(&self.turn)
                throw error
            }
        case .records(let iterator, let limit):
            try self.readShard(iterator, limit, operation, origin, retryUntil)
        }
    }

    /// Returns the live or deleted table of this name that has a stream with this label.
    public func table(named name: String, withStream label: String) -> TableRecord? {
        self.catalog.liveOrSealedTables(named: name).first { $0.stream(labeled: label) != nil }
    }

    private func stream(_ name: DynamoResourceARN) -> (TableRecord, StreamDescription)? {
        guard name.region == self.settings.regionName else { return nil }
        for table in self.catalog.liveOrSealedTables(named: name.table) {
            let keptFor = self.settings.shards.keptFor
            if let stream = table.stream(name, at: self.turn.wall, keptFor: keptFor) {
                return (table, stream)
            }
        }
        return nil
    }

    /// Returns a partition's local leader, or forwards the operation and returns nil.
    private mutating func leaderOrForward(
        of partition: PlacedPartition,
        _ operation: Operation,
        _ origin: Origin,
        _ retryUntil: Instant
    ) -> PartitionReplica? {
        if let group = self.leaseholder(of: partition.id) { return group }
        let node = self.forwardingTarget(for: partition)
        self.forward(operation, origin, to: node, retryUntil: retryUntil)
        return nil
    }

    // MARK: Records

    private mutating func readShard(
        _ iterator: ShardIterator,
        _ limit: Int,
        _ operation: Operation,
        _ origin: Origin,
        _ retryUntil: Instant
    ) throws(ServiceError) {
        guard iterator.region == self.settings.region.rank else {
            throw .validation("Invalid ShardIterator")
        }
        guard iterator.isValid(at: self.turn.wall) else {
            let text = "Shard iterator has expired. Use GetShardIterator to get a new one."
            throw ServiceError(.expiredIterator, text)
        }
        let id = PartitionID(iterator.partition)
        guard let partition = self.catalog.placement(of: id),
            let table = self.catalog.table(streamedBy: id)
        else { return self.confirmMissing(operation, origin, retryUntil, .streamAbsent) }
        guard let group = self.leaderOrForward(of: partition, operation, origin, retryUntil) else { return }
        do throws(ServiceError) {
            let response = try self.shardReader.records(iterator, limit, of: table, group)
            if case .records(let records, _) = response {
                let bytes = records.reduce(0) { $0 + $1.size }
                self.admission.usage.recordStreamRead(records: records.count, bytes: bytes, of: table.id)
            }
            self.succeed(origin, .stream(response))
        } catch {
            group.checkLog(&self.turn)
            throw error
        }
    }

    private var shardReader: ShardReader {
        ShardReader(
            region: self.settings.region,
            regionName: self.settings.regionName,
            now: self.turn.wall
        )
    }
}

extension ServiceError {
    fileprivate static func noStream(_ arn: String) -> ServiceError {
        ServiceError(.resourceNotFound, "Requested resource not found: Stream: \(arn) not found")
    }

    fileprivate static let streamAbsent = ServiceError(
        .resourceNotFound,
        "Requested resource not found: Stream does not exist"
    )
}
