import DataModel
import PartitionStore
public import Primitives

/// A table's snapshots and logs in a backup store, and the times to which they can restore it.
///
/// For speed it reads only each file's last block. Earlier corruption is detected during the
/// restore.
public struct RestorableTableHistory {
    /// A partition's log after an index, restricted to a key range.
    struct LogSpan {
        var log: ArchivedLog
        var after: UInt64
        var keys: KeyRange
        var files: [ArchivedLog.File]
    }

    let backupStore: any BackupStore
    /// The snapshots, oldest first.
    public let snapshots: [TableBaseSnapshot]
    /// The logs by partition ID, which puts parents before children.
    let logs: [ArchivedLog]
    /// Whether any snapshot's manifest is unreadable.
    private let hasCorruptManifests: Bool

    static let never = WallTime(nanoseconds: .max)

    public init(_ backupStore: any BackupStore) throws(ArchiveError) {
        self.backupStore = backupStore
        let manifests = try backupStore.snapshotManifests()
        self.snapshots = manifests.compactMap { TableBaseSnapshot($0) }
            .sorted { ($0.earliestRestoreTime, $0.id) < ($1.earliestRestoreTime, $1.id) }
        self.hasCorruptManifests = self.snapshots.count < manifests.count
        var logs: [ArchivedLog] = []
        for (name, bytes) in try backupStore.listLogFiles().sorted(by: { $0.file < $1.file }) {
            guard let file = try ArchivedLog.File(name, bytes: bytes, backupStore) else { continue }
            if logs.last?.partition == name.partition {
                logs[logs.count - 1].files.append(file)
            } else {
                logs.append(ArchivedLog(partition: name.partition, files: [file]))
            }
        }
        self.logs = logs
    }

    // MARK: Restore times

    /// Returns the latest time restorable from a snapshot, or nil if its logs have not caught up.
    public func latestRestoreTime(from copy: TableBaseSnapshot) -> WallTime? {
        let reach = self.logSpans(of: copy, until: Self.never).reach
        return reach >= copy.earliestRestoreTime ? reach : nil
    }

    /// The most recent gapless range of restorable times.
    public var window: ClosedRange<WallTime>? {
        var window: ClosedRange<WallTime>?
        for copy in self.snapshots.reversed() {
            guard let reach = self.latestRestoreTime(from: copy) else { continue }
            if let later = window, reach < later.lowerBound { break }
            window = copy.earliestRestoreTime...max(reach, window?.upperBound ?? reach)
        }
        return window
    }

    /// Returns the table at a restore time; with `since`, it can also list the changes from then
    /// on.
    public func pointInTimeTable(
        at restoreTime: WallTime,
        since: WallTime? = nil
    ) throws(ArchiveError) -> PointInTimeTable {
        let first = min(since ?? restoreTime, restoreTime)
        var latest: WallTime?
        for copy in self.snapshots.reversed() where copy.earliestRestoreTime <= first {
            let (spans, reach) = self.logSpans(of: copy, until: restoreTime)
            if reach >= restoreTime {
                return PointInTimeTable(restoreTime, copy, spans, self.backupStore)
            }
            if reach >= copy.earliestRestoreTime { latest = max(latest ?? reach, reach) }
        }
        if latest == nil, self.hasCorruptManifests {
            throw .corrupt("a copy's manifest is incomplete")
        }
        if let oldest = self.snapshots.first, oldest.earliestRestoreTime > first {
            throw .tooEarly(earliest: oldest.earliestRestoreTime)
        }
        throw .unreached(latest: latest)
    }

    /// Returns the table at a snapshot's earliest restore time; the snapshot need not be stored
    /// yet.
    public func pointInTimeTable(of copy: TableBaseSnapshot) -> PointInTimeTable? {
        let (spans, reach) = self.logSpans(of: copy, until: copy.earliestRestoreTime)
        return reach >= copy.earliestRestoreTime
            ? PointInTimeTable(copy.earliestRestoreTime, copy, spans, self.backupStore) : nil
    }

    /// Counts the archived changes after a table's restore time, in partitions that reach further.
    public func countChanges(after table: PointInTimeTable) throws(ArchiveError) -> Int {
        var count = 0
        for span in self.logSpans(of: table.snapshot, until: Self.never).stretches.joined() {
            guard let end = span.files.last?.end else { continue }
            let until = end.isClosing ? Self.never : end.watermark
            try span.log.readChanges(after: span.after, until: until, self.backupStore) {
                if $0.restoreTime > table.restoreTime, span.keys.contains($0.key.bytes) {
                    count += 1
                }
            }
        }
        return count
    }

    // MARK: Following the logs

    /// Returns the log spans to replay for each part of a snapshot, and the time that all of them
    /// reach.
    func logSpans(
        of copy: TableBaseSnapshot,
        until restoreTime: WallTime
    ) -> (stretches: [[LogSpan]], reach: WallTime) {
        var (all, reach) = ([[LogSpan]](), Self.never)
        for partition in copy.parts.map(\.partition) {
            var spans: [LogSpan] = []
            var reached = partition.archiving.watermark
            if let log = self.logs.first(where: { $0.partition == partition.id }) {
                let first = LogSpan(
                    log: log,
                    after: partition.index,
                    keys: partition.range,
                    files: []
                )
                reached = self.collectLogSpans(
                    first,
                    from: reached,
                    until: restoreTime,
                    into: &spans
                )
            }
            all.append(spans)
            reach = min(reach, reached)
        }
        return (all, reach)
    }

    /// Collects the spans of a log and of its descendants' logs.
    ///
    /// - Returns: the lowest watermark reached by any of the span's keys.
    private func collectLogSpans(
        _ span: LogSpan,
        from watermark: WallTime,
        until restoreTime: WallTime,
        into spans: inout [LogSpan]
    ) -> WallTime {
        guard watermark < restoreTime else { return watermark }
        var span = span
        span.files = span.log.contiguousFiles(after: span.after, until: restoreTime)
        spans.append(span)
        let reached = span.files.reduce(watermark) { max($0, $1.end.watermark) }
        guard reached < restoreTime, span.files.last?.end.isClosing == true else { return reached }
        var levels = KeyRangeWatermarks()
        let parent = span.log.partition
        for child in self.logs
        where child.partition > parent && child.commonHeader.parents.contains(parent) {
            guard let keys = child.commonHeader.range.intersection(span.keys) else { continue }
            let next = LogSpan(log: child, after: child.commonHeader.start, keys: keys, files: [])
            let level = self.collectLogSpans(next, from: reached, until: restoreTime, into: &spans)
            levels.advance(keys, to: level.nanoseconds)
        }
        return max(reached, WallTime(nanoseconds: levels.minimumProgress(in: span.keys)))
    }
}
