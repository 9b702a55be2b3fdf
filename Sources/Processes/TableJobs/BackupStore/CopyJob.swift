import CommandKit
import ImportExportFormats
import JSON
import PITRArchive
import Primitives

/// Copies a table, as an archive's first base copy or as a backup.
enum CopyJob {
    static func run(_ context: JobContext) throws(JobFailure) -> JSONValue {
        let spec = context.spec
        let archive = try LiveArchive(spec, context)
        let isOfDeleted = spec["isOfDeleted"] == true
        let table =
            isOfDeleted
            ? try self.latestState(in: archive.folder)
            : try archive.makeBaseCopy(try TargetTable(spec).itemRules(context).schema)
        if let into = spec["into"]?.string {
            defer { if !isOfDeleted { try? archive.folder.remove(copy: table.snapshot.id) } }
            try JobFailure.catchingFiles { () throws(FileError) in
                try BackupStoreFolder(into, archive.folder.keys)
                    .link(table, of: archive.folder, isSynced: context.isSynced)
            }
        } else {
            try archive.commitCopy(table.snapshot)
        }
        let totals = try JobFailure.catching(table.totals)
        return [
            "moment": .integer(table.restoreTime.nanoseconds), "items": .integer(totals.items),
            "bytes": .integer(totals.bytes),
        ]
    }

    /// Returns the latest archived state of a deleted table.
    private static func latestState(in folder: BackupStoreFolder) throws(JobFailure) -> PointInTimeTable {
        let timeline = try folder.timeline()
        guard let window = timeline.window else {
            throw JobFailure("Unreached", "the table was deleted before it had been copied")
        }
        return try JobFailure.catching { () throws(ArchiveError) in
            try timeline.table(at: window.upperBound)
        }
    }
}
