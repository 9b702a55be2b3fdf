import DataModel
import JSON
import PITRArchive
import Primitives

/// A job's source: a table's past state in a backup or an archive.
struct PointInTimeTableReader {
    private let folder: BackupStoreFolder
    private let table: PointInTimeTable

    /// How long a restore to the latest time waits for nodes that may be down.
    private static let latestTimeout: Nanoseconds = .seconds(5)

    var restoreTime: WallTime { self.table.restoreTime }
    var warnings: [String] { self.folder.warnings }
    var schema: KeySchema { self.table.snapshot.schema }
    /// The number of parts, each with one partition's keys.
    var parts: Int { self.table.parts }

    /// Opens the source; with `since`, it can also list the changes after that time.
    init(_ source: JSONValue, _ context: JobContext, since: WallTime? = nil)
        throws(JobFailure)
    {
        var restoreTime = WallTime(nanoseconds: try source.requiredField("moment", as: \.uint64))
        let takesEarlier = source["orEarlier"] == true
        let isLive = source["archive"]?.uint64 != nil
        self.folder = BackupStoreFolder(
            try source.requiredField("folder", as: \.string),
            try context.storageKeys()
        )
        var timeline = try self.folder.loadRestoreTimeline()
        var blocker: ActivePITRArchive.StallReason?
        if isLive {
            let timeout = takesEarlier ? Self.latestTimeout : JobContext.timeout
            (timeline, blocker) = try ActivePITRArchive(source, context).waitUntilArchived(
                upTo: restoreTime,
                timeout: timeout
            ) {
                // Check only the window's end: waiting cannot help a time before its start.
                $0.window.map { $0.upperBound >= restoreTime } == true
            }
        }
        if takesEarlier, let window = timeline.window {
            restoreTime = min(restoreTime, window.upperBound)
        }
        do throws(ArchiveError) {
            self.table = try timeline.pointInTimeTable(at: restoreTime, since: since)
        } catch {
            var failure = JobFailure(error)
            if let blocker { failure.message += "; " + blocker.text }
            // A backup never grows, so missing data means corruption.
            guard case .unreached = error, !isLive else { throw failure }
            throw JobFailure(.corrupt(failure.message))
        }
    }

    /// Visits the items of a part in the order of their keys.
    func forEachItem(
        inPart: Int,
        _ visit: (ItemKey, Item) throws(JobFailure) -> Void
    ) throws(JobFailure) {
        var failure: JobFailure?
        try self.folder.readAndFlagCorruption { () throws(ArchiveError) in
            try self.table.forEachItem(inPart: inPart) { key, item in
                do throws(JobFailure) { try visit(key, item) } catch { failure = error }
                return failure == nil
            }
        }
        if let failure { throw failure }
    }

    /// Visits a part's items that were written after `since`, with their old and new images and
    /// write times.
    func forEachChange(
        since: WallTime,
        part: Int,
        _ visit: (ItemKey, _ former: Item?, _ current: Item?, WallTime) throws(JobFailure) -> Void
    ) throws(JobFailure) {
        var failure: JobFailure?
        try self.folder.readAndFlagCorruption { () throws(ArchiveError) in
            try self.table.forEachChange(since: since, part: part) { change in
                do throws(JobFailure) {
                    try visit(change.key, change.former, change.current, change.time)
                } catch {
                    failure = error
                }
                return failure == nil
            }
        }
        if let failure { throw failure }
    }
}
