import DataModel
import HTTP
import Primitives

/// Reads a table as it was: into a new one, or only to see that it can be read.
enum RestoreJob {
    static func run(_ context: JobContext) throws(JobFailure) -> JSONValue {
        let source = try TableAtMoment(context.order["source"] ?? .null, context)
        var result = JSONValue.null
        try TableLoader.load(context.order["target"] ?? .null, context) {
            loader throws(JobFailure) in
            result = try self.read(source, context, loader.add)
        }
        return result
    }

    static func verify(_ context: JobContext) throws(JobFailure) -> JSONValue {
        try self.read(try TableAtMoment(context.order["source"] ?? .null, context), context) {
            _,
            _ in
        }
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
