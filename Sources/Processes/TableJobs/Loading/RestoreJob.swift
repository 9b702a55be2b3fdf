import CommandKit
import DataModel
import JSON
import Primitives

/// Reads a table as it was: into a new one, or only to see that it can be read.
enum RestoreJob {
    static func run(_ context: JobContext) throws(JobFailure) -> JSONValue {
        var wanted = context.order["source"] ?? .null
        let target = context.order["target"] ?? .null
        // A run that made do with an earlier moment leaves a note of it. Loads only add: at a later
        // one the next run would leave items in the table that were deleted in between.
        let name = XXHash64.hash(Array(try target.required("tableId", \.string).utf8))
        let note = try wanted.required("folder", \.string) + "/moment-\(name)"
        if let noted = try? JSONValue(parsing: Files.read(note)) {
            wanted["moment"] = noted["moment"]
            wanted["orEarlier"] = false
        }
        let source = try TableAtMoment(wanted, context)
        if source.moment.nanoseconds != wanted["moment"]?.uint64 {
            let noted: JSONValue = ["moment": .integer(source.moment.nanoseconds)]
            try JobFailure.catchingFiles { () throws(FileError) in
                try Files.write(noted.serialized(), to: note)
            }
        }
        var result = JSONValue.null
        try TableLoader.load(target, context) { loader throws(JobFailure) in
            result = try self.read(source, context, loader.add)
        }
        try? Files.remove(note)
        return result
    }

    static func verify(_ context: JobContext) throws(JobFailure) -> JSONValue {
        let source = try TableAtMoment(context.order["source"] ?? .null, context)
        return try self.read(source, context) { _, _ in }
    }

    private static func read(
        _ source: TableAtMoment,
        _ context: JobContext,
        _ take: (ItemKey, Item) throws(JobFailure) -> Void
    ) throws(JobFailure) -> JSONValue {
        var (items, bytes) = (0, 0)
        var counts: JSONValue {
            [
                "moment": .integer(source.moment.nanoseconds), "items": .integer(items),
                "bytes": .integer(bytes),
            ]
        }
        for part in 0..<source.parts {
            try source.read(part: part) { key, item throws(JobFailure) in
                try take(key, item)
                items += 1
                bytes += item.size
                guard items % 256 == 0 else { return }
                context.progress(
                    counts.adding(["part": .integer(part), "parts": .integer(source.parts)])
                )
            }
        }
        return counts
    }
}
