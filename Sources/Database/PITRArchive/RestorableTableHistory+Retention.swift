public import PartitionStore
public import Primitives

/// How long and how much of a table's past is kept.
public struct ArchiveRetention: Equatable, Sendable {
    public var keptFor: Nanoseconds
    public var bytesMax: Int

    public init(keptFor: Nanoseconds, bytesMax: Int) {
        self.keptFor = keptFor
        self.bytesMax = bytesMax
    }

    /// The snapshot interval, at most a day, because logs can be dropped only up to the oldest
    /// snapshot.
    fileprivate var snapshotAgeMax: Nanoseconds { min(.seconds(86_400), self.keptFor / 2) }

    /// Returns the log size that triggers a snapshot.
    ///
    /// A restore should read no more log than snapshot data, and several of each must fit the size
    /// limit.
    fileprivate func logBytesMax(after copy: TableBaseSnapshot) -> Int {
        min(self.bytesMax / 4, max(64 << 20, Int(clamping: copy.sizeBytes)))
    }
}

/// Decides when to take a snapshot and which files to delete.
extension RestorableTableHistory {
    /// Whether the logs after the newest snapshot are too long, too old or have a gap.
    public func needsSnapshot(_ retention: ArchiveRetention, now: WallTime) -> Bool {
        guard let copy = self.snapshots.last else { return true }
        let spans = self.logSpans(of: copy, until: Self.never).stretches.joined()
        var bytes: [ArchiveFile: Int] = [:]
        for span in spans {
            let last = span.files.last?.end.last ?? span.after
            if span.log.files.contains(where: { $0.name.after > last }) { return true }
            // The first file may have begun long before the copy.
            for file in span.files where file.name.after >= span.after {
                bytes[file.name] = file.bytes
            }
        }
        let age = now.nanoseconds - min(now.nanoseconds, copy.earliestRestoreTime.nanoseconds)
        return age > retention.snapshotAgeMax
            || bytes.values.reduce(0, +) > retention.logBytesMax(after: copy)
    }

    /// Returns how many of the oldest snapshots no retained restore time needs.
    public func expiredSnapshotCount(_ retention: ArchiveRetention, now: WallTime) -> Int {
        let first = WallTime(nanoseconds: now.nanoseconds - min(now.nanoseconds, retention.keptFor))
        return self.unneededSnapshotCount(from: first)
    }

    /// Returns how many of the oldest snapshots no restore to `first` or a later time needs.
    public func unneededSnapshotCount(from first: WallTime) -> Int {
        self.snapshots.lastIndex {
            $0.earliestRestoreTime <= first && self.latestRestoreTime(from: $0) != nil
        } ?? 0
    }

    /// The log files that no snapshot needs.
    ///
    /// A file that may still grow is kept, because deleting it would lose later appends.
    public var obsoleteFiles: [ArchiveFile] {
        guard !self.snapshots.isEmpty else { return [] }
        let parts = self.snapshots.map { $0.parts.map(\.partition) }
        return self.logs.flatMap { log in
            log.files.filter { file in
                let isFollowed = log.files.contains {
                    ($0.name.term, $0.name.after) > (file.name.term, file.name.after)
                }
                return parts.allSatisfy { parts in
                    parts.contains { part in
                        // Of two partitions with the same keys the later one is a descendant.
                        part.id == log.partition
                            ? isFollowed && file.end.last <= part.index
                            : part.id > log.partition && part.range.overlaps(log.commonHeader.range)
                    }
                }
            }.map(\.name)
        }
    }
}
