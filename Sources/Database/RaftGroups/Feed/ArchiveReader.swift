public import PartitionStore
import Primitives

/// The way of one partition's log into the vault, at the partition's leader.
///
/// Each leader writes files of its own, from the cursor on record: what it repeats of its
/// predecessor's does no harm, and nobody has to mend what a crash has torn. One block is under way
/// at a time.
struct ArchiveReader {
    /// The file that grows.
    struct File {
        var name: ArchiveFile
        var begunAt: Instant
        var bytes = 0
    }

    /// A block that is under way, and what holds once it is there.
    struct Flight {
        var sequence: UInt64
        var last: UInt64
        var watermark: WallTime
    }

    let id: UInt64
    /// The vault has the log up to this entry.
    var stored: UInt64
    /// And with it this watermark, as far as this leader has given it one.
    var watermark = WallTime(nanoseconds: 0)
    var file: File?
    var flight: Flight?
    /// The entry that raised the watermark last, to where, and when.
    var raised: (index: UInt64, to: WallTime, at: Instant)?
    /// Somebody waits for the vault to come so far.
    var wanted = WallTime(nanoseconds: 0)
    /// When this leader heard that the table is being deleted.
    var endsAt: WallTime?
    /// Why the vault did not take the last block, and when it is tried again.
    var failure: (text: String, retryAt: Instant)?

    /// Whether the watermark is to be raised, when changes have or have not come in since.
    func isDue(hasChanges: Bool, now: Instant) -> Bool {
        guard let raised = self.raised else { return true }
        let interval = hasChanges ? GroupTiming.archiveBusy : GroupTiming.archiveIdle
        return self.wanted > raised.to || now.since(raised.at) >= interval
    }

    /// The file that the next block goes into.
    func nextFile(of partition: PartitionID, term: UInt64, now: Instant) -> File {
        if let file = self.file, file.bytes < GroupLimits.archiveFileBytes,
            now.since(file.begunAt) < GroupTiming.archiveFile
        {
            return file
        }
        return File(name: ArchiveFile(partition, after: self.stored, term: term), begunAt: now)
    }
}

/// A block for the vault, to be appended to a file there.
public struct ArchiveWrite: Equatable, Sendable {
    public var archive: UInt64
    public var file: ArchiveFile
    /// The file begins with it, whatever there is of that name.
    public var isFirst: Bool
    public var bytes: [UInt8]
    /// Names it in the answer.
    public var sequence: UInt64
}
