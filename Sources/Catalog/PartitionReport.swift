public import Primitives
public import Replication
public import Service

/// How far a partition is with a region of its table.
public struct PartitionReport: Equatable, Sendable {
    public enum Progress: UInt8, Sendable {
        /// The region has all that was there when it joined.
        case filled = 1
        /// The region has everything, and nothing more comes: the reporting one leaves the table.
        case passedOn
        /// Of the reporting region itself: the indexes of its new replica have all it was given.
        case indexed
        /// Of the reporting region itself: whatever changes from now on is kept for Kinesis.
        case exported
    }

    public var progress: Progress
    public var partition: PartitionID
    public var destination: RegionID
    /// The change that added the region, or the export.
    public var joined: Stamp

    public init(
        _ progress: Progress,
        _ partition: PartitionID,
        to destination: RegionID,
        since joined: Stamp
    ) {
        self.progress = progress
        self.partition = partition
        self.destination = destination
        self.joined = joined
    }

    public init(_ progress: Progress, _ partition: PartitionID, _ replica: GlobalState.Replica) {
        self.init(progress, partition, to: replica.region, since: replica.joined)
    }

    public init(_ partition: PartitionID, exports export: KinesisDestination, in region: RegionID) {
        let enabled = Stamp(time: export.enabledAt.nanoseconds, region: region)
        self.init(.exported, partition, to: region, since: enabled)
    }
}
