import DataModel
import JSON
import PITRArchive
import Primitives

/// The source of a job: a table as it was, in a backup or in an archive.
struct TableAtMoment {
    private let folder: VaultFolder
    private let table: PointInTime

    /// For so long a restore to the latest moment waits for nodes that may be down.
    private static let patience: Nanoseconds = .seconds(5)

    var moment: WallTime { self.table.moment }
    var schema: KeySchema { self.table.copy.schema }
    /// Each has the keys of a partition.
    var parts: Int { self.table.parts }

    /// With `since` it can tell what has changed from then on.
    init(_ source: JSONValue, _ context: JobContext, since: WallTime? = nil)
        throws(JobFailure)
    {
        var moment = WallTime(nanoseconds: try source.required("moment", \.uint64))
        let takesEarlier = source["orEarlier"] == true
        let isLive = source["archive"]?.uint64 != nil
        self.folder = VaultFolder(try source.required("folder", \.string), try context.keys())
        var timeline = try self.folder.timeline()
        var trouble: LiveArchive.Trouble?
        if isLive {
            let patience = takesEarlier ? Self.patience : JobContext.patience
            (timeline, trouble) = try LiveArchive(source, context).reach(moment, for: patience) {
                // What lies before the window does not get better by waiting.
                $0.window.map { $0.upperBound >= moment } == true
            }
        }
        if takesEarlier, let window = timeline.window { moment = min(moment, window.upperBound) }
        do throws(ArchiveError) {
            self.table = try timeline.table(at: moment, since: since)
        } catch {
            var failure = JobFailure(error)
            if let trouble { failure.message += "; " + trouble.text }
            // Nothing is added to a backup: what it lacks it has lost.
            guard case .unreached = error, !isLive else { throw failure }
            throw JobFailure(.damaged(failure.message))
        }
    }

    /// Visits the items of a part in the order of their keys.
    func read(
        part: Int,
        _ visit: (ItemKey, Item) throws(JobFailure) -> Void
    ) throws(JobFailure) {
        var failure: JobFailure?
        try self.folder.reading { () throws(ArchiveError) in
            try self.table.read(part: part) { key, item in
                do throws(JobFailure) { try visit(key, item) } catch { failure = error }
                return failure == nil
            }
        }
        if let failure { throw failure }
    }

    /// Visits the items of a part that were written after a moment: as they were, are, and when.
    func changes(
        since: WallTime,
        part: Int,
        _ visit: (ItemKey, _ former: Item?, _ current: Item?, WallTime) throws(JobFailure) -> Void
    ) throws(JobFailure) {
        var failure: JobFailure?
        try self.folder.reading { () throws(ArchiveError) in
            try self.table.changes(since: since, part: part) { change in
                do throws(JobFailure) {
                    try visit(change.key, change.former, change.current, change.moment)
                } catch {
                    failure = error
                }
                return failure == nil
            }
        }
        if let failure { throw failure }
    }
}
