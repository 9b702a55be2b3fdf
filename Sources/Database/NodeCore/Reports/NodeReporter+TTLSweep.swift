import Catalog
import DataModel
import DynamoAPI
import Placement
public import Primitives
import RaftGroups

/// One node's share of a requested TTL sweep in one partition.
public struct TTLSweepProgress: Sendable {
    public var table: String
    public var partition: PartitionID
    public var deletedCount: Int
    /// Whether this node has swept the whole partition as its leader.
    public var isComplete: Bool
}

extension NodeReporter {
    /// Returns an entry for each of the region's partitions with TTL, even without a local replica.
    public func progress(ofTTLSweep id: UInt64) -> [TTLSweepProgress] {
        self.context.catalog.tables.filter {
            $0.options.timeToLive?.status == .enabled
                && $0.isServing(in: self.context.settings.region)
        }.flatMap { table in
            self.context.catalog.partitions(of: table.id).map { partition in
                let local = self.context.groups[partition: partition.id]?.progress(ofTTLSweep: id)
                return TTLSweepProgress(
                    table: table.name,
                    partition: partition.id,
                    deletedCount: local?.deletedCount ?? 0,
                    isComplete: local?.isComplete ?? false
                )
            }
        }
    }
}
