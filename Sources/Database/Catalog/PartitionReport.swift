public import GlobalReplication
public import Primitives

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
        /// The same for the table's stream.
        case streamed
        /// Of the reporting region itself, which deletes the table: the vault has all of it.
        case archived
        /// Of the reporting region itself, which made the table strong: it was not empty after all.
        case occupied
        /// Of the reporting region itself: the shared log has named it to keep a strong table.
        case survives
    }

    public var progress: Progress
    public var partition: PartitionID
    public var destination: RegionID
    /// The change that added the region, the export or the stream.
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

    /// Of what was switched on in the reporting region at a time.
    public init(
        _ progress: Progress,
        _ partition: PartitionID,
        in region: RegionID,
        at time: WallTime
    ) {
        let stamp = Stamp(time: time.nanoseconds, region: region)
        self.init(progress, partition, to: region, since: stamp)
    }
}
