import DataModel
import DynamoAPI
import ImportExportFormats
import JSON
import ObjectStore
import Primitives

/// Writes a table as it was at a moment, or what changed up to it, to a bucket.
///
/// The summary comes last: who finds it finds all that it names.
struct ExportJob {
    private static let incrementalBilledBytesMin = 10_000_000

    private let context: JobContext
    private let layout: ExportLayout
    private let bucket: any Bucket
    private var data: GzipObjects
    private var itemCount = 0
    private var billedBytes = 0

    static func run(_ context: JobContext) throws(JobFailure) -> JSONValue {
        let layout = ExportLayout(context.order)
        let region = context.order["tableArn"]?.string?.split(separator: ":").dropFirst(3).first
        let bucket = try context.bucket(
            named: context.request["S3Bucket"],
            in: String(region ?? "")
        )
        let data = GzipObjects(bucket, key: layout.dataKey)
        var job = ExportJob(context: context, layout: layout, bucket: bucket, data: data)
        try job.put([], "_started")

        let table = try TableAtMoment(
            context.order["source"] ?? .null,
            context,
            since: layout.since
        )
        let filter: ExportFilter
        do throws(ServiceError) {
            filter = try ExportFilter(context.request["FilterSpecification"], table.schema)
        } catch {
            throw JobFailure("ValidationException", error.message)
        }
        for part in 0..<table.parts {
            try job.export(part, of: table, filter)
            try job.data.close()
        }
        return try job.finish(moment: table.moment)
    }

    private mutating func export(_ part: Int, of table: TableAtMoment, _ filter: ExportFilter)
        throws(JobFailure)
    {
        let format = self.layout.format
        guard let since = self.layout.since else {
            return try table.read(part: part) { (key, item) throws(JobFailure) in
                guard filter.reads(key) else { return }
                self.billedBytes += item.size
                guard filter.keeps(item) else { return }
                try self.data.addLine { format.append(filter.projected(item), to: &$0) }
                self.count(part, of: table)
            }
        }
        let showsOld = self.layout.showsOldImages
        try table.changes(since: since, part: part) { (key, old, new, time) throws(JobFailure) in
            guard filter.reads(key), old != new, let latest = new ?? old else { return }
            self.billedBytes += latest.size
            guard filter.keeps(latest) else { return }
            try self.data.addLine {
                format.append(
                    keys: key.keyItem(table.schema),
                    old: showsOld ? old.map(filter.projected) : nil,
                    new: new.map(filter.projected),
                    at: time,
                    to: &$0
                )
            }
            self.count(part, of: table)
        }
    }

    private mutating func count(_ part: Int, of table: TableAtMoment) {
        self.itemCount += 1
        guard self.itemCount % 256 == 0 else { return }
        self.context.progress([
            "items": .integer(self.itemCount), "bytes": .integer(self.billedBytes),
            "part": .integer(part), "parts": .integer(table.parts),
        ])
    }

    private func finish(moment: WallTime) throws(JobFailure) -> JSONValue {
        let billed = max(
            self.billedBytes,
            self.layout.since == nil ? 0 : Self.incrementalBilledBytesMin
        )
        let endTime = max(self.context.wall, self.layout.startTime)
        let summary = self.layout.summary(
            moment: moment,
            endTime: endTime,
            itemCount: self.itemCount,
            billedBytes: billed
        )
        let files = ExportLayout.manifest(of: self.data.files)
        for (name, manifest) in [("manifest-files", files), ("manifest-summary", summary)] {
            try self.put(Array(Digest.checksum(of: manifest).utf8), name + ".md5")
            try self.put(manifest, name + ".json")
        }
        return [
            "ExportManifest": .string(self.layout.key("manifest-summary.json")),
            "ItemCount": .integer(self.itemCount), "BilledSizeBytes": .integer(billed),
            "moment": .integer(moment.nanoseconds), "endTime": .integer(endTime.nanoseconds),
            "bytes": .integer(self.data.bytes), "files": .integer(self.data.files.count),
        ]
    }

    private func put(_ bytes: [UInt8], _ name: String) throws(JobFailure) {
        _ = try JobFailure.ofBucket { () throws(BucketError) in
            try self.bucket.write(bytes, to: self.layout.key(name))
        }
    }
}
