import CommandKit
import ImportExportFormats
import JSON
import PITRArchive
import Primitives

/// Tells the window of an archive; and, told for how long it is kept, makes copies and drops old.
enum TendJob {
    /// Whoever asks for the window waits: a region that is down is not waited for.
    private static let patience: Nanoseconds = .seconds(2)
    /// A copy without a manifest that is older was left by a job that died.
    private static let copyingMax: Nanoseconds = .seconds(300)

    static func run(_ context: JobContext) throws(JobFailure) -> JSONValue {
        let archive = try LiveArchive(context.order, context)
        let (folder, now) = (archive.folder, context.wall)
        try JobFailure.catchingFiles(folder.create)
        func isUpToDate(_ timeline: Timeline) -> Bool {
            timeline.window.map { $0.upperBound >= now } == true
        }
        var (timeline, trouble) = try archive.reach(now, for: Self.patience, until: isUpToDate)
        var first = WallTime(nanoseconds: 0)
        if let keptFor = context.order["keptFor"]?.uint64 {
            let bytesMax = context.order["bytesMax"]?.int ?? .max
            let retention = Retention(keptFor: keptFor, bytesMax: bytesMax)
            first.nanoseconds = now.nanoseconds - min(now.nanoseconds, keptFor)
            // Where the logs do not get on they may have a gap, or be gone.
            let isBroken = !isUpToDate(timeline) || Files.exists(folder.damageMark)
            let wantsCopy =
                isBroken || timeline.wantsCopy(retention, now: now) || folder.bytes > bytesMax
            // Without a quorum the copy would time out, and delay restores until then.
            if wantsCopy, trouble != .noQuorum {
                do throws(JobFailure) {
                    let schema = try TargetTable(context.order).rules(context).schema
                    try archive.keep(try archive.copy(schema).copy)
                    try? Files.remove(folder.damageMark)
                    trouble = nil
                } catch {
                    trouble = trouble ?? .failure(error.message)
                }
            }
            timeline = try self.trim(folder, retention, now: now)
        }
        let window = timeline.window
        return [
            "earliest": window.map {
                .integer(max($0.lowerBound, min(first, $0.upperBound)).nanoseconds)
            } ?? .null,
            "latest": window.map { .integer($0.upperBound.nanoseconds) } ?? .null,
            "bytes": .integer(folder.bytes),
            "copies": .integer(timeline.copies.count),
            "limitedBy": .string(self.limit(of: timeline, folder)),
            "trouble": trouble.map { .string($0.text) } ?? .null,
        ]
    }

    /// Is there while the oldest copy is one that was left for want of room.
    private static func crowdingMark(_ folder: VaultFolder, _ copy: TableCopy) -> String {
        folder.path(ofCopy: copy.id) + "/crowded"
    }

    private static func limit(of timeline: Timeline, _ folder: VaultFolder) -> String {
        guard let oldest = timeline.copies.first, let window = timeline.window else { return "gap" }
        if window.lowerBound > oldest.moment { return "gap" }
        return Files.exists(self.crowdingMark(folder, oldest)) ? "bytes" : "time"
    }

    /// Drops what is too old, and then the oldest copies while there is too much; one stays.
    private static func trim(
        _ folder: VaultFolder,
        _ retention: Retention,
        now: WallTime
    ) throws(JobFailure) -> Timeline {
        var timeline = try folder.timeline()
        var dropped = timeline.copies.prefix(timeline.expiredCopies(retention, now: now)).map(\.id)
        dropped += folder.copyIDs.filter { id in
            id < now.nanoseconds - Self.copyingMax && Files.isGone(folder.manifest(ofCopy: id))
        }
        while true {
            try JobFailure.catchingFiles { () throws(FileError) in
                for id in dropped { try folder.remove(copy: id) }
            }
            timeline = try folder.timeline()
            try JobFailure.catchingFiles { () throws(FileError) in
                for file in timeline.expendableFiles { try Files.remove(folder.path(of: file)) }
            }
            guard timeline.copies.count > 1, folder.bytes > retention.bytesMax else {
                return timeline
            }
            dropped = [timeline.copies[0].id]
            try? Files.write([], to: self.crowdingMark(folder, timeline.copies[1]))
        }
    }
}
