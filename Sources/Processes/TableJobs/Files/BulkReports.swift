import DataModel
import ImportExportFormats
import JSON
import ObjectStore

/// What a bulk put leaves in its output bucket: the reports that were asked for, and a manifest.
///
/// As on the service, a bucket that takes nothing does not stop the writes; it fails the operation
/// at its end.
struct BulkReports {
    private let layout: BulkLayout
    /// Nil where the request names none.
    private var bucket: (any Bucket)?
    private var reports: [BulkLayout.Report: GzipObjects] = [:]
    private var failure: JobFailure?

    init(region: String, _ context: JobContext) throws(JobFailure) {
        let output = context.request["OutputS3Configuration"]
        let layout = BulkLayout(
            arn: context.order["bulkOperationArn"]?.string ?? "",
            prefix: output?["S3KeyPrefix"]?.string,
            inputBucket: context.request["InputS3Configuration"]?["S3Bucket"]?.string ?? ""
        )
        self.layout = layout
        guard output?["S3Bucket"]?.string != nil else { return }
        let bucket = try context.bucket(named: output?["S3Bucket"], in: region)
        self.bucket = bucket
        let asked = output?["OutputType"]?.array ?? []
        for report in BulkLayout.Report.allCases where asked.contains(.string(report.rawValue)) {
            self.reports[report] = GzipObjects(bucket) { layout.key(of: report, number: $0) }
        }
    }

    mutating func add(
        _ report: BulkLayout.Report,
        _ message: String,
        at place: RecordPlace,
        new: Item?,
        old: Item? = nil
    ) {
        let layout = self.layout
        do throws(JobFailure) {
            try self.reports[report]?.addLine {
                $0 += layout.reportLine(
                    key: place.key,
                    index: place.index,
                    message: message,
                    new: new,
                    old: old
                )
            }
        } catch {
            self.failure = error
            self.reports = [:]
        }
    }

    /// `processed` tells of the first objects, in their order.
    mutating func finish(
        _ input: InputObjects,
        processed: [(status: BulkLayout.Status, records: Int)]
    ) throws(JobFailure) {
        guard let bucket else { return }
        if let failure { throw failure }
        for report in BulkLayout.Report.allCases where self.reports[report]?.lineCount ?? 0 > 0 {
            try self.reports[report]?.close()
        }
        var manifest: [UInt8] = []
        for (number, object) in input.objects.enumerated() {
            let (status, records) = number < processed.count ? processed[number] : (.untouched, 0)
            let etag = (try? input.bucket.etag(of: object)) ?? ""
            manifest += self.layout.manifestLine(
                key: object.key,
                status: status,
                records: records,
                etag: etag
            )
        }
        _ = try JobFailure.ofBucket { [layout] () throws(BucketError) in
            try bucket.write(manifest, to: layout.manifestKey)
        }
    }
}
