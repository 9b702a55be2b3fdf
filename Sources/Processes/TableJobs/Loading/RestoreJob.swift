import CommandKit
import DataModel
import JSON
import Primitives

/// Restores a table's past state into a new table, or only verifies that it is readable.
enum RestoreJob {
    static func run(_ context: JobContext) throws(JobFailure) -> JSONValue {
        var wanted = context.spec["source"] ?? .null
        let target = context.spec["target"] ?? .null
        // A run that falls back to an earlier restore time saves it, so that a retry uses the same
        // one. Loads only add items, so a later time would leave in items that were deleted in
        // between.
        let name = XXHash64.hash(Array(try target.requiredField("tableId", as: \.string).utf8))
        let note = try wanted.requiredField("folder", as: \.string) + "/moment-\(name)"
        if let noted = try? JSONValue(parsing: Files.read(note)) {
            wanted["moment"] = noted["moment"]
            wanted["orEarlier"] = false
        }
        let source = try PointInTimeTableReader(wanted, context)
        if source.restoreTime.nanoseconds != wanted["moment"]?.uint64 {
            let noted: JSONValue = ["moment": .integer(source.restoreTime.nanoseconds)]
            try JobFailure.mapFileErrors { () throws(FileError) in
                try Files.write(noted.serialized(), to: note)
            }
        }
        var result = JSONValue.null
        try TableLoader.loadTable(target, context: context) { loader throws(JobFailure) in
            result = try self.readAllItems(from: source, context: context, loader.addItem)
        }
        try? Files.remove(note)
        result.addWarnings(source.warnings)
        if source.restoreTime.nanoseconds != context.spec["source"]?["moment"]?.uint64 {
            let time = TimestampFormat.formatStreamLabel(source.restoreTime)
            let text = "it has the data of \(time)Z, which is earlier than RestoreSummary stated"
            result.addWarnings([text])
        }
        return result
    }

    static func verifyBackup(_ context: JobContext) throws(JobFailure) -> JSONValue {
        let source = try PointInTimeTableReader(context.spec["source"] ?? .null, context)
        return try self.readAllItems(from: source, context: context) { _, _ in }
    }

    private static func readAllItems(
        from source: PointInTimeTableReader,
        context: JobContext,
        _ visit: (ItemKey, Item) throws(JobFailure) -> Void
    ) throws(JobFailure) -> JSONValue {
        var (items, bytes) = (0, 0)
        var counts: JSONValue {
            [
                "moment": .integer(source.restoreTime.nanoseconds), "items": .integer(items),
                "bytes": .integer(bytes),
            ]
        }
        for part in 0..<source.parts {
            try source.forEachItem(inPart: part) { key, item throws(JobFailure) in
                try visit(key, item)
                items += 1
                bytes += item.size
                guard items % 256 == 0 else { return }
                context.reportProgress(
                    counts.addingMembers(["part": .integer(part), "parts": .integer(source.parts)])
                )
            }
        }
        return counts
    }
}
