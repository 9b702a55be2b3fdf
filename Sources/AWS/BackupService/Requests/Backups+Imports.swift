import JSON
import Primitives

/// Imports: always into a new table.
extension Backups {
    mutating func importTable(_ call: inout BackupCall, at now: WallTime) throws(BackupCallStep)
        -> JSONValue
    {
        if call.createdID == nil {
            var request = call.input.selecting(
                "ClientToken S3BucketSource InputFormat InputFormatOptions InputCompressionType"
            ).adding(["InputCompressionType": "NONE"])
            let creation = (call.input["TableCreationParameters"] ?? [:]).selecting(
                "TableName AttributeDefinitions KeySchema BillingMode ProvisionedThroughput "
                    + "OnDemandThroughput SSESpecification GlobalSecondaryIndexes VectorIndexes"
            )
            request["TableCreationParameters"] = creation
            request["S3BucketSource"] = request["S3BucketSource"]?.withDefaultOwner
            let conflict = BackupCallStep.rejection(
                "ImportConflictException",
                "Import conflict: Duplicate request detected with conflicting parameters"
            )
            if let task = try self.taskWithSameToken(.import, request, call, conflict: conflict) {
                if task.isCreatingTable { try call.wait(at: now) }
                return ["ImportTableDescription": self.importDescription(task)]
            }
            try self.checkConcurrencyLimit(for: .import, call, BackupLimits.importsMax)
            var task = try self.newTask(
                .import,
                of: creation.text("TableName"),
                request,
                call,
                at: now
            )
            task.creation = creation.adding(["Load": .string(String(task.id))])
            task.origin = request["S3BucketSource"]?.s3URL
            self.tasks.add(task)
            call.createdID = task.id
        }
        let response = try self.createTargetTable(for: call, at: now)
        guard let task = call.createdID.flatMap({ self.tasks[$0] }) else {
            throw .reply(status: 400, response)
        }
        return ["ImportTableDescription": self.importDescription(task)]
    }

    private func importDescription(_ task: BackupTask) -> JSONValue {
        let group = "arn:aws:logs:\(task.region):\(OwnAccount.id):log-group:/aws-dynamodb/imports:*"
        var own: JSONValue = [
            "ImportArn": .string(task.arn), "ImportStatus": task.status,
            "TableArn": .string(ARN.make("table/" + task.table, in: task.region)),
            "CloudWatchLogGroupArn": .string(group),
        ]
        own["TableId"] = task.tableID.map { .string($0) }
        let counts = "ProcessedSizeBytes ProcessedItemCount ImportedItemCount ErrorCount"
        return own.adding(self.description(of: task, counts: counts))
            .adding(["ProcessedItemCount": 0, "ImportedItemCount": 0, "ErrorCount": 0])
    }

    func describeImport(_ call: BackupCall) throws(BackupCallStep) -> JSONValue {
        guard let task = self.findTask(.import, named: "ImportArn", call) else {
            let arn = call.input.text("ImportArn")
            throw .rejection("ImportNotFoundException", "Import not found: \(arn)")
        }
        return ["ImportTableDescription": self.importDescription(task)]
    }

    func listImports(_ call: BackupCall) throws(BackupCallStep) -> JSONValue {
        let table = call.input.nonNull("TableArn")
        let size = call.input.boundedCount("PageSize") ?? 25
        return try self.page("ImportSummaryList", of: .import, call, size: size) { task in
            let summary = self.importDescription(task).selecting(
                "ImportArn ImportStatus TableArn S3BucketSource CloudWatchLogGroupArn InputFormat "
                    + "StartTime EndTime"
            )
            return table == nil || table == summary["TableArn"] ? summary : nil
        }
    }
}

extension JSONValue {
    /// This S3 location, with the bucket owner defaulting to the cluster's account.
    var withDefaultOwner: JSONValue { self.canonical.adding(["S3BucketOwner": .string(OwnAccount.id)]) }

    /// This S3 location as a URL for display.
    var s3URL: String { "s3://\(self.text("S3Bucket"))/\(self.text("S3KeyPrefix"))" }
}
