import CommandKit
import ImportExportFormats
import JSON
import PITRArchive
import Primitives

/// Copies a table: the first copy of an archive, or a backup.
enum CopyJob {
    static func run(_ context: JobContext) throws(JobFailure) -> JSONValue {
        let order = context.order
        let archive = try LiveArchive(order, context)
        let isOfDeleted = order["isOfDeleted"] == true
        let table =
            isOfDeleted
            ? try self.last(in: archive.folder)
            : try archive.copy(try TargetTable(order).rules(context).schema)
        if let into = order["into"]?.string {
            defer { if !isOfDeleted { try? archive.folder.remove(copy: table.copy.id) } }
            try JobFailure.catchingFiles { () throws(FileError) in
                try VaultFolder(into, archive.folder.keys)
                    .link(table, of: archive.folder, isSynced: context.isSynced)
            }
        } else {
            try archive.keep(table.copy)
        }
        let totals = try JobFailure.catching(table.totals)
        return [
            "moment": .integer(table.moment.nanoseconds), "items": .integer(totals.items),
            "bytes": .integer(totals.bytes),
        ]
    }

    /// Of a table that is gone: the latest that its archive has.
    private static func last(in folder: VaultFolder) throws(JobFailure) -> PointInTime {
        let timeline = try folder.timeline()
        guard let window = timeline.window else {
            throw JobFailure("Unreached", "the table was deleted before it had been copied")
        }
        return try JobFailure.catching { () throws(ArchiveError) in
            try timeline.table(at: window.upperBound)
        }
    }
}
