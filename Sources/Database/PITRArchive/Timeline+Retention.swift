public import PartitionStore
public import Primitives

/// How long and how much of a table's past is kept.
public struct Retention: Equatable, Sendable {
    public var keptFor: Nanoseconds
    public var bytesMax: Int

    public init(keptFor: Nanoseconds, bytesMax: Int) {
        self.keptFor = keptFor
        self.bytesMax = bytesMax
    }

    /// Logs can go only as far as the oldest copy, so there is one for each day.
    fileprivate var copyAgeMax: Nanoseconds { min(.seconds(86_400), self.keptFor / 2) }

    /// A restore should read no more log than copy, and the limit have room for some of each.
    fileprivate func logBytesMax(behind copy: TableCopy) -> Int {
        min(self.bytesMax / 4, max(64 << 20, Int(clamping: copy.sizeBytes)))
    }
}

/// When a table is copied anew, and what may go.
extension Timeline {
    /// Whether the logs behind the newest copy are long, old, or cut off from what came since.
    public func wantsCopy(_ retention: Retention, now: WallTime) -> Bool {
        guard let copy = self.copies.last else { return true }
        let stretches = self.stretches(of: copy, until: Self.never).stretches.joined()
        var bytes: [ArchiveFile: Int] = [:]
        for stretch in stretches {
            let last = stretch.files.last?.end.last ?? stretch.after
            if stretch.log.files.contains(where: { $0.name.after > last }) { return true }
            // The first file may have begun long before the copy.
            for file in stretch.files where file.name.after >= stretch.after {
                bytes[file.name] = file.bytes
            }
        }
        let age = now.nanoseconds - min(now.nanoseconds, copy.moment.nanoseconds)
        return age > retention.copyAgeMax
            || bytes.values.reduce(0, +) > retention.logBytesMax(behind: copy)
    }

    /// How many of the oldest copies no moment needs that is still kept.
    public func expiredCopies(_ retention: Retention, now: WallTime) -> Int {
        let first = WallTime(nanoseconds: now.nanoseconds - min(now.nanoseconds, retention.keptFor))
        return self.copies.lastIndex { $0.moment <= first && self.reach(of: $0) != nil } ?? 0
    }

    /// The files of logs that no copy needs.
    ///
    /// One that may still grow stays: what is appended to it now would be lost with it.
    public var expendableFiles: [ArchiveFile] {
        guard !self.copies.isEmpty else { return [] }
        let parts = self.copies.map { $0.parts.map(\.partition) }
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
                            : part.id > log.partition && part.range.overlaps(log.facts.range)
                    }
                }
            }.map(\.name)
        }
    }
}
