public import PartitionStore
import Primitives

/// The leader's state while it copies a partition's log to the backup store.
///
/// Each leader writes its own files, starting at the recorded cursor. Overlap with a predecessor is
/// harmless, and torn files need no repair. One block is in flight at a time.
struct LogArchiver {
    /// The file being appended to.
    struct File {
        var name: ArchiveFile
        var begunAt: Instant
        var bytes = 0
    }

    /// A block in flight, and the position and watermark that it reaches.
    struct InFlightBlock {
        var sequence: UInt64
        var last: UInt64
        var watermark: WallTime
    }

    let id: UInt64
    /// The last log entry in the backup store.
    var archivedThrough: UInt64
    /// The last watermark that this leader has stored.
    var watermark = WallTime(nanoseconds: 0)
    var file: File?
    var inFlight: InFlightBlock?
    /// The index, value and time of the entry that last raised the watermark.
    var lastAdvance: (index: UInt64, to: WallTime, at: Instant)?
    /// The watermark that a caller is waiting for.
    var requestedWatermark = WallTime(nanoseconds: 0)
    /// The time at which this leader learned that the table is being deleted.
    var endsAt: WallTime?
    /// Whether the watermark of an MRSC replica was raised without a fence, for its deletion.
    var hasSkippedFence = false
    /// The last write error, and the time of the retry.
    var failure: (text: String, retryAt: Instant)?

    /// Returns whether to raise the watermark, which happens more often while items change.
    func shouldAdvanceWatermark(hasChanges: Bool, now: Instant) -> Bool {
        guard let raised = self.lastAdvance else { return true }
        let interval = hasChanges ? RaftGroupTiming.archiveBusy : RaftGroupTiming.archiveIdle
        return self.requestedWatermark > raised.to || now.since(raised.at) >= interval
    }

    /// The file that the next block goes into.
    func fileForNextBlock(of partition: PartitionID, term: UInt64, now: Instant) -> File {
        if let file = self.file, file.bytes < RaftGroupLimits.archiveFileBytes,
            now.since(file.begunAt) < RaftGroupTiming.archiveFile
        {
            return file
        }
        return File(
            name: ArchiveFile(partition, after: self.archivedThrough, term: term),
            begunAt: now
        )
    }
}

/// A block to append to a file in the backup store.
public struct ArchiveWrite: Equatable, Sendable {
    public var archive: UInt64
    public var file: ArchiveFile
    /// Whether the block starts the file, replacing any existing file of that name.
    public var isFirst: Bool
    public var bytes: [UInt8]
    /// Identifies the write in its response.
    public var sequence: UInt64
    /// Whether other regions may have acknowledged writes before the watermark that this one lacks.
    public var lacksQuorum: Bool
}
