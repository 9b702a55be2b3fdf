import CommandKit
import ControlAPI
import JSON

/// Has the cluster read staged items: into a new table by ImportTable, else by a bulk put.
final class TableLoad {
    let errand: Errand
    let region: String
    let staging: Staging
    private let mapping: Mapping
    private let isNew: Bool
    /// The cluster may be reading what is staged.
    private var isUnderWay = false

    var name: String { self.mapping.table }

    /// Refuses a name that is taken, before a long file is read.
    init(_ mapping: Mapping, into existing: Errand.Table?, _ errand: Errand) throws(ClusterError) {
        let region = existing?.region ?? errand.command.value("--region") ?? errand.regions[0]
        if existing == nil, try errand.describe(mapping.table, in: region) != nil {
            throw ClusterError(
                "table \(mapping.table) already exists in \(region)",
                hint: "To add the items to it: --into \(mapping.table). To create another table: "
                    + "--name NAME"
            )
        }
        self.errand = errand
        self.region = region
        self.mapping = mapping
        self.isNew = existing == nil
        self.staging = try Staging(errand)
    }

    /// What the cluster still reads stays, until a later command finds it.
    func clear() { if !self.isUnderWay { self.staging.remove() } }

    /// The job, when it is done and has read as many items as were staged.
    func run(expecting count: Int) throws(ClusterError) -> BackupList.Job {
        try Interrupt.check()
        let arn = self.isNew ? try self.beginImport() : try self.beginBulkPut()
        self.isUnderWay = true
        let ended = try self.errand.follow(arn, "importing")
        guard let job = ended == nil ? try self.cancel(arn) : ended else {
            throw ClusterError(
                "interrupted; the cluster continues importing into \(self.name)",
                hint: "Check the result: \(self.errand.line("backups"))"
            )
        }
        self.isUnderWay = false
        guard !job.isDone else {
            let read = job.result?["ProcessedItemCount"]?.int ?? 0
            guard read != count else { return job }
            throw ClusterError(
                "the cluster read \(read) of \(count) items into \(self.name)",
                hint: "See why: \(self.errand.line("backups", self.name))"
            )
        }
        let items = job.counts.items.map { ": " + Figures.count($0, "item") } ?? ""
        throw ClusterError(
            job.status == "cancelled"
                ? "the import was cancelled" : "the import failed: " + job.failureText,
            hint: self.isNew
                ? "No table was created."
                : "Items already written remain\(items). Run the command again to import all "
                    + "items."
        )
    }

    private var place: JSONValue {
        ["S3Bucket": .string(Staging.bucket), "S3KeyPrefix": .string(self.staging.items)]
    }

    private func beginImport() throws(ClusterError) -> String {
        let request: JSONValue = [
            "S3BucketSource": self.place, "InputFormat": "DYNAMODB_JSON",
            "TableCreationParameters": self.mapping.creationParameters,
        ]
        let answer = try self.errand.ask("ImportTable", request, in: self.region)
        return answer["ImportTableDescription"]?.text("ImportArn") ?? ""
    }

    private func beginBulkPut() throws(ClusterError) -> String {
        let request: JSONValue = [
            "TableName": .string(self.name),
            "InputS3Configuration": self.place.adding(["InputFormat": "DYNAMODB_JSON"]),
            "OutputS3Configuration": [
                "S3Bucket": .string(Staging.bucket), "OutputType": ["ERROR"],
                "S3KeyPrefix": .string(self.staging.folder + "/report/"),
            ],
        ]
        let answer = try self.errand.ask("StartBulkPutItems", request, in: self.region)
        return answer["BulkOperationDescription"]?.text("BulkOperationArn") ?? ""
    }

    /// Stops a bulk put and waits for its end, unless Ctrl-C comes again; no import can be stopped.
    private func cancel(_ arn: String) throws(ClusterError) -> BackupList.Job? {
        guard !self.isNew else { return nil }
        Interrupt.forget()
        // It is refused when the put has just ended.
        _ = self.errand.send(
            "CancelBulkOperation",
            ["BulkOperationArn": .string(arn)],
            in: self.region
        )
        return try self.errand.follow(arn, "stopping")
    }
}
